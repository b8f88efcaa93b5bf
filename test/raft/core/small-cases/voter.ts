/* A voter in term 3 gets requests for votes and pre-votes from n2 and n3. */

import * as fc from 'fast-check';
import type { NodeId } from '../../../../src/raft/core/ids.ts';
import { logOf } from '../support/entries.ts';
import { effectsOf, n2, n3, preVote, requestVote, sent } from '../support/server.ts';
import {
  allLogs,
  anyDiskEvent,
  anyLog,
  check,
  GAPS,
  product,
  StoredServer,
  type DiskEvent,
  type Terms,
} from './stored-server.ts';

const TERM = 3;

interface Request {
  readonly kind: 'vote' | 'pre-vote';
  readonly from: NodeId;
  /** The term of the election. */
  readonly term: number;
  /** The candidate's log. */
  readonly log: Terms;
}

interface VoterCase {
  readonly own: Terms;
  readonly votedFor: NodeId | null;
  readonly steps: readonly (Request | DiskEvent)[];
}

const lastOf = (log: Terms) => ({ index: log.length, term: log.at(-1) ?? 0 });

/** §5.4.1: the later last term wins, and among equal ones the longer log. */
function isUpToDate(candidate: Terms, own: Terms): boolean {
  const [theirs, ours] = [lastOf(candidate), lastOf(own)];
  return theirs.term === ours.term ? theirs.index >= ours.index : theirs.term > ours.term;
}

const requestsWith = (logs: readonly Terms[]): Request[] =>
  [...product(['vote', 'pre-vote'], [n2, n3], [2, 3, 4, 5], logs)].map(([kind, from, term, log]) => ({
    kind,
    from,
    term,
    log,
  }));

export function runVoterCase({ own, votedFor, steps }: VoterCase): void {
  const node = new StoredServer({ log: logOf(...own), term: TERM, votedFor });
  /** The candidate that got the vote, by term. */
  const votes = new Map(votedFor === null ? [] : [[TERM, votedFor]]);
  /** The grants that the paper's rules call for, as `kind candidate term`, and those that were sent. */
  const due = new Set<string>();
  const granted = new Set<string>();
  /** The grant that the last request calls for. The core may drop earlier replies that still wait. */
  let owed = null as string | null;

  for (const step of [...steps, 'write', 'writes'] as const) {
    if (step === 'restart') owed = null;
    const effects = typeof step === 'string' ? node.step(step) : request(step);

    for (const to of [n2, n3]) {
      for (const { term } of sent(effects, 'request-vote-response', to).filter((it) => it.granted)) {
        check((votes.get(term) ?? to) === to, 'it gives one vote a term');
        votes.set(term, to);
        granted.add(`vote ${to} ${term}`);

        const stored = node.disk.hardState;
        check(
          stored.term > term || (stored.term === term && stored.votedFor === to),
          'its vote is on disk first',
        );
      }
      for (const { nextTerm } of sent(effects, 'pre-vote-response', to).filter((it) => it.granted))
        granted.add(`pre-vote ${to} ${nextTerm}`);
    }
    check(
      [...granted].every((it) => due.has(it)),
      'it supports only an up-to-date log, in a term that is open',
    );
  }
  check(owed === null || granted.has(owed), 'it supports a candidate if it may');

  function request({ kind, from, term, log }: Request) {
    const { term: termBefore, votedFor: voteBefore } = node.server.core;
    const isOpen =
      term > termBefore || (kind === 'vote' && term === termBefore && (voteBefore ?? from) === from);
    owed = isOpen && isUpToDate(log, own) ? `${kind} ${from} ${term}` : null;
    if (owed !== null) due.add(owed);

    const message = (kind === 'vote' ? requestVote : preVote)(term, lastOf(log));
    const effects = node.step({ kind: 'receive', from, message });
    if (kind === 'pre-vote') check(effectsOf(effects, 'persist').length === 0, 'a pre-vote changes nothing');
    else check(node.server.core.term === Math.max(term, termBefore), 'it adopts a higher term');
    return effects;
  }
}

export function* allSingleRequests(): Generator<VoterCase> {
  for (const [own, votedFor, request] of product(allLogs(3), [null, n2], requestsWith(allLogs(3))))
    yield { own, votedFor, steps: [request] };
}

/** Each candidate has the voter's log, or lacks its last entry. */
export function* allPairsOfRequests(maxEntries: number): Generator<VoterCase> {
  for (const own of allLogs(maxEntries)) {
    const requests = requestsWith(own.length === 0 ? [own] : [own, own.slice(0, -1)]);
    for (const [first, gap, second, votedFor] of product(requests, GAPS, requests, [null, n2]))
      yield { own, votedFor, steps: [first, ...gap, second] };
  }
}

const anyRequest = anyLog(6).chain((log) => fc.constantFrom(...requestsWith([log])));
export const anyVoterCase = fc.record({
  own: anyLog(6),
  votedFor: fc.constantFrom(null, n2),
  steps: fc.array(fc.oneof(anyRequest, anyDiskEvent), { minLength: 3, maxLength: 10 }),
});
