import type { BrowserContext } from 'playwright-core';
import type { Browser as Phone } from '../support/push-service.ts';

/**
 * Fakes the PushManager, because tests cannot reach a real push service. It keeps its state in localStorage:
 * 'subscribed' has the server's key, and subscribing fails while 'push service' is 'gone'.
 */
export async function fakePushManager(context: BrowserContext, address: string, phone: Phone): Promise<void> {
  await context.addInitScript(
    ({ endpoint, keys }) => {
      const manager = PushManager.prototype as unknown as Record<
        string,
        (options?: object) => Promise<unknown>
      >;
      const subscription = (key: string): object => {
        const base64 = key.replaceAll('-', '+').replaceAll('_', '/');
        const bytes = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
        return {
          endpoint,
          options: { applicationServerKey: bytes.buffer },
          toJSON: () => ({ endpoint, keys }),
          unsubscribe: async () => localStorage.removeItem('subscribed'),
        };
      };
      manager['subscribe'] = async (options) => {
        const { applicationServerKey } = options as { readonly applicationServerKey: string };
        if (localStorage.getItem('push service') === 'gone') throw new Error('no push service');
        localStorage.setItem('subscribed', applicationServerKey);
        return subscription(applicationServerKey);
      };
      manager['getSubscription'] = async () => {
        const key = localStorage.getItem('subscribed');
        return key === null ? null : subscription(key);
      };
    },
    { endpoint: address, keys: { p256dh: phone.key, auth: phone.auth } },
  );
}
