/*
 * `OwnSession` reports what became of each command of its process. Here it gets its inputs in any order. The
 * rest of the cluster is a list of committed events, which the node applies late, or skips with a snapshot.
 *
 * Each command must get one outcome, which must be true.
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { logIndex } from '../../../src/raft/core/ids.ts';
import { forEachCommand } from '../../../src/raft/driver/command-batch.ts';
import type { Refusal } from '../../../src/raft/driver/frames.ts';
import { ENDED, nonceOf, type Nonce } from '../../../src/raft/driver/incarnation-payload.ts';
import { OwnSession, Sessions, type LeaderMessage } from '../../../src/raft/driver/sessions.ts';
import { Submitter } from '../../../src/raft/driver/submitter.ts';
import { DEFAULT_SUPPORTED_VERSIONS, FIRST_VERSIONS } from '../../../src/raft/driver/versions.ts';
import { assertCovering } from '../../support/assert-covering.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { TEST_SETTINGS } from '../driver/support/memory-cluster.ts';

const [SELF, LEADER] = [nodeId('n1'), nodeId('n2')];
const nothing = () => undefined;

/** A command's only byte is its submission ID, and so is its result. */
function newNode() {
  const reports: { id: number; outcome: string }[] = [];
  const report =
    (outcome: string) =>
    (id: number, _index?: number, result = id) =>
      reports.push({ id, outcome: result === id ? outcome : 'the result of another command' });
  const [submitted, tookEffect, sent] = [[] as number[], [] as number[], new Set<number>()];
  const [inFlight, refusals] = [[] as LeaderMessage[], [] as Refusal[]];
  const committed = new Sessions();
  const unapplied: { sessions: Sessions; apply: () => void }[] = [];

  let nonces = 0;
  const newNonce = () => nonceOf(new Uint8Array(8).fill((nonces += 1)));
  const core = { leader: LEADER, term: 1, commitIndex: 0, log: { termAt: () => 1 } };
  const applier = { sessions: new Sessions(), versions: FIRST_VERSIONS, appliedIndex: 0 };
  const submitter = new Submitter(SELF, { ...TEST_SETTINGS.submitter, batchCommands: 2, windowCommands: 4 });
  const outcomes = { applied: report('applied'), lost: report('lost'), voided: report('voided') };
  let live: number | null = null;
  function incarnationEnded() {
    expect(applier.sessions.get(SELF).incarnation).toBeGreaterThan(live ?? Infinity);
    expect(reports, 'no command outlives its incarnation').toHaveLength(submitted.length);
    live = null;
  }
  const listener = { ...outcomes, incarnationEnded, incarnationBegan: (number: number) => (live = number) };
  const fixed = { id: SELF, settings: { electionTicks: 3 }, program: DEFAULT_SUPPORTED_VERSIONS };
  const parts = { ...fixed, core, applier, submitter, listener, newNonce, observer: nothing };
  const sendToLeader = (_to: string, message: LeaderMessage) => {
    inFlight.push(message);
    if (message.kind === 'commands')
      forEachCommand(message.batch, (_, at) => sent.add(message.batch.payload[at]!));
  };
  const replica = { sendToLeader, runner: { notifyAfterApply: nothing } };
  const session = new OwnSession<number>(replica as never, { ...parts, scheduleLater: nothing } as never);

  const commit = (apply: () => void) => unapplied.push({ sessions: committed.copy(), apply });
  const replace = (nonce: Nonce, replaces = committed.get(SELF).incarnation) =>
    committed.replace({ node: SELF, replaces, nonce }) &&
    commit(() => session.incarnationChanged(SELF, replaces + 1, nonce));

  function receive(message: LeaderMessage | undefined) {
    if (message?.kind !== 'commands')
      return message && replace(message.payload.nonce, message.payload.replaces);
    const { batch } = message;
    const position = committed.classify(batch);
    if (position.kind === 'gap')
      refusals.push({ ...position, reason: 'gap', incarnation: batch.incarnation });

    return forEachCommand(batch, (firstSeq, at) => {
      if (committed.classify({ ...batch, firstSeq, count: 1 }).kind !== 'next') return;
      committed.advance({ ...batch, firstSeq, count: 1 });
      const id = batch.payload[at]!;
      tookEffect.push(id);
      commit(() => session.command(SELF, batch.incarnation, firstSeq, logIndex(1), id));
    });
  }

  const inputs = {
    submit: () => submitter.submit(Uint8Array.of(submitted.push(submitted.length + 1))),
    withdraw(n: number) {
      const id = submitted.length - n;
      if (submitter.withdraw(id as never) === 'withdrawn') report('withdrawn')(id);
    },
    deliver: (n: number) => inFlight.splice(0, n + 1).forEach(receive),
    duplicate: (n: number) => receive(inFlight[n]),
    lose: (n: number) => [inFlight.splice(n, 1), refusals.splice(n, 1)],
    answer: () => refusals.splice(0).forEach((refusal) => session.refused(LEADER, refusal)),
    refuse: (n: number) => session.refused(LEADER, { reason: 'no-room', incarnation: n, expected: 0 }),
    otherNode: (n: number) => session.command(LEADER, n, 1, logIndex(1), 0),
    earlierProcess: () => session.command(SELF, (live ?? 2) - 1, 1, logIndex(1), 0),
    tick: () => session.tick(),
    reconnect: () => session.resendAll(),
    /** The leader, another process of this node, or this process ends the incarnation. */
    end: (n: number) => (n === 0 ? replace(ENDED) : n === 1 ? replace(newNonce()) : session.endIncarnation()),
    apply(n: number) {
      for (const { sessions, apply } of unapplied.splice(0, n + 1)) {
        applier.sessions = sessions;
        apply();
      }
    },
    installSnapshot(n: number) {
      applier.sessions = unapplied.splice(0, 2 * n).at(-1)?.sessions ?? applier.sessions;
      session.onSnapshotInstalled();
    },
  };

  function step(input: string, n: number) {
    inputs[input as keyof typeof inputs](n);
    session.sendPending('staying');
    if (live !== session.incarnation) expect.fail('the listener has missed a change of the incarnation');
  }
  return { step, inputs, reports, submitted, tookEffect, sent };
}

it('OwnSession reports each command once, and never as without effect if it took effect', async () => {
  const healthy = ['tick', 'deliver', 'answer', 'apply'];
  const input = fc.constantFrom(...Object.keys(newNode().inputs), 'submit', 'submit', ...healthy);
  const seen = { applied: false, voided: false, withdrawn: false, lost: false };

  const property = fc.property(fc.array(fc.tuple(input, fc.nat(2)), { maxLength: 80 }), (steps) => {
    const { step, reports, submitted, tookEffect, sent } = newNode();
    for (const [name, n] of steps) step(name, n);
    for (let round = 0; round < 40; round += 1) for (const name of healthy) step(name, 99);

    expect(reports.map(({ id }) => id).toSorted((a, b) => a - b)).toEqual(submitted);
    expect(tookEffect).toEqual(submitted.filter((id) => tookEffect.includes(id)));
    for (const { id, outcome } of reports) {
      const withoutEffect = sent.has(id) ? ['voided', 'lost'] : ['voided', 'withdrawn'];
      expect(tookEffect.includes(id) ? ['applied', 'lost'] : withoutEffect).toContain(outcome);
      Object.assign(seen, { [outcome]: true });
    }
  });
  await assertCovering(property, randomRuns(12_000), () => seen);
});
