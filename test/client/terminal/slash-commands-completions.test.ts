/*
 * Tests Tab completion in the terminal client. Each case is the typed text, the open conversation, and the
 * expected completions.
 */

import { expect, it } from 'vitest';
import type { ClientReply } from '../../../src/client/client-types.ts';
import { completions } from '../../../src/client/terminal/slash-commands.ts';

/** The fake server's replies by command. `2|PATTERN` lists the accounts that match. */
const REPLIES: Readonly<Record<string, Partial<ClientReply>>> = {
  'members|#den': { lines: ['Ann|role=owner;online=yes', 'andy|role=member;online=no|Andy B.'] },
  'members|#gone': { code: 'denied' },
  '2|(?i)an.*': { text: 'Account matched: Ann,andy,anton' },
  '2|(?i)ant.*': { text: 'Account matched: anton' },
  rooms: { lines: ['#den|entry=open;members=2;role=owner;shows=joining|', '#hall|entry=open|'] },
};

const sendCommand = (line: string): Promise<ClientReply> =>
  Promise.resolve({ ticket: 1, number: 1, line, code: 'ok', lines: [], text: 'none: ', ...REPLIES[line] });

it.each<[string, string | null, readonly string[]]>([
  // In a room, a mention completes to matching members if there are any.
  ['hello @an', '#den', ['@Ann', '@andy']],
  ['hello @ant', '#den', ['@anton']],
  ['@al', '#den', ['@all']],
  ['hello @an', 'bob', ['@Ann', '@andy', '@anton']],
  ['hello @an', '#gone', ['@Ann', '@andy', '@anton']],
  ['/invite an', '#den', ['Ann', 'andy', 'anton']],
  ['/join #d', null, ['#den']],
  ['/rea', null, ['/react', '/reactions', '/read']],
  ['what is 1+', '#den', []],
])('completes %j, typed in %s, to %j', async (line, conversation, expected) => {
  expect(await completions(line, conversation, sendCommand)).toEqual(expected);
});
