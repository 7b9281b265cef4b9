/** What a component can show. */
type Content = import('preact').ComponentChildren;

/** An event of a form's field. */
type Typed = Event & { currentTarget: HTMLInputElement };
