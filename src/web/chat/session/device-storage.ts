import { ClientError, type Account } from '../../../client/requests.ts';
import { holdsPassword } from '../../../client/outbox.ts';
import { parseSavedState, type SavedState } from '../../../client/saved-state.ts';
import { outgoingOf, type Outgoing, type ConversationsById, type Refused } from '../model/outgoing.ts';
import { keyOf } from '../model/conversation.ts';
import { Store } from './store.ts';
import { say } from '../i18n/say.ts';

/** The part of the browser's storage that is used. */
export type BrowserStorage = Pick<Storage, 'getItem' | 'setItem' | 'removeItem' | 'key' | 'length'>;

/** A client identity that is registered with the cluster, with its saved state. Each tab holds one device, and releases it for a later tab when it closes. */
export interface Device {
  readonly name: string;
  readonly account: Account | null;
  /** The client's saved state; null before it has connected. */
  readonly saved: SavedState | null;
  /** Its unsent messages. */
  readonly outgoing: readonly Outgoing[];
  /** The conversations of the messages that its pending commands reply to or edit. */
  readonly conversationById: ConversationsById;
  /** The tab that holds the device, and when that tab was closed. `leftAtMs` is null if the tab may still be open. */
  readonly holder: { readonly tab: string; readonly leftAtMs: number | null } | null;
}

const DEVICE_KEY = 'conclave.device.';
const HOLDER_KEY = 'conclave.holder.';

/** The devices of this browser, in its storage. A tab writes only to the one that it holds. */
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
    const stored = this.#json<{ account?: Account | null; state?: string; places?: ConversationsById }>(
      DEVICE_KEY + name,
    );
    // `places` is the stored name of `conversationById`.
    const { account = null, state = '', places: conversationById = {} } = stored;
    const saved = parseSavedState(state) ?? null;
    const holder = this.#json<Partial<NonNullable<Device['holder']>>>(HOLDER_KEY + name);
    return {
      name,
      account,
      saved,
      outgoing: saved === null ? [] : outgoingOf(saved, conversationById),
      conversationById,
      holder: holder.tab === undefined ? null : { tab: holder.tab, leftAtMs: holder.leftAtMs ?? null },
    };
  }

  /** Claims the device for this tab, even if another tab holds it. */
  claim(name: string): Device {
    this.#hold(name, null);
    return this.read(name);
  }

  /**
   * Saves the client's state, without passwords. A user who closes the tab while signing in, or while changing the password, has to repeat that.
   * @throws {ClientError} if another tab has taken it, or if nothing can be saved: commands must be saved before they are sent.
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
      throw new ClientError('STATE_FILE', say('browserFull'), { cause });
    }
  }

  holds(name: string): boolean {
    return this.read(name).holder?.tab === this.tab;
  }

  /** Releases the device when the tab closes or reloads. */
  release(name: string, nowMs: number): void {
    if (this.holds(name)) this.#hold(name, nowMs);
  }

  remove(name: string): void {
    this.#storage.removeItem(DEVICE_KEY + name);
    this.#storage.removeItem(HOLDER_KEY + name);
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

/** Whether no tab holds the device. `open` contains the IDs of the open tabs. */
export const isFree = ({ holder }: Device, open: ReadonlySet<string>): boolean =>
  holder === null || holder.leftAtMs !== null || !open.has(holder.tab);

/** Whether the open tabs must be polled, because a tab that crashed has not released its device. */
export const hasHeldDevice = (devices: readonly Device[]): boolean =>
  devices.some(({ holder }) => holder !== null && holder.leftAtMs === null);

/**
 * Chooses a free device for a tab; null if it needs a new one. It prefers the tab's own device from before a reload. Otherwise it takes the signed-in
 * device with the most unsent messages, and among those the most recently used.
 */
export function chooseDevice(
  devices: readonly Device[],
  open: ReadonlySet<string>,
  own: string | null,
): Device | null {
  const free = devices.filter((device) => isFree(device, open));
  const leftAt = ({ holder }: Device): number => holder?.leftAtMs ?? 0;
  return (
    free.find(({ name }) => name === own) ??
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

/** Finds an open tab that is signed in; null if there is none. */
export function findSignedInTab(devices: readonly Device[], open: ReadonlySet<string>): SignedInTab | null {
  for (const device of devices) {
    const { account, holder } = device;
    if (account !== null && holder !== null && !isFree(device, open)) return { tab: holder.tab, account };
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

const DRAFT_KEY = 'conclave.draft.';
/** Key suffixes. They cannot collide, because no conversation's name contains a bar. */
const REFUSED = '|refused';
const REPLY = '|reply';
const EDIT = '|edit';

/** An unfinished edit of one of the user's messages. */
export interface Edit {
  readonly id: number;
  readonly text: string;
}

/** A text that is held back until its file is uploaded. */
export interface HeldText {
  /** Drops the text after it has been sent. */
  readonly release: () => void;
  /** Puts the text back into this conversation's composer. */
  readonly restore: (conversation: string) => void;
}

/** Stores an account's unsent text for each conversation, on every key press. Also stores the messages that the cluster refused. */
export class Drafts {
  /** Incremented when a draft changes outside its composer, which then reloads the text. */
  readonly revision = new Store(0);
  readonly #storage: BrowserStorage;
  readonly #prefix: string;
  /** The values written since the page was opened. The browser's storage may be full, or another tab may overwrite the same draft. */
  readonly #written = new Map<string, string>();
  /** Texts that wait for a file, by conversation. */
  readonly #held = new Map<string, readonly { readonly text: string }[]>();

  constructor(storage: BrowserStorage, account: string) {
    this.#storage = storage;
    this.#prefix = `${DRAFT_KEY}${keyOf(account)}.`;
  }

  /** Returns the text for a conversation's composer. */
  of(conversation: string): string {
    const all = this.#read(conversation);
    const held = this.#heldIn(conversation);
    return (all.startsWith(held) ? all.slice(held.length) : all).replace(/\n$/, '');
  }

  save(conversation: string, text: string): void {
    this.#write(conversation, this.#heldIn(conversation) + text);
  }

  /** Holds a text until its file is uploaded. It is stored in front of the draft, so that a reload puts it back into the composer. */
  hold(conversation: string, text: string): HeldText {
    const one = { text };
    this.#changeHeld(conversation, (held) => [...held, one]);
    const release = (): void =>
      this.#changeHeld(conversation, (held) => held.filter((other) => other !== one));
    return {
      release,
      restore: (to) => {
        release();
        this.restore(to, text);
      },
    };
  }

  /** Puts a text back into its field, above what was typed since. */
  restore(conversation: string, text: string): void {
    if (text.trim() === '') return;
    this.save(conversation, [text, this.of(conversation)].filter(Boolean).join('\n'));
    this.revision.change((times) => times + 1);
  }

  /** Handles a storage change by another tab. The composer takes the new draft, unless the user has typed something else here. */
  changedElsewhere(key: string, before: string): void {
    const name = key.slice(this.#prefix.length);
    if (!key.startsWith(this.#prefix) || name.includes('|') || this.#heldIn(name) !== '') return;
    if ((this.#written.get(name) ?? before) !== before) return;
    this.#written.delete(name);
    this.revision.change((times) => times + 1);
  }

  /** Returns the ID of the message that the draft replies to; 0 if none. */
  replyIn(conversation: string): number {
    return Number(this.#read(conversation + REPLY)) || 0;
  }

  saveReply(conversation: string, id: number): void {
    this.#write(conversation + REPLY, id > 0 ? String(id) : '');
  }

  editIn(conversation: string): Edit | null {
    return this.#json<Edit | null>(conversation + EDIT, null);
  }

  /** Whether the conversation has an unsent draft or edit. */
  hasDraft(conversation: string): boolean {
    return (this.of(conversation).trim() || this.#read(conversation + EDIT)) !== '';
  }

  saveEdit(conversation: string, edit: Edit | null): void {
    this.#write(conversation + EDIT, edit === null ? '' : JSON.stringify(edit));
  }

  /** Moves the drafts of a room that was renamed. */
  move(from: string, to: string): void {
    this.restore(to, this.of(from));
    this.save(from, '');
    for (const suffix of [REPLY, EDIT]) {
      this.#write(to + suffix, this.#read(from + suffix));
      this.#write(from + suffix, '');
    }
  }

  refused(): readonly Refused[] {
    return this.#json<readonly Refused[]>(REFUSED, []);
  }

  saveRefused(messages: readonly Refused[]): void {
    this.#write(REFUSED, messages.length === 0 ? '' : JSON.stringify(messages));
  }

  /** The number of stored drafts and edits. */
  get count(): number {
    return this.#keys().filter((key) => !key.endsWith(REPLY) && !key.endsWith(REFUSED)).length;
  }

  /** Deletes all drafts of the account at sign-out. */
  forget(): void {
    for (const key of this.#keys()) this.#storage.removeItem(key);
    this.#written.clear();
  }

  #heldIn(conversation: string): string {
    return (this.#held.get(keyOf(conversation)) ?? []).map(({ text }) => `${text}\n`).join('');
  }

  #changeHeld(
    conversation: string,
    change: (held: readonly { readonly text: string }[]) => readonly { readonly text: string }[],
  ): void {
    const typed = this.of(conversation);
    this.#held.set(keyOf(conversation), change(this.#held.get(keyOf(conversation)) ?? []));
    this.save(conversation, typed);
  }

  #keys(): readonly string[] {
    return Array.from({ length: this.#storage.length }, (_, index) => this.#storage.key(index) ?? '').filter(
      (key) => key.startsWith(this.#prefix),
    );
  }

  #read(name: string): string {
    return this.#written.get(keyOf(name)) ?? this.#storage.getItem(this.#prefix + keyOf(name)) ?? '';
  }

  #write(name: string, text: string): void {
    this.#written.set(keyOf(name), text);
    try {
      if (text === '') this.#storage.removeItem(this.#prefix + keyOf(name));
      else this.#storage.setItem(this.#prefix + keyOf(name), text);
    } catch {
      // The storage is full, so the text lasts only until the page is closed.
    }
  }

  /** Parses a stored JSON value. Returns `fallback` for missing or invalid data. */
  #json<Value>(name: string, fallback: Value): Value {
    try {
      return (JSON.parse(this.#read(name)) as Value) ?? fallback;
    } catch {
      return fallback;
    }
  }
}

const EMOJI_KEY = 'conclave.emoji';
const MAX_EMOJI = 16;
const DEFAULT_EMOJI = ['👍', '❤️', '😂', '🎉', '😮', '🙏', '👀', '✅'];

/** The emoji that the user has chosen, the most recent first. */
export class RecentEmoji {
  readonly #storage: BrowserStorage;

  constructor(storage: BrowserStorage) {
    this.#storage = storage;
  }

  get last(): readonly string[] {
    const used = (this.#storage.getItem(EMOJI_KEY) ?? '').split(' ').filter(Boolean);
    return [...new Set([...used, ...DEFAULT_EMOJI])].slice(0, MAX_EMOJI);
  }

  forget(): void {
    this.#storage.removeItem(EMOJI_KEY);
  }

  use(emoji: string): void {
    try {
      this.#storage.setItem(EMOJI_KEY, [...new Set([emoji, ...this.last])].slice(0, MAX_EMOJI).join(' '));
    } catch {
      // The browser's storage is full. This is only a convenience.
    }
  }
}
