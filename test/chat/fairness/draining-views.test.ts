/*
 * The fairness property measures the work of a view between two yields (`view-calls.ts`). That is sound only
 * if a node never "drains" a view, which is to run it to its end in one turn.
 */

import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { Visitor, parseSync } from 'oxc-parser';
import { describe, expect, it } from 'vitest';

const SOURCE = join(import.meta.dirname, '../../../src');
/** The folders whose code serves clients. */
const SERVING = /^(chat|node|transport|uploads)\/.*\.ts$/;

/** Every call of `withoutYielding`, as `FILE: CALLER`. The caller is the enclosing method. */
function drainingCalls(path: string): readonly string[] {
  const source = readFileSync(join(SOURCE, path), 'utf8');
  if (!source.includes('withoutYielding(')) return [];

  const calls: string[] = [];
  let caller = 'a function';
  new Visitor({
    MethodDefinition: ({ key }) => void (caller = source.slice(key.start, key.end)),
    'MethodDefinition:exit': () => void (caller = 'a function'),
    CallExpression({ callee }) {
      const name = callee.type === 'MemberExpression' ? callee.property : callee;
      if (name.type === 'Identifier' && name.name === 'withoutYielding') calls.push(`${path}: ${caller}`);
    },
  }).visit(parseSync(path, source).program);
  return calls;
}

/** The calls that drain a view whose work has a fixed bound. */
const BOUNDED_CALLS = [
  // It reads the reactions to one message.
  'transport/irc/conversation-lines.ts: #read',
  // It reads a page with a budget for the scan. The property measures such a call.
  'transport/irc/feed.ts: readTimeOf',
];

describe('the code that serves clients', () => {
  it('drains no view of unbounded size', () => {
    const paths = readdirSync(SOURCE, { recursive: true, encoding: 'utf8' }).map((it) =>
      it.replaceAll('\\', '/'),
    );

    const calls = paths.filter((path) => SERVING.test(path)).flatMap(drainingCalls);
    expect(calls.toSorted()).toEqual(BOUNDED_CALLS);
  });
});
