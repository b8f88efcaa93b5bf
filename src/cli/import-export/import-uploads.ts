/*
 * Uploads the files of an import. A message that is imported without its file never gets it. So a file is
 * skipped only if a later run could not store it either. Any other failure is retried, and then stops the
 * import.
 */

import { randomBytes } from 'node:crypto';
import { request } from 'node:http';
import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { MIB } from '../../base/units.ts';
import { safeLine } from '../../chat/text/visible-text.ts';
import type { ArchiveFile } from '../../import-export/archive.ts';
import type { UploadedFile } from '../../import-export/import-run.ts';
import { CliError } from '../output.ts';
import { OversizedDownloadError } from './linked-files.ts';

/** What the upload of one file needs from the import. */
export interface UploadContext {
  readonly nodeCount: number;
  /** The limit `filesOfSenderMB`, in bytes. Nodes refuse a larger file. */
  readonly maxSenderBytes: number;
  readonly retryForMs: number;
  readonly retryDelayMs: number;
  /** Opens the file from its start; null if it no longer exists. */
  open(): Promise<Readable | null>;
  /** Gets a signed token that permits one upload, and the address of the node to send it to. */
  requestTicket(id: string): Promise<{ readonly ticket: string; readonly node: string }>;
  /** Makes the next ticket come from another node than this one. */
  leaveNode(node: string): void;
  warn(message: string): void;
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
/** The statuses for a file or a name that is too large. */
const TOO_LARGE: ReadonlySet<number> = new Set([413, 414, 431]);

const MAX_READ_FAILURES = 3;
const IDLE_TIMEOUT_MS = 120_000;

/**
 * Stores a file in the cluster. Returns null if it is gone, too large or damaged.
 * @throws {CliError} if it cannot be stored now.
 */
export async function uploadFile(
  file: ArchiveFile,
  preferredId: string,
  context: UploadContext,
): Promise<UploadedFile | null> {
  if (file.bytes > context.maxSenderBytes) {
    const command = `npx --no conclave limits filesOfSenderMB=${Math.ceil(file.bytes / MIB)}`;
    const fix = `Raise that with "${command}", or lower fileMB to skip such files`;
    throw stopError(file, 'it exceeds the allowance of one sender', fix);
  }

  const deadlineMs = performance.now() + context.retryForMs;
  const causesByNode = new Map<string, string>();
  const fullNodes = new Set<string>();
  let readFailures = 0;
  let id = preferredId;

  const skip = (cause: string): null => {
    context.warn(safeLine(`warning: skipped the file ${file.name} (${cause}).`));
    return null;
  };

  for (;;) {
    const { ticket, node } = await context.requestTicket(id);
    const body = await context.open();
    if (body === null) return null;

    const url = `http://${node}/files?ticket=${ticket}&name=${encodeURIComponent(file.name)}`;
    const attempt = await postFile(url, body);
    if (attempt.kind === 'stored') return attempt.file;

    if (attempt.kind === 'unreadable') {
      if (isPermanent(file, attempt.error)) return skip(attempt.error.message);
      readFailures += 1;
      if (readFailures === MAX_READ_FAILURES) throw unreadableError(file, attempt.error);
      await sleep(context.retryDelayMs);
      continue;
    }

    if (TOO_LARGE.has(attempt.status)) return skip(attempt.cause);

    // An earlier run may have left other content under this ID, and no retry would get past that.
    if (attempt.status === ID_IN_USE && id === preferredId) {
      id = randomBytes(16).toString('hex');
      continue;
    }

    // A majority must store the file, so retries are futile once half of the nodes are full.
    causesByNode.set(node, `${node}: ${attempt.cause}`);
    if (attempt.status === DISK_FULL) fullNodes.add(node);
    if (fullNodes.size >= context.nodeCount / 2 || performance.now() > deadlineMs) {
      const problem = `the cluster cannot store it (${[...causesByNode.values()].join('; ')})`;
      const fix = fullNodes.size > 0 ? 'Free up disk space there' : 'Check "npx --no conclave status"';
      throw stopError(file, problem, fix);
    }

    context.leaveNode(node);
    await sleep(context.retryDelayMs);
  }
}

/** Whether reading failed because of the file's content, and not because of a disk or the network. */
function isPermanent({ from }: ArchiveFile, error: Error): boolean {
  if (from === 'web') return error instanceof OversizedDownloadError;

  // A disk's error names a system call. Any other comes from a damaged file in the export.
  return !('syscall' in error);
}

function unreadableError(file: ArchiveFile, { message }: Error): CliError {
  if (file.from !== 'web') return stopError(file, `it cannot be read (${message})`, 'Make it readable');

  const fix = 'Check the network, or add --no-files to import only the names of linked files';
  return stopError(file, `its download keeps failing (${message})`, fix);
}

function stopError({ name }: ArchiveFile, problem: string, fix: string): CliError {
  const what = safeLine(`the import stopped at the file ${name}, because ${problem}`);
  return new CliError(
    `${what}. Nothing imported so far is lost. ${fix}. Then run the command again to resume.`,
  );
}

/** Sends a file's content to a node. The side that fails first decides the result. */
async function postFile(url: string, body: Readable): Promise<Attempt> {
  // Without keep-alive, a node that refuses early closes the connection, and its response may get lost.
  const headers = { connection: 'keep-alive' };
  const outgoing = request(url, { method: 'POST', agent: false, headers, timeout: IDLE_TIMEOUT_MS });

  const attempt = await new Promise<Attempt>((resolve) => {
    const onNodeError = ({ message }: Error): void =>
      resolve({ kind: 'not-stored', status: NO_RESPONSE, cause: message });
    outgoing.on('error', onNodeError).on('timeout', () => onNodeError(new Error('timed out')));
    outgoing.on('response', (response) => {
      text(response)
        .then((answer) => attemptOf(response.statusCode ?? NO_RESPONSE, answer))
        .then(resolve, onNodeError);
    });
    body.on('error', (error) => resolve({ kind: 'unreadable', error })).pipe(outgoing);
  });

  outgoing.destroy();
  body.destroy();
  return attempt;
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
