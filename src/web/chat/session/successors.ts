/*
 * Keeps this browser's other tabs signed in when one tab ends all other logins of its account.
 *
 * No client ID is spared, because somebody may have copied it. Instead, that tab logs in a new client for
 * each other device, and saves it as the device's "successor". The device switches to it when it finds its
 * own login ended. For a frozen or closed tab, that may be days later.
 */

import { MINUTE_MS } from '../../../base/units.ts';
import type { ClientReply } from '../../../client/client-types.ts';
import type { Account } from '../../../client/requests.ts';
import type { SavedState } from '../../../client/saved-state.ts';
import { keyOf } from '../model/conversation.ts';
import { hasWorkLeft, isSuccessor, successorOf, type Device, type DeviceStorage } from './device-storage.ts';
import type { PageClient } from './page-client.ts';

/** A promise of a successor lapses after this time, unless its tab is still open and renews it. */
const PROMISE_MS = MINUTE_MS / 4;
const RENEW_EVERY_MS = PROMISE_MS / 3;
/** A tab gets no event for its own changes to the storage, so it also polls. */
const POLL_MS = 250;

/**
 * Runs a command that ends the account's other logins, and gives its other devices successors.
 * @param own the name of the client's own device.
 */
export async function withSuccessors(
  {
    devices,
    own,
    client,
  }: { readonly devices: DeviceStorage; readonly own: string; readonly client: PageClient },
  account: Account,
  runCommand: () => Promise<ClientReply>,
): Promise<ClientReply> {
  const isOtherLogin = ({ name, saved }: Device): boolean =>
    name !== own && !isSuccessor(name) && (saved?.login ?? null) !== null;
  const others = new Set(
    devices
      .of(account)
      .filter(isOtherLogin)
      .map(({ name }) => name),
  );

  // The promises come first, so that a tab that hears of its logout waits instead of signing out.
  const promise = (): void => {
    for (const name of others) devices.promiseSuccessor(name, account, Date.now() + PROMISE_MS);
  };
  promise();
  const renewal = setInterval(promise, RENEW_EVERY_MS);

  try {
    const reply = await runCommand();
    if (reply.code !== 'ok') return reply;

    // An account has one login code at a time, so the devices take turns.
    for (const name of others) {
      const device = devices.read(name);
      const isClosed = device.holder?.leftAtMs !== null;
      if (isClosed && !hasWorkLeft(device)) devices.remove(name);
      else {
        const login = await client.logInNewClient(account.id);
        if (login.kind === 'refused') break;
        devices.saveSuccessor(name, account, login.saved);
      }
      others.delete(name);
    }
    return reply;
  } finally {
    clearInterval(renewal);
    for (const name of [...others].map(successorOf))
      if (devices.read(name).saved === null) devices.remove(name);
  }
}

/** Whether the device has a successor for this account ID, or the promise of one. */
export const expectsSuccessor = (devices: DeviceStorage, name: string, login: string): boolean =>
  keyOf(devices.read(successorOf(name)).account?.id ?? '') === keyOf(login);

/** Resolves with the state of the device's successor; null if the promise is withdrawn, or lapses. */
export async function waitForSuccessor(devices: DeviceStorage, name: string): Promise<SavedState | null> {
  for (;;) {
    const { saved, promisedUntilMs = 0 } = devices.read(successorOf(name));
    if (saved !== null || Date.now() >= promisedUntilMs) return saved;

    // The event matters in a background tab, whose timers may fire only once a minute.
    const listening = new AbortController();
    await new Promise((resolve) => {
      addEventListener('storage', resolve, { signal: listening.signal });
      setTimeout(resolve, POLL_MS);
    });
    listening.abort();
  }
}
