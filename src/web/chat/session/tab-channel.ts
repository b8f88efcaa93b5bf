/*
 * Exchanges messages with the other tabs of this browser, to find the open ones, and to share a login or a
 * sign-out. Each tab holds a device, which is a client identity that is saved in the browser.
 */

import type { Account } from '../../../client/requests.ts';
import type { Device, DeviceStorage } from './device-storage.ts';

/**
 * A message between the tabs of one browser. Tabs of different releases exchange these, so the kinds cannot
 * change.
 */
type TabMessage =
  | { readonly kind: 'who-is-there'; readonly from: string }
  | { readonly kind: 'here'; readonly tab: string }
  /** A tab has closed, and may have left something to send. */
  | { readonly kind: 'left' }
  /** The user has signed out in one tab, which ends the login in all. */
  | { readonly kind: 'signed-out'; readonly account: Account }
  /**
   * `let-me-in` asks another tab to activate this login code for its account, and `come-in` reports that it
   * has.
   */
  | { readonly kind: 'let-me-in'; readonly to: string; readonly code: string }
  | { readonly kind: 'come-in'; readonly code: string };

/** How long one poll waits for other tabs, which usually reply within milliseconds. */
const POLL_TIMEOUT_MS = 250;
/**
 * How many polls wait for a tab that exists but does not reply. After that it counts as frozen, and another
 * tab may take its device.
 */
const MAX_POLLS = 20;
/** Timeout for another tab to activate a login code, which takes a request to the cluster. */
const LOGIN_TIMEOUT_MS = 5_000;

/** Communication between the tabs of one browser. */
export class TabChannel {
  readonly #channel = new BroadcastChannel('conclave');
  readonly #devices: DeviceStorage;
  /** For each call of `openTabs` in progress, the IDs of the tabs that have replied. */
  readonly #responders = new Set<Set<string>>();
  /** By login code: the function that ends the wait of `requestLogin`. */
  readonly #pendingLogins = new Map<string, () => void>();

  /** A tab has closed. */
  onTabClosed: () => void = () => undefined;
  onSignedOut: (account: Account) => void = () => undefined;
  /** Another tab wants to log in with this code. Resolves with whether it may. */
  onLoginRequest: (code: string) => Promise<boolean> = () => Promise.resolve(false);

  constructor(devices: DeviceStorage) {
    const { tab } = devices;
    this.#devices = devices;

    // Each tab holds a lock with its own ID as the name, which shows others that it exists. The browser
    // releases it when the tab closes or crashes. Pages without a secure context have no locks.
    navigator.locks?.request(tab, () => new Promise(() => undefined)).catch(() => undefined);
    this.#channel.addEventListener('message', ({ data }: MessageEvent<TabMessage>) => this.#onMessage(data));
  }

  #onMessage(message: TabMessage): void {
    const { tab } = this.#devices;
    switch (message.kind) {
      case 'who-is-there':
        return this.#broadcast({ kind: 'here', tab });
      case 'here':
        for (const responders of this.#responders) responders.add(message.tab);
        return;
      case 'left':
        return this.onTabClosed();
      case 'signed-out':
        return this.onSignedOut(message.account);
      case 'let-me-in':
        if (message.to === tab) void this.#activateCode(message.code);
        return;
      case 'come-in':
        this.#pendingLogins.get(message.code)?.();
        return;
      default:
        return message satisfies never;
    }
  }

  /**
   * Polls the other tabs, and returns the IDs of those that reply. It waits longer for a tab that holds its
   * lock, which is busy and not gone.
   */
  async openTabs(): Promise<ReadonlySet<string>> {
    const { tab } = this.#devices;
    const responders = new Set<string>();
    this.#responders.add(responders);

    for (let polls = 0; polls < MAX_POLLS; polls += 1) {
      this.#broadcast({ kind: 'who-is-there', from: tab });
      await new Promise((resolve) => {
        setTimeout(resolve, POLL_TIMEOUT_MS);
      });

      // A tab that has not replied is gone, unless it still holds its lock.
      const locks = await navigator.locks?.query().catch(() => null);
      const tabsWithLock = new Set(locks?.held?.map(({ name = '' }) => name));
      const isBusy = (other: string): boolean =>
        other !== tab && !responders.has(other) && tabsWithLock.has(other);

      // Only a tab that has not released its device is worth waiting for.
      const isHeldByBusyTab = ({ holder }: Device): boolean =>
        holder !== null && holder.leftAtMs === null && isBusy(holder.tab);
      if (!this.#devices.all().some(isHeldByBusyTab)) break;
    }

    this.#responders.delete(responders);
    return responders;
  }

  leave(): void {
    this.#broadcast({ kind: 'left' });
  }

  signedOut(account: Account): void {
    this.#broadcast({ kind: 'signed-out', account });
  }

  /** Asks another tab to activate this login code. Resolves with whether it did. */
  async requestLogin(to: string, code: string): Promise<boolean> {
    this.#broadcast({ kind: 'let-me-in', to, code });
    const isActivated = await new Promise<boolean>((resolve) => {
      this.#pendingLogins.set(code, () => resolve(true));
      setTimeout(() => resolve(false), LOGIN_TIMEOUT_MS);
    });
    this.#pendingLogins.delete(code);
    return isActivated;
  }

  async #activateCode(code: string): Promise<void> {
    if (await this.onLoginRequest(code)) this.#broadcast({ kind: 'come-in', code });
  }

  #broadcast(message: TabMessage): void {
    this.#channel.postMessage(message);
  }
}
