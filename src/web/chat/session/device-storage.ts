/*
 * Stores the chat clients of this browser's tabs in `localStorage`, so that their logins and unsent messages
 * outlive a tab. Each stored client is called a device. At most one tab holds a device at a time, and only
 * that tab may write to it. The file also has an in-memory fallback for the browser's storage.
 */

import { holdsPassword } from '../../../client/outbox.ts';
import { ClientError, type Account } from '../../../client/requests.ts';
import { parseSavedState, type SavedState } from '../../../client/saved-state.ts';
import { say } from '../i18n/say.ts';
import { outgoingOf, type Outgoing, type ConversationsById } from '../model/outgoing.ts';

/** The part of the browser's storage that is used. */
export type BrowserStorage = Pick<Storage, 'getItem' | 'setItem' | 'removeItem' | 'key' | 'length'>;

/**
 * A client identity that is registered with the cluster, with its saved state. Each tab holds one device, and
 * releases it for a later tab when it closes.
 */
export interface Device {
  readonly name: string;
  readonly account: Account | null;
  /** The client's saved state; null before it has connected. */
  readonly saved: SavedState | null;
  /** Its unsent messages, edits, deletions, reactions and commands of Later. */
  readonly outgoing: readonly Outgoing[];
  /** The conversations of the messages that its pending commands reply to or change. */
  readonly conversationById: ConversationsById;
  /**
   * The tab that claimed the device last, and when that tab released it. `leftAtMs` is null if the tab may
   * still be open.
   */
  readonly holder: { readonly tab: string; readonly leftAtMs: number | null } | null;
  /** Set for a successor whose client is still to come. See `successors.ts`. */
  readonly promisedUntilMs?: number | undefined;
}

/** A device's entry in the storage. `places` is the stored name of `conversationById`. */
interface StoredDevice {
  readonly account: Account | null;
  readonly state?: string;
  readonly places?: ConversationsById;
  readonly promisedUntilMs?: number;
}

const DEVICE_KEY = 'conclave.device.';
const HOLDER_KEY = 'conclave.holder.';
/** Only release 1.0 writes it. It can hold the text of messages, so it is removed with its device. */
const POSTS_KEY = 'conclave.posts.';

/** A successor is stored as a device, so that a sign-out finds it, also in a tab of an earlier release. */
const SUCCESSOR_SUFFIX = '.next';
export const successorOf = (name: string): string => name + SUCCESSOR_SUFFIX;
export const isSuccessor = (name: string): boolean => name.endsWith(SUCCESSOR_SUFFIX);

/** The devices of this browser, in its storage. A tab writes to those that it holds, and to successors. */
export class DeviceStorage {
  readonly #storage: BrowserStorage;
  /** The unique ID of this tab. */
  readonly tab: string;

  constructor(storage: BrowserStorage, tab: string) {
    this.#storage = storage;
    this.tab = tab;
  }

  all(): readonly Device[] {
    const keys = Array.from({ length: this.#storage.length }, (_, index) => this.#storage.key(index) ?? '');
    return keys.flatMap((key) => (key.startsWith(DEVICE_KEY) ? this.read(key.slice(DEVICE_KEY.length)) : []));
  }

  /** The devices of all tabs, open and closed, in which this account is signed in. */
  of({ id }: Account): readonly Device[] {
    return this.all().filter(({ account, saved }) => account?.id === id || saved?.login === id);
  }

  read(name: string): Device {
    const stored = this.#json<StoredDevice>(DEVICE_KEY + name);
    const { account = null, state = '', places: conversationById = {} } = stored;
    const saved = parseSavedState(state) ?? null;

    return {
      name,
      account,
      saved,
      outgoing: saved === null ? [] : outgoingOf(saved, conversationById),
      conversationById,
      holder: this.#holderOf(name),
      promisedUntilMs: stored.promisedUntilMs,
    };
  }

  /** Claims the device for this tab, even if another tab holds it. */
  claim(name: string): Device {
    this.#hold(name, null);
    return this.read(name);
  }

  /**
   * Saves the client's state, without passwords. A user who closes the tab while signing in, or while
   * changing the password, has to repeat that.
   * @throws {ClientError} if another tab has taken it, or if nothing can be saved: commands must be saved
   *   before they are sent.
   */
  save(name: string, account: Account | null, saved: SavedState, conversationById: ConversationsById): void {
    if (!this.holds(name)) throw new ClientError('STATE_FILE', say('otherTab'));

    const state: SavedState = {
      ...saved,
      unanswered: saved.unanswered.filter(({ line }) => !holdsPassword(line)),
      waiting: saved.waiting.filter((line) => !holdsPassword(line)),
    };

    try {
      this.#storage.setItem(
        DEVICE_KEY + name,
        JSON.stringify({ account, state: JSON.stringify(state), places: conversationById }),
      );
    } catch (cause) {
      throw new ClientError('STATE_FILE', say('storageFull'), { cause });
    }
  }

  /** Saves the successor of another tab's device. With `promisedUntilMs`, a newer one is on its way. */
  saveSuccessor(name: string, account: Account, saved: SavedState | null, promisedUntilMs = 0): void {
    // The device may have been signed out meanwhile, and then nothing may be left behind.
    if ((this.read(name).saved?.login ?? null) === null) return;

    const successor: StoredDevice = { account, state: JSON.stringify(saved ?? {}), promisedUntilMs };
    try {
      this.#storage.setItem(DEVICE_KEY + successorOf(name), JSON.stringify(successor));
    } catch {
      // The storage is full, so that tab asks for a sign-in.
    }
  }

  holds(name: string): boolean {
    return this.#holderOf(name)?.tab === this.tab;
  }

  /** Releases the device when the tab closes or reloads. */
  release(name: string, nowMs: number): void {
    if (this.holds(name)) this.#hold(name, nowMs);
  }

  remove(name: string): void {
    for (const prefix of [DEVICE_KEY, HOLDER_KEY, POSTS_KEY]) this.#storage.removeItem(prefix + name);
    this.#storage.removeItem(DEVICE_KEY + successorOf(name));
  }

  #holderOf(name: string): Device['holder'] {
    const { tab, leftAtMs = null } = this.#json<NonNullable<Device['holder']>>(HOLDER_KEY + name);
    return tab === undefined ? null : { tab, leftAtMs };
  }

  #hold(name: string, leftAtMs: number | null): void {
    this.#storage.setItem(HOLDER_KEY + name, JSON.stringify({ tab: this.tab, leftAtMs }));
  }

  /** Parses a stored JSON object. Returns an empty one for missing or invalid data. */
  #json<Value extends object>(key: string): Partial<Value> {
    try {
      const value: unknown = JSON.parse(this.#storage.getItem(key) ?? '{}');
      return typeof value === 'object' && value !== null ? value : {};
    } catch {
      return {};
    }
  }
}

/**
 * Whether no tab holds the device, because it was never claimed, was released, or its tab is not among the
 * open ones.
 */
export const isFree = ({ holder }: Device, openTabs: ReadonlySet<string>): boolean =>
  holder === null || holder.leftAtMs !== null || !openTabs.has(holder.tab);

/** Whether a device has messages to send. */
export const hasWorkLeft = ({ outgoing }: Device): boolean => outgoing.length > 0;

/** Whether the open tabs must be polled, because a tab that crashed has not released its device. */
export const hasHeldDevice = (devices: readonly Device[]): boolean =>
  devices.some(({ holder }) => holder !== null && holder.leftAtMs === null);

/**
 * Chooses a free device for a tab; null if it needs a new one. It prefers the tab's own device from before a
 * reload. Otherwise it takes the signed-in device with the most unsent messages, and among those the most
 * recently used.
 */
export function chooseDevice(
  devices: readonly Device[],
  openTabs: ReadonlySet<string>,
  ownDevice: string | null,
): Device | null {
  const free = devices.filter((device) => isFree(device, openTabs) && !isSuccessor(device.name));
  const leftAt = ({ holder }: Device): number => holder?.leftAtMs ?? 0;
  return (
    free.find(({ name }) => name === ownDevice) ??
    free
      .filter(({ account }) => account !== null)
      .sort((a, b) => b.outgoing.length - a.outgoing.length || leftAt(b) - leftAt(a))[0] ??
    null
  );
}

/** An open tab, and the account that is signed in there. */
export interface SignedInTab {
  readonly tab: string;
  readonly account: Account;
}

/** Finds a tab that is signed in, and has not released its device; null if there is none. */
export function findSignedInTab(
  devices: readonly Device[],
  ignoredTabs: ReadonlySet<string>,
): SignedInTab | null {
  for (const { account, holder, saved } of devices) {
    // A device with unsent messages keeps its account after the login has ended.
    if (account === null || (saved?.login ?? null) === null) continue;
    if (holder?.leftAtMs === null && !ignoredTabs.has(holder.tab)) return { tab: holder.tab, account };
  }
  return null;
}

/** Returns the browser's storage, or an in-memory replacement if it is unavailable. */
export function browserStorage(kind: 'localStorage' | 'sessionStorage'): BrowserStorage {
  try {
    const storage = globalThis[kind];
    storage.setItem('conclave.probe', '');
    storage.removeItem('conclave.probe');
    return storage;
  } catch {
    return new MemoryStorage();
  }
}

/** An in-memory replacement for the browser's storage. */
export class MemoryStorage implements BrowserStorage {
  readonly #items = new Map<string, string>();

  get length(): number {
    return this.#items.size;
  }

  key(index: number): string | null {
    return [...this.#items.keys()][index] ?? null;
  }

  getItem(key: string): string | null {
    return this.#items.get(key) ?? null;
  }

  setItem(key: string, value: string): void {
    this.#items.set(key, value);
  }

  removeItem(key: string): void {
    this.#items.delete(key);
  }
}
