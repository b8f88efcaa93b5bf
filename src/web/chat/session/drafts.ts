/*
 * Stores in the browser what the user has typed but not sent.
 * A conversation's stored draft is its held texts, one per line, followed by the text in the composer. A held
 * text was submitted but cannot be sent yet, like the caption of a file that is still uploading. The
 * composer hides it, but after a reload it is an ordinary part of the draft.
 */

import { keyOf } from '../model/conversation.ts';
import type { ShownMentions } from '../model/edited-mentions.ts';
import type { Refused } from '../model/outgoing.ts';
import type { BrowserStorage } from './device-storage.ts';
import { Store } from './store.ts';

const DRAFT_KEY = 'conclave.draft.';
/** Key suffixes. They cannot collide, because no conversation's name contains a bar. */
const REFUSED_SUFFIX = '|refused';
const FIRST_SUFFIX = '|first';
const REPLY_SUFFIX = '|reply';
const EDIT_SUFFIX = '|edit';

/** An unfinished edit of one of the user's messages. */
export interface Edit {
  readonly id: number;
  readonly text: string;
  /** The mentions that the text shows with display names. */
  readonly mentions?: ShownMentions;
}

/** A message for a group conversation that does not exist yet. It is stored with these field names. */
export interface FirstMessage {
  /** The key of the conversation's draft, such as `/new/ann,ben`. */
  readonly draftKey: string;
  /** The device that sends it. Other tabs only show it, or it would be sent twice. */
  readonly device: string;
  readonly text: string;
  /** Why the conversation could not be created; absent while the message is waiting. */
  readonly why?: string;
}

/** Each text is wrapped in an object, so that equal texts can be told apart. */
type HeldTexts = readonly { readonly text: string }[];

/** A text that is held back until it can be sent. */
export interface HeldText {
  /** Drops the text after it has been sent. */
  readonly release: () => void;
  /** Puts the text back into this conversation's composer. */
  readonly restore: (conversation: string) => void;
}

/**
 * Stores an account's unsent text for each conversation, on every key press. Also stores the messages that
 * the cluster refused.
 */
export class Drafts {
  /** Incremented when a draft changes outside its composer, which then reloads the text. */
  readonly revision = new Store(0);
  readonly #storage: BrowserStorage;
  readonly #prefix: string;
  /**
   * The values that this tab has written since it was opened. Reading prefers them to the browser's storage,
   * which may be full, or in which another tab may have overwritten the same draft.
   */
  readonly #written = new Map<string, string>();
  /** The held texts, by conversation. */
  readonly #held = new Map<string, HeldTexts>();
  /** Whether the storage has rejected a value. */
  #isFull = false;
  #isStoring = true;

  constructor(storage: BrowserStorage, account: string) {
    this.#storage = storage;
    this.#prefix = `${DRAFT_KEY}${keyOf(account)}.`;
  }

  /** Returns the text for a conversation's composer. */
  of(conversation: string): string {
    const stored = this.#read(conversation);
    const held = this.#heldPrefix(conversation);
    const typed = stored.startsWith(held) ? stored.slice(held.length) : stored;

    // A held text is stored with a newline. After a reload, that would leave an empty line in the composer.
    return typed.replace(/\n$/, '');
  }

  save(conversation: string, text: string): void {
    this.#write(conversation, this.#heldPrefix(conversation) + text);
  }

  /**
   * Removes a text that a saved command now carries from its draft, unless it has changed meanwhile. What
   * `restore` has put above it stays.
   * @returns a function that puts the text back.
   */
  take(conversation: string, text: string): () => void {
    const [draft, lastLines] = [`\n${this.of(conversation).trimEnd()}`, `\n${text.trimEnd()}`];
    if (!draft.endsWith(lastLines)) return () => undefined;

    this.save(conversation, draft.slice(1, -lastLines.length));
    this.revision.change((times) => times + 1);

    // `of` drops one final newline, so a typed one is doubled.
    return () => this.restore(conversation, text.replace(/\n$/, '\n\n'));
  }

  /**
   * Holds a text until it can be sent. It is stored in front of the draft, so that a reload puts it
   * back into the composer.
   */
  hold(conversation: string, text: string): HeldText {
    const heldText = { text };
    this.#changeHeld(conversation, (held) => [...held, heldText]);
    const release = (): void =>
      this.#changeHeld(conversation, (held) => held.filter((other) => other !== heldText));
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

  /**
   * Handles a storage change by another tab. The composer takes the new draft, unless the user has typed
   * something else here.
   * @param before the stored value before that change.
   */
  changedElsewhere(key: string, before: string): void {
    const isOwnAccount = key.startsWith(this.#prefix);
    if (!isOwnAccount) return;

    // Replies, edits and refused messages are not taken over. Nor is a draft while this tab holds part of it.
    const name = key.slice(this.#prefix.length);
    const hasSuffix = name.includes('|');
    const hasHeldTexts = this.#heldPrefix(name) !== '';
    if (hasSuffix || hasHeldTexts) return;

    const writtenHere = this.#written.get(name);
    const hasOwnText = writtenHere !== undefined && writtenHere !== before;
    if (hasOwnText) return;

    // Without this tab's copy, the composer reads the other tab's text from the storage.
    this.#written.delete(name);
    this.revision.change((times) => times + 1);
  }

  /** Returns the ID of the message that the draft replies to; 0 if none. */
  replyIn(conversation: string): number {
    return Number(this.#read(conversation + REPLY_SUFFIX)) || 0;
  }

  saveReply(conversation: string, id: number): void {
    this.#write(conversation + REPLY_SUFFIX, id > 0 ? String(id) : '');
  }

  editIn(conversation: string): Edit | null {
    return this.#json<Edit | null>(conversation + EDIT_SUFFIX, null);
  }

  /** Whether the conversation has an unsent draft or edit. */
  hasDraft(conversation: string): boolean {
    return this.of(conversation).trim() !== '' || this.#read(conversation + EDIT_SUFFIX) !== '';
  }

  /** The keys under which this browser has a draft or an edit. */
  get places(): readonly string[] {
    const stored = this.#keys().map((key) => key.slice(this.#prefix.length));
    const names = [...stored, ...this.#written.keys()].map((name) => name.replace(/\|.*/, ''));
    return [...new Set(names)].filter((name) => this.hasDraft(name));
  }

  saveEdit(conversation: string, edit: Edit | null): void {
    this.#write(conversation + EDIT_SUFFIX, edit === null ? '' : JSON.stringify(edit));
  }

  /** Returns all that was typed under these keys, in drafts and edits, for a user who cannot send it. */
  typedIn(...keys: readonly string[]): string {
    const texts = keys.flatMap((key) => [this.of(key), this.editIn(key)?.text]);
    return texts.filter(Boolean).join('\n');
  }

  /** Moves the drafts of a conversation that has another name now. */
  move(from: string, to: string): void {
    this.restore(to, this.of(from));
    this.save(from, '');
    for (const suffix of [REPLY_SUFFIX, EDIT_SUFFIX]) {
      this.#write(to + suffix, this.#read(from + suffix) || this.#read(to + suffix));
      this.#write(from + suffix, '');
    }
  }

  refused(): readonly Refused[] {
    return this.#json<readonly Refused[]>(REFUSED_SUFFIX, []);
  }

  /** Handles another tab's change of a storage key. Returns which of the shared lists it holds, if any. */
  sharedListAt(key: string): 'refused' | 'first' | null {
    const suffix = [REFUSED_SUFFIX, FIRST_SUFFIX].find((it) => key === this.#prefix + it);
    if (suffix === undefined) return null;
    this.#written.delete(suffix);
    return suffix === REFUSED_SUFFIX ? 'refused' : 'first';
  }

  saveRefused(messages: readonly Refused[]): void {
    this.#write(REFUSED_SUFFIX, messages.length === 0 ? '' : JSON.stringify(messages));
  }

  firstMessages(): readonly FirstMessage[] {
    // Another tab may have just sent them, so this tab's copy counts only if the storage could not hold it.
    if (!this.#isFull) this.#written.delete(FIRST_SUFFIX);
    return this.#json<readonly FirstMessage[]>(FIRST_SUFFIX, []);
  }

  saveFirstMessages(messages: readonly FirstMessage[]): void {
    this.#write(FIRST_SUFFIX, messages.length === 0 ? '' : JSON.stringify(messages));
  }

  /** The number of stored drafts and edits. */
  get count(): number {
    return this.#keys().filter((key) => !key.endsWith(REPLY_SUFFIX) && !key.endsWith(REFUSED_SUFFIX)).length;
  }

  /** Ends all writing to the storage at sign-out, because a late reply or upload would put a text back. */
  stopStoring(): void {
    this.#isStoring = false;
  }

  /** Deletes all drafts of the account at sign-out. */
  forget(): void {
    this.stopStoring();
    this.clear();
  }

  /** Deletes all drafts and refused messages of the account. */
  clear(): void {
    for (const key of this.#keys()) this.#storage.removeItem(key);
    this.#written.clear();
    this.#held.clear();
  }

  #heldPrefix(conversation: string): string {
    return (this.#held.get(keyOf(conversation)) ?? []).map(({ text }) => `${text}\n`).join('');
  }

  #changeHeld(conversation: string, change: (held: HeldTexts) => HeldTexts): void {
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
    if (!this.#isStoring) return;

    try {
      if (text === '') this.#storage.removeItem(this.#prefix + keyOf(name));
      else this.#storage.setItem(this.#prefix + keyOf(name), text);
    } catch {
      // The storage is full, so the text lasts only until the page is closed.
      this.#isFull = true;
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
