/*
 * n1 wins term 4 with a log of earlier terms, appends two or three entries, and begins a read. Its peers then
 * acknowledge entries, and respond to heartbeats.
 */

import * as fc from 'fast-check';
import { readId } from '../../../../src/base/ordered-log.ts';
import type { NodeId } from '../../../../src/raft/core/ids.ts';
import type { Message } from '../../../../src/raft/core/messages.ts';
import { command, logOf } from '../support/entries.ts';
import { learner, membersPayload, snapshotOf, voters } from '../support/memberships.ts';
import {
  accepted,
  effectsOf,
  ELECTION_TICKS,
  heartbeatResponse,
  n1,
  n2,
  n3,
  n4,
  n5,
  preVoteGrant,
  voteGrant,
} from '../support/server.ts';
import {
  allLogs,
  anyDiskEvent,
  anyLog,
  check,
  product,
  range,
  StoredServer,
  type DiskEvent,
  type Terms,
} from './stored-server.ts';

const TERM = 4;

interface Cluster {
  /** The voters that count. Without n1, it has just appended its own removal. */
  readonly voters: readonly NodeId[];
  readonly learners: readonly NodeId[];
}
const SMALL_CLUSTERS: readonly Cluster[] = [
  { voters: [n1], learners: [n2] },
  { voters: [n1, n2], learners: [] },
  { voters: [n1, n2, n3], learners: [] },
  { voters: [n1, n2, n3], learners: [n4] },
  { voters: [n1, n2, n3, n4], learners: [] },
  { voters: [n2, n3], learners: [] },
  { voters: [n2, n3, n4], learners: [] },
];
const peersOf = (cluster: Cluster) => [...cluster.voters, ...cluster.learners].filter((id) => id !== n1);

/** A peer has the log up to `match`, or has seen the read round `round`. The read waits for round 1. */
type Response = { readonly from: NodeId } & ({ readonly match: number } | { readonly round: number });

interface LeaderCase {
  readonly cluster: Cluster;
  readonly own: Terms;
  readonly steps: readonly (Response | DiskEvent)[];
}

/** Returns the leader, with pending writes, and how far each peer has acknowledged its log. */
function elect({ cluster, own }: LeaderCase) {
  const isRemoved = !cluster.voters.includes(n1);
  const members = [
    ...voters(...new Set([n1, ...cluster.voters])),
    ...cluster.learners.map((id) => learner(id)),
  ];
  const node = new StoredServer({ log: logOf(...own), term: TERM - 1, snapshot: snapshotOf(0, 0, members) });
  const fromAll = (message: Message): void => {
    for (const from of peersOf(cluster)) node.step({ kind: 'receive', from, message });
  };

  for (const _ of range(1, ELECTION_TICKS)) node.step({ kind: 'tick' });
  fromAll(preVoteGrant(TERM));
  node.step('write');
  fromAll(voteGrant(TERM));
  check(node.server.core.role === 'leader', 'it wins the election');

  // A leader may remove itself only after it has committed its no-op.
  const matchIndex = isRemoved ? own.length + 1 : 0;
  if (isRemoved) {
    fromAll(accepted(node.server, matchIndex));
    node.step({ kind: 'change-members', payload: membersPayload(members.slice(1)), clusterTimeMs: 0 });
  }
  node.step({ kind: 'propose', proposals: [command()] });
  return { node, isRemoved, matches: new Map(peersOf(cluster).map((id) => [id, matchIndex])) };
}

export function runLeaderCase(one: LeaderCase): void {
  const { node, isRemoved, matches } = elect(one);
  const { core } = node.server;
  const noopIndex = one.own.length + 1;
  const isMajority = (counts: (id: NodeId) => boolean): boolean =>
    2 * one.cluster.voters.filter(counts).length > one.cluster.voters.length;

  const confirmers = new Set([n1]);
  const reads = effectsOf(node.step({ kind: 'read', id: readId(1) }), 'read-ready');
  let leads = true;
  let mayCommit: number = core.commitIndex;
  let mayRead = isMajority((id) => confirmers.has(id));

  for (const step of one.steps) {
    reads.push(...effectsOf(typeof step === 'string' ? node.step(step) : respond(step), 'read-ready'));
    if (step === 'restart') [leads, mayCommit] = [false, 0];

    // Figure 2: the highest entry of its own term that a majority has on disk.
    const storedBy = (id: NodeId): number => (id === n1 ? node.disk.log.length : (matches.get(id) ?? 0));
    const isStored = (index: number): boolean => isMajority((id) => storedBy(id) >= index);
    if (leads) mayCommit = range(noopIndex, core.log.lastIndex).findLast(isStored) ?? 0;
    if (leads) mayRead = isMajority((id) => confirmers.has(id));
    if (isRemoved && mayCommit > noopIndex) leads = false;

    check(
      node.server.core.commitIndex === mayCommit,
      'it commits exactly what a majority allows, in its term',
    );
    check(reads.length === Number(mayRead), 'it confirms a read exactly when a majority has seen its round');
    check(
      reads.every(({ index }) => index >= noopIndex),
      'a read waits for its no-op',
    );
    check((node.server.core.role === 'leader') === leads, 'it leads until its removal is committed');
  }

  function respond(response: Response) {
    const { from } = response;
    if ('round' in response) {
      if (response.round > 0) confirmers.add(from);
      return node.step({ kind: 'receive', from, message: heartbeatResponse(node.server, response.round) });
    }
    matches.set(from, Math.max(matches.get(from) ?? 0, response.match));
    return node.step({ kind: 'receive', from, message: accepted(node.server, response.match) });
  }
}

const lastIndexOf = (cluster: Cluster, own: Terms): number =>
  own.length + (cluster.voters.includes(n1) ? 2 : 3);

export const acknowledgements = (from: NodeId, lastIndex: number): Response[] =>
  range(0, lastIndex).map((match) => ({ from, match }));
export const heartbeatResponses = (from: NodeId): Response[] => [0, 1].map((round) => ({ from, round }));

/** Every vector of one response from each peer, with a disk event inserted at each position. */
export function* allLeaderCases(
  maxEntries: number,
  responsesOf: typeof acknowledgements,
): Generator<LeaderCase> {
  for (const [cluster, own] of product(SMALL_CLUSTERS, allLogs(maxEntries))) {
    const choices = peersOf(cluster).map((from) => responsesOf(from, lastIndexOf(cluster, own)));
    const insertions = [...product(range(0, choices.length), ['write', 'writes', 'restart'] as const)];
    for (const vector of product(...choices))
      for (const [at, event] of insertions)
        yield { cluster, own, steps: [...vector.slice(0, at), event, ...vector.slice(at)] };
  }
}

const anyCluster = fc.constantFrom(...SMALL_CLUSTERS, { voters: [n1, n2, n3, n4, n5], learners: [] });
export const anyLeaderCase = fc.tuple(anyCluster, anyLog(6)).chain(([cluster, own]) => {
  const from = fc.constantFrom(...peersOf(cluster));
  const step = fc.oneof(
    { weight: 4, arbitrary: fc.record({ from, match: fc.nat(lastIndexOf(cluster, own)) }) },
    { weight: 2, arbitrary: fc.record({ from, round: fc.nat(1) }) },
    { weight: 1, arbitrary: anyDiskEvent },
  );
  return fc.array(step, { minLength: 4, maxLength: 12 }).map((steps) => ({ cluster, own, steps }));
});
