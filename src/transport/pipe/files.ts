/*
 * File handling in the pipe protocol. A client first uploads a file over HTTP, with a ticket from
 * `FileService`. Then it sends a request with the file's ID, which `sendFile` turns into a command. The
 * "rules" are the replicated code that decides that command.
 */

import type { ParsedCommand } from '../../chat/commands/index.ts';
import { MAX_PIXELS } from '../../chat/commands/picture.ts';
import type { CommandTicket } from '../../chat/rules/upload-tickets.ts';
import { refusalText } from '../../chat/text/refusals.ts';
import type { AccountIndex } from '../../chat/ids.ts';
import {
  NOT_LOGGED_IN,
  conversationReply,
  invalidReply,
  nothingDone,
  type Reply,
} from '../../chat/protocol/replies.ts';
import type { StoredFile } from '../../chat/state/message-metadata.ts';
import { refused, type ChatResult } from '../../chat/state/result.ts';
import { decodeDeviceText } from '../../chat/text/visible-text.ts';
import { withAbsoluteFileAddress, plainFileText, textWithFile } from '../../chat/text/file-address.ts';
import { UNKNOWN_FILE_INFO, type Upload } from '../../uploads/upload.ts';
import { wait, type PendingRequest, type Steps } from './connection.ts';
import type { PipeService } from './pipe-service.ts';

/** An upload ticket, which is a signed token that allows one upload, or the reason why none was issued. */
export type UploadTicketAnswer =
  | { readonly ticket: string }
  /** Clients retry automatically after `unavailable`. */
  | { readonly why: string; readonly code: 'unavailable' | 'full' };

/** What the pipe service needs of the node's files. */
export interface FileService {
  /** Where browsers reach this node, such as `http://192.0.2.11:8001`; null if unknown. */
  readonly site: string | null;
  /** Generates a signing key for upload tickets, which the cluster stores. */
  makeKey(): string;
  /**
   * Issues a ticket to upload a file of this size. Calls back once, with the ticket or a readable reason for
   * the refusal.
   */
  issueUploadTicket(account: AccountIndex, bytes: number, done: (answer: UploadTicketAnswer) => void): void;
  /**
   * Ensures that a majority of the nodes has the file. Calls back once with its metadata, or with null if
   * this account uploaded no such file.
   */
  ensureReplicated(id: string, account: AccountIndex, done: (upload: Upload | null) => void): void;
}

/**
 * Returns the message with its file link expanded to a full URL. For a `person`, the link is also described
 * in plain text.
 */
export function withFileUrl<Message extends { readonly text: string }>(
  message: Message,
  files: FileService | undefined,
  reader: 'person' | 'program',
): Message {
  // Fast path for nearly every message.
  if (!message.text.includes('/files/')) return message;
  const text = withAbsoluteFileAddress(message.text, files?.site ?? null);
  return { ...message, text: reader === 'person' ? plainFileText(text) : text };
}

/**
 * The requests that use uploads: a message with one `file` or several `files`, a reply with a file
 * (`answer`), and a profile `picture`.
 */
type SendFile = Extract<ParsedCommand, { readonly kind: 'file' | 'answer' | 'files' | 'picture' }>;
type ReplicatedUpload = Omit<Upload, 'account'>;

const NO_FILES = nothingDone('this node keeps no files');
const NO_SIZE = { width: null, height: null };

/**
 * Handles a request that sends files. It waits until a majority of the nodes has them, and then submits the
 * command.
 */
export function* sendFile(service: PipeService, pending: PendingRequest, request: SendFile): Steps {
  const { views, files, node } = service.context;
  const { connection } = pending;
  const account = views.connection(node, connection.number)?.account ?? null;
  if (account === null) return NOT_LOGGED_IN;

  // A retry gets its original result, whatever has become of its files.
  const refuse = (why: 'file-sent' | 'no-upload', subject: string): ChatResult | Reply =>
    service.runner.storedResult(connection, pending) ?? conversationReply(refused(why, subject));
  const uploads: ReplicatedUpload[] = [];
  for (const id of 'ids' in request ? request.ids : [request.id]) {
    const alreadySent = views.files()?.find(id) ?? null;
    // Refuse a file that was sent before. Before version 7, the rules do not know the uploader, and would
    // accept it if its message were deleted first.
    if (alreadySent !== null && request.kind !== 'picture') return refuse('file-sent', alreadySent.name);
    if (alreadySent === null && files === undefined) return NO_FILES;
    const uploaded =
      alreadySent === null
        ? yield* awaitReplication(service, pending, id, account.index)
        : { ...alreadySent, ...NO_SIZE };
    if (uploaded === null) return refuse('no-upload', id);
    uploads.push(uploaded);
  }

  const ticket = views.files()?.ticketClusterMs === undefined ? undefined : ticketOf(account.index, uploads);
  if (request.kind === 'picture') {
    const [upload] = uploads;
    if (Math.max(upload?.width ?? 0, upload?.height ?? 0) > MAX_PIXELS)
      return invalidReply(refusalText('picture-too-wide', { limit: MAX_PIXELS }));
    return yield* service.runner.submitAndWait(pending, {
      kind: 'picture',
      ticket,
      // Without dimensions, the picture could be too large. Its type is then replaced by one that the rules
      // refuse, unless the file is the account's picture already.
      file:
        upload === undefined
          ? null
          : { ...toStoredFile(upload), ...(upload.width === null && { type: UNKNOWN_FILE_INFO.type }) },
    });
  }

  // Devices (clients that sync a whole account) escape newlines and tabs.
  const caption = connection.isDevice ? decodeDeviceText(request.caption) : request.caption;
  const parts = partsOf(caption, uploads);
  const [first] = parts;
  if (request.kind === 'files')
    return yield* service.runner.submitAndWait(pending, { ...request, parts, ticket });
  return first === undefined
    ? NO_FILES
    : yield* service.runner.submitAndWait(pending, { ...request, ...first, ticket });
}

/** Each file is one line. The first one carries the caption. */
export const partsOf = (
  caption: string,
  uploads: readonly ReplicatedUpload[],
): ReadonlyArray<{ readonly text: string; readonly file: StoredFile }> =>
  uploads.map((stored, index) => ({
    text: textWithFile(index === 0 ? caption : '', { ...stored, isGone: false }),
    file: toStoredFile(stored),
  }));

/** The `ticket` of a command with these uploads of the account. Undefined if one has no cluster time. */
export function ticketOf(account: AccountIndex, uploads: readonly ReplicatedUpload[]): CommandTicket {
  const clusterMs = Math.min(...uploads.map((it) => it.clusterMs ?? -Infinity));
  return Number.isFinite(clusterMs) ? { account, clusterMs } : undefined;
}

const toStoredFile = ({ id, name, type, bytes, checksum }: ReplicatedUpload): StoredFile => ({
  id,
  name,
  type,
  bytes,
  checksum,
});

const awaitReplication = (
  { context, flow, writes }: PipeService,
  pending: PendingRequest,
  id: string,
  account: AccountIndex,
): Steps<Upload | null> =>
  wait((done) => {
    pending.progress = { kind: 'preparing' };
    context.files?.ensureReplicated(id, account, (upload) => {
      if (pending.isSettled || pending.progress.kind !== 'preparing') return;
      done(upload);
      flow.advance(pending.connection);
      writes.wake();
    });
  });
