/* The lines that a session sends for edits that keep their files. The test plays the node. */

import { expect, it } from 'vitest';
import { ClientSession } from '../../src/client/client-session.ts';
import { pendingEdit } from '../../src/client/pending-edit.ts';
import { clientOptions } from './driven-client.ts';

const ADDRESS = `/files/${'a'.repeat(32)}/plan.txt?bytes=8&type=text/plain`;

function sessionWith(...lines: readonly string[]) {
  const refusals: string[] = [];
  const session = new ClientSession(clientOptions(), (event) => {
    if (event.kind === 'reply') refusals.push(event.reply.code);
  });
  for (const [requestId, line] of lines.entries())
    session.enqueue({ kind: 'command', requestId, line, deadlineMs: null });

  const answer = (number: number, code: string, line?: string): void => {
    if (line !== undefined) session.onReplyLine(number, line);
    session.onReplyEnd(number, code, 'end', 0);
  };
  return { sent: () => session.linesToSend('answered', 0), answer, refusals };
}

it('waiting edits share one round trip for their lookups, and keep their order', () => {
  const { sent, answer } = sessionWith(
    pendingEdit(7, 'a'),
    '3|ben|hi',
    pendingEdit(8, 'b'),
    pendingEdit(7, 'c'),
  );
  expect(sent()).toEqual(['#1|attachment|7', '#2|attachment|8']);

  answer(1, 'ok', ADDRESS);
  answer(2, 'ok');
  expect(sent()).toEqual([`#3|edit|7|a ${ADDRESS}`, '#4|3|ben|hi', '#5|edit|8|b', `#6|edit|7|c ${ADDRESS}`]);
});

it('an edit behind a login is not looked up as the account before it', () => {
  const { sent, answer } = sessionWith(
    pendingEdit(7, 'a'),
    '0|ben123',
    pendingEdit(7, 'b'),
    pendingEdit(8, 'c'),
  );
  expect(sent()).toEqual(['#1|attachment|7']);

  for (const number of [1, 2, 3]) {
    answer(number, 'ok');
    if (number < 3) sent();
  }
  expect(sent()).toEqual(['#4|attachment|7', '#5|attachment|8']);
});

it('an edit is not sent if its lookup is refused', () => {
  const { sent, answer, refusals } = sessionWith(pendingEdit(7, 'a'));
  sent();
  answer(1, 'denied');
  expect([sent(), refusals]).toEqual([[], ['denied']]);
});

it("an edit from an older state file keeps the file that ends the message's text", () => {
  const { sent, answer } = sessionWith('edt-|7|final');
  expect(sent()).toEqual(['#1|show|7']);

  answer(1, 'ok', `7|#den|ann|2026-12-30T03:12:05.000Z|text|0|draft http://192.0.2.11:8001${ADDRESS}`);
  expect(sent()).toEqual([`#2|edit|7|final ${ADDRESS}`]);
});
