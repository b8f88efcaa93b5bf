/* Uploads one file over HTTP, and gives the request up if its node is silent or cut off. */

import type { ClientReply } from '../../../client/client-types.ts';
import { requestLine, type RequestLine } from '../../../client/request-lines.ts';
import { firstNodeUrl, nodesInOrder } from '../../shared/connections/site-nodes.ts';
import { say } from '../i18n/say.ts';
import { refusalSentence } from '../model/conversation.ts';
import { connectionCount, resetCount, silencesOf } from './connection.ts';

/**
 * A failed upload, with a message for the user. `isFinal` means that no other node would accept the file
 * either.
 */
class UploadFailure extends Error {
  readonly isFinal: boolean;

  constructor(message: string, isFinal: boolean) {
    super(message);
    this.isFinal = isFinal;
  }
}

/** An upload that ended with its connection. */
class BrokenUpload extends UploadFailure {
  constructor() {
    super(say('connectionLost'), false);
  }
}

/** An upload that was given up for lack of progress. */
class StalledUpload extends BrokenUpload {}

interface UploadResponse {
  readonly id?: string;
  readonly code?: string;
  readonly message?: string;
}

/** The keys of the error texts, by the code of the node's response. */
const UPLOAD_REFUSALS = new Map<string, 'uploadTooLarge' | 'uploadNoSpace' | 'uploadBusy'>([
  ['too-large', 'uploadTooLarge'],
  ['full', 'uploadNoSpace'],
  ['too-many', 'uploadBusy'],
  ['not-spread', 'uploadBusy'],
]);

interface Uploader {
  readonly explain: (refusal: string) => string;
  readonly request: (line: RequestLine) => Promise<ClientReply>;
  readonly leaveNode: () => void;
}

/** Part of a refusal that only concerns the page's node. The chat's own limits have the same code. */
const NODE_IS_FULL = 'this node has no disk space';

/** Requests an upload ticket, which is a signed token that permits one upload of this size. */
export async function requestUploadTicket(uploader: Uploader, bytes: number): Promise<string> {
  const { code, text } = await uploader.request(requestLine('upload', bytes));
  if (code === 'ok') return /[?&]ticket=([^&]*)/.exec(text)?.[1] ?? '';
  if (code !== 'full' || !text.includes(NODE_IS_FULL)) throw new Error(uploader.explain(text));

  // Uploading to another node is not enough, because the node that posts a file needs a copy.
  uploader.leaveNode();
  throw new UploadFailure(say('uploadNoSpace'), false);
}

/** Within this time, the chat's address leaves a machine that cannot take uploads. */
const RETRY_FOR_MS = 10_000;
const RETRY_PAUSE_MS = 1_000;

/**
 * Repeats an upload that another node may accept, until a failover would be over. The first retry needs no
 * pause, because its request for a ticket waits until a broken link is back.
 * @param mayRetry is asked after each such failure.
 */
export async function withRetries(
  attempt: () => Promise<string>,
  mayRetry: () => Promise<boolean> | boolean = () => true,
): Promise<string> {
  let endMs = Infinity;
  for (let pauseMs = 0; ; pauseMs = RETRY_PAUSE_MS) {
    try {
      return await attempt();
    } catch (error) {
      endMs = Math.min(endMs, performance.now() + RETRY_FOR_MS);
      const isTemporary = error instanceof UploadFailure && !error.isFinal;
      if (!isTemporary || performance.now() >= endMs || !(await mayRetry())) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}

const SMALL_FILE_TIMEOUT_MS = 60_000;

/** Uploads a small file that belongs to no message. Resolves with its ID. */
export function uploadFile(session: Uploader, content: Blob, name: string): Promise<string> {
  const attempt = async (): Promise<string> =>
    upload(content, name, await requestUploadTicket(session, content.size), {
      onPart: () => undefined,
      signal: AbortSignal.timeout(SMALL_FILE_TIMEOUT_MS),
    });
  return withRetries(attempt);
}

/** Uploads a file to the first node that accepts it. Resolves with its ID. */
export async function upload(
  content: Blob,
  name: string,
  ticket: string,
  { onPart: onProgress, signal }: { readonly onPart: (part: number) => void; readonly signal: AbortSignal },
): Promise<string> {
  let failure = new UploadFailure(say('noServerNow'), false);
  for (const { url } of nodesInOrder()) {
    try {
      return await postFile(content, url, new URLSearchParams({ ticket, name }), onProgress, signal);
    } catch (error) {
      if (!(error instanceof UploadFailure) || error.isFinal || signal.aborted) throw error;
      // The page has moved meanwhile, so this order of nodes is out of date.
      if (error instanceof StalledUpload) throw error;
      failure = error;
    }
  }
  throw failure;
}

const MAX_MOVE_MS = 2_000;

/**
 * Waits for the page to leave a node whose disk hangs, so that a retry reaches another. The wait is limited,
 * because a proxy may have passed the upload to another node than the page's.
 */
function whenMoved(onMove: () => void): void {
  const finish = (): void => {
    clearTimeout(timer);
    stopListening();
    onMove();
  };
  const timer = setTimeout(finish, MAX_MOVE_MS);
  const stopListening = connectionCount.listen(finish);
}

/** Uploads with `XMLHttpRequest`, because `fetch` does not report progress. */
function postFile(
  content: Blob,
  site: string,
  query: URLSearchParams,
  onProgress: (part: number) => void,
  signal: AbortSignal,
): Promise<string> {
  return new Promise((resolve, reject) => {
    const request = new XMLHttpRequest();
    const fail = (reason: string, isFinal: boolean): void => reject(new UploadFailure(reason, isFinal));

    request.open('POST', `${site}/files?${query}`);
    request.responseType = 'json';
    request.setRequestHeader('content-type', 'application/octet-stream');

    request.upload.addEventListener('progress', ({ loaded, total }) =>
      onProgress(total === 0 ? 1 : loaded / total),
    );
    request.addEventListener('error', () => reject(new BrokenUpload()));
    request.addEventListener('abort', () => fail(say('cancelled'), true));
    request.addEventListener('load', () => {
      const { id, code = '', message = '' } = (request.response ?? {}) as UploadResponse;
      if (request.status === 200 && id !== undefined) resolve(id);
      else if (code === 'broken-off') reject(new BrokenUpload());
      else if (code === 'stalled') whenMoved(() => reject(new BrokenUpload()));
      // The chat's refusal stands between "Nothing was uploaded: " and a full stop.
      else if (code === 'limit-reached')
        fail(refusalSentence(message.slice(message.indexOf(': ') + 2, -1)), true);
      // A 5xx status is not final, because another node may not be full, or may reach a majority of the
      // cluster.
      else fail(say(UPLOAD_REFUSALS.get(code) ?? 'serverRefused'), request.status < 500);
    });

    whenStalled(request, site, () => {
      reject(new StalledUpload());
      request.abort();
    });
    signal.addEventListener('abort', () => request.abort(), { once: true });
    request.send(content);
  });
}

/**
 * How long an upload may make no progress. On a slow link, buffers hide progress for a long time. So there is
 * a limit only while something else suggests a failure.
 */
const STALL_MS = {
  /** The page's node has failed behind the same address. A proxy may have chosen another for the upload. */
  afterSilence: 1_000,
  /** The page has had to reconnect, so the link may be dead. */
  afterReconnection: 10_000,
  /**
   * The page's connection would not show the failure. It leads to another node, or the browser may have
   * reused an idle connection from before a silence.
   */
  unwatched: 60_000,
};

function whenStalled(request: XMLHttpRequest, site: string, onStall: () => void): void {
  const silencesBefore = silencesOf(site);
  const hasGoneSilent = (): boolean => silencesOf(site) > silencesBefore;

  let timer: ReturnType<typeof setTimeout> | undefined;
  const limitTo = (ms: number | null): void => {
    clearTimeout(timer);
    if (ms !== null) timer = setTimeout(onStall, ms);
  };

  const onProgress = (): void => {
    // A proxy accepts bytes for a silent node until its buffers are full.
    if (hasGoneSilent()) limitTo(STALL_MS.afterReconnection);
    else limitTo(site === firstNodeUrl() && silencesBefore === 0 ? null : STALL_MS.unwatched);
  };
  onProgress();
  request.upload.addEventListener('progress', onProgress);

  // A machine that takes over the address resets the page's connection, often before a silence is noticed.
  // An upload that only waits for its response sends nothing, and so gets no reset of its own.
  const resetsBefore = resetCount();
  const stopListening = connectionCount.listen(() => {
    const isPagesAddress = site === firstNodeUrl();
    if (hasGoneSilent()) limitTo(isPagesAddress ? STALL_MS.afterSilence : 0);
    else if (isPagesAddress && resetCount() > resetsBefore) limitTo(STALL_MS.afterSilence);
    else limitTo(STALL_MS.afterReconnection);
  });
  request.addEventListener('loadend', () => {
    limitTo(null);
    stopListening();
  });
}
