/*
 * When the leader submits its recurring commands. `depart` removes deleted accounts from their rooms, `trim`
 * deletes expired history, and `rest` logs out users whose single sign-on has expired.
 */

import { describe, expect, it } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { FLOOR } from '../../../src/chat/version-table.ts';
import { RecurringCommands } from '../../../src/transport/pipe/recurring-commands.ts';

const SECOND_MS = 1_000;
const MINUTE_MS = 60 * SECOND_MS;
const HOUR_MS = 60 * MINUTE_MS;

type Occasion = Parameters<RecurringCommands['submitDue']>[0];

/** The scheduler of the node n1, with a clock, a log and views of the chat that a test sets by hand. */
class FakeNode {
  nowMs = 0;
  leader = nodeId('n1');
  logAnswer: 'accepted' | 'refused' = 'accepted';
  dueTimers: readonly object[] = [];
  readonly conversations = {
    hasDepartures: false,
    hasSpaceToFree: false,
    needsTrimming: false,
    dueTimers: () => this.dueTimers,
  };
  readonly people = {
    provider: null as object | null,
    hasExpiredSsoLogins: false,
    rules: FLOOR,
    access: {
      invitationsUsedByLeavers: () => [],
      dueAdministrator: null,
      loginDays: 0,
      hasOldLogins: (wallTimeMs: number) => wallTimeMs >= HOUR_MS,
    },
  };
  readonly scheduler: RecurringCommands;
  /** Reports the outcome of the latest submission. */
  finishSubmission = (): void => undefined;
  #submitted: string[] = [];

  constructor() {
    const context = {
      node: nodeId('n1'),
      log: { leader: () => this.leader },
      views: {
        conversations: () => this.conversations,
        people: () => this.people,
      },
      clock: { nowMs: () => this.nowMs, wallTimeMs: () => this.nowMs },
    };
    this.scheduler = new RecurringCommands({
      context: context as never,
      reportClock: () => this.#submitted.push('clock'),
      submit: ({ kind }, onOutcome) => {
        this.#submitted.push(kind);
        this.finishSubmission = onOutcome;
        return this.logAnswer;
      },
    });
  }

  /** Lets time pass, and returns the kinds of the commands that the node then submits on this occasion. */
  submitsAfter(ms: number, occasion: Occasion): readonly string[] {
    this.nowMs += ms;
    this.#submitted = [];
    this.scheduler.submitDue(occasion);
    return this.#submitted;
  }
}

describe('recurring commands', () => {
  const OCCASIONS: readonly Occasion[] = ['every-tick', 'every-second', 'with-upkeep'];

  function nodeWithAllWork(): FakeNode {
    const node = new FakeNode();
    Object.assign(node.conversations, { hasDepartures: true, needsTrimming: true });
    Object.assign(node.people, { provider: {}, hasExpiredSsoLogins: true });
    return node;
  }

  it('are each submitted on their own occasion, and rest after a report of the clock', () => {
    const node = nodeWithAllWork();
    const submitted = OCCASIONS.map((occasion) => node.submitsAfter(0, occasion));
    expect(submitted).toEqual([['depart'], ['trim'], ['clock', 'rest']]);
  });

  it('are submitted only by the leader', () => {
    const node = nodeWithAllWork();
    node.leader = nodeId('n2');
    expect(OCCASIONS.flatMap((occasion) => node.submitsAfter(0, occasion))).toEqual([]);
  });
});

describe('depart', () => {
  it('is submitted as soon as there is a departure, and then every 100 ms', () => {
    const node = new FakeNode();
    expect(node.submitsAfter(0, 'every-tick')).toEqual([]);

    node.conversations.hasDepartures = true;
    expect(node.submitsAfter(1, 'every-tick')).toEqual(['depart']);
    expect(node.submitsAfter(99, 'every-tick')).toEqual([]);
    expect(node.submitsAfter(1, 'every-tick')).toEqual(['depart']);
  });
});

describe('trim', () => {
  it('is submitted at every check while there is work, and otherwise ten minutes after the last', () => {
    const node = new FakeNode();
    node.conversations.needsTrimming = true;
    expect(node.submitsAfter(0, 'every-second')).toEqual(['trim']);
    expect(node.submitsAfter(SECOND_MS, 'every-second')).toEqual(['trim']);

    node.conversations.needsTrimming = false;
    expect(node.submitsAfter(10 * MINUTE_MS - 1, 'every-second')).toEqual([]);
    expect(node.submitsAfter(1, 'every-second')).toEqual(['trim']);
  });

  it('counts its first ten minutes from the first poll, and not from later ones', () => {
    const node = new FakeNode();
    node.scheduler.startIntervals();
    expect(node.submitsAfter(9 * MINUTE_MS, 'every-second')).toEqual([]);

    node.scheduler.startIntervals();
    expect(node.submitsAfter(MINUTE_MS, 'every-second')).toEqual(['trim']);
  });

  it('stays overdue until the log accepts it', () => {
    const node = new FakeNode();
    node.logAnswer = 'refused';
    expect(node.submitsAfter(0, 'every-second')).toEqual(['trim']);

    node.logAnswer = 'accepted';
    expect(node.submitsAfter(SECOND_MS, 'every-second')).toEqual(['trim']);
    expect(node.submitsAfter(SECOND_MS, 'every-second')).toEqual([]);
  });
});

describe('rest', () => {
  function nodeWithExpiredLogins(): FakeNode {
    const node = new FakeNode();
    Object.assign(node.people, { provider: {}, hasExpiredSsoLogins: true });
    return node;
  }

  it('is submitted only while single sign-on is on', () => {
    const node = nodeWithExpiredLogins();
    node.people.provider = null;
    expect(node.submitsAfter(0, 'with-upkeep')).toEqual([]);

    node.people.provider = {};
    expect(node.submitsAfter(SECOND_MS, 'with-upkeep')).toContain('rest');
  });

  it('waits for an hour after a check that found no expired login', () => {
    const node = nodeWithExpiredLogins();
    node.people.hasExpiredSsoLogins = false;
    expect(node.submitsAfter(0, 'with-upkeep')).toEqual([]);

    node.people.hasExpiredSsoLogins = true;
    expect(node.submitsAfter(HOUR_MS - 1, 'with-upkeep')).toEqual([]);
    expect(node.submitsAfter(1, 'with-upkeep')).toContain('rest');
  });

  it('waits for the outcome of a batch, and submits the next five seconds later', () => {
    const node = nodeWithExpiredLogins();
    expect(node.submitsAfter(0, 'with-upkeep')).toContain('rest');
    expect(node.submitsAfter(MINUTE_MS, 'with-upkeep')).toEqual([]);

    node.finishSubmission();
    expect(node.submitsAfter(5 * SECOND_MS - 1, 'with-upkeep')).toEqual([]);
    expect(node.submitsAfter(1, 'with-upkeep')).toContain('rest');
  });

  it('is submitted again five seconds after the log has refused it', () => {
    const node = nodeWithExpiredLogins();
    node.logAnswer = 'refused';
    expect(node.submitsAfter(0, 'with-upkeep')).toContain('rest');

    expect(node.submitsAfter(5 * SECOND_MS - 1, 'with-upkeep')).toEqual([]);
    expect(node.submitsAfter(1, 'with-upkeep')).toContain('rest');
  });
});

describe('expire-logins', () => {
  it('is submitted within ten seconds of a deadline, and never before', () => {
    const node = new FakeNode();
    node.people.access.loginDays = 1;
    const isSubmittedAfter = (ms: number) => node.submitsAfter(ms, 'every-second').includes('expire-logins');
    expect([HOUR_MS - 1, 9 * SECOND_MS, SECOND_MS].map(isSubmittedAfter)).toEqual([false, false, true]);
  });
});

describe('fire', () => {
  it('is submitted for each due timer, and again only after the outcome or five seconds', () => {
    const node = new FakeNode();
    node.scheduler.startIntervals();
    expect(node.submitsAfter(0, 'every-second')).toEqual([]);

    node.dueTimers = [1, 2].map((number) => ({ account: 1, number, dueMs: 1, repeat: '' }));
    const batch = ['clock', 'fire', 'fire'];
    expect(node.submitsAfter(SECOND_MS, 'every-second')).toEqual(batch);
    expect(node.submitsAfter(4 * SECOND_MS, 'every-second')).toEqual([]);
    expect(node.submitsAfter(SECOND_MS, 'every-second')).toEqual(batch);

    node.finishSubmission();
    expect(node.submitsAfter(SECOND_MS, 'every-second')).toEqual(batch);
  });
});
