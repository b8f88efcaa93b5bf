/*
 * `ShownMessages` tracks the IDs of pushed messages, to suppress duplicates and to decide what to
 * acknowledge. w1 and w2 are accounts. The argument after a message ID is the time in milliseconds. Passing a
 * callback to the constructor means that a message is acknowledged only after `markRead`.
 */

import { describe, expect, it } from 'vitest';
import { ShownMessages } from '../../src/client/shown-messages.ts';

/** A tracker that is logged in as w2, with a login as w1 in flight. */
function switchingAccounts(): ShownMessages {
  const shown = new ShownMessages([], 'w2');
  shown.loginBecomesUncertain();
  return shown;
}

describe('ShownMessages during a login', () => {
  it('acknowledges messages that arrived during the first login', () => {
    const shown = new ShownMessages([], null);
    shown.loginBecomesUncertain();
    shown.recordPush(2, 0);
    shown.recordPush(5, 0);
    expect(shown.loginSettled({ kind: 'changed', login: 'w1' }, 0)).toBe('clear');
    expect(shown.acknowledgement()).toEqual({ id: 5, covers: [2, 5] });
  });

  it("does not acknowledge the old account's messages under the new login", () => {
    const shown = switchingAccounts();
    shown.recordPush(4, 0);
    shown.recordPush(6, 0);
    shown.loggedOut();
    shown.recordPush(2, 0);
    shown.recordPush(5, 0);
    expect(shown.loginSettled({ kind: 'changed', login: 'w1' }, 0)).toBe('clear');
    const acknowledgement = shown.acknowledgement();
    expect(acknowledgement).toEqual({ id: 5, covers: [2, 5] });
    shown.acknowledged({ id: 5, covers: [2, 5] }, 0);
    expect(shown.recordPush(4, 0), 'it comes again at the next login of w2').toBe('shown-before');
  });

  it('acknowledges nothing if it is unclear which account a message was for', () => {
    const shown = switchingAccounts();
    shown.recordPush(4, 0);
    expect(shown.loginSettled({ kind: 'changed', login: 'w1' }, 0)).toBe('unclear');
    expect(shown.acknowledgement()).toBeNull();
  });
});

describe('ShownMessages on a device', () => {
  it('skips lines up to the newest shown ID after a reconnect, even ones never shown', () => {
    const shown = new ShownMessages([], 'w1');
    const push = (ids: readonly number[]) => ids.filter((id) => shown.recordDevicePush(id, 0) === 'new');
    expect(push([3, 9, 10])).toEqual([3, 9, 10]);
    shown.connectionLost();
    expect(push([3, 4, 9, 10, 11])).toEqual([11]);
    expect(shown.acknowledgement()?.id).toBe(11);
  });

  it('shows an unread line again after a new login to the same account', () => {
    const shown = new ShownMessages([], 'w1', () => undefined);
    for (const id of [3, 4, 5]) shown.recordDevicePush(id, 0);
    shown.markRead(3, 0);
    shown.markRead(5, 0);
    shown.loginBecomesUncertain();
    shown.loginSettled({ kind: 'changed', login: 'w1' }, 0);
    expect([3, 4, 5].filter((id) => shown.recordDevicePush(id, 0) === 'new')).toEqual([4]);
    expect(shown.acknowledgement()?.id, 'the one that is not read is not acknowledged').toBe(3);
  });

  it('shows an unread line again after a restart, although a later line was read', () => {
    const shown = new ShownMessages([5], 'w1', () => undefined);
    expect([4, 5, 6].filter((id) => shown.recordDevicePush(id, 0) === 'new')).toEqual([4, 6]);
    expect(shown.acknowledgement()).toBeNull();
  });

  it('forgets the shown lines when the account changes', () => {
    const shown = new ShownMessages([], 'w1');
    shown.recordDevicePush(9, 0);
    shown.loginBecomesUncertain();
    shown.loginSettled({ kind: 'changed', login: 'w2' }, 0);
    expect(shown.recordDevicePush(4, 0)).toBe('new');
  });
});

describe('ShownMessages with explicit read marks', () => {
  const withdrawn: number[] = [];
  const afterPushing = (ids: readonly number[]): ShownMessages => {
    withdrawn.length = 0;
    const shown = new ShownMessages([], 'w1', (gone) => withdrawn.push(...gone));
    for (const id of ids) shown.recordPush(id, 0);
    return shown;
  };

  it('acknowledges up to the first unread message, and remembers all read ones', () => {
    const shown = afterPushing([1, 2, 3]);
    expect([shown.acknowledgement(), shown.waitingSinceMs, shown.remembered]).toEqual([null, null, []]);
    shown.markRead(1, 5);
    shown.markRead(3, 6);
    expect(shown.waitingSinceMs).toBe(5);
    expect(shown.acknowledgement()).toEqual({ id: 1, covers: [1] });
    expect(shown.remembered).toEqual([1, 3]);
  });

  it('does not acknowledge a higher ID while a lower one pushed after it is unread', () => {
    const shown = afterPushing([5, 2]);
    shown.markRead(5, 0);
    expect(shown.acknowledgement()).toBeNull();
    shown.markRead(2, 0);
    expect(shown.acknowledgement()).toEqual({ id: 2, covers: [2] });
  });

  it('withdraws unread messages at logout, and treats them as new when pushed again', () => {
    const shown = afterPushing([1, 2]);
    shown.markRead(1, 0);
    shown.loggedOut();
    expect(withdrawn).toEqual([2]);
    expect([shown.recordPush(1, 0), shown.recordPush(2, 0)]).toEqual(['shown-before', 'new']);
  });
});
