import type { FastifyReply } from 'fastify';
import { replyTo } from '../../../chat/protocol/replies.ts';
import type { ChatResult } from '../../../chat/state/result.ts';
import { withoutBrackets } from '../../../chat/text/read-replies.ts';
import { ADMIN_TIMEOUT_MS } from '../timeouts.ts';

/**
 * The response to an admin request that changes something. `message` is for people. Programs use the status
 * and `code`.
 */
export type AdminReply =
  /** 200 */
  | { readonly code: 'done'; readonly message: string }
  /**
   * 409: nothing was changed, and the message gives the reason. With `notYet`, a removal waits for files to
   * be copied, and can be requested again. With `needsUpgrade`, the message advises `conclave upgrade`.
   * That field is for `starting-node.ts`, which removes it.
   */
  | {
      readonly code: 'refused';
      readonly message: string;
      readonly notYet?: true;
      readonly needsUpgrade?: true;
    }
  /** 307: a redirect to the leader. */
  | { readonly code: 'not-leader'; readonly message: string; readonly leader: string; readonly http: string }
  /** 503: there is no leader, and nothing was changed. */
  | { readonly code: 'no-leader'; readonly message: string }
  /** 504: not confirmed, but the change may still take effect. */
  | { readonly code: 'unknown'; readonly message: string }
  /** 403: the caller is not an operator, or is a web page. */
  | { readonly code: 'not-allowed'; readonly message: string }
  /** 400 */
  | { readonly code: 'bad-request'; readonly message: string };

const STATUS: Readonly<Record<AdminReply['code'], number>> = {
  done: 200,
  refused: 409,
  'not-leader': 307,
  'no-leader': 503,
  unknown: 504,
  'not-allowed': 403,
  'bad-request': 400,
};

/** The reply to a request that timed out, and may still take effect. */
export const OUTCOME_UNKNOWN: AdminReply = {
  code: 'unknown',
  message: `Timed out: no majority confirmed this within ${ADMIN_TIMEOUT_MS / 1_000} s. It may still take effect, so check before you retry.`,
};

export const NODE_BEHIND: AdminReply = {
  code: 'no-leader',
  message: 'This node cannot reach a majority, so its data may be out of date. Try again in a moment.',
};

export const NO_MAJORITY: AdminReply = {
  code: 'refused',
  message:
    'Nothing was done: the node could not reach a majority that has free disk space. To see why: npx --no conclave status',
};

/**
 * Converts the result of a command that the chat refused to an admin reply. It reuses the text that a chat
 * client would get, without the brackets that enclose that text in the client protocol.
 */
export function refusalOf(result: ChatResult): AdminReply {
  // `replyTo` needs a request, but the text of a refusal does not depend on it, so `help` is a placeholder.
  // `replyTo` has no text for a `collected` result (the contents of a mailbox).
  const { text } = result.kind === 'collected' ? { text: result.kind } : replyTo({ kind: 'help' }, result);
  const plain = withoutBrackets(text);
  return { code: 'refused', message: `Nothing was done: ${plain}.` };
}

/** Sends the reply with its HTTP status. */
export function send(reply: FastifyReply, answer: AdminReply): void {
  if (answer.code === 'not-leader') reply.header('location', `http://${answer.http}${reply.request.url}`);
  void reply.code(STATUS[answer.code]).send(answer);
}
