/*
 * The fairness property measures a view that yields, and exempts its twin that runs it to the end in one
 * turn (`view-calls.ts`). That is sound only if a node never calls such a twin, and never drains a view
 * itself. The sources are searched by name, so a method of another class with the same name must be listed.
 */

import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { Visitor, parseSync } from 'oxc-parser';
import { describe, expect, it } from 'vitest';
import { DRAINING_VIEWS } from './view-calls.ts';

const SOURCE = join(import.meta.dirname, '../../../src');
/** The folders whose code serves clients. */
const SERVING = /^(chat|node|transport|uploads)\/.*\.ts$/;

const DRAINING = ['withoutYielding', ...DRAINING_VIEWS];
const MAY_DRAIN = new RegExp(`\\b(${DRAINING.join('|')})\\(`);

/** Every call of one of these names, as `FILE: CALLER calls CALLEE`. The caller is the enclosing method. */
function drainingCalls(path: string): readonly string[] {
  const source = readFileSync(join(SOURCE, path), 'utf8');
  if (!MAY_DRAIN.test(source)) return [];

  const calls: string[] = [];
  let caller = 'a function';
  new Visitor({
    MethodDefinition: ({ key }) => void (caller = source.slice(key.start, key.end)),
    'MethodDefinition:exit': () => void (caller = 'a function'),
    CallExpression({ callee }) {
      const name = callee.type === 'MemberExpression' ? callee.property : callee;
      // The views are methods, so a plain function of the same name is something else.
      const names = name === callee ? ['withoutYielding'] : DRAINING;
      if (name.type === 'Identifier' && names.includes(name.name))
        calls.push(`${path}: ${caller} calls ${source.slice(callee.start, callee.end)}`);
    },
  }).visit(parseSync(path, source).program);
  return calls;
}

/** Calls of other classes' methods that have the name of a draining view. */
const NAMESAKES = /calls (state\.pendingChanges\.marks|session\.rooms\.members|this\.#options\.members)$/;

/** The calls that drain a view whose work has a fixed bound. */
const BOUNDED_CALLS = [
  // The property measures this view itself, with a budget for its scan.
  'chat/views/conversation-views.ts: page calls withoutYielding',
  // It reads the reactions to one message.
  'transport/irc/conversation-lines.ts: #read calls withoutYielding',
  // This is the room list's own method, which yields.
  'transport/irc/room-list.ts: membersIn calls this.members',
];

describe('the views that drain a generator', () => {
  it('are called only by each other, and no other code drains a view of unbounded size', () => {
    const paths = readdirSync(SOURCE, { recursive: true, encoding: 'utf8' }).map((it) =>
      it.replaceAll('\\', '/'),
    );
    const isInDrainingView = (call: string): boolean =>
      DRAINING_VIEWS.some((view) => call.startsWith(`chat/views/conversation-views.ts: ${view} calls `));

    const calls = paths.filter((path) => SERVING.test(path)).flatMap(drainingCalls);
    const others = calls.filter((call) => !isInDrainingView(call) && !NAMESAKES.test(call));
    expect(others.toSorted()).toEqual(BOUNDED_CALLS);
  });
});
