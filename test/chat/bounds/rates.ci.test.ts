/* Each rate limit of the rules is used up, recovers partly or fully, and is used up again. */

import * as fc from 'fast-check';
import { describe, it } from 'vitest';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { expectEqual } from '../../support/expect-equal.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { isSuccess } from '../inspected-chat.ts';
import { BOB, DAY_MS, HALL, LargeChat, expectSuccess } from './large-chat.ts';

const HOUR_MS = 3_600_000;

interface Rate {
  readonly max: number;
  readonly periodMs: number;
  readonly prepare: (chat: LargeChat) => ChatResult;
  readonly attempt: (chat: LargeChat) => ChatResult;
  /** The model: how much of `max` is in use, given the times of all accepted attempts. */
  readonly usedAt: (nowMs: number, acceptedMs: readonly number[]) => number;
}

const RATES: Readonly<Record<string, Rate>> = {
  'posts of a webhook': {
    max: 60,
    periodMs: 60_000,
    prepare: (chat) => chat.ann({ kind: 'hook', room: HALL, name: 'alerts', key: 'code' }),
    attempt: (chat) => chat.node({ kind: 'post', key: 'code', text: 'tea' }),
    // Since any earlier post, each second has paid for one.
    usedAt: (nowMs, acceptedMs) =>
      Math.max(0, ...acceptedMs.map((ms, at) => acceptedMs.length - at - Math.floor((nowMs - ms) / 1_000))),
  },

  'actions of an administrator': {
    max: 100,
    periodMs: DAY_MS,
    prepare: (chat) => chat.operate({ kind: 'grant-admin', name: 'ann' }),
    attempt(chat) {
      const isBanned = chat.state.people.personOf(BOB).ban !== null;
      return chat.ann({
        kind: 'administer',
        action: isBanned ? { kind: 'unban', name: 'bob' } : { kind: 'ban', name: 'bob', note: '' },
      });
    },
    usedAt: (nowMs, acceptedMs) => acceptedMs.filter((ms) => ms > nowMs - DAY_MS).length,
  },

  'new webhooks of a user': {
    max: 6,
    periodMs: HOUR_MS,
    prepare: (chat) =>
      chat.operate({ kind: 'settings', values: [{ name: 'strangers.accountsPerHour', value: '6' }] }),
    attempt(chat) {
      chat.ann({ kind: 'unhook', room: HALL, name: 'alerts' });
      return chat.ann({ kind: 'hook', room: HALL, name: 'alerts', key: 'code' });
    },
    // The first webhook after an hour has ended begins the next hour.
    usedAt(nowMs, acceptedMs) {
      const startMs = [...acceptedMs, nowMs].reduce((start, ms) => (ms >= start + HOUR_MS ? ms : start));
      return acceptedMs.filter((ms) => ms >= startMs).length;
    },
  },
};

/** Each burst follows a pause. Both are fractions: of the limit, and of its period. */
const BURSTS = [1.1, 0.5].flatMap((size) => [0.1, 0.6, 0.9, 1, 3].map((pause) => ({ size, pause })));

describe('a rate limit of the rules', () => {
  it.each(Object.entries(RATES))('matches its model through bursts and pauses: %s', async (_, rate) => {
    await fc.assert(
      fc.property(fc.shuffledSubarray(BURSTS, { minLength: BURSTS.length }), (bursts) => {
        const chat = new LargeChat();
        const acceptedMs: number[] = [];
        expectSuccess(rate.prepare(chat));

        for (const { size, pause } of bursts) {
          chat.advanceTime(Math.round(pause * rate.periodMs));
          for (let attempts = 0; attempts < size * rate.max; attempts += 1) {
            const isAccepted = isSuccess(rate.attempt(chat));
            const used = rate.usedAt(chat.state.atMs, acceptedMs);
            expectEqual(isAccepted, used < rate.max, `accepted with ${used} in use`);
            if (isAccepted) acceptedMs.push(chat.state.atMs);
          }
          chat.restoreReplica();
        }
      }),
      { numRuns: randomRuns(36), endOnFailure: true },
    );
  });
});
