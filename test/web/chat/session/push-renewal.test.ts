/* After a restore, the cluster has no subscriptions, and users may sign in before push is on again. */

import { afterEach, describe, expect, it, vi } from 'vitest';
import { PushNotifications } from '../../../../src/web/chat/session/notifications.ts';

afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

describe("Ann's push subscription", () => {
  it.each([
    ['is renewed once push is on again', { name: 'ann' }, ['push|endpoint|key|auth']],
    ['is not renewed after her login has ended', null, []],
    ['is not given to the next user', { name: 'ben' }, []],
  ])('%s', async (_, laterAccount, expected) => {
    vi.useFakeTimers();
    const subscription = { toJSON: () => ({ endpoint: 'endpoint', keys: { p256dh: 'key', auth: 'auth' } }) };
    const registration = { pushManager: { getSubscription: async () => subscription } };
    vi.stubGlobal('navigator', { serviceWorker: { getRegistration: async () => registration } });
    vi.stubGlobal('Notification', { permission: 'granted' });
    vi.stubGlobal('PushManager', {});

    const linesOf = vi.fn(async (): Promise<string[] | null> => null);
    const command = vi.fn(async (_line: string) => ({ kind: 'done' }) as const);
    const server = { linesOf, command, state: { value: { account: laterAccount } } };
    const push = new PushNotifications(server, { getItem: () => 'ann' } as never);
    await push.renew('ann');
    await push.renew('ann');

    linesOf.mockResolvedValue(['the key of the cluster']);
    await vi.runAllTimersAsync();
    expect(command.mock.calls.flat()).toEqual(expected);
  });
});
