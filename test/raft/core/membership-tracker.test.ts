/*
 * `MembershipTracker` finds the membership that applies to a server, from its snapshot and its log. `others`
 * are the members other than n1, and `fallback` is the membership that would apply after a truncation.
 *
 * The constructor takes the server's ID, a decoder, the snapshot and the log. `truncated(index)` reports that
 * the entries from `index` on were removed, and `forgetBefore(index)` that `index` is committed.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { logIndex, NO_INDEX } from '../../../src/raft/core/ids.ts';
import { Log } from '../../../src/raft/core/log.ts';
import { MembershipTracker } from '../../../src/raft/core/membership-tracker.ts';
import { assertCovering } from '../../support/assert-covering.ts';
import { Situations } from '../../support/generated-runs.ts';
import { entryOf, logOf } from './support/entries.ts';
import { membersEntry, readMembership, snapshotOf, voters } from './support/memberships.ts';
import { appendEntries, effectsOf, heartbeat, n1, n2, n3, n4, n5, Server, THREE } from './support/server.ts';

describe('the membership in force (dissertation §4.1)', () => {
  // The snapshot has only n1. Entry 2 adds n2, and entry 4 adds n3.
  const log = new Log([
    ...logOf(1),
    membersEntry(1, 2, voters(n1, n2)),
    entryOf(1, 3),
    membersEntry(2, 4, voters(n1, n2, n3)),
  ]);
  const newTracker = () => new MembershipTracker(n1, readMembership, snapshotOf(0, 0, voters(n1)), log);

  it('is the latest one in the log, committed or not', () => {
    expect(newTracker().inForce).toMatchObject({ index: 4, voters: [n1, n2, n3] });
    expect(newTracker().others).toEqual([n2, n3]);
  });

  it('falls back to the previous one each time its entry is truncated', () => {
    const tracker = newTracker();
    tracker.truncated(logIndex(3));
    expect(tracker.inForce.voters).toEqual([n1, n2]);
    tracker.truncated(logIndex(1));
    expect(tracker.inForce.voters).toEqual([n1]);
    expect(tracker.others).toEqual([]);
  });

  it('is the snapshot’s after the log is reset to a snapshot', () => {
    const tracker = newTracker();
    tracker.reset(snapshotOf(9, 2, voters(n4, n5)));
    tracker.truncated(logIndex(10));
    expect(tracker.inForce).toMatchObject({ index: 9, voters: [n4, n5] });
  });

  it('ignores membership entries that the snapshot covers', () => {
    const tracker = new MembershipTracker(n1, readMembership, snapshotOf(3, 1, voters(n5)), log);
    expect(tracker.inForce.index).toBe(4);

    // Without entry 4, the snapshot at index 3 applies, and not entry 2.
    tracker.truncated(logIndex(4));
    expect(tracker.inForce).toMatchObject({ index: 3, voters: [n5] });
  });

  it('has no fallback once its entry is committed', () => {
    const tracker = newTracker();
    tracker.forgetBefore(logIndex(4));
    expect([tracker.fallback, tracker.inForce.index]).toEqual([null, 4]);
  });

  it('is empty without a snapshot or a membership entry', () => {
    const tracker = new MembershipTracker(n1, readMembership, null, new Log([]));
    expect([tracker.inForce.index, tracker.inForce.members]).toEqual([NO_INDEX, []]);
  });

  it('changes on a follower as soon as its entry is appended or truncated', () => {
    const server = new Server({ term: 1 });
    const effects = server.receive(
      n2,
      appendEntries(1, { index: 0, term: 0 }, [membersEntry(1, 1, voters(n1, n2))]),
    );
    expect(effectsOf(effects, 'membership-changed')).toEqual([
      { kind: 'membership-changed', membership: { members: voters(n1, n2) }, committed: false },
    ]);

    // A new leader overwrites that entry, so the three initial voters apply again.
    const afterTruncation = server.receive(n3, appendEntries(2, { index: 0, term: 0 }, [entryOf(2, 1)]));
    expect(effectsOf(afterTruncation, 'membership-changed')).toMatchObject([
      { membership: { members: voters(...THREE) }, committed: true },
    ]);
  });

  it('is announced again by membership-changed when its entry is committed', () => {
    const server = new Server({ term: 1 });
    server.receive(n2, appendEntries(1, { index: 0, term: 0 }, [membersEntry(1, 1, voters(n1, n2))]));
    expect(effectsOf(server.receive(n2, heartbeat(1, 1)), 'membership-changed')).toMatchObject([
      { committed: true },
    ]);
  });
});

describe('MembershipTracker after random appends, commits, truncations and restarts', () => {
  const step = fc.tuple(
    fc.constantFrom('command', 'change', 'change', 'commit', 'truncate', 'restart'),
    fc.nat(9),
  );

  it('has the latest membership in the log, and the previous one while that is uncommitted', async () => {
    const situations = new Situations('a commit between two changes', 'a rollback of several changes');

    const property = fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
      const entries = [membersEntry(1, 1, voters(n1))];
      const changesAfter = (after: number) => entries.slice(after).filter(({ kind }) => kind === 'members');
      const start = () => new MembershipTracker(n1, readMembership, null, new Log(entries));
      let tracker = start();
      let commitIndex = 1;

      for (const [kind, choice] of steps) {
        // A commit ends at this index, and a truncation begins after it.
        const index = Math.min(commitIndex + choice, entries.length);
        const laterCount = changesAfter(index).length;

        if (kind === 'commit') {
          const commitsChange = changesAfter(commitIndex).length > laterCount;
          situations.note('a commit between two changes', commitsChange && laterCount > 0);
          commitIndex = index;
          tracker.forgetBefore(logIndex(index));
        } else if (kind === 'truncate') {
          situations.note('a rollback of several changes', laterCount > 1);
          entries.length = index;
          tracker.truncated(logIndex(index + 1));
        } else if (kind === 'restart') {
          tracker = start();
          tracker.forgetBefore(logIndex(commitIndex));
        } else {
          const next = entries.length + 1;
          const members = voters(n1, ...[n2, n3, n4].slice(choice % 4));
          entries.push(kind === 'change' ? membersEntry(1, next, members) : entryOf(1, next));
          tracker.appended(entries.slice(-1));
        }

        const [latest, previous] = changesAfter(0).toReversed();
        expect(tracker.inForce.members).toEqual(readMembership(latest!.payload).members);
        expect(tracker.fallback?.index).toBe(latest!.index > commitIndex ? previous?.index : undefined);
      }
    });
    await assertCovering(property, 100, situations.reached);
  });
});
