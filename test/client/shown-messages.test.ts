import { describe, expect, it } from 'vitest';
import { ShownMessages } from '../../src/client/shown-messages.ts';

/** Logged in as w2, and on the way to be logged in as w1. */
function between(): ShownMessages {
  const shown = new ShownMessages([], 'w2');
  shown.loginBecomesUncertain();
  return shown;
}

describe('what a client has shown', () => {
  it('is acknowledged for the login that it came for', () => {
    const shown = new ShownMessages([], null);
    shown.loginBecomesUncertain();
    shown.recordPush(2, 0);
    shown.recordPush(5, 0);
    expect(shown.loginSettled({ kind: 'changed', login: 'w1' }, 0)).toBe('clear');
    expect(shown.acknowledgement()).toEqual({ id: 5, covers: [2, 5] });
  });

  it('is not acknowledged for the next login if the one before ended while that was asked for', () => {
    const shown = between();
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

  it('is acknowledged in no login if nobody can tell for which it came', () => {
    const shown = between();
    shown.recordPush(4, 0);
    expect(shown.loginSettled({ kind: 'changed', login: 'w1' }, 0)).toBe('unclear');
    expect(shown.acknowledgement()).toBeNull();
  });
});

describe('what a device has shown', () => {
  it('is in order: a line that was left out, and comes with others after a reconnect, is passed over', () => {
    const shown = new ShownMessages([], 'w1');
    const push = (ids: readonly number[]) => ids.filter((id) => shown.recordDevicePush(id, 0) === 'new');
    expect(push([3, 9, 10])).toEqual([3, 9, 10]);
    shown.connectionLost();
    expect(push([3, 4, 9, 10, 11])).toEqual([11]);
    expect(shown.acknowledgement()?.id).toBe(11);
  });

  it('and not read comes again after another login as the same account', () => {
    const shown = new ShownMessages([], 'w1', () => undefined);
    for (const id of [3, 4, 5]) shown.recordDevicePush(id, 0);
    shown.markRead(3, 0);
    shown.markRead(5, 0);
    shown.loginBecomesUncertain();
    shown.loginSettled({ kind: 'changed', login: 'w1' }, 0);
    expect([3, 4, 5].filter((id) => shown.recordDevicePush(id, 0) === 'new')).toEqual([4]);
    expect(shown.acknowledgement()?.id, 'the one that is not read is not acknowledged').toBe(3);
  });

  it('and not read comes again to the next run, though later lines were read', () => {
    const shown = new ShownMessages([5], 'w1', () => undefined);
    expect([4, 5, 6].filter((id) => shown.recordDevicePush(id, 0) === 'new')).toEqual([4, 6]);
    expect(shown.acknowledgement()).toBeNull();
  });

  it('says nothing about the lines of another account', () => {
    const shown = new ShownMessages([], 'w1');
    shown.recordDevicePush(9, 0);
    shown.loginBecomesUncertain();
    shown.loginSettled({ kind: 'changed', login: 'w2' }, 0);
    expect(shown.recordDevicePush(4, 0)).toBe('new');
  });
});

describe('what was shown to somebody who says what he has read', () => {
  const withdrawn: number[] = [];
  const shownTo = (ids: readonly number[]): ShownMessages => {
    withdrawn.length = 0;
    const shown = new ShownMessages([], 'w1', (gone) => withdrawn.push(...gone));
    for (const id of ids) shown.recordPush(id, 0);
    return shown;
  };

  it('is acknowledged up to the first that is unread, and remembered wherever it was read', () => {
    const shown = shownTo([1, 2, 3]);
    expect([shown.acknowledgement(), shown.waitingSinceMs, shown.remembered]).toEqual([null, null, []]);
    shown.markRead(1, 5);
    shown.markRead(3, 6);
    expect(shown.waitingSinceMs).toBe(5);
    expect(shown.acknowledgement()).toEqual({ id: 1, covers: [1] });
    expect(shown.remembered).toEqual([1, 3]);
  });

  it('is not acknowledged by a newer one that was pushed before it', () => {
    const shown = shownTo([5, 2]);
    shown.markRead(5, 0);
    expect(shown.acknowledgement()).toBeNull();
    shown.markRead(2, 0);
    expect(shown.acknowledgement()).toEqual({ id: 2, covers: [2] });
  });

  it('comes again as new after the login has ended, unless it was read', () => {
    const shown = shownTo([1, 2]);
    shown.markRead(1, 0);
    shown.loggedOut();
    expect(withdrawn).toEqual([2]);
    expect([shown.recordPush(1, 0), shown.recordPush(2, 0)]).toEqual(['shown-before', 'new']);
  });
});
