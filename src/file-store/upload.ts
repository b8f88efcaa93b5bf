import type { Readable } from 'node:stream';
import type { NodeId } from '../base/ordered-log.ts';

/** What can be told from the beginning of a file, whatever its name says. */
export interface FileLook {
  readonly type: string;
  /** Of a picture, as it is shown. */
  readonly width: number | null;
  readonly height: number | null;
}

export const UNKNOWN_LOOK: FileLook = { type: 'application/octet-stream', width: null, height: null };

/** What a node knows of the bytes of a file, besides the bytes. */
export interface Upload extends FileLook {
  /** 32 hex digits. */
  readonly id: string;
  readonly name: string;
  readonly bytes: number;
  /** SHA-256, in hex. */
  readonly checksum: string;
  /** Who uploaded it, by the number of the account. Nobody else may send it. */
  readonly account: number;
}

const ID = /^[0-9a-f]{32}$/;
const CHECKSUM = /^[0-9a-f]{64}$/;

export const isFileId = (id: unknown): id is string => typeof id === 'string' && ID.test(id);

/** Reads what another node, or an earlier process, has written; null if it is no such thing. */
export function readUpload(json: string): Upload | null {
  const it = parsed(json);
  const { id, name, type, bytes, checksum, width, height, account } = it;
  const isSize = (size: unknown): size is number | null => size === null || Number.isSafeInteger(size);
  if (!isFileId(id) || typeof name !== 'string' || typeof type !== 'string') return null;
  if (!Number.isSafeInteger(bytes) || !Number.isSafeInteger(account)) return null;
  if (typeof checksum !== 'string' || !CHECKSUM.test(checksum) || !isSize(width) || !isSize(height))
    return null;
  return { id, name, type, bytes: Number(bytes), checksum, width, height, account: Number(account) };
}

function parsed(json: string): Readonly<Record<string, unknown>> {
  try {
    const value: unknown = JSON.parse(json);
    return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {};
  } catch {
    return {};
  }
}

export type UploadFault = 'too-large' | 'broken-off' | 'sent-already' | 'not-spread' | 'too-many';

/** Why an upload was not taken. */
export class UploadError extends Error {
  override readonly name = 'UploadError';
  readonly code: UploadFault;

  constructor(code: UploadFault, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/** `unwritable`: the system refuses, for another reason than a full disk. */
export type FileFolderFault = 'full' | 'damaged' | 'taken' | 'gone' | 'unwritable';

/** Why the bytes of a file could not be kept or found. */
export class FileFolderError extends Error {
  override readonly name = 'FileFolderError';
  readonly code: FileFolderFault;

  constructor(code: FileFolderFault, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/** Throws what the system said about a disk, in words for an operator. */
export function explain(cause: unknown): never {
  if (cause instanceof FileFolderError) throw cause;
  const { code, message } = cause as NodeJS.ErrnoException;
  if (code === 'ENOSPC' || code === 'EDQUOT')
    throw new FileFolderError('full', 'this node has a full disk', { cause });
  throw new FileFolderError('unwritable', `this node cannot write files (${message})`, { cause });
}

/** A file that a message has, as the log says. */
export type NamedFile = Pick<Upload, 'id' | 'name' | 'type' | 'bytes' | 'checksum'>;

/** The log, as far as files are concerned. */
export interface NamedFiles {
  find(id: string): NamedFile | null;
  all(): Iterable<NamedFile>;
  /** When its message was sent, in milliseconds since 1970; 0 if that is not known. */
  sentMs(id: string): number;
  takeNews():
    | { readonly kind: 'everything' }
    | { readonly kind: 'some'; readonly came: readonly string[]; readonly went: readonly string[] };
}

/** All bytes of a file, and then what is known of it. */
export type FileSource = AsyncGenerator<Uint8Array, Upload>;

/** The other nodes, as far as files are concerned. All reject when a node cannot be reached, or does not do it. */
export interface FilePeers {
  /** Resolves once the other node has the file on its disk. */
  bring(to: NodeId, id: string, source: FileSource): Promise<void>;
  /** Whether the other node has it, and no message has it there. @param checksum of the file that is meant, if somebody knows. */
  holdsUnsent(at: NodeId, id: string, checksum: string | null): Promise<boolean>;
  /** Null if the other node says that it has not got the file. */
  fetch(from: NodeId, id: string): Promise<{ readonly upload: Upload; readonly body: Readable } | null>;
}
