/* Derives the page's state of the connection from the client's events and notices. */

import { refusalIn, type Reason } from '../../../chat/text/refusals.ts';
import type { ClientStatus } from '../../../client/client-types.ts';
import { say } from '../i18n/say.ts';
import type { ConnectionState, Trouble } from '../model/chat-state.ts';
import { keyOf, refusalSentence } from '../model/conversation.ts';
import { NOT_REACHED } from './connection.ts';
import { ssoProviderName } from './page-parameters.ts';

/** The translation key for each reason in a `!logged-out` notice. */
const LOGOUT_REASONS = {
  deleted: 'accountDeleted',
  password: 'passwordChanged',
  operator: 'operatorSignedOut',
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
 * anything.
 */
export function connectionAfter(connection: ConnectionState, status: ClientStatus): ConnectionState {
  switch (status.kind) {
    case 'connecting':
    case 'resting':
      return connection;
    case 'connected':
      return { kind: 'connected', node: status.node.id };
    case 'lost':
      // A node that still responds has lost its leader, and the connection to it was fine.
      if (status.isUp === true) return { kind: 'held', node: status.node.id, trouble: { kind: 'electing' } };
      return { kind: 'moving' };
    case 'waiting':
      // `NOT_REACHED` means that no node was reached. Any other reason comes from a node.
      return status.why.endsWith(NOT_REACHED)
        ? { kind: 'alone' }
        : { kind: 'held', node: '', trouble: troubleOf('unavailable', status.why) };
    case 'held':
      return {
        kind: 'held',
        node: 'node' in connection ? connection.node : '',
        trouble: troubleOf(status.code, status.text),
      };
    case 'stopped':
      return { kind: 'stopped', why: status.why };
    default:
      return status satisfies never;
  }
}

/** Refusals that mean that the servers are overloaded. The page retries the command automatically. */
const OVERLOADS: ReadonlySet<Reason | undefined> = new Set([
  'passwords-busy',
  'guessed-too-often',
  'too-many-commands',
] as const);

/** Classifies a temporary refusal. @param text the reply of a node that could not carry out a command. */
export function troubleOf(code: string, text: string): Trouble {
  const reason = refusalIn(text)?.reason;
  if (reason === 'no-leader' || reason === 'no-majority') return { kind: 'too-few' };
  if (reason === 'disks-full') return { kind: 'other', why: refusalSentence(text) };
  if (code === 'busy' || OVERLOADS.has(reason))
    return { kind: 'other', why: `${refusalSentence(text)} ${say('tryingAgain')}` };
  return { kind: 'electing' };
}
