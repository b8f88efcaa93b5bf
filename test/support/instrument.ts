/* Inserts code into a module while it is bundled, so that a test can count what the module does. */

import { Visitor, parseSync, type Span, type VisitorObject } from 'oxc-parser';

/** Texts to insert into a source, by their position in it. */
export class Insertions {
  readonly #openers: [at: number, text: string][] = [];
  readonly #closers: [at: number, text: string][] = [];

  /** Inserts statements or members at the start of a block or of a class's body. */
  prepend({ start }: Span, text: string): void {
    this.#openers.push([start + 1, text]);
  }

  wrap({ start, end }: Span, before: string, after: string): void {
    this.#openers.push([start, before]);
    // Outer nodes are visited first, and must be closed last.
    this.#closers.unshift([end, after]);
  }

  /** Inserts the texts in order of position. At the same position, closers come first. */
  applyTo(source: string): string {
    let from = 0;
    const parts = [...this.#closers, ...this.#openers]
      .toSorted(([a], [b]) => a - b)
      .map(([at, text]) => source.slice(from, (from = at)) + text);
    return parts.join('') + source.slice(from);
  }
}

/** Returns the source with everything that the visitor has inserted. */
export function instrument(
  path: string,
  source: string,
  visitorFor: (insertions: Insertions) => VisitorObject,
): string {
  const insertions = new Insertions();
  new Visitor(visitorFor(insertions)).visit(parseSync(path, source).program);
  return insertions.applyTo(source);
}

/** A visitor that inserts the expression `call` into every function, and `round` into every loop. */
export function countingSteps(
  insertions: Insertions,
  { call, round }: { readonly call: string; readonly round: string },
): VisitorObject {
  const inLoop = ({ body }: { readonly body: Span }): void => insertions.wrap(body, `{${round};`, '}');
  const inFunction = ({ body }: { readonly body: (Span & { readonly type: string }) | null }): void => {
    if (body?.type === 'BlockStatement') insertions.prepend(body, `${call};`);
    else if (body !== null) insertions.wrap(body, `(${call},`, ')');
  };

  return {
    ForStatement: inLoop,
    ForOfStatement: inLoop,
    ForInStatement: inLoop,
    WhileStatement: inLoop,
    DoWhileStatement: inLoop,
    FunctionDeclaration: inFunction,
    FunctionExpression: inFunction,
    ArrowFunctionExpression: inFunction,
  };
}
