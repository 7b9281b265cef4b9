/** False in Bun and Deno, which only imitate Node's modules. */
export const IS_NODE = !process.versions.bun && !process.versions.deno;
