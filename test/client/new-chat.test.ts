/* A chat that was set up again at the same address uses the old one's message IDs for other messages. */

import { describe, expect, it } from 'vitest';
import { PipeHarness } from '../transport/pipe/pipe-harness.ts';
import { HarnessDevice } from './harness-device.ts';

/** A chat whose clock shows this year, and in which bob sends ann messages. */
function chatIn(year: number) {
  const clock = { nowMs: () => 0, wallTimeMs: () => Date.UTC(year) };
  const chat = new PipeHarness({}, { clientsPerAccount: 1 }, undefined, undefined, [], { clock });
  const bob = chat.createUser('bob');
  return { chat, write: (...texts: string[]) => bob.send(...texts.map((text) => `3|ann|${text}`)) };
}

/** Ann's client has shown three messages in 2026, and has acknowledged none. */
function afterThreeMessages(as: 'program' | 'device') {
  const { chat, write } = chatIn(2026);
  const ann = new HarnessDevice(chat, { as });
  ann.run('1|ann');
  write('a', 'b', 'c');
  ann.exchange();
  return { chat, write, ann };
}

describe.each(['program', 'device'] as const)('a %s whose session has expired', (as) => {
  it.each([2025, 2027])('shows each message of a new chat once, if its clock shows %d', (year) => {
    const { ann } = afterThreeMessages(as);
    const { chat, write } = chatIn(year);
    chat.createUser('ann').send('bye');
    ann.moveTo(chat);
    ann.run('0|ann123');

    for (const text of ['d', 'e']) {
      write(text);
      ann.exchange();
      // A program's state file may still have IDs of the old chat.
      if (as === 'device') ann.restart();
      else ann.cut();
    }
    expect(ann.handled.join('')).toBe('abcde');
  });

  it.each(['running', 'restarted'])('shows nothing twice in the same chat, if it is %s', (how) => {
    const { chat, write, ann } = afterThreeMessages(as);
    chat.connect().send(`hello|${'x'.repeat(22)}|1`, '#1|0|ann123');
    if (how === 'restarted') ann.restart();
    ann.exchange();
    write('d');
    ann.run('0|ann123');
    expect(ann.handled.join('')).toBe('abcd');
  });
});

it('a device shows the messages of a new chat after signing up, despite an old state file', () => {
  const { ann } = afterThreeMessages('device');
  const { chat, write } = chatIn(2027);
  ann.restart();
  ann.moveTo(chat);
  ann.run('1|ann');
  write('d');
  ann.exchange();
  expect(ann.handled.join('')).toBe('abcd');
});
