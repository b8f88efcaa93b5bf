/* The reasons for which a request with a webhook's code fails, and their form in each of the three APIs. */

import type { FastifyInstance, FastifyReply } from 'fastify';
import { replyTo } from '../../chat/protocol/replies.ts';
import type { ChatResult } from '../../chat/state/result.ts';
import { RESTORED } from '../../chat/state/settings-and-hooks.ts';
import { withoutBrackets } from '../../chat/text/read-replies.ts';
import { refuseOnException } from '../http/route-exceptions.ts';

/**
 * For each fault: the status on `/hooks/`, the status in Mattermost's API, Slack's `error`, and Mattermost's
 * `id`. Alertmanager retries only after a 5xx status, so `/hooks/` never answers 429.
 */
const FAULTS = {
  'no-token': [404, 401, 'not_authed', 'api.context.session_expired.app_error'],
  'unknown-code': [404, 401, 'invalid_auth', 'api.context.session_expired.app_error'],
  banned: [403, 403, 'account_inactive', 'api.context.permissions.app_error'],
  archived: [403, 403, 'is_archived', 'api.post.create_post.can_not_post_to_deleted.error'],
  'no-channel': [400, 404, 'channel_not_found', 'app.channel.get_by_name.missing.app_error'],
  'no-room': [400, 404, 'channel_not_found', 'channel_not_found'],
  'no-thread': [400, 400, 'thread_not_found', 'api.post.create_post.root_id.app_error'],
  'no-post': [404, 404, 'message_not_found', 'app.post.get.app_error'],
  'no-upload': [400, 400, 'file_not_found', 'app.file_info.get.app_error'],
  'no-text': [400, 400, 'no_text', 'api.context.invalid_body_param.app_error'],
  invalid: [400, 400, 'invalid_arguments', 'api.context.invalid_body_param.app_error'],
  'text-too-large': [413, 413, 'msg_too_long', 'api.context.request_body_too_large.app_error'],
  'file-too-large': [413, 413, 'file_upload_size_restricted', 'api.file.upload_file.too_large.app_error'],
  full: [507, 507, 'storage_limit_reached', 'api.file.upload_file.storage.app_error'],
  'no-files': [415, 501, 'file_uploads_disabled', 'api.file.attachments.disabled.app_error'],
  unsupported: [404, 501, 'unknown_method', 'api.context.not_implemented.app_error'],
  bug: [400, 400, 'internal_error', 'api.context.invalid_body_param.app_error'],
  'rate-limited': [503, 429, 'ratelimited', 'api.context.rate_limited.app_error'],
  unavailable: [503, 503, 'service_unavailable', 'api.context.server_busy.app_error'],
} as const;

export type HookFault = keyof typeof FAULTS;

export class HookError extends Error {
  override readonly name = 'HookError';
  readonly fault: HookFault;
  readonly hookStatus: number;
  readonly apiStatus: number;
  readonly slackError: string;
  readonly mattermostId: string;
  /** Whether the same request can succeed later. */
  readonly isTemporary: boolean;

  constructor(fault: HookFault, message: string) {
    const isTemporary = fault === 'rate-limited' || fault === 'unavailable';
    super(isTemporary ? `${message} Send it again.` : message);
    [this.hookStatus, this.apiStatus, this.slackError, this.mattermostId] = FAULTS[fault];
    this.fault = fault;
    this.isTemporary = isTemporary;
  }
}

export const unreachable = (): HookError =>
  new HookError('unavailable', 'Nothing was posted: the node could not reach the others.');

/**
 * Responds to each `HookError` of these routes with `respond`. An unexpected exception becomes the fault
 * `bug`, unless a post was already submitted.
 */
export function onHookError(
  routes: FastifyInstance,
  respond: (error: HookError, reply: FastifyReply) => FastifyReply,
): void {
  routes.addHook('onRequest', (request, _reply, done) => {
    refuseOnException(request, (reply, message) => void respond(new HookError('bug', message), reply));
    done();
  });

  routes.setErrorHandler(async (error, _request, reply) => {
    if (!(error instanceof HookError)) throw error;
    return respond(error, error.isTemporary ? reply.header('retry-after', '1') : reply);
  });
}

/**
 * The chat's refusals that have a fault of their own. Any other, such as for a room that was just removed,
 * counts as `unavailable`, because a retry can work.
 */
const FAULT_BY_REFUSAL: Readonly<Record<string, HookFault>> = {
  'no-hook': 'unknown-code',
  banned: 'banned',
  'hook-busy': 'rate-limited',
  'file-too-large': 'file-too-large',
  'no-upload': 'no-upload',
  'chat-full': 'full',
  'allowance-used': 'full',
  'file-space-full': 'full',
  'file-allowance-used': 'full',
  'own-files-full': 'full',
};

/** The error for a post that the chat refused. */
export function refusalError(result: ChatResult): HookError {
  const why = result.kind === 'refused' ? result.why : '';

  // A restore turns webhooks off by banning their bots. Ask for a retry, so that the message is not lost if
  // an operator turns them back on.
  if (result.kind === 'refused' && why === 'banned' && result.subject === RESTORED)
    return new HookError(
      'unavailable',
      'Nothing was posted: the chat was restored from a backup, and its webhooks are still off.',
    );

  if (why === 'nobody-writes') return new HookError('archived', 'Nothing was posted: the room is archived.');

  // `replyTo` needs a request, but the text of a refusal does not depend on it, so `help` is a placeholder.
  // `replyTo` has no text for a `collected` result (the contents of a mailbox).
  const { text } = result.kind === 'collected' ? { text: '' } : replyTo({ kind: 'help' }, result);
  return new HookError(
    FAULT_BY_REFUSAL[why] ?? 'unavailable',
    `Nothing was posted: ${withoutBrackets(text)}.`,
  );
}
