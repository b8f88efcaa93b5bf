/*
 * Tests how the cluster page finds failovers in the nodes' events. `FAILOVER` is a recording from a real
 * cluster in which n1, the leader of term 4, was killed. `viewOf` replays messages into the page's view. An
 * 'about' message describes a node's process, and a 'happened' message carries one event in `what`.
 */

import { expect, it } from 'vitest';
import {
  failoversIn,
  leaderTermsIn,
  outageMsOf,
  stepsOf,
} from '../../../../src/web/cluster/model/failovers.ts';
import type { PageMessage } from '../../../../src/web/cluster/model/cluster-view.ts';
import { namesLeader, type NodeEventDetails } from '../../../../src/status/cluster-events.ts';
import { FAILOVER, sampleWith, viewOf } from '../recorded-failover.ts';

const { events } = viewOf(FAILOVER);

it("a failover lasts from the old leader's last message to the new leader's first commit", () => {
  const [failover, ...others] = failoversIn(events);
  expect(others).toEqual([]);
  expect(failover).toMatchObject({
    old: { leader: 'n1', term: 4 },
    leader: 'n2',
    term: 5,
    cause: 'died',
    startsWith: 'last-message',
  });
  // In the recording, these two events are 245 ms apart.
  expect(Math.round((failover?.recoveredMs ?? 0) - (failover?.lastHeardMs ?? 0))).toBe(245);
});

it("stepsOf lists each step of a failover once, in order, in the Raft paper's terms", () => {
  const [failover] = failoversIn(events);
  expect(stepsOf(failover!).map(({ text }) => text)).toEqual([
    'n1, the leader of term 4, sends its last message',
    'n2 has lost the leader, and checks whether it could win (pre-vote)',
    'n3 has lost the leader, and checks whether it could win (pre-vote)',
    'n2 becomes a candidate in term 5, votes for itself, and requests votes',
    'n3 grants n2 its vote',
    'n2 has the votes of a majority, and leads term 5',
    'n2 commits its first entry of term 5, and clients get responses again',
  ]);
});

it("a failover starts at the broken connection if the leader's last message is unknown", () => {
  const withoutLastHeard = events.map((event) =>
    event.what.kind === 'role' ? { ...event, what: { ...event.what, leaderHeardAtMs: null } } : event,
  );
  const [failover] = failoversIn(withoutLastHeard);
  expect(failover?.startsWith).toBe('broken-connection');
  expect(stepsOf(failover!)[0]?.text).toBe('the connections to n1, the leader of term 4, break');
});

it('a leader whose connections stay open has stopped responding', () => {
  const [failover] = failoversIn(events.filter(({ what }) => what.kind !== 'peer'));
  expect(failover?.cause).toBe('silent');
});

it('a leader whose connections time out has not died', () => {
  const timedOut = events.map((event) =>
    event.what.kind === 'peer' ? { ...event, what: { ...event.what, isTimeout: true as const } } : event,
  );
  expect(failoversIn(timedOut)).toMatchObject([{ cause: 'silent' }]);
});

it("an outage counts from the leader's death, even if the next leader started much later", () => {
  const OUTAGE_MS = 15_000;

  // Keeps the recording until 4 s after n1's last event, which is before its failover, and continues it by
  // hand.
  const diedAtMs = FAILOVER.findLast(({ kind, node }) => kind === 'happened' && node === 'n1')!.atMs + 4_000;
  const before = FAILOVER.filter(({ kind, atMs }) => kind === 'about' || atMs < diedAtMs);
  const about = FAILOVER.find(({ kind, node }) => kind === 'about' && node === 'n2');
  /** The message for a node's event number `seq`, `afterMs` after the leader's death. */
  const happened = (
    node: string,
    seq: number,
    afterMs: number,
    what: Partial<NodeEventDetails>,
  ): PageMessage => ({
    kind: 'happened',
    node,
    seq,
    atMs: diedAtMs + afterMs,
    what: { term: 4, leader: null, leaderHeardAtMs: null, committedAtMs: null, ...what } as NodeEventDetails,
  });

  // n3 notices the death at once, but cannot win alone. n2 is down until the outage ends.
  const { events: outage } = viewOf([
    ...before,
    happened('n3', 90, 5, { kind: 'peer', peer: 'n1', what: 'disconnected' }),
    happened('n3', 91, 150, { kind: 'role', role: 'pre-candidate', reason: 'leader-lost' }),
    // n2 comes back as a new process.
    { ...(about as Extract<PageMessage, { kind: 'about' }>), pid: 99 },
    happened('n2', 1, OUTAGE_MS, { kind: 'role', role: 'pre-candidate', reason: 'election-timeout' }),
    happened('n2', 2, OUTAGE_MS + 50, {
      kind: 'role',
      role: 'leader',
      term: 5,
      leader: 'n2',
      reason: 'election-won',
    }),
    happened('n2', 3, OUTAGE_MS + 93, { kind: 'first-commit', term: 5, index: 17 }),
  ]);

  const [failover] = failoversIn(outage);
  // From the broken connection (at 5 ms) to the first commit (at `OUTAGE_MS` + 93).
  expect(Math.round(failover!.recoveredMs! - failover!.lastHeardMs)).toBe(OUTAGE_MS + 88);
});

it("leaderTermsIn lists each leader's term, and leaves the current one open-ended", () => {
  const [first, second, ...others] = leaderTermsIn(events);
  expect(others).toEqual([]);
  expect([first?.leader, first?.term, second?.leader, second?.term]).toEqual(['n1', 4, 'n2', 5]);
  expect(first?.toMs).toBeLessThan(second?.fromMs ?? 0);
  expect(second?.toMs).toBeNull();
});

it('the first election of a cluster is not a failover', () => {
  expect(failoversIn(events.filter(({ what }) => !('term' in what) || what.term <= 4))).toEqual([]);
});

const N1_TO_N2 = { old: { leader: 'n1', term: 4 }, leader: 'n2', term: 5 };

it('a page that is opened after the kill finds the same failover in the events of the survivors', () => {
  expect(failoversIn(events.filter(({ node }) => node !== 'n1'))).toEqual(failoversIn(events));
});

it('a failover has no duration once its winner has died too', () => {
  const [failover] = failoversIn(events.filter(({ node }) => node === 'n3'));
  expect(failover).toMatchObject({ ...N1_TO_N2, cause: 'died' });
  expect(outageMsOf(failover!)).toBeNull();
  expect(stepsOf(failover!).at(-1)?.text).toBe('n3 follows n2, the leader of term 5');
});

it('a failover has neither a cause nor a duration if the events of its start were dropped', () => {
  const [failover] = failoversIn(
    events.filter(({ what }) => namesLeader(what) || what.kind === 'first-commit'),
  );
  expect(failover).toMatchObject({ ...N1_TO_N2, cause: 'unknown' });
  expect(outageMsOf(failover!)).toBeNull();
});

it('a failover stays listed after more events than the page keeps', () => {
  const what = { kind: 'vote', to: 'n1', term: 6, what: 'pre-vote' } as const;
  const atMs = events.at(-1)!.atMs + 1_000;
  const votes = Array.from({ length: 2_000 }, (_, n): PageMessage => ({
    kind: 'happened',
    node: 'n3',
    seq: 100 + n,
    atMs,
    what,
  }));
  expect(failoversIn(viewOf([...FAILOVER, ...votes]).events)).toMatchObject([N1_TO_N2]);
});

it.each([60_000, -60_000])(
  "a failover's duration is the same if the page's clock is off by %i ms",
  (offsetMs) => {
    const view = viewOf(FAILOVER, (message) => ('atMs' in message ? message.atMs + offsetMs : 0));
    expect(outageMsOf(failoversIn(view.events)[0]!)).toBeCloseTo(245, 0);
  },
);

it("a failover's duration is corrected if a busy page has read one node's events late", () => {
  const past = FAILOVER.filter(({ kind }) => kind !== 'sample');
  const view = viewOf([...past, sampleWith({ node: 'n2' })], (message) => {
    const delayMs = message.kind === 'about' && message.node === 'n2' ? 900 : 0;
    return 'atMs' in message ? message.atMs + delayMs : 0;
  });
  expect(outageMsOf(failoversIn(view.events)[0]!)).toBeCloseTo(245, 0);
});
