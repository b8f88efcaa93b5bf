import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { CliError } from '../output.ts';

/** The hosts that serve Slack's files. Links to any other host are not followed. */
const SLACK_HOSTS = /^(?:[\w-]+\.)*slack(?:-edge|-files)?\.com$/;

export function isAtSlack({ protocol, hostname, port }: URL): boolean {
  return protocol === 'https:' && port === '' && SLACK_HOSTS.test(hostname);
}

const MAX_REDIRECTS = 5;
const MAX_TRIES = 5;
const MAX_RETRY_DELAY_MS = 60_000;

export interface LinkedFilesOptions {
  /** Whether this URL may be fetched. */
  readonly isTrusted: (url: URL) => boolean;
  /** The delay before a retry. It doubles each time, unless the server sends Retry-After. */
  readonly restMs: number;
  /** The idle timeout of a download. */
  readonly silenceMs: number;
}

const AT_SLACK: LinkedFilesOptions = {
  isTrusted: isAtSlack,
  restMs: 1_000,
  silenceMs: 60_000,
};

/** Downloads the files that an export only links to. */
export class LinkedFiles {
  readonly #options: LinkedFilesOptions;

  constructor(options: LinkedFilesOptions = AT_SLACK) {
    this.#options = options;
  }

  /**
   * Starts a download. Returns null if the file is gone, or is larger than `mostBytes`. The stream fails if the download is cut short.
   * @throws {CliError} if the server stays unavailable, which does not mean that the file is missing.
   */
  async open(link: string, mostBytes: number): Promise<Readable | null> {
    for (let tries = 1; ; tries += 1) {
      const answer = await this.#follow(link).catch((error: Error) => error);
      if (answer === null) return null;
      const isBusy =
        answer instanceof Error || answer.response.status === 429 || answer.response.status >= 500;
      if (!isBusy) return bodyStream(answer, mostBytes);
      if (!(answer instanceof Error)) answer.end();
      if (tries === MAX_TRIES) {
        const why =
          answer instanceof Error ? errorText(answer) : `answers with status ${answer.response.status}`;
        throw new CliError(
          `${new URL(link).host} ${why}, so the files of the export cannot be downloaded. Nothing imported so far is lost. Run the same command later to resume, or add --no-files to import only the names of the files.`,
        );
      }
      const wantedMs =
        answer instanceof Error ? 0 : 1_000 * Number(answer.response.headers.get('retry-after'));
      await sleep(Math.min(MAX_RETRY_DELAY_MS, wantedMs || this.#options.restMs * 2 ** (tries - 1)));
    }
  }

  /** Fetches a link, following redirects. Returns null for an invalid or untrusted URL, or too many redirects. */
  async #follow(link: string): Promise<Answer | null> {
    let at = addressOf(link);
    for (let hops = 0; hops <= MAX_REDIRECTS; hops += 1) {
      if (at === null || !this.#options.isTrusted(at)) return null;
      const answer = await ask(at, this.#options.silenceMs);
      const to = answer.response.headers.get('location');
      if (answer.response.status < 300 || answer.response.status >= 400 || to === null) return answer;
      answer.end();
      at = addressOf(to, at);
    }
    return null;
  }
}

const addressOf = (link: string, from?: URL): URL | null =>
  URL.canParse(link, from) ? new URL(link, from) : null;

interface Answer {
  readonly response: Response;
  /** Resets the idle timeout. */
  heard(): void;
  /** Aborts the request. */
  end(): void;
}

/** Fetches a URL, and aborts if the server is idle for too long. */
async function ask(url: URL, silenceMs: number): Promise<Answer> {
  const control = new AbortController();
  const timer = setTimeout(() => control.abort(new Error('timed out')), silenceMs);
  try {
    const response = await fetch(url, {
      redirect: 'manual',
      signal: control.signal,
      headers: { 'accept-encoding': 'identity' },
    });
    return {
      response,
      heard: () => void timer.refresh(),
      end: () => {
        clearTimeout(timer);
        control.abort();
      },
    };
  } catch (error) {
    clearTimeout(timer);
    throw error;
  }
}

function bodyStream(answer: Answer, mostBytes: number): Readable | null {
  const { response } = answer;
  const contentLength = response.headers.get('content-length');
  if (
    response.status !== 200 ||
    response.body === null ||
    isPage(response) ||
    Number(contentLength) > mostBytes
  ) {
    answer.end();
    return null;
  }
  return Readable.from(bytesOf(answer, contentLength === null ? null : Number(contentLength), mostBytes), {
    objectMode: false,
  });
}

/** Yields the body. Fails if its size differs from Content-Length or exceeds the limit. */
async function* bytesOf(
  answer: Answer,
  contentLength: number | null,
  mostBytes: number,
): AsyncGenerator<Uint8Array> {
  let bytes = 0;
  try {
    for await (const part of answer.response.body ?? []) {
      answer.heard();
      bytes += part.byteLength;
      if (bytes > mostBytes) throw new Error(`the file has more than ${mostBytes} bytes`);
      yield part;
    }
    if (contentLength !== null && bytes !== contentLength)
      throw new Error(`the file broke off after ${bytes} of ${contentLength} bytes`);
  } finally {
    answer.end();
  }
}

/** Detects the sign-in page that Slack serves for an expired link. */
const isPage = ({ headers }: Response): boolean =>
  headers.get('content-type')?.startsWith('text/html') === true && !headers.has('content-disposition');

function errorText(error: Error): string {
  const { code } = (error.cause ?? error) as NodeJS.ErrnoException;
  return typeof code === 'string' ? `cannot be reached (${code})` : 'does not answer';
}
