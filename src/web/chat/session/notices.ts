/* Derives the page's state of the connection from the client's events and notices. */

import { refusalIn } from '../../../chat/text/refusals.ts';
import type { ClientStatus } from '../../../client/client-types.ts';
import { say } from '../i18n/say.ts';
import type { ConnectionState, Trouble } from '../model/chat-state.ts';
import { keyOf, refusalSentence } from '../model/conversation.ts';
import { ssoProviderName } from './page-parameters.ts';

/** The translation key for each reason in a `!logged-out` notice. */
const LOGOUT_REASONS = {
  deleted: 'accountDeleted',
  password: 'passwordChanged',
  operator: 'operatorSignedOut',
  'signed-out': 'signedOutElsewhere',
  'too-old': 'loginExpired',
  'second-factor': 'factorNeededNow',
  // Only the page itself gives this reason.
  copied: 'loginCopied',
} as const;

/** The sentence that explains a `!logged-out` notice. */
export const logoutSentence = (reason: string): string =>
  reason === 'lapsed'
    ? say('ssoExpired', { name: ssoProviderName() ?? '' })
    : say(LOGOUT_REASONS[reason as keyof typeof LOGOUT_REASONS] ?? 'signedOut');

/** Returns the online users after an `!online` or `!offline` notice. */
export function withPresence(
  online: ReadonlyMap<string, string>,
  name: string,
  presence: 'online' | 'offline',
): ReadonlyMap<string, string> {
  const changed = new Map(online);
  if (presence === 'online') changed.set(keyOf(name), name);
  else changed.delete(keyOf(name));
  return changed;
}

/**
 * Returns the state of the connection after the client reports a new status. `moving` means that the page is
 * switching to another node, `alone` that it reaches none, and `held` that a node is reached but cannot save
 * anything. Only a node's own reply leads to `held`, because silence may be the fault of the link.
 */
export function connectionAfter(connection: ConnectionState, status: ClientStatus): ConnectionState {
  switch (status.kind) {
    case 'connecting':
    case 'resting':
      return connection;
    case 'connected':
      return { kind: 'connected', node: status.node.id };
    case 'lost':
      return status.isUp === true ? heldBy(connection, 'unavailable', status.why) : { kind: 'moving' };
    case 'waiting':
      return status.refusal === undefined
        ? { kind: 'alone' }
        : heldBy(connection, 'unavailable', status.refusal);
    case 'held':
      return heldBy(connection, status.code, status.text);
    case 'stopped':
      return { kind: 'stopped', why: status.why };
    default:
      return status satisfies never;
  }
}

/** Returns the state of the connection after a node's temporary refusal. */
function heldBy(connection: ConnectionState, code: string, text: string): ConnectionState {
  const trouble = troubleOf(code, text);

  // A node gives the cause for one command, and refuses those behind it without repeating that cause.
  if (trouble.kind === 'unavailable' && connection.kind === 'held') return connection;
  return { kind: 'held', node: 'node' in connection ? connection.node : '', trouble };
}

/** Classifies a temporary refusal. @param text the reply of a node that could not carry out a command. */
export function troubleOf(code: string, text: string): Trouble {
  const reason = refusalIn(text)?.reason;
  if (reason === 'cut-off') return { kind: 'electing' };
  if (reason === 'no-leader' || reason === 'no-majority') return { kind: 'too-few' };
  if (reason === 'disks-full') return { kind: 'other', why: refusalSentence(text), isFailure: true };
  if (reason === undefined && code !== 'busy') return { kind: 'unavailable' };
  return { kind: 'other', why: `${refusalSentence(text)} ${say('tryingAgain')}` };
}
