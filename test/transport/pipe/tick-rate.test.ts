/*
 * `PipeService.tick` returns how soon it needs the next tick: `usual` for the normal rate, or `quiet` for a
 * slower one.
 */

import { expect, it } from 'vitest';
import { PipeHarness } from './pipe-harness.ts';

/** Advances time until all connections have been checked, and returns the requested tick rate. */
const tickRate = (chat: PipeHarness): string => {
  chat.advance(100);
  chat.nowMs += 100;
  return chat.n1.service.tick();
};

it('tick returns the usual rate only while a request or unwritten output is pending', () => {
  const chat = new PipeHarness();
  const [ann, ben] = [chat.connect(), chat.connect()];
  expect(tickRate(chat)).toBe('quiet');

  chat.n1.passwords = 'by-hand';
  ann.sendRaw('1|ann|secret\n');
  expect(tickRate(chat), 'a request is pending').toBe('usual');
  chat.n1.answerPasswords();
  chat.settle();
  expect(ann.read()).toHaveLength(1);
  expect(tickRate(chat)).toBe('quiet');

  ben.stopReading();
  ben.sendRaw('2\n');
  expect(tickRate(chat), 'output is unwritten').toBe('usual');
  ben.resumeReading();
  expect(ben.read()).toHaveLength(1);
  expect(tickRate(chat)).toBe('quiet');
});

it('tick returns the usual rate while a command without a newline is pending', () => {
  const chat = new PipeHarness();
  chat.connect().sendRaw('1|ann');
  chat.nowMs += 100;
  expect(chat.n1.service.tick()).toBe('usual');
});
