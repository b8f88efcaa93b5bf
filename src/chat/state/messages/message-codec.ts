/*
 * The byte format of stored messages. A message is its sender's name, its time and its text. A "line", which
 * is a message or event of a conversation, has a `LineHead` in front of those; messages from before
 * conversations existed have none. The end of the file has `StoredMail`, which decodes a mailbox's messages
 * lazily.
 */

import { ByteReader, UnreadableBytesError } from '../../bytes/byte-reader.ts';
import { ByteWriter, putVarint, type BytesInPlace } from '../../bytes/byte-writer.ts';
import {
  accountIndex,
  conversationIndex,
  messageId,
  type AccountIndex,
  type ConversationIndex,
  type MessageId,
  type MessageIdOrNone,
} from '../../ids.ts';
import { NO_MAIL, type Mail, type Message } from '../result.ts';
import type { MessageStore } from './message-store.ts';
import type { HeldMessages } from '../records.ts';
import { accountOfShare, isWebhookShare, webhookShareOf, type Share } from '../shares.ts';

/**
 * The kinds of line, indexed by their stored code. Append new ones at the end. Clients skip lines of an
 * unknown kind. A code has four bits, and 15 is reserved to announce a longer head.
 */
export const LINE_KINDS = [
  'text',
  /** An edited text, as it reads now. */
  'edited',
  /** A deleted text. Nothing is left of it. */
  'deleted',
  'notice',
  'joined',
  /** The text names the person who removed the member; empty if they left by themselves. */
  'left',
  'topic',
  /** The text is the new owner's name. */
  'owner',
  /** Announces an edit of the message in `about`. */
  'edit',
  /** Announces the deletion of the message in `about`. */
  'deletion',
  /** The other person is invited to the room that the text names. */
  'invitation',
  /** The other person was removed from the room that the text names. */
  'removal',
  /** The room was changed. The text describes how, as a phrase that follows the sender's name. */
  'room',
  /**
   * An operator of the cluster removed messages. The text describes which, as a phrase that follows
   * `an operator`. There is no sender, so no block hides it.
   */
  'clearing',
] as const;

export type LineKind = (typeof LINE_KINDS)[number];

/** A text that a person wrote, and that was not deleted. */
export const isText = (kind: LineKind): boolean => kind === 'text' || kind === 'edited' || kind === 'notice';

/** Flags of a line, from version 6 of the rules on. They are stored in the byte of its kind. */
export const FLAG = {
  /** A reply that stays in its thread. */
  thread: 0x40,
  /** A further file of the same message as the previous line. */
  continued: 0x80,
  /** From version 11: a message that reads nothing (`rules/crossed-posts.ts`). Only its author sees this. */
  crossed: 0x10,
} as const;
/** The mask of all flag bits. */
const FLAG_MASK = FLAG.thread | FLAG.continued | FLAG.crossed;

export const isCrossed = ({ flags }: Pick<LineHead, 'flags'>): boolean => (flags & FLAG.crossed) !== 0;

/** A line's flags as everybody but its author sees them. */
export const publicFlags = ({ flags }: Pick<LineHead, 'flags'>): number => flags & ~FLAG.crossed;

/**
 * This bit in the byte of the kind says that the head ends with the user against whose webhooks' share the
 * line counts. It is set from version 8 of the rules on.
 */
const HAS_CREATOR = 0x20;

/** The first fields of a message in a conversation, before its sender's name, time and text. */
export interface LineHead {
  readonly kind: LineKind;
  readonly conversation: ConversationIndex;
  readonly sender: AccountIndex;
  /** The message that this line refers to; 0: none. */
  readonly about: MessageIdOrNone;
  /** Bits of `FLAG`. */
  readonly flags: number;
  /** What the line and its file count against. It is usually the sender's own share. */
  readonly share: Share;
}

/** Where and by whom a text was written. Together with its ID, this decides who may read it. */
export type TextOrigin = Pick<LineHead, 'conversation' | 'sender'>;

/**
 * The first bytes of a message that has a `LineHead`. Older messages begin with the length of a name, as a
 * varint. These two bytes would be a padded varint for 0, which the writer never produces.
 */
const LINE_MARKER = [0x80, 0x00] as const;

const isLine = ({ view, start, end }: BytesInPlace): boolean =>
  end - start > LINE_MARKER.length &&
  view.getUint8(start) === LINE_MARKER[0] &&
  view.getUint8(start + 1) === LINE_MARKER[1];

/** The marker (2 bytes), the kind (1), and up to four numbers of at most 8 bytes each. */
export const MAX_LINE_HEAD_BYTES = 35;

/** Writes the head at this offset, and returns its end offset. */
export function putLineHead(bytes: Uint8Array, start: number, head: LineHead): number {
  const hasCreator = isWebhookShare(head.share);
  bytes[start] = LINE_MARKER[0];
  bytes[start + 1] = LINE_MARKER[1];
  bytes[start + 2] = LINE_KINDS.indexOf(head.kind) | head.flags | (hasCreator ? HAS_CREATOR : 0);

  let at = putVarint(bytes, start + 3, head.conversation);
  at = putVarint(bytes, at, head.sender);
  at = putVarint(bytes, at, head.about);
  return hasCreator ? putVarint(bytes, at, accountOfShare(head.share)) : at;
}

/** Reads what `putLineHead` wrote. Throws an `UnreadableBytesError`. */
function readLineHead(reader: ByteReader): LineHead {
  // Skip the two bytes of `LINE_MARKER`.
  reader.byte();
  reader.byte();
  const code = reader.byte();
  const kind = LINE_KINDS[code & ~(FLAG_MASK | HAS_CREATOR)];
  if (kind === undefined) throw new UnreadableBytesError(`A line is of the unknown kind ${code}.`);

  const conversation = conversationIndex(reader.whole());
  const sender = accountIndex(reader.whole());
  const about = messageId(reader.whole());
  const share = (code & HAS_CREATOR) === 0 ? sender : webhookShareOf(accountIndex(reader.whole()));
  return { kind, conversation, sender, about, flags: code & FLAG_MASK, share };
}

/**
 * The writer and reader are shared, because all uses are synchronous and their results are used immediately.
 */
const writer = new ByteWriter();
const reader = new ByteReader();

/** Encodes a message without its ID. The bytes are valid until the next call. */
export function encodeMessage({ from, wallTimeMs, text }: Omit<Message, 'id'>): Uint8Array {
  writer.clear();
  writer.text(from);
  writer.whole(wallTimeMs);
  writer.text(text);
  return writer.view();
}

/** The fields of a line that the indexes of history need. */
export interface CheckedLine extends LineHead {
  readonly wallTimeMs: number;
}

/**
 * Checks the structure of a message, but not the content of its texts. Throws an `UnreadableBytesError` if it
 * is malformed. Returns null for a message that belongs to no conversation.
 */
export function checkMessage(bytes: BytesInPlace): CheckedLine | null {
  const head = openMessage(bytes);
  reader.skipText();
  const wallTimeMs = reader.whole();
  reader.skipText();
  reader.end();
  if (head === null) return null;

  const { kind, conversation, sender, about, flags, share } = head;
  return { kind, conversation, sender, about, flags, share, wallTimeMs };
}

/** A fully decoded message of a conversation. */
export interface StoredLine extends LineHead, Message {}

/** Decodes a line; null for a message outside any conversation. Throws where `decodeMessage` does. */
export function decodeLine(id: MessageId, bytes: BytesInPlace): StoredLine | null {
  if (!isLine(bytes)) return null;
  reader.open(bytes.view, bytes.start, bytes.end);
  const { kind, conversation, sender, about, flags, share } = readLineHead(reader);
  const from = reader.storedName();
  const wallTimeMs = reader.whole();
  return { id, kind, conversation, sender, about, flags, share, from, wallTimeMs, text: reader.storedText() };
}

/** Decodes only the head of a line; null for a message outside any conversation. */
export function decodeLineHead({ view, start, end }: BytesInPlace): LineHead | null {
  if (!isLine({ view, start, end })) return null;
  reader.open(view, start, end);
  return readLineHead(reader);
}

/** Opens the shared reader on a message, and reads its head if it has one. */
function openMessage(bytes: BytesInPlace): LineHead | null {
  reader.open(bytes.view, bytes.start, bytes.end);
  return isLine(bytes) ? readLineHead(reader) : null;
}

/**
 * Decodes a message. Throws an `UnreadableBytesError` only where `checkMessage` would. Messages are decoded
 * while commands are applied, so a flipped bit in a text must not stop a node, now and at each restart.
 */
export function decodeMessage(id: MessageId, bytes: BytesInPlace): Message {
  openMessage(bytes);
  const from = reader.storedName();
  const wallTimeMs = reader.whole();
  const text = reader.storedText();
  reader.end();
  return { id, from, wallTimeMs, text };
}

/** Decodes only the text of a message. */
export function decodeText(bytes: BytesInPlace): string {
  openMessage(bytes);
  reader.skipText();
  reader.whole();
  return reader.storedText();
}

/**
 * Stored messages, each decoded when it is read. Together they may exceed the longest possible string, and
 * most replicas never read them.
 */
export class StoredMail implements Mail {
  readonly ids: readonly MessageId[];
  readonly #encoded: readonly (BytesInPlace | undefined)[];
  #hasEdits: boolean | undefined;

  constructor(store: MessageStore, ids: Iterable<MessageId>) {
    this.ids = [...ids];
    this.#encoded = this.ids.map((id) => store.bytesToKeep(id));
  }

  /** Whether any of the messages has been edited. It is computed once, because retries share this object. */
  get hasEdits(): boolean {
    this.#hasEdits ??= this.#encoded.some((it) => it !== undefined && decodeLineHead(it)?.kind === 'edited');
    return this.#hasEdits;
  }

  *[Symbol.iterator](): Iterator<Message> {
    for (const [index, id] of this.ids.entries()) {
      const bytes = this.#encoded[index];
      if (bytes !== undefined) yield decodeMessage(id, bytes);
    }
  }
}

/**
 * Caches the `Mail` of a stored result while it is being read. A client may retry the same request many
 * times, and the retries then cost nothing. A result must not depend on the garbage collector, so an entry is
 * valid only for one revision of the store.
 */
const mailCache = new WeakMap<HeldMessages, { readonly revision: number; readonly mail: WeakRef<Mail> }>();

/** The messages that were taken out of a mailbox for a client's request, and are held for a retry of it. */
export function heldMail(store: MessageStore, held: HeldMessages | undefined): Mail {
  if (held === undefined) return NO_MAIL;

  const { revision } = store;
  const entry = mailCache.get(held);
  const cached = entry?.revision === revision ? entry.mail.deref() : undefined;
  if (cached !== undefined) return cached;

  const mail = new StoredMail(store, held.messages);
  mailCache.set(held, { revision, mail: new WeakRef(mail) });
  return mail;
}
