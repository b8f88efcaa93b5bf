/*
 * What the holder of a webhook's code can do, whichever API it uses: upload files, and post. The code is the
 * only credential. The cluster stores its hash, the `key`. A webhook posts as an account of its own, its
 * `bot`, to one or more rooms. Failures are thrown as `HookError`.
 *
 * This node's state may lag behind the cluster's. So before it refuses a request for something that it cannot
 * find, such as a code or a room, it "catches up": it waits until it has applied everything acknowledged so
 * far, and looks again.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { FastifyRequest } from 'fastify';
import { NO_MESSAGE, type ConversationIndex, type MessageId } from '../../chat/ids.ts';
import type { StoredFile } from '../../chat/state/message-metadata.ts';
import { refused } from '../../chat/state/result.ts';
import { MAX_BURST } from '../../chat/state/settings-and-hooks.ts';
import { fileUrlPath } from '../../chat/text/file-address.ts';
import type { HookView } from '../../chat/views/hook-view.ts';
import type { IntegrationViews } from '../../chat/views/integration-views.ts';
import { TOO_MANY_UNSENT } from '../../uploads/unsent-uploads.ts';
import type { Upload } from '../../uploads/upload.ts';
import { partsOf, ticketOf, type FileService, type UploadTicketAnswer } from '../pipe/files.ts';
import { rateLimitKey } from '../pipe/rate-limits.ts';
import { hookKeyOf } from '../pipe/secret-hashes.ts';
import type { NodeCommands } from '../pipe/submissions.ts';
import { isThroughProxy } from './admin/admin-guard.ts';
import { CreatorLimits, type PostSize } from './creator-limits.ts';
import {
  IDLE_TIMEOUT_MS,
  UploadRefusal,
  discardBody,
  storeUpload,
  type UploadSource,
} from './file-routes.ts';
import type { ClientAddresses } from './http-gate.ts';
import { KeyedRateLimiter } from './http-limits.ts';
import { CATCH_UP_TIMEOUT_MS, outcomeWithin } from './timeouts.ts';
import type { FileReceiver } from './webhook-bodies.ts';
import { isMention, looksLikePerson } from './webhook-channels.ts';
import { HookError, refusalError } from './webhook-errors.ts';

/** What the routes need of the node. */
export interface HookSource {
  /** Read access to webhooks and accounts; null until the cluster is upgraded to a version with webhooks. */
  readonly views: () => Pick<IntegrationViews, 'hook' | 'hasAccount'> | null;
  /**
   * Waits until this node has applied everything acknowledged before the call. Resolves with false after
   * `ms`.
   */
  readonly isCurrentWithin: (ms: number) => Promise<boolean>;
  readonly nodeCommands: Pick<NodeCommands, 'submit'>;
  readonly files?: UploadSource & {
    readonly service: Pick<FileService, 'makeKey' | 'issueUploadTicket'>;
    /** This node's `publicUrl`, if it has one. */
    readonly publicUrl: () => string | undefined;
  };
}

/** A request's webhook, as it was when the code was checked. Catching up may have changed it since. */
export interface Sender extends HookView {
  readonly key: string;
  readonly request: FastifyRequest;
}

export interface Post {
  readonly text: string;
  /** The room to post to, by its name or by an ID from a response. Empty for the webhook's first room. */
  readonly channel: string;
  /** Every channel that the request names anywhere. The post is refused if one of them is a person. */
  readonly namedChannels: readonly string[];
  /** Whether an empty `channel` is refused if the webhook has several rooms. */
  readonly needsChannel?: true;
  /** Whether an unknown `channel` means the first room even if the webhook has several. */
  readonly isLenient?: true;
  readonly thread?: Thread | undefined;
  readonly files?: readonly PostedFile[];
}

/** A new upload, or a file that the bot has already sent. */
type PostedFile = Upload | StoredFile;
const isUnsent = (file: PostedFile): file is Upload => 'account' in file;

/** The message to reply to. */
export interface Thread {
  readonly id: number;
  /**
   * The time that the message must have, in seconds. A script may still send a message's ID from Slack, which
   * could match another message here, but not with the same time.
   */
  readonly seconds?: number;
  /** Whether the reply also appears in the room, and not only in its thread. */
  readonly isBroadcast: boolean;
  /** Whether to refuse the post if the room lacks the message. Otherwise it is posted, but not as a reply. */
  readonly isRequired?: true;
}

export interface Posted {
  readonly room: ConversationIndex;
  readonly id: number;
  readonly wallTimeMs: number;
  readonly isReply: boolean;
}

/**
 * Shorter than Alertmanager's timeout. Gitea gives up after 5 s and never retries, but its message is still
 * posted.
 */
const POST_TIMEOUT_MS = 6_000;
/** Addresses that have sent too many unknown codes share one catch-up, which starts after this delay. */
const SHARED_CATCH_UP_MS = 100;
/** A room's ID in both APIs: `C`, and its index with leading zeros. */
const ROOM_ID = /^c(0\d{9,24})$/i;

const unreachable = (): HookError =>
  new HookError('unavailable', 'Nothing was posted: the node could not reach the others.');

const directMessageError = (): HookError =>
  new HookError(
    'no-room',
    'Nothing was posted: a webhook cannot send a direct message. To post to its room, remove "channel".',
  );

export class HookPoster {
  readonly #source: HookSource;
  readonly #addresses: ClientAddresses;
  /** Per address, the unknown codes that get a catch-up of their own: 20 at once, and then one per second. */
  readonly #wrongCodes = new KeyedRateLimiter(20, 1);
  /** Per webhook, twice the chat's own limit. The chat refuses excess posts, but parsing them takes time. */
  readonly #requests = new KeyedRateLimiter(2 * MAX_BURST, 2);
  readonly #creators = new CreatorLimits(() => this.#source.files?.views()?.limits.ofSender ?? 0);
  /** Each request's one catch-up. */
  readonly #catchUps = new WeakMap<FastifyRequest, Promise<boolean>>();
  /** The next shared catch-up, until it starts. */
  #nextSharedCatchUp: Promise<boolean> | null = null;

  constructor(source: HookSource, addresses: ClientAddresses) {
    this.#source = source;
    this.#addresses = addresses;
  }

  readonly isAccount = (name: string): boolean => this.#source.views()?.hasAccount(name) === true;

  /**
   * Checks the code, its rate limit, and that the webhook is on. Call it before the body is read, unless the
   * code is in the body.
   */
  async authorize(request: FastifyRequest, code: string): Promise<Sender> {
    if (code === '') throw new HookError('no-token', 'Send the code of a webhook as the bearer token.');
    const key = hookKeyOf(code);
    const hook = await this.#findHook(request, key);
    if (hook === undefined) throw new HookError('unknown-code', 'No webhook has this code.');

    const nowMs = performance.now();
    if (this.#requests.isLimited(key, nowMs)) throw refusalError(refused('hook-busy', '', MAX_BURST));
    this.#requests.consume(key, nowMs);

    // The ban is checked before any room or message is looked up. Otherwise the error would tell a banned bot
    // which of them exist.
    const sender = { ...hook, key, request };
    await this.#checkActive(sender);
    return sender;
  }

  /**
   * Finds the webhook of a code. Only an unknown code is limited by its address, because one address may
   * carry many senders, and a forgotten script must not block the others.
   */
  async #findHook(request: FastifyRequest, key: string): Promise<HookView | undefined> {
    const find = (): HookView | undefined => this.#source.views()?.hook(key) ?? undefined;
    const known = find();
    if (known !== undefined) return known;

    // The code may be new, so the node catches up before it refuses. That takes work, so an address over its
    // limit gets the shared catch-up, which `#lookUp` then waits for instead of starting one.
    const address = rateLimitKey(this.#addresses.of(request.raw));
    const nowMs = performance.now();
    if (this.#wrongCodes.isLimited(address, nowMs)) this.#catchUps.set(request, this.#sharedCatchUp());
    else this.#wrongCodes.consume(address, nowMs);
    return this.#lookUp(request, find);
  }

  /** A catch-up that starts after this call, and serves all requests that have arrived by then. */
  #sharedCatchUp(): Promise<boolean> {
    this.#nextSharedCatchUp ??= sleep(SHARED_CATCH_UP_MS).then(() => {
      this.#nextSharedCatchUp = null;
      return this.#source.isCurrentWithin(CATCH_UP_TIMEOUT_MS);
    });
    return this.#nextSharedCatchUp;
  }

  /** Refuses a request of a banned bot. */
  async #checkActive(sender: Sender): Promise<void> {
    const ban = (): string | null => this.#current(sender).ban;
    const isActive = await this.#lookUp(sender.request, () => (ban() === null ? true : undefined));
    if (!isActive) throw refusalError(refused('banned', ban() ?? ''));
  }

  /**
   * Returns what `find` finds. If that is undefined, looks again after catching up, because another node may
   * have made the change a moment ago.
   */
  async #lookUp<Found>(request: FastifyRequest, find: () => Found | undefined): Promise<Found | undefined> {
    const found = find();
    if (found !== undefined) return found;
    if (!(await this.#catchUp(request))) throw unreachable();
    return find();
  }

  /** Waits at most once for each request. Resolves with false if no majority was reached. */
  #catchUp(request: FastifyRequest): Promise<boolean> {
    const isCurrent = this.#catchUps.get(request) ?? this.#source.isCurrentWithin(CATCH_UP_TIMEOUT_MS);
    this.#catchUps.set(request, isCurrent);
    return isCurrent;
  }

  /** The sender's webhook as it is now, or as it was if its code is no longer valid. */
  #current(sender: Sender): HookView {
    return this.#source.views()?.hook(sender.key) ?? sender;
  }

  /** Resolves once a majority has the message on disk. */
  async post(sender: Sender, post: Post): Promise<Posted> {
    const content = this.#contentOf(sender, post);
    if (content.text === '' && content.parts === undefined)
      throw new HookError('no-text', 'There is no text in it. Send {"text": "…"}, or the text alone.');

    await this.#checkNotForPerson(sender, post);
    const room = await this.#roomOf(sender, post);

    // Older versions of the chat rules know neither threads nor a choice of room for a webhook.
    const { hasRichPosts } = this.#current(sender);
    const thread = hasRichPosts ? await this.#threadOf(sender, room, post) : undefined;
    const command = {
      kind: 'post',
      key: sender.key,
      ...content,
      ...(hasRichPosts && { roomIndex: room, thread }),
    } as const;

    const refund = this.#creators.charge(sender, sizeOf(content));
    const [outcome, result] = await outcomeWithin(POST_TIMEOUT_MS, (done) =>
      this.#source.nodeCommands.submit(command, done),
    );

    // The outcome says whether the cluster ran the command, and the result whether the chat accepted it. A
    // post that is in doubt may have been stored, so it stays charged.
    const isNotPosted = outcome === 'refused' || (result !== undefined && result.kind !== 'done');
    if (isNotPosted) refund();
    if (outcome === 'refused') throw unreachable();
    if (outcome === 'in-doubt')
      throw new HookError('unavailable', 'It is not known whether this was posted.');
    if (result !== undefined && result.kind !== 'done') throw refusalError(result);

    return {
      room,
      id: result?.id ?? NO_MESSAGE,
      wallTimeMs: result?.wallTimeMs ?? 0,
      isReply: thread !== undefined,
    };
  }

  /**
   * Refuses a post for a person, which would otherwise appear in the webhook's first room. `@ann` always
   * names a person. So does what looks like a user's ID, unless one of the webhook's rooms has that name.
   */
  async #checkNotForPerson(sender: Sender, { namedChannels }: Post): Promise<void> {
    const names = [...new Set(namedChannels.map((channel) => channel.trim()))];
    if (names.some(isMention)) throw directMessageError();

    for (const name of names.filter(looksLikePerson)) {
      const room = await this.#lookUp(sender.request, () => this.#findRoom(sender, name));
      if (room === undefined) throw directMessageError();
    }
  }

  /** Finds one of the webhook's rooms by its name, with or without `#`, or by an ID from a response. */
  #findRoom(sender: Sender, name: string): ConversationIndex | undefined {
    const index = Number(ROOM_ID.exec(name)?.[1] ?? 0);
    return this.#current(sender).findRoom(name.startsWith('#') ? name : `#${name}`, index);
  }

  /** The room for a post that names none. */
  async #defaultRoom(sender: Sender, { needsChannel }: Post): Promise<ConversationIndex> {
    // A second room may have been added a moment ago.
    if (needsChannel && !this.#current(sender).hasSeveralRooms) await this.#catchUp(sender.request);

    const { firstRoom, hasSeveralRooms } = this.#current(sender);
    if (needsChannel && hasSeveralRooms)
      throw new HookError(
        'no-room',
        'Nothing was posted: this webhook has several rooms. Send the name of one as "channel_id".',
      );
    return firstRoom;
  }

  /** Chooses the room for a post. An unknown name falls back to the webhook's first room, or is refused. */
  async #roomOf(sender: Sender, post: Post): Promise<ConversationIndex> {
    const { channel, isLenient } = post;
    const name = channel.trim();
    if (name === '') return this.#defaultRoom(sender, post);

    const find = () => this.#findRoom(sender, name);
    // The room may have been added a moment ago.
    const isCurrent = find() !== undefined || (await this.#catchUp(sender.request));
    const room = find();
    if (room !== undefined) return room;

    // The room is unknown. The post goes to the first room if it is lenient, or if there is no other room.
    // The node must have caught up (`isCurrent`) for that, except if both are true. Many such senders name an
    // arbitrary room and never retry, so their post must not fail during an election.
    const { firstRoom, hasSeveralRooms } = this.#current(sender);
    if (isLenient && !hasSeveralRooms) return firstRoom;
    if (!isCurrent) throw unreachable();
    if (isLenient || !hasSeveralRooms) return firstRoom;
    throw new HookError(
      'no-room',
      'Nothing was posted: this webhook does not post to that room. Send the name of one of its rooms.',
    );
  }

  async #threadOf(
    sender: Sender,
    room: ConversationIndex,
    { thread }: Post,
  ): Promise<{ message: MessageId; isBroadcast: boolean } | undefined> {
    if (thread === undefined) return undefined;

    const { id, seconds, isBroadcast, isRequired } = thread;
    const parent = await this.#lookUp(sender.request, () => this.#current(sender).findMessage(room, id));
    if (parent !== undefined) {
      const hasExpectedTime = seconds === undefined || seconds === Math.floor(parent.wallTimeMs / 1_000);
      if (hasExpectedTime) return { message: parent.id, isBroadcast };
    }

    if (isRequired) throw new HookError('no-thread', 'Nothing was posted: that message is not in this room.');
    return undefined;
  }

  /** Finds the bot's uploads, sent or not, and makes sure that a majority has them. */
  async findUploads(sender: Sender, ids: readonly string[]): Promise<readonly PostedFile[]> {
    const found: PostedFile[] = [];
    for (const id of new Set(ids)) {
      const { views, store } = await this.#filesOf(sender);
      const bot = sender.bot.index;
      sender.request.raw.socket.setTimeout(IDLE_TIMEOUT_MS);

      // The file is either sent already, or still an upload. If it is neither, another node may have sent it
      // a moment ago.
      const findSent = () => views()?.sentBy(bot, id) ?? undefined;
      const file =
        findSent() ??
        (await store.replicateUnsent(id, bot).catch(() => 'unavailable' as const)) ??
        (await this.#lookUp(sender.request, findSent));
      if (file === 'unavailable') throw unreachable();
      if (file === undefined) throw refusalError(refused('no-upload', id));
      found.push(file);
    }
    return found;
  }

  /**
   * Builds the text and files of the command. An upload is sent only once, but the sender may not know that
   * its first attempt succeeded. So a file that was already sent becomes a link in the text.
   */
  #contentOf(sender: Sender, { text, files = [] }: Post): PostContent {
    const links = files.flatMap((file) =>
      isUnsent(file) ? [] : `${this.siteFor(sender)}${fileUrlPath(file)}`,
    );
    const caption = [text, ...links].join('\n').trimStart();

    const uploads = files.filter(isUnsent);
    if (uploads.length === 0) return { text: caption };
    return { text: '', parts: partsOf(caption, uploads), ticket: ticketOf(sender.bot.index, uploads) };
  }

  /** Returns the node's file services. Throws if the cluster's webhooks cannot post files yet. */
  async #filesOf(sender: Sender): Promise<NonNullable<HookSource['files']>> {
    const hasRichPosts = await this.#lookUp(
      sender.request,
      () => this.#current(sender).hasRichPosts || undefined,
    );

    const { files } = this.#source;
    if (hasRichPosts && files !== undefined) return files;
    throw new HookError(
      'no-files',
      'Nothing was posted: webhooks of this cluster do not accept files yet. Ask an operator to run conclave upgrade.',
    );
  }

  /** Issues a ticket for `POST /files`. */
  async uploadTicket(sender: Sender, bytes: number): Promise<string> {
    const { views, service } = await this.#filesOf(sender);
    await this.#checkActive(sender);

    const maxBytes = views()?.limits.file ?? 0;
    if (bytes > maxBytes) throw new HookError('file-too-large', UploadRefusal.tooLarge(maxBytes).message);
    this.#creators.checkUpload(sender, bytes);

    // A cluster to which no client has connected has no key for tickets yet.
    if (views()?.uploadKey === null)
      await new Promise((done) => {
        this.#source.nodeCommands.submit({ kind: 'sign-uploads', key: service.makeKey() }, done);
      });

    const answer = await new Promise<UploadTicketAnswer>((done) =>
      service.issueUploadTicket(sender.bot.index, bytes, done),
    );
    if ('why' in answer) {
      const fault = answer.why === TOO_MANY_UNSENT ? 'rate-limited' : 'unavailable';
      throw new HookError(fault, `Nothing was uploaded: ${answer.why}.`);
    }

    // The webhook may have got a new code during the request. The ticket would be valid under that new code,
    // so the holder of the old one must not get it.
    if (this.#source.views()?.hook(sender.key) === null) throw refusalError(refused('no-hook', ''));
    return answer.ticket;
  }

  /** Runs `read`, which stores the files of the request. After a failure, the rest of the body is dropped. */
  async receiveFiles<Read>(sender: Sender, read: (receiver: FileReceiver) => Promise<Read>): Promise<Read> {
    const { request } = sender;
    const { files } = this.#source;
    const maxBytes = files?.views()?.limits.file ?? 0;
    let hasFiles = false;

    try {
      return await read({
        maxBytes,
        store: async (file) => {
          const isFirst = !hasFiles;
          hasFiles = true;

          // A file that could not be posted would stay as an unsent upload, once for each retry.
          if (isFirst) this.#creators.checkUpload(sender, Number(request.headers['content-length']) || 0);

          // The size of a file is not known before it is read, which 0 stands for.
          const ticket = await this.uploadTicket(sender, 0);
          return storeUpload(request, await this.#filesOf(sender), {
            ticket,
            expectedBytes: 0,
            readFile: () => file,
          });
        },
      });
    } catch (error) {
      if (hasFiles && files !== undefined) discardBody(request, files.store, maxBytes);

      if (!(error instanceof UploadRefusal)) throw error;
      throw hookErrorOf(error);
    }
  }

  /** The URL at which the sender reaches this node. A proxy may have replaced the `Host` header. */
  siteFor({ request }: Sender): string {
    const publicUrl = isThroughProxy(request.raw) ? this.#source.files?.publicUrl() : undefined;
    const protocol = request.headers['x-forwarded-proto'] === 'https' ? 'https' : request.protocol;
    return publicUrl ?? `${protocol}://${request.host}`;
  }
}

function hookErrorOf({ status, code, message }: UploadRefusal): HookError {
  if (status === 413) return new HookError('file-too-large', message);
  if (code === 'too-many') return new HookError('rate-limited', message);
  if (code === 'revoked') return new HookError('unknown-code', message);
  return new HookError(status === 400 ? 'invalid' : 'unavailable', message);
}

/** Either a `text` alone, or the `parts` of a post with files, which then carry the text. */
interface PostContent {
  readonly text: string;
  /** One for each file. The first has the text as its caption. */
  readonly parts?: ReturnType<typeof partsOf>;
  /** The uploading account, and the cluster time at which the oldest of its upload tickets was issued. */
  readonly ticket?: ReturnType<typeof ticketOf>;
}

const sizeOf = ({ text, parts = [] }: PostContent): PostSize => ({
  textBytes: parts.reduce((sum, part) => sum + Buffer.byteLength(part.text), Buffer.byteLength(text)),
  fileBytes: parts.reduce((sum, { file }) => sum + file.bytes, 0),
});

/** The token in the `Authorization` header. Mattermost's clients also send `BEARER` and `Token`. */
export const bearerToken = ({ headers }: FastifyRequest): string =>
  /^(?:bearer|token) +(\S+)$/i.exec(headers.authorization ?? '')?.[1] ?? '';
