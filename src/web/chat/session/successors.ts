/*
 * Keeps this browser's other tabs signed in when one tab ends all other logins of its account, or renews
 * its own.
 *
 * No client ID is spared, because somebody may have copied it. Instead, that tab logs in a new client for
 * each other device, and saves it as the device's "successor". The device's own tab then switches to it.
 * For a frozen or closed tab, that may be days later.
 */

import { MINUTE_MS } from '../../../base/units.ts';
import { refusalIn } from '../../../chat/text/refusals.ts';
import type { ClientReply } from '../../../client/client-types.ts';
import { requestLine, type RequestLine } from '../../../client/request-lines.ts';
import type { Account } from '../../../client/requests.ts';
import type { SavedState } from '../../../client/saved-state.ts';
import { keyOf } from '../model/conversation.ts';
import type { Attempt } from './code-prompt.ts';
import { hasWorkLeft, isSuccessor, successorOf, type Device, type DeviceStorage } from './device-storage.ts';
import type { OneOffClient } from './one-off-client.ts';
import type { PageClient } from './page-client.ts';

/** A promise of a successor lapses after this time, unless its tab is still open and renews it. */
const PROMISE_MS = MINUTE_MS / 4;
const RENEW_EVERY_MS = PROMISE_MS / 3;
/** A tab gets no event for its own changes to the storage, so it also polls. */
const POLL_MS = 250;

interface ActingTab {
  readonly devices: DeviceStorage;
  /** The name of its own device. */
  readonly own: string;
  readonly client: PageClient;
  readonly account: Account;
}

/**
 * Sends a command that ends the account's other logins, and gives its other devices successors. A `repeated`
 * attempt uses the new client ID that the first one has taken.
 */
export async function endOtherLogins(
  tab: ActingTab,
  line: RequestLine,
  attempt: Attempt = 'first',
): Promise<ClientReply> {
  const { devices, client, account } = tab;
  const others = otherLogins(tab).map(({ name }) => name);

  // A frozen tab may still have a successor from an earlier time, which stays valid if the command fails.
  const earlier = (name: string): SavedState | null => devices.read(successorOf(name)).saved;

  // The promises come first, so that a tab whose login ends waits instead of signing out.
  const promise = (): void => {
    for (const name of others) devices.saveSuccessor(name, account, earlier(name), Date.now() + PROMISE_MS);
  };
  promise();
  const renewal = setInterval(promise, RENEW_EVERY_MS);
  addEventListener('beforeunload', askBeforeClosing);

  try {
    const reply = await (attempt === 'first' ? requestDespiteIntruder(client, line) : client.request(line));
    const successors = reply.code === 'ok' ? await logInSuccessors(tab, others) : null;

    for (const name of others) {
      const saved = successors?.get(name) ?? earlier(name);
      if (saved === null) devices.remove(successorOf(name));
      else devices.saveSuccessor(name, account, saved);
    }
    return reply;
  } finally {
    clearInterval(renewal);
    removeEventListener('beforeunload', askBeforeClosing);
  }
}

/**
 * Gives the account's other devices successors, which inherit the deadline of this tab's login. Each old
 * login ends before the next new one begins. Otherwise the account would need twice as many logins for a
 * moment, and the cluster would evict an idle one, such as that of a sleeping phone.
 */
export async function renewOtherLogins(tab: ActingTab): Promise<void> {
  const { devices, client, account } = tab;
  const others = otherLogins(tab).filter(({ name }) => !expectsSuccessor(devices, name, account.id));

  for (const { name } of others) {
    const device = currentLogin(tab, name);
    if (device === undefined) continue;

    // A later sign-out could not end the login of a device that has been removed.
    if (!needsSuccessor(device)) {
      devices.remove(name);
      await endLogin(client, device.saved);
      continue;
    }

    // Only the old ID can resend a numbered command, and it would be evicted first without its login.
    if (hasWorkLeft(device) && (device.saved?.unanswered.length ?? 0) > 0) continue;

    const login = await client.logInNewClient(account.id);
    const successor = login.kind === 'logged-in' ? await login.close() : null;
    if (successor === null) return;

    // The successor comes first, so that the device's tab finds it when its login ends. It is not
    // saved if the device has been signed out meanwhile, or the storage is full.
    const old = currentLogin(tab, name);
    if (old !== undefined) devices.saveSuccessor(name, account, successor);
    const isSaved = devices.read(successorOf(name)).saved?.clientId === successor.clientId;
    await endLogin(client, isSaved && old !== undefined ? old.saved : successor);
  }
}

async function endLogin(client: PageClient, saved: SavedState | null): Promise<void> {
  if (saved !== null) await client.request(requestLine('sign-out', 'clients', saved.clientId));
}

/** Reads a device again, because its tab may have changed it. Undefined if its login has ended. */
const currentLogin = (tab: ActingTab, name: string): Device | undefined =>
  otherLogins(tab).find((it) => it.name === name);

/** Whether the device's tab may still be open, or has left messages to send. */
const needsSuccessor = (device: Device): boolean =>
  (device.holder !== null && device.holder.leftAtMs === null) || hasWorkLeft(device);

const otherLogins = ({ devices, own, account }: ActingTab): readonly Device[] =>
  devices
    .of(account)
    .filter(({ name, saved }) => name !== own && !isSuccessor(name) && (saved?.login ?? null) !== null);

const askBeforeClosing = (event: Event): void => event.preventDefault();

/** Sends the command under a new ID, even if another login of the account keeps voiding the login codes. */
async function requestDespiteIntruder(client: PageClient, line: RequestLine): Promise<ClientReply> {
  const reply = await client.requestWithNewId(line, { ifMoveFails: 'refuse' });
  if (refusalIn(reply.text)?.reason !== 'no-pass') return reply;

  await client.request(requestLine('sign-out', 'others'));
  return client.requestWithNewId(line, { ifMoveFails: 'refuse' });
}

/** Returns a new login for each device that still needs one, by its name. Removes the other devices. */
async function logInSuccessors(
  { devices, client, account }: ActingTab,
  names: readonly string[],
): Promise<ReadonlyMap<string, SavedState | null>> {
  // An account has one login code at a time, so the devices take turns.
  const logins = new Map<string, OneOffClient['close']>();
  for (const name of names) {
    if (!needsSuccessor(devices.read(name))) {
      devices.remove(name);
      continue;
    }

    const login = await client.logInNewClient(account.id);
    if (login.kind === 'refused') break;
    logins.set(name, login.close);
  }

  // They disconnect only now. An account at its limit loses idle clients first, and must keep these.
  const states = new Map<string, SavedState | null>();
  for (const [name, close] of logins) states.set(name, await close());
  return states;
}

/** Whether the device has a successor for this account ID, or the promise of one. */
export const expectsSuccessor = (devices: DeviceStorage, name: string, login: string): boolean =>
  keyOf(devices.read(successorOf(name)).account?.id ?? '') === keyOf(login);

/** Resolves with the state of the device's successor; null if the promise is withdrawn, or lapses. */
export async function waitForSuccessor(devices: DeviceStorage, name: string): Promise<SavedState | null> {
  for (;;) {
    const { saved, promisedUntilMs = 0 } = devices.read(successorOf(name));
    if (Date.now() >= promisedUntilMs) return saved;

    // The event matters in a background tab, whose timers may fire only once a minute.
    const listening = new AbortController();
    await new Promise((resolve) => {
      addEventListener('storage', resolve, { signal: listening.signal });
      setTimeout(resolve, POLL_MS);
    });
    listening.abort();
  }
}
