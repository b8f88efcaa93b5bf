/*
 * Property tests of `ChatMachine`, the chat's replicated state machine, on random logs of account and mailbox
 * commands. `applyStep` runs one step of a log.
 *
 * A client is a connection that sent `hello`. It numbers its commands, and the machine stores their results
 * until the client raises its floor, the lowest number whose reply it may still need. A frozen state is the
 * immutable view that a snapshot is written from.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Client } from '../../src/chat/state/records.ts';
import type { ChatResult } from '../../src/chat/state/result.ts';
import type { MessageId } from '../../src/chat/ids.ts';
import { recomputeHash } from '../../src/chat/state/chat-state.ts';
import { StepFitter } from './step-fitter.ts';
import {
  Chat,
  FIRST_AND_NEWEST,
  collect,
  fingerprintOf,
  byteRange,
  n1,
  type TestConnection,
} from './harness.ts';
import { checkInvariants } from './invariants.ts';
import type { MessageLocation } from './message-locations.ts';
import { randomLog, applyStep, TIGHT_LIMITS, type RawStep, type Step } from './random-log.ts';
import { copyOf } from './snapshot/snapshot-helpers.ts';

const RUNS = { numRuns: 100 };
/** A connection number that random logs never use. */
const UNUSED_CONNECTION = 99;

/** The results that a repeated request may get instead of its stored result. */
const NOT_EXECUTED = new Set(['below-floor', 'replaced', 'expired', 'not-a-client']);
/** The results that the machine does not store for a numbered command. */
const NEVER_REMEMBERED = new Set([...NOT_EXECUTED, 'conflict', 'too-many-outstanding', 'check-again']);

describe.each(FIRST_AND_NEWEST)('ChatMachine on random logs under rules version %i', (version) => {
  it('gives the same results and state on two replicas', async () => {
    await fc.assert(
      fc.property(randomLog, (log) => {
        const [a, b] = [new Chat(TIGHT_LIMITS, { version }), new Chat(TIGHT_LIMITS, { version })];
        for (const step of fitted(a, log)) {
          const result = applyStep(a, step);
          // These node-local calls must not affect the replicated state.
          b.machine.freeze();
          b.machine.takeChangedConnections(n1);
          expect(applyStep(b, step)).toEqual(result);
          expect(b.machine.stateHash()).toBe(a.machine.stateHash());
        }
      }),
      RUNS,
    );
  });

  it('maintains a state hash that equals the recomputed one', async () => {
    await fc.assert(
      fc.property(randomLog, (log) => {
        const chat = new Chat(TIGHT_LIMITS, { version });
        for (const step of fitted(chat, log)) {
          applyStep(chat, step);
          expect(chat.machine.recomputeHash()).toBe(chat.machine.stateHash());
        }
      }),
      RUNS,
    );
  });

  it('never changes a frozen state', async () => {
    await fc.assert(
      fc.property(randomLog, fc.nat(100), (log, freezeAt) => {
        const chat = new Chat(TIGHT_LIMITS, { version });
        for (const step of fitted(chat, log.slice(0, freezeAt))) applyStep(chat, step);
        const hash = chat.machine.stateHash();
        const frozen = chat.machine.freeze();
        for (const step of fitted(chat, log.slice(freezeAt))) applyStep(chat, step);
        expect(recomputeHash(frozen)).toBe(hash);
      }),
      RUNS,
    );
  });

  it('keeps each message in one location, owned by one account, until it is delivered', async () => {
    await fc.assert(
      fc.property(randomLog, (log) => {
        const chat = new Chat(TIGHT_LIMITS, { version });

        let before: ReadonlyMap<MessageId, MessageLocation> = new Map();

        for (const step of fitted(chat, log)) {
          const isNew = !hasStoredResult(chat, step);
          const result = applyStep(chat, step);
          const after = checkInvariants(chat.machine);

          // A message appears only through a send that ran. A repeated request does not run.
          const arrived = [...after.keys()].filter((id) => !before.has(id));
          expect(arrived).toEqual(result?.kind === 'sent' && isNew ? [result.id] : []);

          // A message disappears only through certain commands, and never changes its account.
          for (const [id, location] of before) {
            const now = after.get(id);
            if (now === undefined) expect(mayRemoveMessage(step, result)).toBe(true);
            else expect(now.account).toBe(location.account);
          }
          if (result?.kind === 'collected' && isNew) expectCollectedFromOwnMailbox(chat, result, before);
          before = after;
        }
      }),
      RUNS,
    );
  });

  it('runs a numbered command once, and repeats its result', async () => {
    await fc.assert(
      fc.property(randomLog, (log) => {
        const chat = new Chat(TIGHT_LIMITS, { version });
        const storedResults = new Map<string, ChatResult>();
        for (const step of fitted(chat, log)) {
          const key = numberedKey(chat, step);
          const firstResult = key === null ? undefined : storedResults.get(key);
          const hashWithoutRequest = firstResult === undefined ? null : hashAfterIdleCommand(chat);
          const result = applyStep(chat, step);

          // A repeated request has no effect. The result of a first one is remembered for comparison.
          if (key !== null && result !== null && firstResult !== undefined) {
            if (!NOT_EXECUTED.has(result.kind)) expect(result).toEqual(firstResult);
            expect(chat.machine.stateHash()).toBe(hashWithoutRequest);
          } else if (key !== null && result !== null && !NEVER_REMEMBERED.has(result.kind)) {
            storedResults.set(key, result);
          }
          dropEvictedClients(chat, storedResults);
        }
      }),
      RUNS,
    );
  });

  it('reaches the same state if every numbered command is submitted three times', async () => {
    await fc.assert(
      fc.property(randomLog, (log) => {
        const [once, thrice] = [new Chat(TIGHT_LIMITS, { version }), new Chat(TIGHT_LIMITS, { version })];
        for (const step of fitted(once, log)) {
          const result = applyStep(once, step);
          expect(applyStep(thrice, step)).toEqual(result);
          if (step.kind !== 'command' || step.number === null) continue;

          for (let repeat = 0; repeat < 2; repeat += 1) {
            expect(applyStep(thrice, step)).toEqual(result);
            applyIdleCommand(once);
          }
        }
        expect(thrice.machine.stateHash()).toBe(once.machine.stateHash());
      }),
      RUNS,
    );
  });

  it('never throws on arbitrary command bytes', async () => {
    const chat = new Chat(TIGHT_LIMITS, { version });
    await fc.assert(
      fc.property(
        fc.oneof(
          fc.uint8Array({ maxLength: 60 }),
          // Bytes with a valid start: format 1, then a command's code, whose top bit marks it as numbered.
          fc
            .tuple(fc.integer({ min: 1, max: 9 }), fc.boolean(), fc.uint8Array({ maxLength: 60 }))
            .map(([kind, isNumbered, rest]) => Uint8Array.of(1, kind | (isNumbered ? 0x80 : 0), ...rest)),
        ),
        (body) => {
          chat.machine.apply({ index: 1, node: n1, incarnation: 1, clusterTimeMs: 0, ...byteRange(body) });
          expect(chat.machine.recomputeHash()).toBe(chat.machine.stateHash());
        },
      ),
      { numRuns: 1000 },
    );
  });
});

/**
 * Adapts each generated step to the current state. It is lazy, so that each sees the state after the one
 * before.
 */
function* fitted(chat: Chat, log: readonly RawStep[]): Generator<Step> {
  const fitter = new StepFitter(chat);
  for (const raw of log) {
    const step = fitter.fit(raw);
    if (step !== null) yield step;
  }
}

/**
 * Applies a command that has no effect of its own. Like a repeated request, it still advances the cluster
 * time, and removes some old history if that is due.
 */
function applyIdleCommand(chat: Chat): void {
  const result = chat.do({ node: n1, number: UNUSED_CONNECTION }, collect('nobody123'));
  expect(result.kind).toBe('no-account');
}

/** The state hash that an idle command would lead to. Leaves the chat unchanged. */
function hashAfterIdleCommand(chat: Chat): string {
  const copy = chat.withMachine(copyOf(chat.machine));
  applyIdleCommand(copy);
  return copy.machine.stateHash();
}

/**
 * Only these may remove a message: `delivered`, `acknowledge`, a `hello` that raises the floor, and account
 * deletion.
 */
function mayRemoveMessage(step: Step, result: ChatResult | null): boolean {
  if (step.kind !== 'command') return false;
  const { kind } = step.body;
  return kind === 'delivered' || kind === 'acknowledge' || kind === 'hello' || result?.kind === 'deleted';
}

/**
 * Asserts that collected messages belong to the current account with that ID, and not to an earlier one of
 * the same name.
 */
function expectCollectedFromOwnMailbox(
  chat: Chat,
  { id, messages }: Extract<ChatResult, { kind: 'collected' }>,
  locations: ReadonlyMap<MessageId, MessageLocation>,
): void {
  const account = chat.machine.credentialById(id)?.account;
  for (const message of messages) expect(locations.get(message.id)).toEqual({ kind: 'kept', account });
}

/** Identifies a numbered command by its client, number and fingerprint. Null for other steps. */
function numberedKey(chat: Chat, step: Step): string | null {
  if (step.kind !== 'command' || step.number === null) return null;
  const client = clientAt(chat, step.connection);
  return client === undefined ? null : `${client.key} ${step.number} ${fingerprintOf(step.body)}`;
}

/** Whether the step is a numbered command for whose number the client already has a result. */
function hasStoredResult(chat: Chat, step: Step): boolean {
  if (step.kind !== 'command' || step.number === null) return false;
  return clientAt(chat, step.connection)?.results.has(step.number) ?? false;
}

function clientAt(chat: Chat, { node, number }: TestConnection): Readonly<Client> | undefined {
  const clients = [...chat.machine.freeze().clients.values()];
  return clients.find(({ connection }) => connection?.node === node && connection.number === number);
}

/** Drops the results of evicted clients, because a `hello` with floor 1 then starts a new client. */
function dropEvictedClients(chat: Chat, storedResults: Map<string, ChatResult>): void {
  const known = new Set([...chat.machine.freeze().clients.values()].map((client): string => client.key));
  for (const key of storedResults.keys()) {
    if (!known.has(key.slice(0, key.indexOf(' ')))) storedResults.delete(key);
  }
}
