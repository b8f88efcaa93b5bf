/*
 * Tests `BareChat`, the minimal chat server that the benchmark uses as a baseline for Conclave. It runs on
 * the relay, a replicated line server without Raft. `keep` stores protocol lines.
 */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { measure } from '../../bench/measure.ts';
import { BareChat } from '../../bench/relay/bare-chat.ts';
import { RelaySystem } from '../../bench/system/relay-system.ts';

const linesTo = (...names: readonly string[]): Buffer =>
  Buffer.from(names.map((name, index) => `3|${name}|text ${index} for ${name}\n`).join(''), 'latin1');

describe('BareChat', () => {
  it("stores each text in its recipient's mailbox", () => {
    const chat = new BareChat();
    const recipients: string[] = [];
    chat.keep(linesTo('ann', 'bob', 'ann'), (recipient) => recipients.push(recipient));
    expect(recipients).toEqual(['ann', 'bob', 'ann']);
    expect(chat.mailbox('ann')).toEqual(['text 0 for ann', 'text 2 for ann']);
    expect(chat.mailbox('bob')).toEqual(['text 1 for bob']);
    expect(chat.mailbox('carol')).toEqual([]);
  });

  it('has the same hash for the same lines in any chunks, and another hash for other lines', () => {
    const hashOf = (...chunks: readonly Buffer[]): number => {
      const chat = new BareChat();
      for (const lines of chunks) chat.keep(lines, () => undefined);
      return chat.hash;
    };

    // The same two lines arrive in one chunk, and then in one chunk each.
    const whole = hashOf(linesTo('ann', 'bob'));
    expect(hashOf(linesTo('ann'), linesTo('ann', 'bob').subarray(linesTo('ann').length))).toBe(whole);
    expect(hashOf(linesTo('ann', 'carol'))).not.toBe(whole);
  });

  it('stores texts beyond the size of its first buffer (slab)', () => {
    const chat = new BareChat();
    const text = 'x'.repeat(1_000);
    // These 600 KB do not fit into one slab.
    const lines = Buffer.from(`3|ann|${text}\n`.repeat(600), 'latin1');
    chat.keep(lines, () => undefined);
    expect(new Set(chat.mailbox('ann'))).toEqual(new Set([text]));
    expect(chat.mailbox('ann')).toHaveLength(600);
  });
});

describe('RelaySystem with a bare chat', () => {
  let system: RelaySystem;
  beforeAll(async () => {
    system = await RelaySystem.start('chat');
  });
  afterAll(() => system.stop());

  it('acknowledges every message under load', async () => {
    const level = { inFlight: 32, connections: 4 };
    const { acknowledged, unanswered, refused } = await measure(system, await system.load(), level, {
      warmMs: 100,
      runMs: 300,
    });
    expect(acknowledged.count).toBeGreaterThan(0);
    expect({ unanswered, refused }).toEqual({ unanswered: 0, refused: 0 });
  });
});
