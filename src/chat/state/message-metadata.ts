/*
 * What the state stores about messages besides their texts: the metadata record (reactions, last edit and
 * file), pinned messages, the limits on files, and an index of files. In `record`, `item` and `fact` are the
 * type's codes in snapshots and in the state's hash, and `bytes` estimates its memory use.
 */

import type { Pausing } from '../../base/cold-store.ts';
import { GIB, MIB } from '../../base/units.ts';
import {
  account,
  conversation,
  digest,
  list,
  message,
  messageOrNone,
  optional,
  withMemoryCost,
  text,
  whole,
  type Field,
  type ValueOf,
} from '../schema/field.ts';
import { added, group } from '../schema/group.ts';
import { initially, record } from '../schema/record.ts';
import { NO_MESSAGE, type AccountIndex, type ConversationIndex, type MessageId } from '../ids.ts';
import { BoundedCache } from '../../base/caches.ts';
import { countCopy } from '../../base/work.ts';
import { VERSION_WITH } from '../version-table.ts';
import type { BytesInPlace } from '../bytes/byte-writer.ts';
import { decodeLineHead } from './messages/message-codec.ts';
import type { ChatState } from './chat-state.ts';
import { FileCopies } from './file-copies.ts';
import type { Share } from './shares.ts';
import { markStale } from './stale-lines.ts';
import { IdList } from './containers/message-lists.ts';
import { refusesWhenFull } from './when-full.ts';

/**
 * The accounts that chose an emoji. Equivalent to `list(withMemoryCost(16, account))`, but hashed in one
 * loop, because each new reaction rehashes all reactions of its message.
 */
const reactors: Field<readonly AccountIndex[]> = {
  ...list(account),
  hash: (into, accounts) =>
    into
      .whole(accounts.length)
      .wholes(accounts)
      .addBytes(16 * accounts.length),
};

const reaction = withMemoryCost(
  60,
  group('reaction', {
    emoji: text,
    /** In the order in which they reacted. Never empty. */
    by: reactors,
  }),
);
/** An emoji below a message, and the accounts that reacted with it. */
export type Reaction = ValueOf<typeof reaction>;

export const storedFile = group('file', {
  /** 32 hex digits: the name of the file in the folder `files`. */
  id: digest,
  name: text,
  type: text,
  bytes: whole,
  /** SHA-256, in hex. */
  checksum: text,
});
/** A file that was sent with a message. */
export type StoredFile = ValueOf<typeof storedFile>;

const NO_REACTIONS: readonly Reaction[] = [];

/**
 * What is stored about a message besides its text: its reactions, last edit and file. Most messages have no
 * such record, and pay nothing for it. The record is immutable, and is removed with its message.
 */
export type MessageMetadata = ValueOf<typeof MessageMetadata>;
export const MessageMetadata = record(
  'messageMetadata',
  { item: 26, fact: 34, bytes: 200 },
  {
    message,
    /** The line that announced the message's last edit; 0: it was never edited. */
    edit: initially(0, messageOrNone),
    reactions: initially(NO_REACTIONS, list(reaction)),
    file: initially(null, optional(storedFile)),
    /** In the first part of a webhook's long post, the other parts (`post-parts.ts`). Never empty. */
    laterParts: added(list(withMemoryCost(8, message))),
    /** In each of those other parts, the first. */
    firstPart: added(message),
  },
);

/** The pinned messages of a conversation, in the order of pinning. Immutable and never empty. */
export type Pins = ValueOf<typeof Pins>;
export const Pins = record(
  'pins',
  { item: 27, fact: 35, bytes: 100 },
  { conversation, messages: list(withMemoryCost(8, message)) },
);

/** The maximum number of pinned messages per conversation. */
export const MAX_PINS = 20;

/**
 * A message's reactions, without those of deleted accounts. `deleted` is how many accounts the chat had
 * deleted when this was computed. The entry is stale once that number has grown.
 */
interface CachedReactions {
  readonly deleted: number;
  readonly reactions: readonly Reaction[];
}

/**
 * Creates a cache of 4 MiB, whose keys are the messages' stored lists of reactions. An entry keeps its key in
 * memory even after the message has got a new list, so the estimate of its size covers both: 400 bytes, plus
 * 500 for each emoji and 24 for each account.
 */
export const newReactionCache = (): BoundedCache<readonly Reaction[], CachedReactions> =>
  new BoundedCache('reactions', 4 * MIB, (_, stored) =>
    stored.reduce((bytes, { by }) => bytes + 500 + 24 * by.length, 400),
  );

const NO_PINS: readonly MessageId[] = [];

export const pinsOf = ({ pins }: ChatState, conversation: ConversationIndex): readonly MessageId[] =>
  // Pins are rare.
  (pins.size === 0 ? undefined : pins.get(conversation)?.messages) ?? NO_PINS;

export const isPinned = (state: ChatState, conversation: ConversationIndex, message: MessageId): boolean =>
  pinsOf(state, conversation).includes(message);

/**
 * Replaces a message's metadata. Its size counts as history, like that of its message. The size is taken from
 * the change in the state's memory estimate, `hash.bytes`.
 */
export function setMetadata(state: ChatState, { metadata }: { metadata: MessageMetadata }): void {
  const { messageMetadata, messages, files, hash, conversations } = state;
  const line = messages.lineHead(metadata.message);
  if (line === undefined) return;

  const before = messageMetadata.get(metadata.message);
  const bytesBefore = hash.bytes;
  if (isEmpty(metadata)) messageMetadata.delete(metadata.message);
  else messageMetadata.set(metadata);
  conversations.history.changeBy(line.conversation, hash.bytes - bytesBefore);

  if (metadata.file !== before?.file) {
    if (before !== undefined && before.file !== null) {
      files.remove(before.message, line.share, before.file);

      // Messages that repeat the file's address, such as forwarded ones, must be loaded again by devices.
      for (const [copy, head] of files.copies.of(before.message)) markStale(state, copy, head, 'copy');
    }
    if (metadata.file !== null) files.add(metadata.message, line.share, metadata.file);
  }

  // After an edit, this message may no longer repeat the address of another one's file.
  if (metadata.edit !== (before?.edit ?? NO_MESSAGE)) files.copies.forget(metadata.message);
  if (metadata.reactions !== before?.reactions) state.pendingChanges.reactions(metadata.message);
}

/** Removes the metadata of a message that is about to be removed, or was deleted. */
export function dropMetadata(state: ChatState, message: MessageId): void {
  state.files.copies.forget(message);

  // Few messages have metadata.
  if (state.messageMetadata.size === 0 || !state.messageMetadata.has(message)) return;
  setMetadata(state, { metadata: MessageMetadata.create({ message }) });
}

const isEmpty = ({ edit, reactions, file, laterParts, firstPart }: MessageMetadata): boolean =>
  edit === NO_MESSAGE && reactions.length === 0 && file === null && (laterParts ?? firstPart) === undefined;

/**
 * Rebuilds the index of files and the history's byte counts from the metadata in a snapshot. That needs each
 * message's conversation and share, so it is done while the messages are loaded. Afterwards, each message
 * would have to be read back from the disk.
 */
export class RestoredMetadata {
  readonly #state: ChatState;
  readonly #files: (readonly [MessageId, Share, StoredFile])[] = [];
  /** How many of the messages that were read have metadata. */
  #matchedCount = 0;

  constructor(state: ChatState) {
    this.#state = state;
  }

  /** Called for each message that is read. All metadata precedes the first message. */
  message(id: MessageId, bytes: BytesInPlace): void {
    const { messageMetadata, conversations } = this.#state;
    const metadata = messageMetadata.size === 0 ? undefined : messageMetadata.get(id);
    const line = metadata === undefined ? null : decodeLineHead(bytes);
    if (metadata === undefined || line === null) return;

    this.#matchedCount += 1;
    conversations.history.changeBy(line.conversation, MessageMetadata.fact(metadata).bytes);
    if (metadata.file !== null) this.#files.push([id, line.share, metadata.file]);
  }

  /**
   * Yields after each file. Returns a message that has metadata but was not in the snapshot; undefined if
   * there is none.
   */
  *finish(): Pausing<MessageId | undefined> {
    const { messageMetadata, messages, files } = this.#state;
    for (const file of this.#files.sort(([a], [b]) => a - b)) {
      files.add(...file);
      yield;
    }

    if (this.#matchedCount === messageMetadata.size) return undefined;
    return [...messageMetadata.values()].find(({ message }) => messages.lineHead(message) === undefined)
      ?.message;
  }
}

/** Replaces the conversation's pinned messages. */
export function setPins(
  state: ChatState,
  { conversation, messages }: { conversation: ConversationIndex; messages: readonly MessageId[] },
): void {
  if (messages.length === 0) state.pins.delete(conversation);
  else state.pins.set({ conversation, messages });
  state.pendingChanges.pins(conversation);
}

/** Unpins the message, if it is pinned. */
export function dropPin(state: ChatState, conversation: ConversationIndex, message: MessageId): void {
  const pinned = pinsOf(state, conversation);
  if (!pinned.includes(message)) return;
  setPins(state, { conversation, messages: pinned.filter((it) => it !== message) });
}

/** The limits for files on the nodes' disks, in bytes. They are cluster settings. */
export interface FileLimits {
  /** The limit for one file. */
  readonly file: number;
  /** The limit for all files together. */
  readonly inAll: number;
  /** The limit for all files of one share: an account, or the webhooks of one user (`shares.ts`). */
  readonly ofSender: number;
}

/** These limits hold until an operator changes them. */
export const DEFAULT_LIMITS: FileLimits = { file: 25 * MIB, inAll: 10 * GIB, ofSender: GIB };

/** The maximum number of files that one command removes. */
const MAX_EVICTIONS = 64;

/**
 * The setting that holds the key for upload tickets. A ticket permits one upload, and any node can check it
 * with this key.
 */
export const UPLOAD_KEY = 'files.key';

const settingOf = (limit: keyof FileLimits): string => `files.${limit}`;

export function fileLimits({ settings }: ChatState): FileLimits {
  const limitOf = (limit: keyof FileLimits): number =>
    Number(settings.get(settingOf(limit))?.value ?? DEFAULT_LIMITS[limit]);
  return { file: limitOf('file'), inAll: limitOf('inAll'), ofSender: limitOf('ofSender') };
}

export function setFileLimits({ settings }: ChatState, { limits }: { limits: FileLimits }): void {
  for (const limit of ['file', 'inAll', 'ofSender'] as const)
    settings.set({ name: settingOf(limit), value: `${limits[limit]}` });
}

export const hasTooManyFiles = (state: ChatState): boolean =>
  !refusesWhenFull(state) && state.files.bytes > 0 && state.files.bytes > fileLimits(state).inAll;

/**
 * Removes the oldest files until all files together, and those of `share`, are within their limits. Their
 * messages stay. A share that exceeds its quota only displaces its own files.
 * @param share the share that has just gained a file; null to enforce only the limit for all files.
 */
export function evictFiles(state: ChatState, { share }: { share: Share | null }): void {
  if (refusesWhenFull(state)) return;

  const limits = fileLimits(state);
  for (let drops = 0; drops < MAX_EVICTIONS; drops++) {
    const oldest = nextToEvict(state, share, limits);
    const metadata = oldest === undefined ? undefined : state.messageMetadata.get(oldest);
    if (metadata === undefined) return;

    setMetadata(state, { metadata: { ...metadata, file: null } });
    markStale(state, metadata.message, state.messages.lineHead(metadata.message));
  }
}

/** The message whose file `evictFiles` removes next; undefined if the limits hold. */
function nextToEvict(
  { files, rules }: ChatState,
  share: Share | null,
  { inAll, ofSender }: FileLimits,
): MessageId | undefined {
  if (share !== null && files.bytesOf(share) > ofSender) return files.oldestOf(share);
  if (files.bytes <= inAll) return undefined;
  if (rules < VERSION_WITH.sharesByCreator) return files.oldest;

  // A share can stay above its quota, because one large file may have to replace more tiny ones than a
  // command removes. Such a share must not displace the files of others.
  const overQuota = files.firstShareAbove(ofSender);
  return overQuota === undefined ? files.oldest : files.oldestOf(overQuota);
}

/** The files of one share. */
interface ShareFiles {
  bytes: number;
  readonly messages: IdList;
}

/**
 * The files that were added or removed since the last `takeChanges`. After too many changes it is
 * `everything`, and the caller must check all files. A hint, not part of the state.
 */
export type FileChanges =
  | { readonly kind: 'everything' }
  | { readonly kind: 'some'; readonly added: readonly string[]; readonly removed: readonly string[] };

/** Bounds the list of changes in case it is never read. */
const MAX_CHANGES = 10_000;

/**
 * Maps files to their messages, and counts the bytes of each share. Derived from the messages' metadata.
 */
export class FileIndex {
  readonly copies = new FileCopies();
  #bytes = 0;
  readonly #messages = new IdList();
  readonly #byId = new Map<string, MessageId>();
  readonly #byShare = new Map<Share, ShareFiles>();
  /** The quota of the last call of `firstShareAbove`, and all shares that exceed it now. */
  #above = { quota: Infinity, shares: new Set<Share>() };
  /** By file ID: true if it was added, false if it was removed. Null: too many changes, or no call yet. */
  #changes: Map<string, boolean> | null = null;

  /** How many messages have a file. */
  get size(): number {
    return this.#byId.size;
  }

  entries(): Iterable<readonly [string, MessageId]> {
    return this.#byId.entries();
  }

  /** Returns and resets the changes since the last call. */
  takeChanges(): FileChanges {
    const changes = this.#changes;
    this.#changes = new Map();
    if (changes === null) return { kind: 'everything' };

    const ids = [...changes.keys()];
    return {
      kind: 'some',
      added: ids.filter((id) => changes.get(id) === true),
      removed: ids.filter((id) => changes.get(id) === false),
    };
  }

  get bytes(): number {
    return this.#bytes;
  }

  get oldest(): MessageId | undefined {
    return this.#messages.first;
  }

  /** The message with this file. */
  messageWith(id: string): MessageId | undefined {
    return this.#byId.get(id);
  }

  /** The shares that have files. Their order differs between replicas. */
  shares(): Iterable<Share> {
    return this.#byShare.keys();
  }

  bytesOf(share: Share): number {
    return this.#byShare.get(share)?.bytes ?? 0;
  }

  oldestOf(share: Share): MessageId | undefined {
    return this.#byShare.get(share)?.messages.first;
  }

  /** The lowest of the shares that have more than `quota` bytes. Only a new quota needs a scan of all. */
  firstShareAbove(quota: number): Share | undefined {
    if (quota !== this.#above.quota) {
      countCopy(this.#byShare.size);
      const shares = [...this.#byShare.keys()].filter((it) => this.bytesOf(it) > quota);
      this.#above = { quota, shares: new Set(shares) };
    }

    // The order of the set differs between replicas.
    countCopy(this.#above.shares.size);
    let first: Share | undefined;
    for (const share of this.#above.shares) if (first === undefined || share < first) first = share;
    return first;
  }

  /** Adds a message's file. The message must be newer than all others with files. */
  add(message: MessageId, share: Share, { id, bytes }: StoredFile): void {
    const shareFiles = this.#byShare.get(share) ?? { bytes: 0, messages: new IdList() };
    this.#byShare.set(share, shareFiles);
    shareFiles.bytes += bytes;
    shareFiles.messages.add(message);
    if (shareFiles.bytes > this.#above.quota) this.#above.shares.add(share);

    this.#messages.add(message);
    this.#byId.set(id, message);
    this.#bytes += bytes;
    this.recordChange(id, true);
  }

  remove(message: MessageId, share: Share, { id, bytes }: StoredFile): void {
    const shareFiles = this.#byShare.get(share);
    if (shareFiles === undefined) return;
    shareFiles.bytes -= bytes;
    shareFiles.messages.remove(message);
    if (shareFiles.bytes <= this.#above.quota) this.#above.shares.delete(share);
    if (shareFiles.messages.size === 0) this.#byShare.delete(share);

    this.#messages.remove(message);
    this.#byId.delete(id);
    this.#bytes -= bytes;
    this.recordChange(id, false);
  }

  /**
   * Records that a file was added or removed. Profile pictures are recorded here too, although they are not
   * in the index.
   */
  recordChange(id: string, exists: boolean): void {
    this.#changes?.set(id, exists);
    if ((this.#changes?.size ?? 0) > MAX_CHANGES) this.#changes = null;
  }
}
