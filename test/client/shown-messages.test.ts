/*
 * `ShownMessages` tracks the IDs of pushed messages, to suppress duplicates and to decide what to
 * acknowledge. Its constructor takes the IDs and the account (w1 or w2) that the last run saved, and
 * optionally a callback for withdrawn messages. With that callback, a message is acknowledged only after
 * `markRead`. The argument after a message ID is the time in milliseconds.
 *
 * An acknowledgement is cumulative, and applies to the current login only. `loginSettled` returns `clear` if
 * it is certain which account the messages that arrived during the login were for. A device is a client that
 * receives all conversations of its account, in the order of their IDs.
 */

import { describe, expect, it } from 'vitest';
import { ShownMessages } from '../../src/client/shown-messages.ts';

/** A tracker that is logged in as w2, with a login as w1 in flight. */
function switchingAccounts(): ShownMessages {
  const tracker = new ShownMessages({ shown: [], login: 'w2' });
  tracker.loginBecomesUncertain();
  return tracker;
}

describe('ShownMessages during a login', () => {
  it('acknowledges messages that arrived during the first login', () => {
    const tracker = new ShownMessages({ shown: [], login: null });
    tracker.loginBecomesUncertain();
    tracker.recordPush(2, 0);
    tracker.recordPush(5, 0);
    expect(tracker.loginSettled({ kind: 'changed', login: 'w1' }, 0)).toBe('clear');
    expect(tracker.queue.next()).toEqual({ id: 5, covers: [2, 5] });
  });

  it("does not acknowledge the old account's messages under the new login", () => {
    const tracker = switchingAccounts();

    // The messages 4 and 6 arrive before w2 is logged out, so 2 and 5 are those of w1.
    tracker.recordPush(4, 0);
    tracker.recordPush(6, 0);
    tracker.loggedOut();
    tracker.recordPush(2, 0);
    tracker.recordPush(5, 0);
    expect(tracker.loginSettled({ kind: 'changed', login: 'w1' }, 0)).toBe('clear');

    const acknowledgement = tracker.queue.next();
    expect(acknowledgement).toEqual({ id: 5, covers: [2, 5] });

    // Message 4 has a lower ID than 5, but is still remembered as shown.
    tracker.acknowledged({ id: 5, covers: [2, 5] }, 0, 'fresh');
    expect(tracker.recordPush(4, 0), 'it comes again at the next login of w2').toBe('shown-before');
  });

  it('acknowledges nothing if it is unclear which account a message was for', () => {
    const tracker = switchingAccounts();
    tracker.recordPush(4, 0);
    expect(tracker.loginSettled({ kind: 'changed', login: 'w1' }, 0)).toBe('unclear');
    expect(tracker.queue.next()).toBeNull();
  });
});

describe('ShownMessages on a device', () => {
  it('skips lines up to the newest shown ID after a reconnect, even ones never shown', () => {
    const tracker = new ShownMessages({ shown: [], login: 'w1' });
    const push = (ids: readonly number[]) => ids.filter((id) => tracker.recordDevicePush(id, 0) === 'new');
    expect(push([3, 9, 10])).toEqual([3, 9, 10]);
    tracker.connectionLost();
    expect(push([3, 4, 9, 10, 11])).toEqual([11]);
    expect(tracker.queue.next()?.id).toBe(11);
  });

  it.each([
    ['no line twice after one that was skipped', [5_998, 5_999, 6_000], 0, [5_998]],
    ['no line twice whose time it has dropped', [1, 2], 0, []],
    ['the lines of a new chat whose IDs had times that it has dropped', [1, 2], 10_000, [1, 2]],
  ])('shows %s, once its session has expired', (_, ids, laterMs, expected) => {
    const tracker = new ShownMessages({ shown: [], login: 'w1' });
    const isShown = (id: number, timeMs: number): boolean => {
      tracker.checkTime(id, timeMs);
      return tracker.recordDevicePush(id, 0) === 'new';
    };

    // The times fall, as if the clock was corrected again and again.
    for (let id = 1; id <= 6_000; id += 1) if (id !== 5_998) isShown(id, -id);
    tracker.acknowledged(tracker.queue.next()!, 0, 'fresh');
    tracker.sessionExpired();
    expect(ids.filter((id) => isShown(id, laterMs - id))).toEqual(expected);
  });

  it('shows an unread line again after a new login to the same account', () => {
    const tracker = new ShownMessages({ shown: [], login: 'w1' }, () => undefined);
    for (const id of [3, 4, 5]) tracker.recordDevicePush(id, 0);
    tracker.markRead(3, 0);
    tracker.markRead(5, 0);
    tracker.loginBecomesUncertain();
    tracker.loginSettled({ kind: 'changed', login: 'w1' }, 0);
    expect([3, 4, 5].filter((id) => tracker.recordDevicePush(id, 0) === 'new')).toEqual([4]);
    expect(tracker.queue.next()?.id, 'the one that is not read is not acknowledged').toBe(3);
  });

  it('shows an unread line again after a restart, although a later line was read', () => {
    const tracker = new ShownMessages({ shown: [5], login: 'w1' }, () => undefined);
    expect([4, 5, 6].filter((id) => tracker.recordDevicePush(id, 0) === 'new')).toEqual([4, 6]);
    expect(tracker.queue.next()).toBeNull();
  });

  it('skips saved lines that are pushed again after the reply to a saved acknowledgement', () => {
    const tracker = new ShownMessages({ shown: [5, 6, 7], login: 'w1', device: true }, () => undefined);
    tracker.recordDevicePush(5, 0, 'room');
    tracker.acknowledged({ id: 7, covers: [] }, 0, 'fresh');
    expect(tracker.recordDevicePush(6, 0, 'room')).toBe('shown-before');
  });

  it('forgets the shown lines when the account changes', () => {
    const tracker = new ShownMessages({ shown: [], login: 'w1' });
    tracker.recordDevicePush(9, 0);
    tracker.loginBecomesUncertain();
    tracker.loginSettled({ kind: 'changed', login: 'w2' }, 0);
    expect(tracker.recordDevicePush(4, 0)).toBe('new');
  });
});

describe('ShownMessages with explicit read marks', () => {
  const withdrawn: number[] = [];
  const afterPushing = (ids: readonly number[]): ShownMessages => {
    withdrawn.length = 0;
    const tracker = new ShownMessages({ shown: [], login: 'w1' }, (gone) => withdrawn.push(...gone));
    for (const id of ids) tracker.recordPush(id, 0);
    return tracker;
  };

  it('acknowledges up to the first unread message, and remembers all read ones', () => {
    const tracker = afterPushing([1, 2, 3]);
    expect([tracker.queue.next(), tracker.queue.status.waitingSinceMs, tracker.remembered]).toEqual([
      null,
      null,
      [],
    ]);

    // Message 1 is read at 5 ms, and its acknowledgement waits from then on. The unread 2 blocks that of 3.
    tracker.markRead(1, 5);
    tracker.markRead(3, 6);
    expect(tracker.queue.status.waitingSinceMs).toBe(5);
    expect(tracker.queue.next()).toEqual({ id: 1, covers: [1] });
    expect(tracker.remembered).toEqual([1, 3]);
  });

  it('does not acknowledge a higher ID while a lower one pushed after it is unread', () => {
    const tracker = afterPushing([5, 2]);
    tracker.markRead(5, 0);
    expect(tracker.queue.next()).toBeNull();
    tracker.markRead(2, 0);
    expect(tracker.queue.next()).toEqual({ id: 2, covers: [2] });
  });

  it('withdraws unread messages at logout, and treats them as new when pushed again', () => {
    const tracker = afterPushing([1, 2]);
    tracker.markRead(1, 0);
    tracker.loggedOut();
    expect(withdrawn).toEqual([2]);
    expect([tracker.recordPush(1, 0), tracker.recordPush(2, 0)]).toEqual(['shown-before', 'new']);
  });
});

describe("ShownMessages after a program's acknowledgement that was answered on a later connection", () => {
  function afterReconnect(): ShownMessages {
    const tracker = new ShownMessages({ shown: [], login: 'w1' });
    for (const id of [3, 5, 7]) tracker.recordPush(id, 0);
    const acknowledgement = tracker.queue.next()!;
    tracker.connectionLost();
    tracker.acknowledged(acknowledgement, 0, 'fresh');
    return tracker;
  }

  function receive(tracker: ShownMessages, id: number): string {
    const novelty = tracker.recordPush(id, 0);
    tracker.acknowledged(tracker.queue.next()!, 0, 'fresh');
    return novelty;
  }

  it('forgets its messages once a newer one is acknowledged', () => {
    const tracker = afterReconnect();
    expect(tracker.remembered).toEqual([3, 5, 7]);
    receive(tracker, 9);
    expect(tracker.remembered).toEqual([]);
  });

  it("keeps its messages while another account's are acknowledged", () => {
    const tracker = afterReconnect();
    tracker.loginBecomesUncertain();
    tracker.loginSettled({ kind: 'changed', login: 'w2' }, 0);
    receive(tracker, 9);
    expect(tracker.remembered).toEqual([3, 5, 7]);
  });
});
