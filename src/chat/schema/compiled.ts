/** A compiled function. The caller casts it to its real type. */
type AnyFunction = (...args: readonly never[]) => unknown;

/**
 * Compiles a function from source text, such as one that writes each field of a command or a record.
 *
 * A loop over the fields would take a quarter more time, because V8 only inlines calls that always reach the
 * same function. The source text comes from declarations in the code, never from outside. Compile these
 * functions when the program starts.
 */
export class FunctionBuilder {
  readonly #values: unknown[] = [];

  /** Captures a value, and returns the identifier by which the source text refers to it. */
  capture(value: unknown): string {
    return `$${this.#values.push(value) - 1}`;
  }

  /** Compiles the function. `label` is its name in stack traces, and `text` is its parameters and body. */
  compile(label: string, text: string): AnyFunction {
    const names = this.#values.map((_, i) => `$${i}`);
    // oxlint-disable-next-line typescript/no-implied-eval
    const make = new Function(...names, `return function ${label.replaceAll(/\W/g, '_')}${text}`);
    return make(...this.#values) as AnyFunction;
  }
}

/** Returns the source text that reads a property of the object `it`. */
export const propertyAccess = (name: string): string => `it[${JSON.stringify(name)}]`;
