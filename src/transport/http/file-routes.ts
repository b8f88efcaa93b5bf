/*
 * Uploads and downloads of the files that are attached to messages. An upload is authorized by an upload
 * ticket, a signed and expiring token that a client gets over its chat connection. A download needs the
 * login of a user who may read the file's message (`download-access.ts`). After the routes, this file has
 * the parsing of multipart forms and the format of tickets.
 */

import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { Readable } from 'node:stream';
import type { Socket } from 'node:net';
import fastifySend from '@fastify/send';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { createHmac, timingSafeEqual } from 'node:crypto';
import { isUnexpired } from '../../base/expiry.ts';
import { MIB } from '../../base/units.ts';
import { unlessStopped } from '../../base/unless-stopped.ts';
import type { FileViews } from '../../chat/views/file-views.ts';
import { fileLinkPath, fileUrlPath } from '../../chat/text/file-address.ts';
import { maxUploadBytes } from '../file-size-limits.ts';
import {
  FileFolderError,
  UploadError,
  isFileId,
  type FileFolderFault,
  type Upload,
  type UploadFault,
} from '../../uploads/upload.ts';
import { conversationReply } from '../../chat/protocol/replies.ts';
import { withoutBrackets } from '../../chat/text/read-replies.ts';
import { SENDABLE_FOR_MS } from '../../uploads/file-keeper.ts';
import { verifiedWhileRead } from '../../uploads/copy-verifier.ts';
import type { FileStore } from '../../uploads/file-store.ts';
import {
  carrierOf,
  downloadAccess,
  isNavigation,
  needsNoLogin,
  type DownloadAccess,
  type DownloadAccessSource,
} from './download-access.ts';
import { TooManyPartsError, createFormParser, declaredBoundary, parseForm } from './form-parser.ts';
import { TRANSFER_ENDED, TRANSFER_STARTED, markBodyAsHandled, pauseBodyTimeout } from './http-limits.ts';
import { refuseOnException } from './route-exceptions.ts';
import { uploadName } from './upload-names.ts';
import { admits } from './admin/admin-guard.ts';

/** What the file routes need from the node. */
export interface FileRouteSource extends DownloadAccessSource {
  readonly store: FileStore;
  /** Read-only access to the files' metadata. */
  readonly views: () => FileViews;
  /**
   * Whether an account may still upload. An upload ticket is valid for hours, so the account may have been
   * closed since it was issued.
   */
  readonly mayUpload?: (account: number) => boolean;
  /**
   * Resolves with true when this node has applied everything acknowledged anywhere before the call, or with
   * false after a timeout.
   */
  readonly untilCurrent?: () => Promise<boolean>;
  /** Whether the request comes from one of this cluster's pages, or not from a web page at all. */
  readonly isFromUs: (request: FastifyRequest) => boolean;
}

export type UploadSource = Pick<FileRouteSource, 'store' | 'views' | 'mayUpload' | 'untilCurrent'>;

/** The idle timeout of a transfer. It is long because phones lose their network for a while. */
export const IDLE_TIMEOUT_MS = 60_000;
/** The timeout for fetching a missing file from the other nodes. */
const FETCH_TIMEOUT_MS = 20_000;
/**
 * The most downloads that wait for this node to catch up. A node has no more connections than this, so only
 * requests whose clients have gone can exceed it.
 */
const MAX_WAITING_LOOKUPS = 512;

/** Types that browsers can safely show in the page. All others are downloaded. */
const INLINE_TYPES = new Set([
  'image/png',
  'image/apng',
  'image/jpeg',
  'image/gif',
  'image/webp',
  'image/avif',
  'image/heic',
  'video/mp4',
  'video/webm',
  'video/quicktime',
  'audio/mpeg',
  'audio/mp4',
  'audio/x-m4a',
  'audio/aac',
  'audio/ogg',
  'audio/wav',
  'audio/flac',
  'audio/x-flac',
]);
/**
 * The Content Security Policy, which keeps an opened file from running scripts or loading anything else.
 * Video and audio keep their origin, because the browser's player requests the file again, which works only
 * from the same origin.
 */
const policyFor = (type: string): string =>
  `default-src 'none'; img-src 'self'; media-src 'self'; sandbox${/^(?:video|audio)\//.test(type) ? ' allow-same-origin' : ''}`;

/**
 * The HTTP status for each error code of the file store. `not-spread` means that too few nodes stored a copy,
 * and `taken` that the file ID is in use.
 */
const STATUS_BY_FAULT: Readonly<Record<UploadFault | FileFolderFault, number>> = {
  'too-large': 413,
  'broken-off': 400,
  'sent-already': 409,
  'not-spread': 503,
  'too-many': 503,
  revoked: 403,
  full: 507,
  damaged: 400,
  taken: 409,
  gone: 503,
  stalled: 503,
  unwritable: 503,
};

/** The allowance for multipart overhead. */
const MAX_FORM_BYTES = 16 * 1_024;

/** The least that the files in a request have, by its declared length. 0 if it declares none. */
function declaredFileBytes({ raw }: FastifyRequest): number {
  const bodyBytes = Number(raw.headers['content-length']) || 0;
  return isForm(raw) ? Math.max(0, bodyBytes - MAX_FORM_BYTES) : bodyBytes;
}

/** `POST /files?ticket=…&name=photo.jpg` uploads a file, and `GET /files/ID/photo.jpg` downloads it. */
export function addFileRoutes(app: FastifyInstance, source: FileRouteSource): void {
  const untilCurrent = coalesced(source.untilCurrent ?? (() => Promise.resolve(true)));

  void app.register((uploads, _options, done) => {
    uploads.removeAllContentTypeParsers();
    // The body is streamed, and never held in memory.
    uploads.addContentTypeParser('*', (_request, _body, parsed) => parsed(null));

    uploads.options('/files', admits('anyone'), async (request, reply) => {
      setUploadCors(request, reply, source);
      return reply.code(204).send();
    });
    uploads.post('/files', admits('anyone'), async (request, reply) => {
      setUploadCors(request, reply, source);
      refuseOnException(request);
      return receiveUpload(request, reply, { ...source, untilCurrent });
    });
    done();
  });

  // Lists all files, for backups.
  app.get('/files', admits('operators'), () => [...source.views().all()]);

  app.get<FileInPath>('/files/:id/:name', admits('anyone'), (request, reply) =>
    serveDownload(request, reply, source, untilCurrent),
  );
}

/** A path that names a file. */
interface FileInPath {
  readonly Params: { readonly id: string; readonly name: string };
}

/** Handles `GET /files/ID/NAME`. */
async function serveDownload(
  request: FastifyRequest<FileInPath>,
  reply: FastifyReply,
  source: FileRouteSource,
  untilCurrent: () => Promise<boolean>,
): Promise<FastifyReply> {
  const { id, name } = request.params;
  const { wait, download } = request.query as Readonly<Record<string, unknown>>;
  if (!isFileId(id)) return refuseUnknownFile(reply);

  // This node may not know yet of the file or the login, or that the user has lost their rights. Operators
  // and profile pictures depend on no such rights, so a node serves them even without a majority.
  const isUnguarded = (): boolean => needsNoLogin(request, id, source);
  const isCurrent = (isUnguarded() && source.views().find(id) !== null) || (await untilCurrent());
  if (!isCurrent && !isUnguarded()) return refuseAccess(request, reply, 'unknown');

  // The rights come first, so that an outsider does not learn whether the file exists.
  const access = await downloadAccess(request, id, source);
  if (access !== 'allowed') return refuseAccess(request, reply, access);

  // The name must match, so that a link cannot rename the file.
  const file = source.views().find(id);
  if (file === null || file.name !== name) return refuseUnknownFile(reply);

  const etag = `"${file.checksum}"`;
  const isInline = INLINE_TYPES.has(file.type);
  reply.headers({
    'cache-control': 'private, no-cache',
    'content-security-policy': policyFor(isInline ? file.type : ''),
    'referrer-policy': 'no-referrer',
    etag,
  });

  // A conditional request may be answered without the file's bytes.
  const status = statusByEtag(request.headers, etag);
  if (status === 412)
    return refuse(reply, 412, 'changed', 'This is not the file of which you have a part: begin again.');
  if (status === 304) return reply.code(304).send();

  // If this node lacks the bytes, the store fetches them from the others. A backup asks each node in turn,
  // and so sends `wait=0`.
  request.raw.socket.setTimeout(IDLE_TIMEOUT_MS);
  const path = await source.store.find(id, wait === '0' ? 0 : FETCH_TIMEOUT_MS);
  if (path === null && (await source.store.isUnreadable(id)))
    return refuse(reply, 503, 'unreadable', 'This node cannot read its copy of the file: try another node.');
  if (path === null)
    return refuse(
      reply.header('retry-after', '5'),
      503,
      'unavailable',
      'No node that can be reached has this file just now: try again later.',
    );

  // The user may have lost their login or the message during that wait.
  const accessNow = await downloadAccess(request, id, source);
  if (accessNow !== 'allowed') return refuseAccess(request, reply, accessNow);

  reply.headers({
    'content-type': isInline ? file.type : 'application/octet-stream',
    // The browser takes the file name from the URL.
    'content-disposition': isInline && download === undefined ? 'inline' : 'attachment',
  });

  // A backup compares the bytes with the checksum. This node does so too, or it would keep serving a copy
  // that the backup has found damaged.
  const onVerdict = (isIntact: boolean): void => {
    if (!isIntact) source.store.reportDamage(id);
  };
  const checkWhole = (body: Readable): Readable =>
    wait === '0' ? verifiedWhileRead(body, file, onVerdict) : body;
  return sendBytes(request, reply, source.store, id, etag, checkWhole);
}

const refuseUnknownFile = (reply: FastifyReply): FastifyReply =>
  refuse(
    reply.header('cache-control', 'no-store'),
    404,
    'not-found',
    'There is no such file. It may have been deleted, or be in a message that you cannot read.',
  );

/** Refuses a download. A browser without a login is sent to the page, which signs in and fetches the file. */
function refuseAccess(
  request: FastifyRequest<FileInPath>,
  reply: FastifyReply,
  access: Exclude<DownloadAccess, 'allowed'> | 'unknown',
): FastifyReply {
  reply.removeHeader('etag').header('cache-control', 'no-store');
  if (access === 'hidden') return refuseUnknownFile(reply);
  if (isNavigation(request))
    return reply.redirect(`/#${fileLinkPath(request.params, carrierOf(request))}`, 303);

  if (access === 'needs-login')
    return refuse(reply, 401, 'no-login', 'Files need a login. Open this URL in a browser, and sign in.');
  return refuse(
    reply.header('retry-after', '5'),
    503,
    'unavailable',
    'This node cannot check your rights, because it reaches no majority: try another node.',
  );
}

/**
 * Wraps the catching up (`run`) so that only one runs at a time, because anybody can cause it by requesting a
 * file. Calls during a run share the next run. Beyond `MAX_WAITING_LOOKUPS`, they fail at once.
 */
function coalesced(run: () => Promise<boolean>): () => Promise<boolean> {
  let running = Promise.resolve(false);
  let next: Promise<boolean> | null = null;
  let waitingCount = 0;

  return () => {
    if (waitingCount >= MAX_WAITING_LOOKUPS) return Promise.resolve(false);
    waitingCount += 1;

    // A run that has begun may miss what was acknowledged since, so the caller waits for the one after it.
    next ??= running.then(() => {
      next = null;
      waitingCount = 0;
      running = run().catch(() => false);
      return running;
    });
    return next;
  };
}

/** Evaluates `If-Match` and `If-None-Match` against the ETag (RFC 9110, section 13.2.2). */
function statusByEtag(headers: IncomingHttpHeaders, etag: string): 200 | 304 | 412 {
  const matchesEtag = (header = '*'): boolean =>
    header.split(',').some((tag) => ['*', etag].includes(tag.trim()));
  if (!matchesEtag(headers['if-match'])) return 412;

  const { 'if-none-match': cachedTags } = headers;
  return cachedTags !== undefined && matchesEtag(cachedTags.replaceAll('W/', '')) ? 304 : 200;
}

/** Sends a file, or the requested range of it. */
async function sendBytes(
  request: FastifyRequest,
  reply: FastifyReply,
  store: FileStore,
  id: string,
  etag: string,
  checkWhole: (body: Readable) => Readable,
): Promise<FastifyReply> {
  const { raw } = request;
  const { range, 'if-range': ifRange = etag } = raw.headers;
  // Our ETag is the same on all nodes. `fastifySend` would derive its own from the local modification time,
  // so it gets no conditional headers, only the range.
  raw.headers = ifRange === etag && range !== undefined ? { range } : {};

  const { statusCode, headers, stream } = await fastifySend(raw, `/${id}`, {
    root: store.path,
    cacheControl: false,
    contentType: false,
    etag: false,
    lastModified: false,
  });
  const isWhole = statusCode === 200 && request.method === 'GET';
  return reply
    .code(statusCode)
    .headers(headers)
    .send(isWhole ? checkWhole(stream) : stream);
}

/** Why an upload was not stored, as the response of `POST /files`. */
export class UploadRefusal extends Error {
  override readonly name = 'UploadRefusal';
  readonly status: number;
  readonly code: string;

  constructor(status: number, code: string, message: string) {
    super(message);
    this.status = status;
    this.code = code;
  }

  static tooLarge(maxBytes: number): UploadRefusal {
    return new UploadRefusal(413, 'too-large', `A file may have ${Math.floor(maxBytes / MIB)} MB at most.`);
  }
}

/** Handles `POST /files`. Its response has `ok` for Slack's clients. */
async function receiveUpload(
  request: FastifyRequest,
  reply: FastifyReply,
  source: FileRouteSource,
): Promise<unknown> {
  const { ticket = '', name = '' } = request.query as Readonly<Record<string, unknown>>;
  const maxBytes = source.views().limits.file;
  // How far the request got, which decides the cleanup after an error. `hasBegun`: the reading of its body
  // has begun. `hasFile`: a file was found in the body.
  let hasBegun = false;
  let hasFile = false;

  try {
    const upload = await storeUpload(request, source, {
      ticket: String(ticket),
      expectedBytes: Number(request.headers['content-length'] ?? 0),
      async readFile() {
        hasBegun = true;
        // The file is either in a form, or the whole body. The request must stay open after an error, because
        // the client reads the response only when it has sent everything.
        const wholeBody = { name: '', body: request.raw.iterator({ destroyOnReturn: false }) };
        const file = isForm(request.raw) ? await fileInForm(request.raw, maxBytes) : wholeBody;
        if (file === null) throw new UploadError('broken-off', 'there is no file in this form');
        hasFile = true;
        return { name: String(name) || file.name, body: file.body };
      },
    });

    const { id, type, bytes, checksum, width, height } = upload;
    return {
      ok: true,
      id,
      name: upload.name,
      type,
      bytes,
      checksum,
      width,
      height,
      path: fileUrlPath(upload),
    };
  } catch (error) {
    // On a slow network, the rest of a refused file takes longer than the timeout for other bodies.
    if (hasFile) pauseBodyTimeout(request.raw);
    if (hasBegun) discardBody(request, source.store, maxBytes);
    if (!(error instanceof UploadRefusal)) throw error;
    return refuse(reply, error.status, error.code, error.message);
  }
}

interface IncomingFile {
  readonly ticket: string;
  /** 0 if the size is unknown. */
  readonly expectedBytes: number;
  /** Called only if the ticket and the size are acceptable. */
  readonly readFile: () => FormFile | Promise<FormFile>;
}

/**
 * Checks the upload ticket and the size, and streams a file of the request into the file store.
 * @throws {UploadRefusal}
 */
export async function storeUpload(
  request: FastifyRequest,
  source: UploadSource,
  { ticket, expectedBytes, readFile }: IncomingFile,
): Promise<Upload> {
  const views = source.views();
  const permit = verifyUploadTicket(views, ticket, source.store.clock.dateMs());
  if (permit === null)
    throw new UploadRefusal(
      401,
      'no-ticket',
      'This needs a ticket: type upload|81234 in the chat, with the size of the file.',
    );
  if (source.mayUpload?.(permit.account) === false)
    throw new UploadRefusal(403, 'not-allowed', 'This account was closed, so it cannot upload anything.');

  const maxBytes = maxUploadBytes(views.limits);
  if (expectedBytes > maxBytes + MAX_FORM_BYTES) throw UploadRefusal.tooLarge(maxBytes);

  // A ticket is not bound to a size, and the chat may have filled since. Those of imports have no
  // `clusterMs`, and are exempt because an import checks its own space.
  if (permit.clusterMs !== undefined) await requireSpace(source, permit.account, declaredFileBytes(request));

  const { socket } = request.raw;
  const { server } = request.server;
  let resumeBodyTimeout: (() => void) | undefined;
  try {
    // Until its file begins, the request has the usual timeouts.
    const file = await readFile();
    socket.setTimeout(IDLE_TIMEOUT_MS);
    resumeBodyTimeout = pauseBodyTimeout(request.raw);

    // The store limits the uploads in progress, and reads one only after counting it. So its first read emits
    // `TRANSFER_STARTED`, on which the HTTP server stops counting this socket against its own limit.
    const body = {
      [Symbol.asyncIterator]() {
        server.emit(TRANSFER_STARTED, socket);
        return file.body[Symbol.asyncIterator]();
      },
    };
    return await source.store.receive({
      id: permit.id,
      account: permit.account,
      clusterMs: permit.clusterMs,
      // A ticket expires `SENDABLE_FOR_MS` after its issue.
      issuedAtMs: permit.untilMs - SENDABLE_FOR_MS,
      name: uploadName(file.name),
      body,
      expectedBytes,
      maxBytes,
      clientLeft: closeSignalOf(socket),
    });
  } catch (error) {
    throw asUploadRefusal(error, maxBytes);
  } finally {
    resumeBodyTimeout?.();
    server.emit(TRANSFER_ENDED, socket);
  }
}

const closeSignals = new WeakMap<Socket, AbortSignal>();

/** Aborts when the socket closes. All requests of a connection share it, so its listeners do not add up. */
function closeSignalOf(socket: Socket): AbortSignal {
  if (socket.destroyed) return AbortSignal.abort();

  return closeSignals.getOrInsertComputed(socket, () => {
    const controller = new AbortController();
    socket.once('close', () => controller.abort());
    return controller.signal;
  });
}

/** @throws {UploadRefusal} if the chat would refuse a message with a file of this size. */
async function requireSpace(source: UploadSource, account: number, bytes: number): Promise<void> {
  if (!source.views().refusalOfUpload(account, bytes)) return;

  // This node may not know yet of a raised limit, or of deleted files.
  await source.untilCurrent?.();
  const refusal = source.views().refuseUpload(account, bytes);
  if (refusal === null) return;
  const reason = withoutBrackets(conversationReply(refusal).text);
  throw new UploadRefusal(STATUS_BY_FAULT.full, 'limit-reached', `Nothing was uploaded: ${reason}.`);
}

/** Converts an error of the file store. Any other error is returned unchanged. */
function asUploadRefusal(error: unknown, maxBytes: number): unknown {
  if (!(error instanceof UploadError || error instanceof FileFolderError)) return error;
  if (error instanceof UploadError && error.code === 'too-large') return UploadRefusal.tooLarge(maxBytes);
  return new UploadRefusal(
    STATUS_BY_FAULT[error.code],
    error.code,
    `Nothing was uploaded: ${error.message}.`,
  );
}

/** Reads and drops the rest of a refused upload, so that the client receives the refusal. */
export function discardBody({ raw }: FastifyRequest, store: FileStore, maxBytes: number): void {
  if (raw.destroyed) return;
  markBodyAsHandled(raw);
  void store.discardBody(raw, maxBytes, closeSignalOf(raw.socket));
}

function refuse(reply: FastifyReply, status: number, code: string, message: string): FastifyReply {
  return reply.code(status).send({ code, message });
}

/**
 * Sets CORS headers for the pages of all nodes, because a page fails over to another node when its own goes
 * down.
 */
function setUploadCors(request: FastifyRequest, reply: FastifyReply, source: FileRouteSource): void {
  const { origin } = request.headers;
  if (origin === undefined || !source.isFromUs(request)) return;
  reply.headers({
    'access-control-allow-origin': origin,
    'access-control-allow-methods': 'POST',
    'access-control-allow-headers': 'content-type',
    'access-control-max-age': '600',
    vary: 'origin',
  });
}

/** A file in a multipart form. */
export interface FormFile {
  readonly name: string;
  readonly body: AsyncIterable<Uint8Array>;
}

/** Only one file is read from a form. Other fields are ignored. */
const FORM_LIMITS = { files: 1, fields: 0, parts: 20 };

export const isForm = ({ headers }: Pick<IncomingMessage, 'headers'>): boolean =>
  /^multipart\/form-data/i.test(headers['content-type'] ?? '');

/**
 * Returns the file in a form, as `curl -F file=@photo.jpg` sends it; null if there is none. Its body throws
 * if the form is truncated or malformed.
 * @param maxBytes the limit for the file. The whole form may be `MAX_FORM_BYTES` larger.
 */
export function fileInForm(request: IncomingMessage, maxBytes = Infinity): Promise<FormFile | null> {
  const parser = createFormParser(declaredBoundary(request.headers['content-type']), FORM_LIMITS);
  if (parser === null) return Promise.resolve(null);

  async function* chunks(): AsyncGenerator<Buffer> {
    let bytes = 0;
    for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
      bytes += chunk.length;
      if (bytes > maxBytes + MAX_FORM_BYTES) throw new UploadError('too-large', 'the form is too large');
      yield chunk;
    }
  }

  return new Promise((resolve) => {
    // Too many parts are no failure. A file that began before the parser stopped is complete, and the other
    // parts are not needed.
    const formParsed = parseForm(parser, chunks()).catch((error: unknown) => {
      if (!(error instanceof TooManyPartsError)) throw error;
    });

    // Rejects if the parsing fails, and stays pending otherwise.
    const formFailed = formParsed.then(() => new Promise<never>(() => undefined));

    // Only the first `resolve` counts, so the result is null if the parsing ends, either way, before a file.
    // Busboy announces a file during the write that contains its header, so none can follow.
    formFailed.catch(() => resolve(null));
    formParsed.then(
      () => resolve(null),
      () => undefined,
    );

    parser.once('file', (_field, file, name: string | undefined) => {
      file.on('error', () => undefined);
      resolve({ name: name ?? '', body: bodyOf(file, formParsed, formFailed) });
    });
  });
}

/**
 * Yields the file's bytes, and finishes only when the whole form has been parsed. Otherwise a truncated file
 * would look complete. It throws as soon as `formFailed` rejects, even while it waits for a chunk.
 */
export async function* bodyOf(
  file: AsyncIterable<Uint8Array>,
  formParsed: Promise<void>,
  formFailed: Promise<never>,
): AsyncGenerator<Uint8Array> {
  const chunks = file[Symbol.asyncIterator]();
  const unlessFailed = unlessStopped(formFailed);
  for (;;) {
    const chunk = await unlessFailed(chunks.next());
    if (chunk.done === true) break;
    yield chunk.value;
  }
  await unlessFailed(formParsed);
}

/**
 * A signed permission to upload one file. A client requests it over the chat connection, and presents it to
 * `POST /files`.
 */
interface UploadTicket {
  readonly id: string;
  /** The number of the account that may upload. */
  readonly account: number;
  readonly untilMs: number;
  /** The cluster time of its issue, which the rules check. The tickets of imports lack it. */
  readonly clusterMs?: number | undefined;
}

/** Matches `fileId.account.untilMs.signature`, with an optional `.clusterMs` before the signature. */
const UPLOAD_TICKET_PATTERN =
  /^(([0-9a-f]{32})\.([1-9][0-9]{0,15})\.([1-9][0-9]{0,15})(?:\.([0-9]{1,15}))?)\.([A-Za-z0-9_-]{43})$/;

/**
 * Encodes and signs an upload ticket.
 * @param key the account's signing key. All nodes have it, so any of them accepts the ticket.
 */
export function signUploadTicket(key: string, { id, account, untilMs, clusterMs }: UploadTicket): string {
  const payload = `${id}.${account}.${untilMs}${clusterMs === undefined ? '' : `.${clusterMs}`}`;
  return `${payload}.${signatureOf(key, payload)}`;
}

/** Verifies and decodes an upload ticket. Returns null if it is invalid, from another cluster, or expired. */
function verifyUploadTicket(views: FileViews, ticket: string, nowMs: number): UploadTicket | null {
  const [, payload = '', id, account, until, issued, signature = ''] =
    UPLOAD_TICKET_PATTERN.exec(ticket) ?? [];
  if (!isFileId(id)) return null;
  const key = views.signingKeyOf(Number(account));
  if (key === null) return null;

  const expected = signatureOf(key, payload);
  if (!timingSafeEqual(Buffer.from(signature), Buffer.from(expected))) return null;

  const untilMs = Number(until);
  const clusterMs = issued === undefined ? undefined : Number(issued);
  if (!isUnexpired(untilMs, SENDABLE_FOR_MS, nowMs)) return null;
  return { id, account: Number(account), untilMs, clusterMs };
}

const signatureOf = (key: string, payload: string): string =>
  createHmac('sha256', key).update(`upload ${payload}`).digest('base64url');
