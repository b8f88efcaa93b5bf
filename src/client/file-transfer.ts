/*
 * Runs the HTTP upload or download of a file until it succeeds. A failed attempt is retried, at the next node
 * if this one has died. An attempt that stalls keeps running, and races a second transfer, its "spare".
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { describeConnectionError, kindOfError } from './connection-errors.ts';
import { requestLine } from './request-lines.ts';
import { ClientError, type ClientErrorCode, type CommandOptions, type CommandSender } from './requests.ts';
import { STALL_MS, withSpare, type Attempt } from './stalled-transfers.ts';

const MAX_ATTEMPTS = 5;
const RETRY_DELAY_MS = 1_000;
/** A TLS error gets one retry, because another node may have a valid certificate. Waiting does not help. */
const MAX_TLS_ERRORS = 2;
const ERROR_CODE_BY_STATUS: Readonly<Record<number, ClientErrorCode>> = {
  404: 'NOT_FOUND',
  413: 'REFUSED',
  507: 'FULL',
};

interface Transfer {
  readonly sender: CommandSender;
  /** The size of the upload; 0 for a download. */
  readonly bytes: number;
  readonly options: CommandOptions;
}

/**
 * Calls `work` with an upload URL of the connected node. A download uses it only for the node's HTTP address.
 * Any error but a `ClientError` is retried with a new URL. Only a spare passes `signal` and `stallMs`.
 */
export async function transfer<Value>(
  file: Transfer,
  work: (url: URL, attempt: Attempt) => Promise<Value>,
  signal = file.options.signal,
  stallMs = STALL_MS,
): Promise<Value> {
  let previousConnection: string | null = null;
  let tlsErrors = 0;

  for (let tries = 1; ; tries++) {
    try {
      // Pause only before a retry on the same connection. A new one may lead to a healthy node.
      const { url, connection } = await requestUploadUrl(file);
      if (connection === previousConnection) await sleep(RETRY_DELAY_MS);
      previousConnection = connection;

      return await withSpare((attempt) => work(url, attempt), {
        signal,
        stallMs,
        hasMoved: () => hasReconnected(connection, file),
        runSpare: (spareSignal, spareStallMs) => transfer(file, work, spareSignal, spareStallMs),
      });
    } catch (cause) {
      if (cause instanceof ClientError) throw cause;

      if (cause instanceof TlsError) {
        tlsErrors += 1;
        if (tlsErrors === MAX_TLS_ERRORS)
          throw new ClientError('NOT_DONE', cause.message, { cause: cause.cause });
      }

      if (tries === MAX_ATTEMPTS || signal?.aborted === true) {
        const failure = connectionErrorOf(cause);
        const why = failure === null ? (cause as Error).message : describeConnectionError(failure);
        throw new ClientError('NOT_DONE', `The file was not transferred: ${why}`, { cause });
      }
    }
  }
}

/** Asks the connected node for an upload URL. `connection` is a label that changes at every reconnect. */
async function requestUploadUrl(file: Transfer): Promise<{ readonly url: URL; readonly connection: string }> {
  const { text } = await file.sender.runCommand(requestLine('upload', file.bytes), file.options);
  const url = URL.parse(text);
  if (url === null) throw new ClientError('REFUSED', 'The cluster returned no upload address.');
  return { url, connection: `${url.origin} ${file.sender.connectionCount?.()}` };
}

/** Whether the client has reconnected. It sends a request, so that an idle client notices a silent node. */
async function hasReconnected(
  connection: string,
  { sender, options: { signal } }: Transfer,
): Promise<boolean> {
  try {
    return (await requestUploadUrl({ sender, bytes: 0, options: { signal } })).connection !== connection;
  } catch (error) {
    if (error instanceof ClientError && error.code === 'CLOSED') throw error;
    return false;
  }
}

/** A failed TLS connection to a node. Callers get it as a `ClientError`. */
class TlsError extends Error {}

/**
 * Sends an HTTP request to a node. Rejects with a `ClientError` if no other node would accept it either, and
 * with another error if a retry may help.
 */
export async function httpRequest(url: URL, request: object): Promise<Response> {
  const explainTlsError = (cause: unknown): never => {
    const failure = connectionErrorOf(cause);
    if (failure === null || kindOfError(failure) !== 'tls') throw cause;
    throw new TlsError(`Cannot connect to ${url.origin}: ${describeConnectionError(failure)}.`, { cause });
  };

  const response = await fetch(url, request).catch(explainTlsError);
  if (response.ok) return response;

  const body = (await response.json().catch(() => ({}))) as { readonly message?: string };
  const { message = `The node answered with status ${response.status}.` } = body;
  const code = ERROR_CODE_BY_STATUS[response.status];
  if (code !== undefined) throw new ClientError(code, message);
  throw new Error(message);
}

/** `fetch` rejects with a `TypeError` whose cause is the error of the connection. */
const connectionErrorOf = (error: unknown): NodeJS.ErrnoException | null =>
  error instanceof TypeError ? ((error.cause ?? error) as NodeJS.ErrnoException) : null;

export function isBrokenConnection(error: unknown): boolean {
  const failure = connectionErrorOf(error);
  return failure !== null && kindOfError(failure) === 'broken';
}
