/*
 * Uploads the files of an import. A message that is imported without its file never gets it. So a file is
 * skipped only if the same export and limits would fail again. Any other failure is retried, and then stops
 * the import.
 */

import { randomBytes } from 'node:crypto';
import { request, type ClientRequest } from 'node:http';
import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { conclaveCommand } from '../../base/shell-command.ts';
import { MIB } from '../../base/units.ts';
import type { ArchiveError, ArchiveFile } from '../../import-export/archive.ts';
import type { UploadedFile } from '../../import-export/import-run.ts';
import { isSkip, overLimit, stopAtFile, type Skip } from '../../import-export/skipped-files.ts';
import type { Credentials } from '../../secrets/cluster-keys.ts';
import { connectToNode } from '../api/query-node.ts';
import { OversizedDownloadError } from './linked-files.ts';

/** What the upload of one file needs from the import. */
export interface UploadContext {
  readonly nodeCount: number;
  /** They encrypt the file, its name and its ticket, as they do the messages. */
  readonly credentials: readonly Credentials[];
  /** The limit `filesOfSenderMB`, in bytes. Nodes refuse a larger file. */
  readonly maxSenderBytes: number;
  readonly retryForMs: number;
  readonly retryDelayMs: number;
  /** Opens the file from its start. */
  open(): Promise<Readable | Skip>;
  /** Gets a signed token that permits one upload, and the address of the node to send it to. */
  requestTicket(id: string): Promise<{ readonly ticket: string; readonly node: string }>;
  /** Makes the next ticket come from another node than this one. */
  leaveNode(node: string): void;
}

type Attempt =
  | { readonly kind: 'stored'; readonly file: UploadedFile }
  /** The export, or the server that it links to, did not deliver the whole file. */
  | { readonly kind: 'unreadable'; readonly error: Error }
  /** `status` is `NO_RESPONSE` if the connection to the node failed. */
  | { readonly kind: 'not-stored'; readonly status: number; readonly cause: string };

const NO_RESPONSE = 0;
const ID_IN_USE = 409;
const DISK_FULL = 507;
const FILE_TOO_LARGE = 413;
const NAME_TOO_LONG: ReadonlySet<number> = new Set([414, 431]);

const RAISE_FILE_LIMITS =
  'Raise the lowest of fileMB, filesOfSenderMB and filesMB with "npx --no conclave limits"';

const MAX_READ_FAILURES = 3;
const CONNECT_TIMEOUT_MS = 15_000;
const IDLE_TIMEOUT_MS = 120_000;

/**
 * Stores a file in the cluster. Skips it if it is gone, too large or damaged.
 * @throws {ArchiveError} if it cannot be stored now.
 */
export async function uploadFile(
  file: ArchiveFile,
  preferredId: string,
  context: UploadContext,
): Promise<UploadedFile | Skip> {
  if (file.bytes > context.maxSenderBytes) {
    const command = conclaveCommand('limits', [`filesOfSenderMB=${Math.ceil(file.bytes / MIB)}`]);
    const fix = `Raise that with "${command}", or lower fileMB and add --accept-loss to skip such files for good`;
    throw stopAtFile(file, 'it exceeds the allowance of one sender', fix);
  }

  const deadlineMs = performance.now() + context.retryForMs;
  const causesByNode = new Map<string, string>();
  const fullNodes = new Set<string>();
  let readFailures = 0;
  let storeFailures = 0;
  let id = preferredId;

  for (;;) {
    const { ticket, node } = await context.requestTicket(id);
    const body = await context.open();
    if (isSkip(body)) return body;

    const path = `/files?ticket=${ticket}&name=${encodeURIComponent(file.name)}`;
    const attempt = await postFile(node, path, body, context.credentials);
    if (attempt.kind === 'stored') return attempt.file;

    if (attempt.kind === 'unreadable') {
      const skip = skipAfter(file, attempt.error);
      if (skip !== null) return skip;

      readFailures += 1;
      if (readFailures === MAX_READ_FAILURES) throw unreadableError(file, attempt.error);
      await sleep(context.retryDelayMs);
      continue;
    }

    if (attempt.status === FILE_TOO_LARGE)
      return { cause: `it is too large (${attempt.cause})`, remedy: RAISE_FILE_LIMITS };
    if (NAME_TOO_LONG.has(attempt.status))
      return { cause: 'its name is too long', remedy: 'Unpack the export, and shorten the name' };

    // An earlier run may have left other content under this ID, and no retry would get past that.
    if (attempt.status === ID_IN_USE && id === preferredId) {
      id = randomBytes(16).toString('hex');
      continue;
    }

    // A majority must store the file, so retries are futile once half of the nodes are full.
    causesByNode.set(node, `${node}: ${attempt.cause}`);
    if (attempt.status === DISK_FULL) fullNodes.add(node);

    // One slow upload can use up the time, so each node gets a try in any case.
    storeFailures += 1;
    const isOutOfTime = storeFailures >= context.nodeCount && performance.now() > deadlineMs;
    if (fullNodes.size >= context.nodeCount / 2 || isOutOfTime) {
      const problem = `the cluster cannot store it (${[...causesByNode.values()].join('; ')})`;
      const fix = fullNodes.size > 0 ? 'Free up disk space there' : 'Check "npx --no conclave status"';
      throw stopAtFile(file, problem, fix);
    }

    context.leaveNode(node);
    await sleep(context.retryDelayMs);
  }
}

/** Skips a file if reading failed because of its content. Null if a disk or the network failed. */
function skipAfter({ from }: ArchiveFile, error: Error): Skip | null {
  if (from === 'web') return error instanceof OversizedDownloadError ? overLimit('fileMB') : null;

  // A disk's error names a system call. Any other comes from a damaged file in the export.
  if ('syscall' in error) return null;
  return { cause: `it is damaged in the export (${error.message})`, remedy: 'Download the export again' };
}

function unreadableError(file: ArchiveFile, { message }: Error): ArchiveError {
  if (file.from !== 'web') return stopAtFile(file, `it cannot be read (${message})`, 'Make it readable');

  const fix = 'Check the network, or add --no-files to import only the names of linked files';
  return stopAtFile(file, `its download keeps failing (${message})`, fix);
}

/** Sends a file's content to a node. The side that fails first decides the result. */
async function postFile(
  node: string,
  path: string,
  body: Readable,
  credentials: readonly Credentials[],
): Promise<Attempt> {
  const readFailure = new Promise<Attempt>((resolve) => {
    body.on('error', (error) => resolve({ kind: 'unreadable', error }));
  });

  let outgoing: ClientRequest | undefined;
  try {
    const connection = await connectToNode(node, credentials, CONNECT_TIMEOUT_MS);
    // Without keep-alive, a node that refuses early closes the connection, and its response may get lost.
    const headers = { connection: 'keep-alive' };
    outgoing = request(`http://${node}`, { method: 'POST', path, headers, ...connection });
    return await Promise.race([readFailure, answerTo(body.pipe(outgoing))]);
  } catch (error) {
    return { kind: 'not-stored', status: NO_RESPONSE, cause: (error as Error).message };
  } finally {
    outgoing?.destroy();
    body.destroy();
  }
}

function answerTo(outgoing: ClientRequest): Promise<Attempt> {
  return new Promise((resolve, reject) => {
    outgoing.on('error', reject).setTimeout(IDLE_TIMEOUT_MS, () => reject(new Error('timed out')));
    outgoing.on('response', (response) => {
      text(response)
        .then((answer) => attemptOf(response.statusCode ?? NO_RESPONSE, answer))
        .then(resolve, reject);
    });
  });
}

function attemptOf(status: number, answer: string): Attempt {
  if (status === 200) return { kind: 'stored', file: JSON.parse(answer) as UploadedFile };

  try {
    const { message } = JSON.parse(answer) as { readonly message: string };
    return { kind: 'not-stored', status, cause: message.replaceAll(/^Nothing was uploaded: |\.$/g, '') };
  } catch {
    // A proxy, or Node.js itself, refuses without a message in JSON.
    return { kind: 'not-stored', status, cause: `status ${status}` };
  }
}
