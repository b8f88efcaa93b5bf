/*
 * The chat's memory limit, `stateBytes`. Above it lies a reserve for clients, which are connections that sent
 * `hello(secret, floor)` and number their requests. A client's results stay in memory until it raises its
 * floor, the lowest request number whose reply it may still need.
 *
 * `doNumbered` adds a request number. `delivered(n)` and `acknowledge(id)` confirm messages, which frees
 * them.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { recomputeBytes } from '../../src/chat/state/chat-state.ts';
import {
  acknowledge,
  Chat,
  FIRST_AND_NEWEST,
  collect,
  create,
  delivered,
  hello,
  loggedInClient,
  login,
  logout,
  deleteAccount,
  send,
  type TestConnection,
} from './harness.ts';
import { StepFitter } from './step-fitter.ts';
import { randomLog, applyStep, TIGHT_LIMITS } from './random-log.ts';

const LIMIT = 100_000;
const RESERVE = LIMIT / 8;
const FULL = { kind: 'full', what: 'bytes', limit: LIMIT };
const TEXT = 'x'.repeat(900);

/** Sends messages until the chat is full. Whenever a quota refuses the sender, a new account takes over. */
const fill = (chat: Chat, from: TestConnection, to: string): void => {
  let result;
  do result = chat.do(from, send(to, TEXT));
  while (result.kind === 'sent');

  if (result.kind === 'refused') fill(chat, chat.createUser(`sender${chat.names().length}`), to);
};

/**
 * Uses up the reserve above the limit with a client's stored results. Returns the last request number that
 * ran.
 */
const fillReserve = (chat: Chat, client: TestConnection): number => {
  let number = 1;
  while (chat.doNumbered(client, number + 1, collect('nobody123')).kind === 'no-account') number += 1;
  return number;
};

describe.each(FIRST_AND_NEWEST)('memory accounting under rules version %i', (version) => {
  it('equals the recomputed size after every step of a random log', async () => {
    await fc.assert(
      fc.property(randomLog, (log) => {
        const chat = new Chat(TIGHT_LIMITS, { version });
        const fitter = new StepFitter(chat);
        for (const raw of log) {
          const step = fitter.fit(raw);
          if (step !== null) applyStep(chat, step);
          expect(recomputeBytes(chat.machine.freeze())).toBe(chat.machine.memoryUse().usedBytes);
        }
      }),
      { numRuns: 50 },
    );
  });

  it('returns to about its initial value when the chat is emptied', () => {
    const chat = new Chat({ mailboxMessages: 200 }, { version });
    const emptyBytes = chat.machine.memoryUse().usedBytes;
    const ann = chat.createUser('ann');
    for (let i = 0; i < 90; i++) chat.do(ann, send('ann', TEXT));
    expect(chat.machine.memoryUse().usedBytes).toBeGreaterThan(emptyBytes + 90 * TEXT.length);
    chat.do(ann, delivered(90));
    chat.do(ann, deleteAccount('ann123'));
    chat.do(ann, logout);
    // The chunks for the next message and the next account stay allocated.
    expect(chat.machine.memoryUse().usedBytes).toBeLessThan(emptyBytes + 5_000);
  });

  it('counts at least two bytes for a non-ASCII letter', () => {
    const [ascii, wide] = [new Chat({}, { version }), new Chat({}, { version })];
    for (const [chat, letter] of [
      [ascii, 'x'],
      [wide, 'あ'],
    ] as const) {
      const ann = chat.createUser('ann');
      chat.do(ann, send('ann', letter.repeat(1_000)));
    }
    expect(wide.machine.memoryUse().usedBytes - ascii.machine.memoryUse().usedBytes).toBeGreaterThanOrEqual(
      1_000,
    );
  });
});

describe.each(FIRST_AND_NEWEST)('a chat at its memory limit under rules version %i', (version) => {
  it('refuses messages and accounts, and reports the limit', () => {
    const chat = new Chat({ stateBytes: LIMIT }, { version });
    const ann = chat.createUser('ann');
    fill(chat, ann, 'ann');
    expect(chat.machine.memoryUse().usedBytes).toBeGreaterThanOrEqual(LIMIT);
    // The last accepted message may exceed the limit, by its 900 bytes and their overhead.
    expect(chat.machine.memoryUse().usedBytes).toBeLessThan(LIMIT + 2_000);
    const hash = chat.machine.stateHash();
    expect(chat.do(ann, send('ann', ''))).toEqual(FULL);
    expect(chat.do(chat.connect(), create('bob'))).toEqual(FULL);
    expect(chat.machine.stateHash()).toBe(hash);
  });

  it('accepts commands that free memory, and then accepts messages again', () => {
    const chat = new Chat({ stateBytes: LIMIT }, { version });
    const ann = chat.createUser('ann');
    chat.do(chat.createUser('bob'), logout);
    const bot = loggedInClient(chat, 'k', 'bot');
    chat.do(ann, send('bot', TEXT));
    for (let i = 0; i < 20; i++) chat.do(ann, send('ann', TEXT));
    fill(chat, ann, 'bob');

    const bob = chat.connect();
    expect(chat.do(bob, login('bob123')).kind).toBe('logged-in');
    expect(chat.do(bob, collect('bob123')).kind).toBe('collected');
    expect(chat.doNumbered(bot, 2, acknowledge(1))).toEqual({ kind: 'acknowledged' });
    expect(chat.do(ann, delivered(10))).toEqual({ kind: 'noted' });
    expect(chat.do(bob, deleteAccount('bob123'))).toEqual({ kind: 'deleted' });
    expect(chat.do(bob, logout)).toEqual({ kind: 'logged-out' });

    expect(chat.do(ann, send('ann', TEXT)).kind).toBe('sent');
  });

  it('does not store the refusal, so the same request number can be retried', () => {
    const chat = new Chat({ stateBytes: LIMIT }, { version });
    const ann = chat.createUser('ann');
    const bot = loggedInClient(chat, 'k', 'bot');
    fill(chat, ann, 'ann');
    expect(chat.doNumbered(bot, 2, send('ann', 'x'))).toEqual(FULL);
    chat.do(ann, delivered(50));
    expect(chat.doNumbered(bot, 2, send('ann', 'x')).kind).toBe('sent');
  });

  it('has a bounded reserve for clients that come to free memory', () => {
    const chat = new Chat({ stateBytes: LIMIT }, { version });
    const ann = chat.createUser('ann');
    const bot = loggedInClient(chat, 'k', 'bot');
    chat.do(ann, send('bot', TEXT));
    fill(chat, ann, 'ann');
    expect(chat.do(chat.connect(), hello('new'))).toEqual({ kind: 'hello' });

    const lastNumber = fillReserve(chat, bot);
    expect(chat.machine.memoryUse().usedBytes).toBeGreaterThanOrEqual(LIMIT + RESERVE);
    expect(chat.do(chat.connect(), hello('newer'))).toEqual(FULL);

    const before = chat.machine.memoryUse().usedBytes;
    for (let number = lastNumber + 1; number < lastNumber + 20; number++) {
      expect(chat.doNumbered(bot, number, collect('nobody123'))).toEqual(FULL);
    }
    expect(chat.machine.memoryUse().usedBytes).toBe(before);

    // These still work: a command that frees more than it uses, a repeated request, and raising the floor.
    expect(chat.doNumbered(bot, lastNumber + 1, acknowledge(1))).toEqual({ kind: 'acknowledged' });
    expect(chat.doNumbered(bot, lastNumber, collect('nobody123')).kind).toBe('no-account');
    expect(chat.do(bot, hello('k', lastNumber + 2))).toEqual({ kind: 'hello' });
    expect(chat.machine.memoryUse().usedBytes).toBeLessThan(before - RESERVE / 2);
  });
});
