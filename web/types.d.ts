/** The part of a chart of uPlot that the console uses. */
interface Plot {
  width: number;
  data: (number | null)[][];
  ctx: CanvasRenderingContext2D;
  bbox: { left: number; top: number; width: number; height: number };
  valToPos(value: number, scale: string, inCanvasPixels: boolean): number;
  setData(data: object): void;
  setSize(size: { width: number; height: number }): void;
  destroy(): void;
}

// Globals that the console adds to the browser's.
interface Window {
  uPlot: new (options: object, data: object, host: HTMLElement) => Plot;
}

/** What a component can show. */
type Content = import('preact').ComponentChildren;

/** An event of a form's field. */
type Typed = Event & { currentTarget: HTMLInputElement };
