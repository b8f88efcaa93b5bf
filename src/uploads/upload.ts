/*
 * The types and errors that the modules for uploaded files share. File contents are not in the Raft log. A
 * client first uploads a file, and then *sends* it by posting a chat message that refers to its ID.
 */

import type { Readable } from 'node:stream';
import type { NodeId } from '../base/ordered-log.ts';
import { unlessFailed } from '../base/unless-failed.ts';

/** A file's type and dimensions, detected from its first bytes and not from its name. */
export interface FileInfo {
  readonly type: string;
  /** The displayed size of a picture; null for other files. */
  readonly width: number | null;
  readonly height: number | null;
}

export const UNKNOWN_FILE_INFO: FileInfo = { type: 'application/octet-stream', width: null, height: null };

/** The metadata of an uploaded file. */
export interface Upload extends FileInfo {
  /** 32 hex digits. */
  readonly id: string;
  readonly name: string;
  readonly bytes: number;
  /** SHA-256, in hex. */
  readonly checksum: string;
  /** The uploader's account number. Only that account may send the file. */
  readonly account: number;
  /**
   * The cluster time at which its upload ticket was issued. Tickets of imports lack it, and so do the uploads
   * that a node stored before version 7 of the chat's rules.
   */
  readonly clusterMs?: number | undefined;
}

/** A client's upload, before its bytes are read. */
export interface IncomingUpload extends Pick<Upload, 'id' | 'account' | 'clusterMs'> {
  /** When its upload ticket (the signed permission to upload) was issued, in milliseconds since 1970. */
  readonly issuedAtMs: number;
  readonly name: string;
  readonly body: AsyncIterable<Uint8Array>;
  /** The announced length; 0 if there is none. */
  readonly expectedBytes: number;
  readonly maxBytes: number;
  /** Aborts when the client's connection closes. The upload is still stored if all of it was read. */
  readonly clientLeft?: AbortSignal;
}

const ID = /^[0-9a-f]{32}$/;
const CHECKSUM = /^[0-9a-f]{64}$/;

export const isFileId = (id: unknown): id is string => typeof id === 'string' && ID.test(id);

/** Parses metadata from the disk or another node. Returns null if it is invalid. */
export function readUpload(json: string): Upload | null {
  const fields = parseObject(json);
  const { id, name, type, bytes, checksum, width, height, account, clusterMs } = fields;

  const isDimension = (size: unknown): size is number | null => size === null || Number.isSafeInteger(size);
  if (!isFileId(id) || typeof name !== 'string' || typeof type !== 'string') return null;
  if (!Number.isSafeInteger(bytes) || !Number.isSafeInteger(account)) return null;
  if (typeof checksum !== 'string' || !CHECKSUM.test(checksum) || !isDimension(width) || !isDimension(height))
    return null;

  const upload = { id, name, type, bytes: Number(bytes), checksum, width, height, account: Number(account) };
  return Number.isSafeInteger(clusterMs) && Number(clusterMs) >= 0
    ? { ...upload, clusterMs: Number(clusterMs) }
    : upload;
}

function parseObject(json: string): Readonly<Record<string, unknown>> {
  const value = unlessFailed((): unknown => JSON.parse(json));
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {};
}

/**
 * `broken-off`: the transfer was interrupted. `not-spread`: the file did not reach a majority of the nodes.
 * `sent-already`: a message has or had a file with this ID. `revoked`: the ticket's account was deleted, or
 * its webhook has a new code.
 */
export type UploadFault = 'too-large' | 'broken-off' | 'sent-already' | 'not-spread' | 'too-many' | 'revoked';

/** An upload was refused or interrupted. */
export class UploadError extends Error {
  override readonly name = 'UploadError';
  readonly code: UploadFault;

  constructor(code: UploadFault, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/**
 * `full`: there is no disk space. `damaged`: the bytes do not match their checksum. `taken`: a different file
 * has this ID. `gone`: the data folder is missing. `stalled`: the disk hangs. `unwritable`: any other error
 * of the system.
 */
export type FileFolderFault = 'full' | 'damaged' | 'taken' | 'gone' | 'stalled' | 'unwritable';

/** A file could not be stored or found. */
export class FileFolderError extends Error {
  override readonly name = 'FileFolderError';
  readonly code: FileFolderFault;

  constructor(code: FileFolderFault, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/** Rethrows a system error as a `FileFolderError` with a message for operators. */
export function rethrowAsFolderError(cause: unknown): never {
  if (cause instanceof FileFolderError) throw cause;
  const { code, message } = cause as NodeJS.ErrnoException;
  if (code === 'ENOSPC' || code === 'EDQUOT')
    throw new FileFolderError('full', 'this node has a full disk', { cause });
  throw new FileFolderError('unwritable', `this node cannot write files (${message})`, { cause });
}

/** A file that a message in the log refers to. */
export type ReferencedFile = Pick<Upload, 'id' | 'name' | 'type' | 'bytes' | 'checksum'>;

/** The secrets that bind a file's ID to a webhook's code. */
export interface WebhookKeys {
  /** The cluster's key for upload tickets. */
  readonly uploadKey: string;
  readonly codeDigest: string;
}

/** An account that uploads, according to the applied log. */
export interface Uploader {
  /** False for an account that this node has yet to learn of. A deleted account never returns. */
  readonly isDeleted: boolean;
  /** The user who created its webhook; null unless it is the bot of a user's webhook. */
  readonly creator: number | null;
  /**
   * Identifies the share of all the creator's webhooks, and differs from every account. Missing if there is
   * no creator.
   */
  readonly share?: number;
  /** Null unless it is a webhook's bot. */
  readonly webhook: WebhookKeys | null;
}

/** The files that messages refer to, according to the applied log. */
export interface ReferencedFiles {
  find(id: string): ReferencedFile | null;
  all(): Iterable<ReferencedFile>;
  /** When its message was sent, in milliseconds since 1970; 0 if that is not known. */
  sentMs(id: string): number;
  /** Whether the chat's rules refuse this upload ticket, because its file was sent or may have been. */
  isSpent(id: string, account: number, clusterMs: number): boolean;
  /** The cluster time of the applied log. */
  readonly ticketClusterMs?: number | undefined;
  /** Without it, every account counts as an ordinary user. */
  uploader?(account: number): Uploader;
  /**
   * Returns the IDs that were added and removed since the last call. `everything` means that the caller must
   * reread `all`.
   */
  takeChanges():
    | { readonly kind: 'everything' }
    | { readonly kind: 'some'; readonly added: readonly string[]; readonly removed: readonly string[] };
}

/** Yields a file's bytes, and returns its metadata. */
export type FileSource = AsyncGenerator<Uint8Array, Upload>;

/** File transfers with other nodes. Every method rejects if the node is unreachable or refuses. */
export interface FilePeers {
  /** Sends a file to another node. Resolves once that node has it on disk. */
  send(to: NodeId, id: string, source: FileSource): Promise<void>;
  /**
   * Whether the other node has the file, and no message there refers to it. @param checksum the expected one,
   * if known.
   */
  holdsUnsent(at: NodeId, id: string, checksum: string | null): Promise<boolean>;
  /** Resolves with null if the other node lacks the file. */
  fetch(from: NodeId, id: string): Promise<{ readonly upload: Upload; readonly body: Readable } | null>;
}
