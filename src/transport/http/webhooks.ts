import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { OutsideViews } from '../../chat/views/outside-views.ts';
import { MAX_AT_ONCE, RESTORED } from '../../chat/state/settings-and-hooks.ts';
import { refused as refuse, type ChatResult } from '../../chat/state/result.ts';
import { replyTo } from '../../chat/pipe/replies.ts';
import { hookKeyOf } from '../pipe/client-identity.ts';
import { placeOf } from '../pipe/rate-limits.ts';
import type { NodeCommands, TaskDone } from '../pipe/submissions.ts';
import type { ClientAddresses } from './http-gate.ts';
import { admits } from './admin-guard.ts';
import { CURRENT_WITHIN_MS, answerWithin } from './admin-answers.ts';
import { Paces } from './http-limits.ts';
import { isObject, said, slackText } from './slack-text.ts';

/** Alerts of many machines may come in one body. */
const MAX_BODY_BYTES = 256 * 1_024;
/** Alertmanager waits longer. Gitea waits for 5 s and repeats nothing, but what it has sent is posted all the same. */
const ANSWER_WITHIN_MS = 6_000;
const URL = '/hooks/:code';

/** A path that carries the code of a webhook. */
interface Coded {
  readonly Params: { readonly code: string };
}

/** Webhooks skip the checks of `Host` and `Origin`: programs elsewhere may know this node by any name, and browsers do not add the code by themselves. */
export const isHookRequest = ({ routeOptions }: FastifyRequest): boolean => routeOptions.url === URL;

/**
 * `POST /hooks/CODE` posts into the room of a webhook. Alertmanager and Grafana treat every answer but `ok` as `text/html` as an error. Alertmanager repeats what was
 * answered with a status of 500 or above, so temporary failures use one of these.
 */
export function addHookRoute(app: FastifyInstance, source: HookSource, addresses: ClientAddresses): void {
  const wrongCodes = new Paces(20, 1);
  // Twice what the chat takes: it refuses the others itself, but reading them takes time.
  const posts = new Paces(2 * MAX_AT_ONCE, 2);

  /** Before the body is read. */
  async function judge(
    request: FastifyRequest<Coded>,
    reply: FastifyReply,
  ): Promise<FastifyReply | undefined> {
    const place = placeOf(addresses.of(request.raw));
    const nowMs = performance.now();
    if (wrongCodes.isTooFast(place, nowMs))
      return later(reply, 'Too many wrong codes have come from this address.');
    const key = hookKeyOf(request.params.code);
    const isKnown = (): boolean => source.views()?.hasHook(key) === true;
    // It may have been made on another node a moment ago.
    if (!isKnown() && !(await source.isCurrentWithin(CURRENT_WITHIN_MS)))
      return later(reply, 'Nothing was posted: the node could not reach the others.');
    if (!isKnown()) {
      wrongCodes.note(place, nowMs);
      return say(reply, 404, 'No webhook has this code.');
    }
    if (posts.isTooFast(key, nowMs)) return refused(reply, refuse('hook-busy', '', MAX_AT_ONCE));
    posts.note(key, nowMs);
    return undefined;
  }

  void app.register((hooks, _options, registered) => {
    // What a body is shows in it. Scripts write JSON that no parser takes, and call it what they like.
    hooks.removeAllContentTypeParsers();
    hooks.addContentTypeParser('*', { parseAs: 'string' }, (_request, body, done) => done(null, body));
    const options = { ...admits('anyone'), bodyLimit: MAX_BODY_BYTES, onRequest: judge };
    hooks.post<Coded & { Body?: string }>(URL, options, async (request, reply) => {
      const { body = '', headers } = request;
      const type = headers['content-type'];
      const text = postedText(await withoutParts(body, type), type);
      if (text === '')
        return say(reply, 400, 'There is no text in it. Send {"text": "…"}, or the text alone.');
      const key = hookKeyOf(request.params.code);
      const [outcome, result] = await answerWithin<Parameters<TaskDone>>(
        ANSWER_WITHIN_MS,
        ['in-doubt'],
        (answered) =>
          source.nodeCommands.submit({ kind: 'post', key, text }, (...answer) => answered(answer)),
      );
      if (outcome === 'refused')
        return later(reply, 'Nothing was posted: the node could not reach the others.');
      if (outcome === 'in-doubt') return later(reply, 'It is not known whether this was posted.');
      return result === undefined || result.kind === 'done' ? say(reply, 200, 'ok') : refused(reply, result);
    });
    registered();
  });
}

function refused(reply: FastifyReply, result: ChatResult): FastifyReply {
  const { text } = result.kind === 'collected' ? { text: '' } : replyTo({ kind: 'help' }, result);
  // Whoever repeats it loses nothing once an operator has decided.
  if (result.kind === 'refused' && result.why === 'banned' && result.subject === RESTORED)
    return later(
      reply,
      'Nothing was posted: the chat was restored from a backup, and its webhooks are still off.',
    );
  // The caller may have left the room, and must not learn its current name.
  if (result.kind === 'refused' && result.why === 'nobody-writes')
    return say(reply, 403, 'Nothing was posted: the room is archived.');
  const why = `Nothing was posted: ${text.replace(/^\[(.*)\]$/su, '$1')}.`;
  if (result.kind !== 'refused' || result.why === 'hook-busy') return later(reply, why);
  return say(reply, result.why === 'no-hook' ? 404 : 403, why);
}

const later = (reply: FastifyReply, why: string): FastifyReply =>
  say(reply.header('retry-after', '1'), 503, `${why} Send it again.`);

const say = (reply: FastifyReply, status: number, text: string): FastifyReply =>
  reply
    .code(status)
    .type(status === 200 ? 'text/html' : 'text/plain; charset=utf-8')
    .send(text);

/** What the route needs of the node. */
export interface HookSource {
  /** Null as long as the rules in force know no webhooks. */
  readonly views: () => Pick<OutsideViews, 'hasHook'> | null;
  /** Whether this node is known, within so long, to have applied all that was answered before the call. */
  readonly isCurrentWithin: (ms: number) => Promise<boolean>;
  readonly nodeCommands: Pick<NodeCommands, 'submit'>;
}

/** The longest text, in bytes of UTF-8. */
const MAX_BYTES = 8_000;
const CUT = '…';
/** Larger forms are posted as they came: to unpack many parts would keep the node busy. */
const MAX_FORM_CHARACTERS = 32_000;

/**
 * The text of a posted body: JSON as for Slack, the same in a form field `payload`, or plain text. `curl -d` labels any text as a form, so the format is
 * recognized by the body. Empty: there is no text.
 * @param type the `Content-Type`.
 */
export function postedText(body: unknown, type = ''): string {
  let text = '';
  if (typeof body === 'string') text = textIn(payloadIn(body) ?? body, type);
  else if (isObject(body)) text = slackText(body, MAX_BYTES);
  return cut(text.replaceAll(/\r\n?/g, '\n').trim());
}

const payloadIn = (body: string): string | null =>
  /^(?:token=[^&]*&)?payload=/.test(body) ? new URLSearchParams(body).get('payload') : null;

/** What is in a form with parts, as `curl -F payload=…` or `-F text=…` sends it. Any other body stays as it is. */
export async function withoutParts(body: string, type = ''): Promise<string> {
  if (!/^multipart\/form-data/i.test(type) || body.length > MAX_FORM_CHARACTERS) return body;
  try {
    const form = await new Response(body, { headers: { 'content-type': type } }).formData();
    const payload = form.get('payload');
    const texts = [...form.values()].filter((it) => typeof it === 'string');
    return typeof payload === 'string' ? payload : texts.join('\n');
  } catch {
    return body;
  }
}

function textIn(body: string, type: string): string {
  const isJson = /^application\/(?:[\w.-]+\+)?json/i.test(type);
  if (!isJson && !/^\s*(?:\{|\[\s*\{)/.test(body)) return body;
  const message = valueIn(body);
  // Plain text may begin with a brace, too.
  if (message === undefined) return body;
  if (!isObject(message)) return said(message);
  const messages = [message].flat().filter(isObject);
  return messages.map((one) => slackText(one, MAX_BYTES)).join('\n');
}

function valueIn(text: string): unknown {
  for (const written of [text, escaped(text)])
    try {
      return JSON.parse(written.trim());
    } catch {
      // Scripts put texts of several lines between the quotes, and paths of Windows.
    }
  return undefined;
}

/** JSON whose texts contain line breaks and single backslashes as they are. */
function escaped(json: string): string {
  let isText = false;
  return json.replace(
    /\\(?:["\\/bfnrt]|u[0-9a-f]{4})|"|(\\|\p{Cc}+)/giu,
    (signs, broken: string | undefined) => {
      if (signs === '"') isText = !isText;
      return broken !== undefined && isText ? JSON.stringify(broken).slice(1, -1) : signs;
    },
  );
}

function cut(text: string): string {
  const bytes = Buffer.from(text);
  if (bytes.length <= MAX_BYTES) return text;
  let end = MAX_BYTES - Buffer.byteLength(CUT);
  // Not within a character.
  while (((bytes[end] ?? 0) & 0xc0) === 0x80) end -= 1;
  return `${bytes.toString('utf8', 0, end)}${CUT}`;
}
