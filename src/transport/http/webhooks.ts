/*
 * Incoming webhooks, through which other programs post messages to a room. The secret code in the URL
 * identifies the webhook. The cluster stores only its hash, the `key`.
 */

import { setImmediate } from 'node:timers/promises';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { IntegrationViews } from '../../chat/views/integration-views.ts';
import { MAX_BURST, RESTORED } from '../../chat/state/settings-and-hooks.ts';
import { refused, type ChatResult } from '../../chat/state/result.ts';
import { replyTo } from '../../chat/protocol/replies.ts';
import { withoutBrackets } from '../../chat/text/read-replies.ts';
import { hookKeyOf } from '../pipe/secret-hashes.ts';
import { rateLimitKey } from '../pipe/rate-limits.ts';
import type { NodeCommands, TaskDone } from '../pipe/submissions.ts';
import type { ClientAddresses } from './http-gate.ts';
import { admits } from './admin/admin-guard.ts';
import { CATCH_UP_TIMEOUT_MS, withCallbackTimeout } from './timeouts.ts';
import { KeyedRateLimiter } from './http-limits.ts';
import { decodeBody, MAX_FIELDS, type BodyFault } from './webhook-forms.ts';
import { postedText } from './webhook-text.ts';

/** The body limit is high, because one body may carry the alerts of many machines. */
const MAX_BODY_BYTES = 256 * 1_024;
/**
 * Shorter than Alertmanager's timeout. Gitea gives up after 5 s and never retries, but its message is still
 * posted.
 */
const POST_TIMEOUT_MS = 6_000;
/** Larger bodies are queued, and only one of them is parsed per iteration of the event loop. */
const SMALL_BODY_BYTES = 2_000;
const HOOK_PATH = '/hooks/:code';

const BODY_FAULTS: Readonly<Record<BodyFault, readonly [status: number, message: string]>> = {
  'no-text': [400, 'There is no text in it. Send {"text": "…"}, or the text alone.'],
  'direct-message': [
    400,
    'Nothing was posted: a webhook cannot send a direct message. To post to its room, remove "channel".',
  ],
  'bad-form': [
    400,
    `Nothing was posted: the form is malformed, or has more than ${MAX_FIELDS} fields. Send {"text": "…"}.`,
  ],
  file: [
    415,
    'Nothing was posted: webhooks do not accept files. Send only text, such as a link to the file.',
  ],
};

/** A path that carries the code of a webhook. */
interface HookParams {
  readonly Params: { readonly code: string };
}

/**
 * Whether this is a webhook request. Those skip the `Host` and `Origin` checks, because senders may use any
 * name for this node, and a browser never adds the secret code by itself.
 */
export const isHookRequest = ({ routeOptions }: FastifyRequest): boolean => routeOptions.url === HOOK_PATH;

/**
 * `POST /hooks/CODE` posts to a webhook's room. Alertmanager and Grafana treat any response other than `ok`
 * with type `text/html` as an error. Alertmanager retries after a 5xx status, so temporary failures use one.
 */
export function addHookRoute(app: FastifyInstance, source: HookSource, addresses: ClientAddresses): void {
  // Per address, 20 wrong codes at once and then one per second.
  const wrongCodeLimiter = new KeyedRateLimiter(20, 1);
  // Per webhook, twice the chat's own limit. The chat refuses excess posts itself, but parsing them takes
  // time.
  const postLimiter = new KeyedRateLimiter(2 * MAX_BURST, 2);
  // A promise chain that gives each large body its own iteration of the event loop.
  let largeBodyQueue = Promise.resolve();

  /** Checks the code and the rate limits before the body is read. */
  async function authorize(
    request: FastifyRequest<HookParams>,
    reply: FastifyReply,
  ): Promise<FastifyReply | undefined> {
    const addressKey = rateLimitKey(addresses.of(request.raw));
    const nowMs = performance.now();
    if (wrongCodeLimiter.isLimited(addressKey, nowMs))
      return retryLater(reply, 'Too many wrong codes have come from this address.');
    const key = hookKeyOf(request.params.code);
    const isKnown = (): boolean => (source.views()?.hook(key) ?? null) !== null;
    // The webhook may have been created on another node a moment ago.
    if (!isKnown() && !(await source.isCurrentWithin(CATCH_UP_TIMEOUT_MS)))
      return retryLater(reply, 'Nothing was posted: the node could not reach the others.');
    if (!isKnown()) {
      wrongCodeLimiter.consume(addressKey, nowMs);
      return sendText(reply, 404, 'No webhook has this code.');
    }
    if (postLimiter.isLimited(key, nowMs)) return sendRefusal(reply, refused('hook-busy', '', MAX_BURST));
    postLimiter.consume(key, nowMs);
    return undefined;
  }

  void app.register((hooks, _options, registered) => {
    // Detect the format from the body, because scripts send malformed JSON and wrong content types.
    hooks.removeAllContentTypeParsers();
    hooks.addContentTypeParser('*', { parseAs: 'buffer' }, (_request, body, done) => done(null, body));
    const options = { ...admits('anyone'), bodyLimit: MAX_BODY_BYTES, onRequest: authorize };
    hooks.post<HookParams & { Body?: Buffer }>(HOOK_PATH, options, async (request, reply) => {
      const { body = Buffer.alloc(0), headers } = request;
      const type = headers['content-type'] ?? '';
      if (body.length > SMALL_BODY_BYTES) await (largeBodyQueue = largeBodyQueue.then(() => setImmediate()));
      const isAccount = (name: string): boolean => source.views()?.hasAccount(name) === true;
      const posted = postedText(await decodeBody(body, type), type, isAccount);
      if (posted.kind === 'refused') return sendText(reply, ...BODY_FAULTS[posted.why]);
      const { text } = posted;
      const key = hookKeyOf(request.params.code);
      const [outcome, result] = await withCallbackTimeout<Parameters<TaskDone>>(
        POST_TIMEOUT_MS,
        ['in-doubt'],
        (callback) =>
          source.nodeCommands.submit({ kind: 'post', key, text }, (...answer) => callback(answer)),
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

/** Responds to a post that the chat refused. Temporary refusals get a 503, so that the sender retries. */
function sendRefusal(reply: FastifyReply, result: ChatResult): FastifyReply {
  // `replyTo` needs a request, but the text of a refusal does not depend on it, so `help` is a placeholder.
  // `replyTo` has no text for a `collected` result (the contents of a mailbox).
  const { text } = result.kind === 'collected' ? { text: '' } : replyTo({ kind: 'help' }, result);
  // Ask for a retry, so that the message is not lost if an operator turns webhooks back on.
  if (result.kind === 'refused' && result.why === 'banned' && result.subject === RESTORED)
    return retryLater(
      reply,
      'Nothing was posted: the chat was restored from a backup, and its webhooks are still off.',
    );
  // The room is archived. The usual text would reveal its current name to a caller who may have left it.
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
  /** Read access to webhooks and accounts; null until the cluster is upgraded to a version with webhooks. */
  readonly views: () => Pick<IntegrationViews, 'hook' | 'hasAccount'> | null;
  /**
   * Waits until this node has applied everything acknowledged before the call. Resolves with false after
   * `ms`.
   */
  readonly isCurrentWithin: (ms: number) => Promise<boolean>;
  readonly nodeCommands: Pick<NodeCommands, 'submit'>;
}
