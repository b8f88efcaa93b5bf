/*
 * To save messages, a leader sends new entries at once only to the followers that formed its last majority.
 * The other followers get them in one batch on the next tick, or as soon as more than `putOffBytes` have
 * accumulated.
 *
 * `server.propose()` stands for a command that a follower's client waits for. The input `hurry` reports that
 * a client of the given follower is waiting.
 */

import { describe, expect, it } from 'vitest';
import type { Effect } from '../../../src/raft/core/effect.ts';
import type { NodeId } from '../../../src/raft/core/ids.ts';
import type { RaftOptions } from '../../../src/raft/core/options.ts';
import { BYTES_PER_COMMAND, command } from './support/entries.ts';
import { voters } from './support/memberships.ts';
import { accepted, FIVE, leader, n1, n2, n3, n4, n5, sent, THREE, type Server } from './support/server.ts';
import { change } from './support/settled-leader.ts';

const DEFERRING = { putOffBytes: 3 * BYTES_PER_COMMAND };

/** The number of entries sent to each server. Servers that were sent none are left out. */
const entriesSent = (effects: readonly Effect[], among: readonly NodeId[] = THREE): Record<string, number> =>
  Object.fromEntries(
    among.flatMap((id) => {
      const entries = sent(effects, 'append-entries', id).flatMap((message) => message.entries);
      return entries.length === 0 ? [] : [[id, entries.length]];
    }),
  );

/**
 * Makes these servers acknowledge the whole log, in this order. For n1, the leader, that is its own disk
 * write.
 */
function acknowledge(server: Server, ...ids: readonly NodeId[]): readonly Effect[] {
  const { lastIndex } = server.core.log;
  return ids.flatMap((id) => (id === n1 ? server.disk() : server.receive(id, accepted(server, lastIndex))));
}

/**
 * A leader whose last entry was acknowledged by `fastest` first, in that order, and then by the rest. No tick
 * has passed since.
 */
function leaderWithFastest(
  fastest: readonly NodeId[],
  members: readonly NodeId[] = THREE,
  options: Partial<RaftOptions> = DEFERRING,
): Server {
  const { server } = leader({ members, options });
  acknowledge(server, ...members);
  server.propose();
  acknowledge(server, ...fastest, ...members.filter((id) => !fastest.includes(id)));
  return server;
}

/** Proposes commands from the leader's own clients, so that no follower is waiting for them. */
const proposeLocally = (server: Server, count = 1): readonly Effect[] =>
  server.step({
    kind: 'propose',
    proposals: Array.from({ length: count }, () => command()),
    awaited: 'here',
  });

describe('deferred replication', () => {
  it('sends a follower outside the last majority its entries in one batch on the next tick', () => {
    const server = leaderWithFastest([n1, n2]);

    // The first command commits without n3.
    expect(entriesSent(proposeLocally(server))).toEqual({ n2: 1 });
    acknowledge(server, n1, n2);
    expect(server.core.commitIndex).toBe(server.core.log.lastIndex);

    // After a second command, the leader asks for the very next tick, and then sends n3 both.
    expect(entriesSent(proposeLocally(server))).toEqual({ n2: 1 });
    expect(server.core.ticksUntilDue).toBe(1);
    expect(entriesSent(server.tick())).toEqual({ n3: 2 });
  });

  it('sends to all followers again after each tick, to find the currently fastest majority', () => {
    const server = leaderWithFastest([n1, n2]);
    expect(entriesSent(proposeLocally(server))).toEqual({ n2: 1 });
    expect(entriesSent(server.tick())).toEqual({ n3: 1 });

    // The first command after the tick goes to both. This time n3 is faster, so n2 is deferred next.
    expect(entriesSent(proposeLocally(server))).toEqual({ n2: 1, n3: 1 });
    acknowledge(server, n3, n1);
    expect(entriesSent(proposeLocally(server))).toEqual({ n3: 1 });
  });

  it('defers nothing while the leader’s disk is slower than its followers’', () => {
    const server = leaderWithFastest([n2, n3]);
    expect(entriesSent(proposeLocally(server))).toEqual({ n2: 1, n3: 1 });
  });

  it('sends at once to just enough followers for a majority of five', () => {
    // The leader's own disk was among the fastest three, so two followers are enough.
    expect(entriesSent(proposeLocally(leaderWithFastest([n4, n1, n2], FIVE)), FIVE)).toEqual({
      n2: 1,
      n4: 1,
    });

    // Here it was not, so three are needed.
    expect(entriesSent(proposeLocally(leaderWithFastest([n5, n3, n2], FIVE)), FIVE)).toEqual({
      n2: 1,
      n3: 1,
      n5: 1,
    });
  });

  it('sends deferred entries before the tick once they exceed putOffBytes', () => {
    const server = leaderWithFastest([n1, n2]);

    // Three commands are exactly `putOffBytes`, and the fourth exceeds it.
    expect(entriesSent(proposeLocally(server, 3))).toEqual({ n2: 3 });
    expect(entriesSent(proposeLocally(server))).toEqual({ n2: 1, n3: 4 });
  });

  it('schedules no extra ticks for an unresponsive follower whose window is full', () => {
    // n3 acknowledges none of 20 commands. The first ten fill its window, and the other ten wait.
    const server = leaderWithFastest([n1, n2], THREE, {
      ...DEFERRING,
      maxInflightBytes: 10 * BYTES_PER_COMMAND,
    });
    for (let n = 0; n < 20; n += 1) {
      proposeLocally(server);
      acknowledge(server, n1, n2);
      server.tick();
    }

    // Advance to the next heartbeat, which restarts the timer.
    while (server.core.timer.elapsedTicks > 0) expect(entriesSent(server.tick())).toEqual({});
    expect(server.core.ticksUntilDue).toBe(server.core.timer.timeoutTicks);

    // Once n3 acknowledges what it was sent, it gets the ten that waited.
    const sentUpTo = server.core.peers.find(({ id }) => id === n3)!.nextIndex - 1;
    expect(entriesSent(server.receive(n3, accepted(server, sentUpTo)))).toEqual({ n3: 10 });
  });

  it('is off when putOffBytes is 0', () => {
    expect(entriesSent(proposeLocally(leaderWithFastest([n1, n2], THREE, { putOffBytes: 0 })))).toEqual({
      n2: 1,
      n3: 1,
    });
  });
});

describe('flushing of deferred entries', () => {
  it('happens when a client of that follower is waiting', () => {
    const server = leaderWithFastest([n1, n2]);
    expect(entriesSent(server.propose())).toEqual({ n2: 1, n3: 1 });

    // A command that was deferred is sent as soon as a client of n3 turns out to wait.
    proposeLocally(server);
    expect(entriesSent(server.step({ kind: 'hurry', to: n3 }))).toEqual({ n3: 1 });
  });

  it('happens when the follower requests a read index', () => {
    const server = leaderWithFastest([n1, n2]);
    proposeLocally(server);
    const effects = server.receive(n3, { kind: 'read-index-request', term: server.core.term, id: 1 });
    expect(entriesSent(effects)).toEqual({ n3: 1 });
  });

  it('happens when leadership is transferred to the follower', () => {
    const server = leaderWithFastest([n1, n2]);
    proposeLocally(server);
    expect(entriesSent(server.step({ kind: 'transfer', to: n3 }))).toEqual({ n3: 1 });
  });

  it('happens when the leader proposes its own removal, and so stops counting itself', () => {
    const server = leaderWithFastest([n1, n2]);
    proposeLocally(server);
    expect(entriesSent(change(server, voters(n2, n3)))).toEqual({ n2: 1, n3: 2 });
    expect(entriesSent(proposeLocally(server))).toEqual({ n2: 1, n3: 1 });
  });
});

it('a follower with waiting clients is sent the commit index before it acknowledges (§5.3)', () => {
  const server = leaderWithFastest([n1, n2]);
  server.propose();
  acknowledge(server, n1, n2);

  // The entry is committed, and n3 has been sent it but has not acknowledged it.
  const { lastIndex } = server.core.log;
  const messages = sent(server.step({ kind: 'hurry', to: n3 }), 'append-entries', n3);
  expect(messages).toMatchObject([{ prevLogIndex: lastIndex, leaderCommit: lastIndex, entries: [] }]);

  expect(server.step({ kind: 'hurry', to: n3 }), 'the commit index is not sent twice').toEqual([]);
  expect(acknowledge(server, n3)).toEqual([]);
});
