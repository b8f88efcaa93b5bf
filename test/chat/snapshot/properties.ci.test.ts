/*
 * Property tests of the chat's snapshots, taken after random logs of commands. A snapshot is a stream of byte
 * arrays ("pieces").
 *
 * `chatAfter` returns a chat that has run a log. `fitted` adapts generated steps to a chat's state, such as
 * its accounts, and `applyStep` runs one. `damage` generates functions that corrupt bytes. `outcome` says
 * whether a restore succeeded or was refused. `recomputeHash` ignores the running hash, and reads all data.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ChatMachine } from '../../../src/chat/chat-machine.ts';
import { asBytes } from '../../../src/chat/bytes/byte-writer.ts';
import { SnapshotError } from '../../../src/chat/snapshot/snapshot-format.ts';
import { recomputeBytes } from '../../../src/chat/state/chat-state.ts';
import { StepFitter } from '../step-fitter.ts';
import { Chat, FIRST_AND_NEWEST, n1, n2 } from '../harness.ts';
import { checkInvariants } from '../invariants.ts';
import { randomLog, applyStep, TIGHT_LIMITS, type RawStep, type Step } from '../random-log.ts';
import { copyOf, concatPieces, piecesOf, restore, drainSnapshot } from './snapshot-helpers.ts';

const RUNS = { numRuns: 150 };

describe.each(FIRST_AND_NEWEST)('snapshots of random logs under rules version %i', (version) => {
  it('restore the same hash, counts and size', async () => {
    await fc.assert(
      fc.property(randomLog, (log) => {
        const chat = chatAfter(version, log);
        const copy = copyOf(chat.machine);
        expect(copy.stateHash()).toBe(chat.machine.stateHash());
        expect(copy.recomputeHash()).toBe(copy.stateHash());
        expect(copy.counts()).toEqual(chat.machine.counts());
        expect(copy.memoryUse()).toEqual(chat.machine.memoryUse());
        expect(recomputeBytes(copy.freeze())).toBe(copy.memoryUse().usedBytes);
        checkInvariants(copy);
      }),
      RUNS,
    );
  });

  it('restore a replica that stays identical to the original', async () => {
    await fc.assert(
      fc.property(randomLog, fc.nat(120), (log, at) => {
        const chat = chatAfter(version, log.slice(0, at));
        const other = chat.withMachine(copyOf(chat.machine));

        for (const step of fitted(chat, log.slice(at))) {
          const result = applyStep(chat, step);
          expect(applyStep(other, step)).toEqual(result);
          expect(other.machine.stateHash()).toBe(chat.machine.stateHash());
          expect(other.machine.memoryUse()).toEqual(chat.machine.memoryUse());
        }

        expect(other.names()).toEqual(chat.names());
        expect(other.machine.recomputeHash()).toBe(other.machine.stateHash());
      }),
      RUNS,
    );
  });

  it('exclude commands that are applied while the pieces are being read', async () => {
    await fc.assert(
      fc.property(randomLog, fc.nat(100), (log, at) => {
        const chat = chatAfter(version, log.slice(0, at));
        const hash = chat.machine.stateHash();
        const snapshot = chat.machine.takeSnapshot();

        for (const step of fitted(chat, log.slice(at))) applyStep(chat, step);

        const copy = new ChatMachine();
        restore(copy, drainSnapshot(snapshot));
        expect(copy.stateHash()).toBe(hash);
        expect(copy.recomputeHash()).toBe(hash);
      }),
      RUNS,
    );
  });

  it('report every open connection as changed after a restore', async () => {
    await fc.assert(
      fc.property(randomLog, (log) => {
        const chat = chatAfter(version, log);
        const copy = copyOf(chat.machine);
        for (const node of [n1, n2]) {
          const connections =
            copy
              .freeze()
              .nodes.find((entry) => entry.node === node)
              ?.connections.values() ?? [];
          const openConnections = [...connections]
            .map((connection) => connection.ref.number)
            .sort((a, b) => a - b);
          expect(copy.takeChangedConnections(node)).toEqual(openConnections);
        }
      }),
      RUNS,
    );
  });

  it('are refused without side effects when damaged, or else restore the same hash', async () => {
    await fc.assert(
      fc.property(randomLog, fc.array(damage, { minLength: 1, maxLength: 3 }), (log, damages) => {
        const chat = chatAfter(version, log);
        let bytes = concatPieces(piecesOf(chat.machine));
        for (const change of damages) bytes = change(bytes);

        // Restore the damaged bytes into a chat that has another state, which a refusal must leave as it was.
        const target = chatAfter(version, log.slice(0, 5));
        const hash = target.machine.stateHash();
        const restoreOutcome = outcome(() => restore(target.machine, [bytes]));
        expect(target.machine.stateHash()).toBe(
          restoreOutcome === 'restored' ? chat.machine.stateHash() : hash,
        );
        if (restoreOutcome === 'restored')
          expect(messageIdsOf(target.machine)).toEqual(messageIdsOf(chat.machine));
        // A restore does not check message bytes. The code that stores and sends the pieces does.
        if (restoreOutcome === 'refused' || haveSameMessages(target.machine, chat.machine))
          expect(target.machine.recomputeHash()).toBe(target.machine.stateHash());
      }),
      { numRuns: 600 },
    );
  });

  it('can be split into pieces of any length', async () => {
    await fc.assert(
      fc.property(
        randomLog,
        fc.iterator(fc.integer({ min: 0, max: 40 }), { minLength: Infinity }),
        (log, lengths) => {
          const chat = chatAfter(version, log);
          const bytes = concatPieces(piecesOf(chat.machine));

          const pieces: Uint8Array[] = [];
          for (let at = 0; at < bytes.length;) {
            const to = at + (lengths.next().value ?? 1);
            pieces.push(bytes.subarray(at, to));
            at = to;
          }

          const copy = new ChatMachine();
          restore(copy, pieces);
          expect(copy.stateHash()).toBe(chat.machine.stateHash());
        },
      ),
      { numRuns: 50 },
    );
  });
});

it('a restore refuses arbitrary bytes with a snapshot error', async () => {
  await fc.assert(
    fc.property(fc.array(fc.uint8Array({ maxLength: 80 }), { maxLength: 4 }), (pieces) => {
      expect(outcome(() => restore(new ChatMachine(), pieces))).toBe('refused');
    }),
    { numRuns: 1000 },
  );
});

const messageIdsOf = (machine: ChatMachine): readonly number[] =>
  Array.from(machine.freeze().messages.values(), ({ id }) => id).toSorted((a, b) => a - b);

/** Whether both machines store byte-identical messages. */
function haveSameMessages(one: ChatMachine, other: ChatMachine): boolean {
  const [found, expected] = [one, other].map((machine) =>
    Buffer.concat(Array.from(machine.freeze().messages.runs(), asBytes)),
  );
  return expected?.equals(found ?? Buffer.of()) === true;
}

/** Corruptions: flipped bits, truncation, a removed range, and a duplicated range. */
const damage: fc.Arbitrary<(bytes: Uint8Array) => Uint8Array> = fc.oneof(
  fc.tuple(fc.nat(), fc.integer({ min: 1, max: 255 })).map(([at, mask]) => (bytes: Uint8Array) => {
    const changed = bytes.slice();
    changed[at % Math.max(1, bytes.length)]! ^= mask;
    return changed;
  }),
  fc.nat().map((at) => (bytes: Uint8Array) => bytes.slice(0, at % Math.max(1, bytes.length))),
  fc.tuple(fc.nat(), fc.nat(60)).map(([at, count]) => (bytes: Uint8Array) => {
    const from = at % Math.max(1, bytes.length);
    return concatPieces([bytes.slice(0, from), bytes.slice(from + count)]);
  }),
  fc.tuple(fc.nat(), fc.nat(60)).map(([at, count]) => (bytes: Uint8Array) => {
    const from = at % Math.max(1, bytes.length);
    return concatPieces([bytes.slice(0, from + count), bytes.slice(from)]);
  }),
);

/** Runs a restore. Only the errors for an invalid snapshot count as a refusal. */
function outcome(act: () => void): 'restored' | 'refused' {
  try {
    act();
    return 'restored';
  } catch (error) {
    const isExpected =
      error instanceof SnapshotError || (error as { code?: unknown }).code === 'CHAT_UNKNOWN_RULES';
    if (!isExpected) throw error;
    return 'refused';
  }
}

/** A new chat after running this log under this version of the rules. */
function chatAfter(version: number, log: readonly RawStep[]): Chat {
  const chat = new Chat(TIGHT_LIMITS, { version });
  for (const step of fitted(chat, log)) applyStep(chat, step);
  return chat;
}

/** Adapts each generated step to the current state, and skips those that do not apply. */
function* fitted(chat: Chat, log: readonly RawStep[]): Generator<Step> {
  const fitter = new StepFitter(chat);
  for (const raw of log) {
    const step = fitter.fit(raw);
    if (step !== null) yield step;
  }
}
