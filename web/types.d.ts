/** What a component can show. */
type Content = import('preact').ComponentChildren;

/** An event of a form's field. */
type Typed = Event & { currentTarget: HTMLInputElement };

/** esbuild turns an imported style sheet into its text. */
declare module '*.css' {
  const text: string;
  export default text;
}
