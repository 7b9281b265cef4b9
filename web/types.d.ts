// Globals that the console adds to the browser's.
interface Window {
  uPlot: new (
    options: object,
    data: object,
    host: HTMLElement,
  ) => {
    setData(data: object): void;
    setSize(size: { width: number; height: number }): void;
    destroy(): void;
  };
}

/** What a component can show. */
type Content = import('preact').ComponentChildren;

/** An event of a form's field. */
type Typed = Event & { currentTarget: HTMLInputElement };
