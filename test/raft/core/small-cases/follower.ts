/* A follower gets appends, heartbeats and snapshots from n2, the leader of term 3. */

import fc from 'fast-check';
import type { Effect } from '../../../../src/raft/core/effect.ts';
import { DiskForgotError } from '../../../../src/raft/core/errors.ts';
import { logIndex, term } from '../../../../src/raft/core/ids.ts';
import type { Input } from '../../../../src/raft/core/input.ts';
import type { Message } from '../../../../src/raft/core/messages.ts';
import { aligned, type Disk } from '../support/disk.ts';
import { logOf } from '../support/entries.ts';
import { snapshotOf, voters } from '../support/memberships.ts';
import { appendEntries, heartbeat, n2, n3, sent, THREE, type Server } from '../support/server.ts';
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
  readonly steps: readonly (Input | DiskEvent)[];
}

/** Whether two logs can coexist: they obey Log Matching, and only the leader creates entries of its term. */
const canCoexist = (leader: Terms, own: Terms): boolean =>
  own.every((it, at) => (it === leader[at] ? at === 0 || own[at - 1] === leader[at - 1] : it !== TERM));

/** Every input that can be cut from the leader's log. An append commits nothing, or the whole log. */
function inputsFrom(leader: Terms): Input[] {
  const last = leader.length;
  const log = logOf(...leader);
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
    return { kind: 'snapshot-received', from: n2, term: term(TERM), meta };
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
  .chain((logs) => {
    const step = fc.oneof(fc.constantFrom(...inputsFrom(logs.leader)), anyDiskEvent);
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

export function runFollowerCase({ leader, own, isUnwritten, steps }: FollowerCase): void {
  const node = new StoredServer({ log: isUnwritten ? [] : logOf(...own) });
  if (isUnwritten)
    node.step({ kind: 'receive', from: n3, message: appendEntries(2, { index: 0, term: 0 }, logOf(...own)) });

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
  }

  check(acknowledged >= owed, 'it acknowledges whatever fits its log');
}
