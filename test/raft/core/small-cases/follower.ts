/* A follower gets appends, heartbeats and snapshots from n2, the leader of term 3. */

import * as fc from 'fast-check';
import { nodeId } from '../../../../src/base/ordered-log.ts';
import type { Effect } from '../../../../src/raft/core/effect.ts';
import type { Entry } from '../../../../src/raft/core/entry.ts';
import { DiskForgotError } from '../../../../src/raft/core/errors.ts';
import { logIndex, term } from '../../../../src/raft/core/ids.ts';
import type { Input } from '../../../../src/raft/core/input.ts';
import type { Message } from '../../../../src/raft/core/messages.ts';
import { expectEqual } from '../../../support/expect-equal.ts';
import { aligned, type Disk } from '../support/disk.ts';
import { entryOf } from '../support/entries.ts';
import { learner, membersEntry, snapshotOf, voters } from '../support/memberships.ts';
import {
  appendEntries,
  ELECTION_TICKS,
  heartbeat,
  n1,
  n2,
  n3,
  sent,
  Server,
  THREE,
} from '../support/server.ts';
import {
  allLogs,
  anyDiskEvent,
  anyLog,
  check,
  GAPS,
  product,
  range,
  StoredServer,
  type DiskEvent,
  type Terms,
} from './stored-server.ts';

const TERM = 3;

interface FollowerCase {
  readonly leader: Terms;
  readonly own: Terms;
  /** Whether the follower's log is still being written, because n3 has only just sent it in term 2. */
  readonly isUnwritten: boolean;
  /** The entries that are memberships, as `index/term`. If present, derived state is checked too. */
  readonly memberships?: readonly string[];
  readonly steps: readonly (Input | DiskEvent)[];
}

const positionsIn = (...logs: Terms[]): string[] => [
  ...new Set(logs.flatMap((log) => log.map((it, at) => `${at + 1}/${it}`))),
];

/** Each membership has a voter of its own. The follower, n1, is a voter, a learner, or no member. */
const logOf = (terms: Terms, memberships?: readonly string[]): Entry[] =>
  terms.map((it, at) => {
    if (!memberships?.includes(`${at + 1}/${it}`)) return entryOf(it, at + 1);
    const follower = [voters(n1), [learner(n1)], []][(at + it) % 3]!;
    return membersEntry(it, at + 1, [...follower, ...voters(n2, n3, nodeId(`n${at + 1}${it}`))]);
  });

/** Whether two logs can coexist: they obey Log Matching, and only the leader creates entries of its term. */
const canCoexist = (leader: Terms, own: Terms): boolean =>
  own.every((it, at) => (it === leader[at] ? at === 0 || own[at - 1] === leader[at - 1] : it !== TERM));

/** Every input that can be cut from the leader's log. An append commits nothing, or the whole log. */
function inputsFrom(leader: Terms, memberships?: readonly string[]): Input[] {
  const last = leader.length;
  const log = logOf(leader, memberships);
  const receive = (message: Message): Input => ({ kind: 'receive', from: n2, message });

  const appends = [...product(range(0, last), range(0, last), [...new Set([0, last])])]
    .filter(([prev, end]) => prev <= end)
    .map(([prev, end, commit]) =>
      receive(
        appendEntries(TERM, { index: prev, term: leader[prev - 1] ?? 0 }, log.slice(prev, end), commit),
      ),
    );
  const heartbeats = range(0, last).map((commit) => receive(heartbeat(TERM, commit)));
  const snapshots = log.map((entry): Input => {
    const meta = snapshotOf(entry.index, entry.term, voters(...THREE));
    const members =
      log.slice(0, entry.index).findLast((it) => it.kind === 'members')?.payload ?? meta.members;
    return { kind: 'snapshot-received', from: n2, term: term(TERM), meta: { ...meta, members } };
  });
  return [...appends, ...heartbeats, ...snapshots];
}

export function* allFollowerCases(maxEntries: number): Generator<FollowerCase> {
  for (const leader of allLogs(maxEntries)) {
    const inputs = inputsFrom(leader);
    const logs = allLogs(maxEntries).filter((own) => canCoexist(leader, own));
    for (const [first, gap, second, own, isUnwritten] of product(inputs, GAPS, inputs, logs, [false, true]))
      if (!isUnwritten || canBeUnwritten(own))
        yield { leader, own, isUnwritten, steps: [first, ...gap, second] };
  }
}

/** Every single input, with every choice of the entries that are memberships. */
export function* allMembershipCases(maxEntries: number): Generator<FollowerCase> {
  for (const [leader, own] of product(allLogs(maxEntries), allLogs(maxEntries))) {
    if (!canCoexist(leader, own)) continue;
    for (const choice of product(...positionsIn(leader, own).map((it) => [[], [it]])))
      for (const input of inputsFrom(leader, choice.flat()))
        yield { leader, own, isUnwritten: false, memberships: choice.flat(), steps: [input] };
  }
}

const canBeUnwritten = (own: Terms): boolean => own.length > 0 && !own.includes(TERM);

/** The follower's log is a beginning of the leader's, and then has a tail of its own. */
export const anyFollowerCase = fc
  .tuple(anyLog(6), fc.nat(6), anyLog(3), fc.boolean())
  .map(([leader, shared, tail, isUnwritten]) => {
    const start = leader.slice(0, shared);
    const own = [...start, ...tail.filter((it) => it >= (start.at(-1) ?? 0))];
    return { leader, own, isUnwritten: isUnwritten && canBeUnwritten(own) };
  })
  .filter(({ leader, own }) => canCoexist(leader, own))
  .chain((it) => fc.subarray(positionsIn(it.leader, it.own)).map((memberships) => ({ ...it, memberships })))
  .chain((logs) => {
    const step = fc.oneof(fc.constantFrom(...inputsFrom(logs.leader, logs.memberships)), anyDiskEvent);
    return fc.array(step, { minLength: 3, maxLength: 10 }).map((steps) => ({ ...logs, steps }));
  });

/** How far a log equals the leader's, if it begins after the position `base`. */
function matchedBy(leader: Terms, base: number, termAt: (index: number) => number | undefined): number {
  if (base > 0 && termAt(base) !== leader[base - 1]) return 0;
  let index = base;
  while (index < leader.length && termAt(index + 1) === leader[index]) index += 1;
  return index;
}

const matchedInMemory = (leader: Terms, { core }: Server): number =>
  matchedBy(leader, core.base.index, (index) => core.log.termAt(logIndex(index)));

function matchedOnDisk(leader: Terms, disk: Disk): number {
  const { base, log } = aligned(disk);
  return matchedBy(
    leader,
    base.index,
    (index) => (index === base.index ? base : log[index - base.index - 1])?.term,
  );
}

/** The leader's commit index in an input, and how far a log that matches up to `matched` must accept it. */
function claimsOf(input: Input | DiskEvent, matched: number): { commit: number; verified: number } {
  if (typeof input === 'string') return { commit: 0, verified: -1 };
  if (input.kind === 'snapshot-received') return { commit: input.meta.index, verified: input.meta.index };

  const { message } = input as Extract<Input, { kind: 'receive' }>;
  if (message.kind !== 'append-entries')
    return { commit: (message as { commitIndex: number }).commitIndex, verified: -1 };
  const verified = message.prevLogIndex <= matched ? message.prevLogIndex + message.entries.length : -1;
  return { commit: message.leaderCommit, verified };
}

/** A new server with the same snapshot and log. It learns the commit index from an empty append. */
function rebuilt({ core: { snapshot, base, log, commitIndex } }: Server): Server {
  const entries = range(log.firstIndex, log.lastIndex).map((index) => log.entryAt(logIndex(index)));
  const server = new Server({ snapshot, log: entries, term: TERM, options: { base } });
  server.receive(n2, appendEntries(TERM, { index: log.lastIndex, term: log.lastTerm }, [], commitIndex));
  return server;
}

function derivedState({ core }: Server) {
  const { membership, membershipIndex, membershipCommitted, standing, uncommittedBytes } = core;
  return { membership, membershipIndex, membershipCommitted, standing, uncommittedBytes };
}

/** Whom a server asks for pre-votes after its timeout. That also depends on its previous membership. */
const askedVoters = (server: Server) =>
  server.tick(ELECTION_TICKS).flatMap((effect) => (effect.kind === 'send' ? effect.to : []));

export function runFollowerCase({ leader, own, isUnwritten, memberships, steps }: FollowerCase): void {
  const log = logOf(own, memberships);
  const node = new StoredServer({ log: isUnwritten ? [] : log });
  if (isUnwritten)
    node.step({ kind: 'receive', from: n3, message: appendEntries(2, { index: 0, term: 0 }, log) });

  let leaderCommit = 0;
  let acknowledged = -1;
  let owed = -1;
  /** A heartbeat commits only acknowledged entries. One that commits others shows that the disk went back. */
  let hasDiskGoneBack = false;

  for (const input of [...steps, 'write', 'writes'] as const) {
    const matched = matchedInMemory(leader, node.server);
    const { commit, verified } = claimsOf(input, matched);
    leaderCommit = Math.max(leaderCommit, commit);
    owed = input === 'restart' ? -1 : Math.max(owed, verified);
    const isHeartbeat =
      typeof input !== 'string' && input.kind === 'receive' && input.message.kind === 'heartbeat';
    hasDiskGoneBack ||= isHeartbeat && commit > matched;

    let effects: readonly Effect[];
    try {
      effects = node.step(input);
    } catch (error) {
      if (hasDiskGoneBack && error instanceof DiskForgotError) return;
      throw error;
    }

    const { commitIndex } = node.server.core;
    check(commitIndex <= leaderCommit, 'it commits only what the leader has committed');
    check(commitIndex <= matchedInMemory(leader, node.server), "it commits only the leader's entries");
    check(commitIndex >= Math.min(commit, verified), 'it commits what it has verified');

    for (const { matchIndex } of sent(effects, 'append-entries-accepted', n2)) {
      check(node.disk.hardState.term === TERM, "it acknowledges only once the leader's term is on disk");
      acknowledged = Math.max(acknowledged, matchIndex);
    }
    check(acknowledged <= matchedOnDisk(leader, node.disk), 'what it has acknowledged is on disk, and stays');
    if (memberships) expectEqual(derivedState(node.server), derivedState(rebuilt(node.server)));
  }

  check(acknowledged >= owed, 'it acknowledges whatever fits its log');
  if (memberships) expectEqual(askedVoters(node.server), askedVoters(rebuilt(node.server)));
}
