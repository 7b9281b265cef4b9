// A bundler can put several copies of this package into one process, and an error can pass from one to another.

interface Class {
  name: string;
  prototype: object;
}

const brands = new Map<Class, symbol>();

/** Marks the instances of each class with a symbol that all copies share. The class must set its own `name`. */
export function brand(...classes: Class[]): void {
  for (const type of classes) {
    const symbol = Symbol.for(`ticketing-locks.${type.name}`);
    brands.set(type, symbol);
    Object.defineProperty(type.prototype, symbol, { value: true });
  }
}

/** Like `instanceof`, but a branded class also matches its copies. A user's subclass has no brand, and stays exact. */
export function isInstance(value: unknown, type: Class): boolean {
  const symbol = brands.get(type);
  if (!symbol) return Function.prototype[Symbol.hasInstance].call(type, value);
  const prototype = Reflect.getPrototypeOf(Object(value));
  return prototype !== null && symbol in prototype;
}
