import { setImmediate } from 'node:timers/promises';
import { Busboy } from '@fastify/busboy';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { OutsideViews } from '../../chat/views/outside-views.ts';
import { MAX_BURST, RESTORED } from '../../chat/state/settings-and-hooks.ts';
import { refused, type ChatResult } from '../../chat/state/result.ts';
import { replyTo } from '../../chat/pipe/replies.ts';
import { withoutBrackets } from '../../chat/text/read-replies.ts';
import { hookKeyOf } from '../pipe/client-identity.ts';
import { rateLimitKey } from '../pipe/rate-limits.ts';
import type { NodeCommands, TaskDone } from '../pipe/submissions.ts';
import type { ClientAddresses } from './http-gate.ts';
import { admits } from './admin-guard.ts';
import { CATCH_UP_TIMEOUT_MS, withCallbackTimeout } from './admin-answers.ts';
import { KeyedRateLimiter } from './http-limits.ts';
import { isObject, asText, slackText, slackTexts } from './slack-text.ts';

/** The body limit is high, because one body may carry the alerts of many machines. */
const MAX_BODY_BYTES = 256 * 1_024;
/** Shorter than Alertmanager's timeout. Gitea gives up after 5 s and never retries, but its message is still posted. */
const ANSWER_WITHIN_MS = 6_000;
/** Larger bodies are parsed one per iteration of the event loop. */
const SMALL_BODY_CHARACTERS = 2_000;
const HOOK_PATH = '/hooks/:code';

/** A path that carries the code of a webhook. */
interface HookParams {
  readonly Params: { readonly code: string };
}

/**
 * Whether this is a webhook request. Those skip the `Host` and `Origin` checks, because senders may use any name for this node, and a browser never
 * adds the secret code by itself.
 */
export const isHookRequest = ({ routeOptions }: FastifyRequest): boolean => routeOptions.url === HOOK_PATH;

/**
 * `POST /hooks/CODE` posts to a webhook's room. Alertmanager and Grafana treat any response other than `ok` with type `text/html` as an error.
 * Alertmanager retries after a 5xx status, so temporary failures use one.
 */
export function addHookRoute(app: FastifyInstance, source: HookSource, addresses: ClientAddresses): void {
  const wrongCodes = new KeyedRateLimiter(20, 1);
  // Twice the chat's own limit. The chat refuses excess posts itself, but parsing them takes time.
  const posts = new KeyedRateLimiter(2 * MAX_BURST, 2);
  // Resolves in the iteration of the event loop that was last given to a large body.
  let lastTurn = Promise.resolve();

  /** Checks the code and the rate limits before the body is read. */
  async function authorize(
    request: FastifyRequest<HookParams>,
    reply: FastifyReply,
  ): Promise<FastifyReply | undefined> {
    const addressKey = rateLimitKey(addresses.of(request.raw));
    const nowMs = performance.now();
    if (wrongCodes.isLimited(addressKey, nowMs))
      return retryLater(reply, 'Too many wrong codes have come from this address.');
    const key = hookKeyOf(request.params.code);
    const isKnown = (): boolean => source.views()?.hasHook(key) === true;
    // The webhook may have been created on another node a moment ago.
    if (!isKnown() && !(await source.isCurrentWithin(CATCH_UP_TIMEOUT_MS)))
      return retryLater(reply, 'Nothing was posted: the node could not reach the others.');
    if (!isKnown()) {
      wrongCodes.consume(addressKey, nowMs);
      return sendText(reply, 404, 'No webhook has this code.');
    }
    if (posts.isLimited(key, nowMs)) return sendRefusal(reply, refused('hook-busy', '', MAX_BURST));
    posts.consume(key, nowMs);
    return undefined;
  }

  void app.register((hooks, _options, registered) => {
    // Detect the format from the body, because scripts send malformed JSON and wrong content types.
    hooks.removeAllContentTypeParsers();
    hooks.addContentTypeParser('*', { parseAs: 'string' }, (_request, body, done) => done(null, body));
    const options = { ...admits('anyone'), bodyLimit: MAX_BODY_BYTES, onRequest: authorize };
    hooks.post<HookParams & { Body?: string }>(HOOK_PATH, options, async (request, reply) => {
      const { body = '', headers } = request;
      const type = headers['content-type'];
      if (body.length > SMALL_BODY_CHARACTERS) await (lastTurn = lastTurn.then(() => setImmediate()));
      const text = postedText(await unwrapMultipart(body, type), type);
      if (text === '')
        return sendText(reply, 400, 'There is no text in it. Send {"text": "…"}, or the text alone.');
      const key = hookKeyOf(request.params.code);
      const [outcome, result] = await withCallbackTimeout<Parameters<TaskDone>>(
        ANSWER_WITHIN_MS,
        ['in-doubt'],
        (answered) =>
          source.nodeCommands.submit({ kind: 'post', key, text }, (...answer) => answered(answer)),
      );
      if (outcome === 'refused')
        return retryLater(reply, 'Nothing was posted: the node could not reach the others.');
      if (outcome === 'in-doubt') return retryLater(reply, 'It is not known whether this was posted.');
      return result === undefined || result.kind === 'done'
        ? sendText(reply, 200, 'ok')
        : sendRefusal(reply, result);
    });
    registered();
  });
}

function sendRefusal(reply: FastifyReply, result: ChatResult): FastifyReply {
  const { text } = result.kind === 'collected' ? { text: '' } : replyTo({ kind: 'help' }, result);
  // Ask for a retry, so that the message is not lost if an operator turns webhooks back on.
  if (result.kind === 'refused' && result.why === 'banned' && result.subject === RESTORED)
    return retryLater(
      reply,
      'Nothing was posted: the chat was restored from a backup, and its webhooks are still off.',
    );
  // The caller may have left the room, and must not learn its current name.
  if (result.kind === 'refused' && result.why === 'nobody-writes')
    return sendText(reply, 403, 'Nothing was posted: the room is archived.');
  const message = `Nothing was posted: ${withoutBrackets(text)}.`;
  if (result.kind !== 'refused' || result.why === 'hook-busy') return retryLater(reply, message);
  return sendText(reply, result.why === 'no-hook' ? 404 : 403, message);
}

const retryLater = (reply: FastifyReply, message: string): FastifyReply =>
  sendText(reply.header('retry-after', '1'), 503, `${message} Send it again.`);

const sendText = (reply: FastifyReply, status: number, text: string): FastifyReply =>
  reply
    .code(status)
    .type(status === 200 ? 'text/html' : 'text/plain; charset=utf-8')
    .send(text);

/** What the route needs of the node. */
export interface HookSource {
  /** Null while the cluster's rules version has no webhooks. */
  readonly views: () => Pick<OutsideViews, 'hasHook'> | null;
  /** Whether this node applies, within the timeout, everything acknowledged before the call. */
  readonly isCurrentWithin: (ms: number) => Promise<boolean>;
  readonly nodeCommands: Pick<NodeCommands, 'submit'>;
}

/** The longest text, in bytes of UTF-8. */
const MAX_BYTES = 8_000;
const ELLIPSIS = '…';
/** Larger forms are posted unparsed, because parsing many parts would block the node. */
const MAX_FORM_CHARACTERS = 32_000;
const MAX_FORM_PARTS = 100;

const [SPACE, QUOTE, PERCENT, PLUS, BACKSLASH, LETTER_U] = [0x20, 0x22, 0x25, 0x2b, 0x5c, 0x75];
/** The characters that JSON allows after a backslash, besides `u`. */
const ESCAPES = new Set(Buffer.from('"\\/bfnrt'));
const HEX = '0123456789abcdef';
const HEX_DIGITS = Array.from({ length: 256 }, (_, byte) => Number.parseInt(String.fromCharCode(byte), 16));
/** NaN if the byte is not a hex digit. */
const hexDigit = (byte = 0): number => HEX_DIGITS[byte] ?? NaN;

/**
 * Extracts the text of a posted body, or returns an empty string if it has none. The body is JSON in Slack's format, such JSON in the form field
 * `payload`, or plain text. The format is detected from the body, because `curl -d` labels any text as a form.
 * @param type the `Content-Type`.
 */
export function postedText(body: unknown, type = ''): string {
  let text = '';
  if (typeof body === 'string') text = textIn(payloadIn(body) ?? body, type);
  else if (isObject(body)) text = slackText(body, MAX_BYTES);
  // Bound the work before the exact cut. Twice the limit is enough, because a character takes at least a byte, and CRLF shrinks to one.
  const start = text.trim().slice(0, 2 * MAX_BYTES + 2);
  return truncate(start.replaceAll(/\r\n?/g, '\n'));
}

/** The form field `payload`, decoded in one pass. The other fields are not parsed. Null if the body is no such form. */
function payloadIn(body: string): string | null {
  const [, encoded] = /^(?:token=[^&]*&)?payload=([^&]*)/.exec(body) ?? [];
  if (encoded === undefined) return null;
  const bytes = Buffer.from(encoded);
  let length = 0;
  for (let at = 0; at < bytes.length; at += 1) {
    const byte = bytes[at] ?? 0;
    const unescaped = byte === PERCENT ? 16 * hexDigit(bytes[at + 1]) + hexDigit(bytes[at + 2]) : NaN;
    const isEscape = unescaped >= 0;
    if (isEscape) at += 2;
    bytes[length++] = isEscape ? unescaped : byte === PLUS ? SPACE : byte;
  }
  return bytes.toString('utf8', 0, length);
}

/** The content of a multipart form, as `curl -F payload=…` or `-F text=…` sends it. Any other body is returned as it is. */
export async function unwrapMultipart(body: string, type = ''): Promise<string> {
  if (!/^multipart\/form-data/i.test(type) || body.length > MAX_FORM_CHARACTERS) return body;
  const fields = await new Promise<readonly (readonly [string, string])[]>((resolve, reject) => {
    const found: [name: string, value: string][] = [];
    new Busboy({ headers: { 'content-type': type }, limits: { parts: MAX_FORM_PARTS, files: 0 } })
      .on('field', (name, value) => found.push([name, value]))
      .on('finish', () => resolve(found))
      .on('error', reject)
      .end(body);
  }).catch(() => null);
  if (fields === null) return body;
  return fields.find(([name]) => name === 'payload')?.[1] ?? fields.map(([, value]) => value).join('\n');
}

function textIn(body: string, type: string): string {
  const isJson = /^application\/(?:[\w.-]+\+)?json/i.test(type);
  if (!isJson && !/^\s*(?:\{|\[\s*\{)/.test(body)) return body;
  const message = parseLenientJson(body);
  // Plain text may begin with a brace, too.
  if (message === undefined) return body;
  if (!isObject(message)) return asText(message);
  return slackTexts(Array.isArray(message) ? message : [message], MAX_BYTES);
}

/** Parses JSON, or returns undefined. It tolerates raw line breaks and Windows paths in strings, which scripts often send. */
function parseLenientJson(text: string): unknown {
  try {
    return JSON.parse(repairJsonEscapes(text.trim()));
  } catch {
    return undefined;
  }
}

/** Escapes control characters and stray backslashes in the strings of a JSON text, in one pass over its bytes. Valid JSON stays as it is. */
function repairJsonEscapes(json: string): string {
  const bytes = Buffer.from(json);
  const out = Buffer.allocUnsafe(6 * bytes.length);
  let length = 0;
  let isInString = false;
  for (let at = 0; at < bytes.length; at += 1) {
    const byte = bytes[at] ?? 0;
    if (isInString && byte < SPACE) {
      length = out.writeUInt32BE(0x5c753030, length); // \u00
      out[length++] = HEX.charCodeAt(byte >> 4);
      out[length++] = HEX.charCodeAt(byte & 0xf);
      continue;
    }
    out[length++] = byte;
    if (byte === QUOTE) isInString = !isInString;
    else if (byte === BACKSLASH && isInString)
      out[length++] = beginsEscape(bytes, at) ? (bytes[++at] ?? 0) : BACKSLASH;
  }
  return out.toString('utf8', 0, length);
}

function beginsEscape(bytes: Buffer, at: number): boolean {
  if (bytes[at + 1] !== LETTER_U) return ESCAPES.has(bytes[at + 1] ?? 0);
  for (let digit = at + 2; digit < at + 6; digit += 1) if (Number.isNaN(hexDigit(bytes[digit]))) return false;
  return true;
}

/** Truncates a text to `MAX_BYTES`, with an ellipsis at the end. */
function truncate(text: string): string {
  const bytes = Buffer.from(text);
  if (bytes.length <= MAX_BYTES) return text;
  let end = MAX_BYTES - Buffer.byteLength(ELLIPSIS);
  // Don't cut inside a UTF-8 character.
  while (((bytes[end] ?? 0) & 0xc0) === 0x80) end -= 1;
  return `${bytes.toString('utf8', 0, end)}${ELLIPSIS}`;
}
