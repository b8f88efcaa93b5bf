/* Human-readable reasons why a command was not executed, or why its outcome is unknown. */

import type { OrderedLog, SubmitAnswer } from '../../base/ordered-log.ts';
import { refusalText } from '../../chat/text/refusals.ts';

export const NODE_CUT_OFF = refusalText('cut-off');
export const CATCHING_UP = 'this node has just started and is still catching up, try another one';
export const STILL_STARTING = 'the cluster is still starting, try again in a moment';
export const NOT_A_MEMBER = 'this node does not belong to the cluster, try another one';
export const RESULT_SKIPPED_BY_SNAPSHOT =
  'this node caught up by a snapshot and did not see what became of it';
export const SENT_BEFORE = 'it was sent before, and its outcome is not known yet';
export const EARLIER_COMMAND_TIMED_OUT =
  'a command before it was not carried out in time, send them again in their order';
export const PASSWORDS_BUSY = refusalText('passwords-busy');
export const PASSWORD_SLOW = refusalText('password-slow');
export const guessedTooOften = (waitMs: number): string =>
  refusalText('guessed-too-often', { limit: Math.ceil(waitMs / 1_000) });
export const EVICTED =
  'all places are taken, and somebody else got yours because you have not logged in, connect again to go on';
export const NO_PROXY_HEADER =
  'this address is that of a trusted proxy, which must begin with the PROXY protocol';
export const notEncrypted = (tlsAdvice: string): string => `this port is not encrypted, ${tlsAdvice}`;
export const tooManyAccounts = (limit: number): string => refusalText('too-many-accounts', { limit });
export const HIT_A_BUG = 'this request hit a bug in Conclave, ask an operator to report it';
export const SHUTTING_DOWN = 'this node is shutting down';

/** Why a command timed out. */
export const noAnswerIn = (timeoutMs: number, log: OrderedLog): string =>
  refusalText(log.leader() === null ? 'no-leader' : 'no-majority', { limit: timeoutMs / 1_000 });

export const answerTookTooLong = (timeoutMs: number): string =>
  refusalText('lookup-slow', { limit: timeoutMs / 1_000 });

export const listTookTooLong = (timeoutMs: number): string =>
  refusalText('list-slow', { limit: timeoutMs / 1_000 });

/** Why the log did not accept a command. */
export const refusedBecause = (answer: Extract<SubmitAnswer, { kind: 'refused' }>): string => {
  switch (answer.reason) {
    case 'full':
      return refusalText('too-many-commands');
    case 'stopping':
      return SHUTTING_DOWN;
    case 'no-room':
      return refusalText('disks-full');
    default:
      return answer.reason satisfies never;
  }
};
