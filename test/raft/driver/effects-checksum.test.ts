/*
 * The checksum of the effects of Raft's core: what it asks its node to do, such as to send a message or to
 * persist entries. A node records this checksum, and `conclave replay` compares it with its own. So it must
 * cover every field of an effect, except those that a replay lacks.
 *
 * A recording is replayed in parts, called segments. Of the entries that were in the log when a segment
 * began, up to `lastOldIndex`, a replay knows only the terms.
 */

import { describe, expect, it } from 'vitest';
import type { Effect } from '../../../src/raft/core/effect.ts';
import type { Message } from '../../../src/raft/core/messages.ts';
import { EffectsChecksum } from '../../../src/raft/driver/effects-checksum.ts';

/** One value of each kind. The compiler demands every kind and every required field. */
type Samples<Union extends { kind: string }> = {
  [Kind in Union['kind']]: Record<
    Exclude<keyof Extract<Union, { kind: Kind }>, 'kind' | 'standing'>,
    unknown
  >;
};

const position = { index: 5, term: 2 };
const entries = [{ ...position, kind: 'noop' }];
const log = { lastLogIndex: 5, lastLogTerm: 2 };

const MESSAGES: Samples<Message> = {
  'request-vote': { term: 3, ...log, reason: 'timeout' },
  'request-vote-response': { term: 3, granted: true },
  'pre-vote': { term: 3, nextTerm: 4, ...log },
  'pre-vote-response': { term: 3, nextTerm: 4, granted: false },
  'append-entries': { term: 3, prevLogIndex: 4, prevLogTerm: 2, entries, leaderCommit: 4 },
  'append-entries-accepted': { term: 3, matchIndex: 5 },
  'append-entries-rejected': { term: 3, prevLogIndex: 4, conflictTerm: 1, conflictIndex: 2 },
  heartbeat: { term: 3, commitIndex: 4, readSeq: 0 },
  'heartbeat-response': { term: 3, readSeq: 0 },
  'read-index-request': { term: 3, id: 2 ** 50 },
  'read-index-response': { term: 3, id: 2 ** 50, readIndex: 0 },
  'timeout-now': { term: 3 },
};
const EFFECTS: Samples<Exclude<Effect, { kind: 'send' }>> = {
  persist: {
    ticket: 7,
    hardState: { term: 3, votedFor: 'n1', standing: 'voting' },
    reset: position,
    truncateFrom: 5,
    entries,
  },
  commit: { index: 5 },
  'read-ready': { id: 1, index: 5 },
  'read-failed': { id: 1, reason: 'no-leader' },
  'proposal-refused': { reason: 'not-leader', leader: 'n1' },
  'change-refused': { reason: 'not-leader' },
  'membership-changed': {
    membership: { members: [{ id: 'n1', folderId: 'f', role: 'voter' }] },
    committed: true,
  },
  'send-snapshot': { to: 'n2', term: 3, meta: position },
  'install-snapshot': { meta: position },
  'role-changed': { role: 'leader', term: 3, leader: 'n1', reason: 'election-won' },
};

const withKinds = (samples: Record<string, object>) =>
  Object.entries(samples).map(([kind, fields]) => ({ kind, ...fields }));
/** One sample of each effect, and one `send` effect for each kind of message. */
const ALL_EFFECTS = [
  ...withKinds(EFFECTS),
  ...withKinds(MESSAGES).map((message) => ({ kind: 'send', to: 'n2', message })),
];

const checksumOf = (effects: readonly unknown[], { lastOldIndex = 0 } = {}): number =>
  new EffectsChecksum(lastOldIndex).addStep(effects as Effect[]);

/**
 * Returns copies of a value, each with one change at any depth. For example, `{ to: 'n2', granted: true }`
 * gives `{ to: 'n2x', granted: true }`, `{ to: null, granted: true }` and `{ to: 'n2', granted: false }`.
 */
function variantsOf(value: unknown): unknown[] {
  // Adding 2 ** 32 changes only the bits that a 32-bit sum could lose.
  if (typeof value === 'number') return [value + 1, value + 2 ** 32, null];
  if (typeof value === 'string') return [`${value}x`, null];
  if (typeof value === 'boolean') return [!value];

  // Each list in the samples has one item, which is removed or changed.
  if (Array.isArray(value)) return [[], ...variantsOf(value[0]).map((item) => [item])];

  return variantsOfObject(value as object);
}

function variantsOfObject(object: object): object[] {
  return Object.entries(object).flatMap(([name, field]) => {
    // The kind of an effect or message decides which fields it has, so it stays. An entry's kind may vary.
    const isKindOfEffectOrMessage = name === 'kind' && field !== 'noop';
    if (isKindOfEffectOrMessage) return [];

    return variantsOf(field).map((variant) => ({ ...object, [name]: variant }));
  });
}

describe('EffectsChecksum', () => {
  it('changes with the kind and with every field of an effect', () => {
    const effects = ALL_EFFECTS.flatMap((effect) => [effect, ...variantsOf(effect)]);

    const distinctChecksums = new Set(effects.map((effect) => checksumOf([effect])));
    expect(distinctChecksums.size).toBe(effects.length);
  });

  it('changes with the number and the order of effects', () => {
    const [a, b] = ALL_EFFECTS;
    const steps = [[], [a], [a, a], [a, b], [b, a]];

    const distinctChecksums = new Set(steps.map((effects) => checksumOf(effects)));
    expect(distinctChecksums.size).toBe(steps.length);
  });

  it('ignores payloads, sizes and cluster times', () => {
    const content = {
      payload: Uint8Array.of(1),
      bytes: Uint8Array.of(1, 2),
      storedBytes: 2,
      clusterTimeMs: 9,
    };
    const persist = { kind: 'persist', ...EFFECTS.persist };
    const persistWithContent = { ...persist, entries: [{ ...entries[0], ...content }] };

    expect(checksumOf([persistWithContent])).toBe(checksumOf([persist]));
  });

  it('ignores the kind of a sent entry that was in the log before the segment began', () => {
    const send = (kind: string) => ({
      kind: 'send',
      to: 'n2',
      message: { kind: 'append-entries', ...MESSAGES['append-entries'], entries: [{ ...position, kind }] },
    });

    const entryIsOld = { lastOldIndex: position.index };
    expect(checksumOf([send('noop')], entryIsOld)).toBe(checksumOf([send('commands')], entryIsOld));

    const entryIsNew = { lastOldIndex: position.index - 1 };
    expect(checksumOf([send('noop')], entryIsNew)).not.toBe(checksumOf([send('commands')], entryIsNew));
  });
});
