/*
 * A Slack export has links to its files instead of their content. This downloads them, with retries. The
 * links are untrusted input, so only Slack's own hosts are contacted, even after a redirect.
 */

import { Readable, pipeline, type Transform } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { createBrotliDecompress, createUnzip } from 'node:zlib';
import { overLimit, type Skip } from '../../import-export/skipped-files.ts';
import {
  OutgoingHttps,
  type OutgoingOptions,
  type OutgoingResponse,
  type RequestFailure,
} from '../../transport/outgoing/outgoing-https.ts';
import { CliError } from '../output.ts';

/** The hosts that serve Slack's files. Links to any other host are not followed. */
const SLACK_HOSTS = /^(?:[\w-]+\.)*slack(?:-edge|-files)?\.com$/;

export function isSlackUrl({ protocol, hostname, port }: URL): boolean {
  return protocol === 'https:' && port === '' && SLACK_HOSTS.test(hostname);
}

const MAX_REDIRECTS = 5;
const MAX_TRIES = 5;
const MAX_RETRY_DELAY_MS = 60_000;
const CONNECT_TIMEOUT_MS = 10_000;
const REQUEST_HEADERS = { accept: '*/*', 'accept-encoding': 'identity' };
/** By `Content-Encoding`. A server may compress a file against the request, if it stores it that way. */
const DECODERS = new Map<string, () => Transform>([
  ['gzip', createUnzip],
  ['x-gzip', createUnzip],
  ['deflate', createUnzip],
  ['br', createBrotliDecompress],
]);

export interface LinkedFilesOptions extends Pick<OutgoingOptions, 'ca' | 'environment'> {
  /** Whether this URL may be fetched. */
  readonly isTrusted: (url: URL) => boolean;
  /** The delay before a retry. It doubles each time, unless the server sends Retry-After. */
  readonly retryDelayMs: number;
  /** The idle timeout of a download. */
  readonly idleTimeoutMs: number;
}

const SLACK_OPTIONS: LinkedFilesOptions = {
  isTrusted: isSlackUrl,
  retryDelayMs: 1_000,
  idleTimeoutMs: 60_000,
};

/** A download has exceeded the size limit for files. */
export class OversizedDownloadError extends Error {
  override readonly name = 'OversizedDownloadError';
}

/** Downloads the files that an export only links to. */
export class LinkedFiles {
  readonly #options: LinkedFilesOptions;
  readonly #https: OutgoingHttps;

  constructor(options: LinkedFilesOptions = SLACK_OPTIONS) {
    const { ca, environment } = options;
    this.#options = options;
    this.#https = new OutgoingHttps({ connectTimeoutMs: CONNECT_TIMEOUT_MS, ca, environment });
  }

  /**
   * Starts a download. Skips a file that is gone, refused, or larger than `maxBytes`. The stream fails if
   * the download is cut short.
   * @throws {CliError} if the server stays unavailable, which does not mean that the file is missing.
   */
  async open(link: string, maxBytes: number): Promise<Readable | Skip> {
    for (let attempt = 1; ; attempt += 1) {
      const download = await this.#fetchWithRedirects(link);
      if (download === null) return unusableLink("does not lead to a file on Slack's hosts");
      if (download.kind === 'started' && !asksForRetry(download.response))
        return bodyStream(download, maxBytes);

      const { why, retryAfterMs } = endFailedAttempt(download);
      if (attempt === MAX_TRIES)
        throw new CliError(
          `${new URL(link).host} ${why}, so the files of the export cannot be downloaded. Nothing imported so far is lost. Run the same command later to resume, or add --no-files to import only the names of the files.`,
        );

      const backoffMs = this.#options.retryDelayMs * 2 ** (attempt - 1);
      await sleep(Math.min(MAX_RETRY_DELAY_MS, retryAfterMs || backoffMs));
    }
  }

  /**
   * Fetches a link, following redirects. Returns null for an invalid or untrusted URL, or too many redirects.
   */
  async #fetchWithRedirects(link: string): Promise<Download | RequestFailure | null> {
    let url = parseUrl(link);
    for (let hops = 0; hops <= MAX_REDIRECTS; hops += 1) {
      if (url === null || !this.#options.isTrusted(url)) return null;

      const download = await startDownload(this.#https, url, this.#options.idleTimeoutMs);
      if (download.kind !== 'started') return download;

      const { location } = download.response.headers;
      const isRedirect = download.response.status >= 300 && download.response.status < 400;
      if (!isRedirect || location === undefined) return download;

      download.abort();
      url = parseUrl(location, url);
    }
    return null;
  }
}

const asksForRetry = ({ status }: OutgoingResponse): boolean =>
  status === 408 || status === 429 || status >= 500;

/**
 * Ends a failed attempt, and describes it. `why` continues a sentence about the server. `retryAfterMs` is 0
 * or NaN unless the server has asked for a delay in seconds.
 */
function endFailedAttempt(attempt: Download | RequestFailure): {
  readonly why: string;
  readonly retryAfterMs: number;
} {
  if (attempt.kind !== 'started') {
    const what = attempt.kind === 'unreachable' ? 'cannot be reached' : 'does not answer';
    return { why: `${what} (${attempt.cause})`, retryAfterMs: 0 };
  }

  attempt.abort();
  const { status, headers } = attempt.response;
  return { why: `answers with status ${status}`, retryAfterMs: 1_000 * Number(headers['retry-after']) };
}

const parseUrl = (link: string, base?: URL): URL | null =>
  URL.canParse(link, base) ? new URL(link, base) : null;

interface Download {
  readonly kind: 'started';
  readonly response: OutgoingResponse;
  /** Resets the idle timeout. */
  resetIdleTimer(): void;
  /** Aborts the request. */
  abort(): void;
}

/** Requests a URL, and aborts if the server is idle for too long. */
async function startDownload(
  https: OutgoingHttps,
  url: URL,
  idleTimeoutMs: number,
): Promise<Download | RequestFailure> {
  const controller = new AbortController();
  const timer = setTimeout(() => controller.abort(new Error('timed out')), idleTimeoutMs);
  const abort = (): void => {
    clearTimeout(timer);
    controller.abort();
  };

  const response = await https.request(url, {
    // A private address is refused through a proxy, which may reach networks that this machine cannot.
    reach: 'private-if-direct',
    method: 'GET',
    headers: REQUEST_HEADERS,
    signal: controller.signal,
  });
  if (response.kind === 'answered')
    return { kind: 'started', response, resetIdleTimer: () => void timer.refresh(), abort };

  abort();
  return response;
}

const GONE_STATUSES: ReadonlySet<number> = new Set([404, 410]);

/** The links of an export stop working when its token is revoked. A new export has a new token. */
const unusableLink = (what: string): Skip => ({
  cause: `its link ${what}`,
  remedy:
    'The links may have expired. Import a new export from Slack, or add --no-files to import only the names',
});

/** Why a response does not deliver the file; null if it does. */
function skipFor(response: OutgoingResponse, maxBytes: number): Skip | null {
  const { status, headers } = response;
  if (GONE_STATUSES.has(status)) return { cause: `Slack no longer has it (status ${status})`, remedy: null };
  if (status !== 200) return unusableLink(`was refused with status ${status}`);
  if (isSignInPage(response)) return unusableLink('leads to a sign-in page');

  if (isEncoded(response) && decoderFor(response) === undefined)
    return { cause: 'it arrives in an unknown compression', remedy: 'Use an export that contains its files' };
  return Number(headers['content-length']) > maxBytes ? overLimit('fileMB') : null;
}

const decoderFor = ({ headers }: OutgoingResponse): (() => Transform) | undefined =>
  DECODERS.get(headers['content-encoding']?.toLowerCase() ?? '');

/** Returns the body as a stream, unless the response is not the file, or the file is too large. */
function bodyStream(download: Download, maxBytes: number): Readable | Skip {
  const { response } = download;
  const skip = skipFor(response, maxBytes);
  if (skip !== null) {
    download.abort();
    return skip;
  }

  const contentLength = response.headers['content-length'] ?? null;
  const createDecoder = decoderFor(response);
  // Content-Length counts the compressed bytes. A decoder notices by itself if they break off.
  const fileBytes = contentLength === null || createDecoder !== undefined ? null : Number(contentLength);
  const body = Readable.from(bytesOf(download, createDecoder, fileBytes, maxBytes), { objectMode: false });

  // A stream that is destroyed before its first read never runs its generator.
  return body.once('close', () => download.abort());
}

/** Yields the decoded body. Fails if its size differs from `contentLength` or exceeds the limit. */
async function* bytesOf(
  download: Download,
  createDecoder: (() => Transform) | undefined,
  contentLength: number | null,
  maxBytes: number,
): AsyncGenerator<Uint8Array> {
  // The decoder passes on any error of the pipeline to its reader.
  const { body } = download.response;
  const content = createDecoder === undefined ? body : pipeline(body, createDecoder(), () => undefined);

  let bytes = 0;
  try {
    for await (const part of content as AsyncIterable<Buffer>) {
      download.resetIdleTimer();
      bytes += part.byteLength;
      if (bytes > maxBytes) throw new OversizedDownloadError(`the file has more than ${maxBytes} bytes`);
      yield part;
    }
    if (contentLength !== null && bytes !== contentLength)
      throw new Error(`the file broke off after ${bytes} of ${contentLength} bytes`);
  } finally {
    download.abort();
  }
}

/**
 * Detects the sign-in page that Slack serves for an expired link. An HTML file that somebody uploaded differs
 * from it by its `Content-Disposition`.
 */
const isSignInPage = ({ headers }: OutgoingResponse): boolean =>
  headers['content-type']?.startsWith('text/html') === true && headers['content-disposition'] === undefined;

/** Whether the server has compressed the file, so that the body's bytes are not the file's. */
const isEncoded = ({ headers }: OutgoingResponse): boolean =>
  /gzip|deflate|br|zstd|compress/i.test(headers['content-encoding'] ?? '');
