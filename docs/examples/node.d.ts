// What the example uses of Node, for the type check in web/tsconfig.json.
declare module 'node:process' {
  export const env: Record<string, string | undefined>;
}
