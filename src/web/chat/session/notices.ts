/* Parses the notices that nodes push, and derives the state of the connection from the client's events. */

import { refusalIn, type Reason } from '../../../chat/text/refusals.ts';
import type { ClientStatus } from '../../../client/client-types.ts';
import { readReactions, type Reaction } from '../../../client/messages.ts';
import { say } from '../i18n/say.ts';
import type { ConnectionState, QueuePosition, Trouble } from '../model/chat-state.ts';
import { keyOf, refusalSentence } from '../model/conversation.ts';
import { NOT_REACHED } from './connection.ts';
import { ssoProviderName } from './page-parameters.ts';

/**
 * A parsed notice, which is a line starting with `!` that a node pushes to report a change (docs/protocol.md,
 * "Notices for devices").
 */
export type Notice =
  | { readonly kind: 'read' | 'received'; readonly conversation: string; readonly id: number }
  | { readonly kind: 'presence'; readonly name: string; readonly now: 'online' | 'offline' }
  | { readonly kind: 'profile'; readonly name: string }
  | { readonly kind: 'activity' | 'activity-marks'; readonly text: string }
  | { readonly kind: 'rules'; readonly version: number }
  | { readonly kind: 'pins'; readonly conversation: string }
  | {
      readonly kind: 'reactions';
      readonly conversation: string;
      readonly id: number;
      readonly reactions: readonly Reaction[];
    }
  | { readonly kind: 'gap' | 'changed' | 'nodes' | 'other' }
  | ({ readonly kind: 'queue' } & QueuePosition)
  | { readonly kind: 'logged-out'; readonly why: string };

/** The translation key for each reason in a `!logged-out` notice. */
const LOGOUT_REASONS = {
  deleted: 'accountDeleted',
  password: 'passwordChanged',
  operator: 'operatorSignedOut',
} as const;

export function readNotice(name: string, text: string): Notice {
  switch (name) {
    case 'read':
    case 'received': {
      const [conversation = '', id = ''] = text.split('|');
      return { kind: name, conversation, id: Number(id) };
    }
    case 'online':
    case 'offline':
      return { kind: 'presence', name: text, now: name };
    case 'profile':
      return { kind: 'profile', name: text };
    case 'activity':
    case 'activity-marks':
      return { kind: name, text };
    case 'rules':
      return { kind: 'rules', version: Number(text) };
    case 'pins':
      return { kind: 'pins', conversation: text.split('|', 1)[0] ?? '' };
    case 'reactions': {
      const [conversation = '', id = ''] = text.split('|', 2);
      const reactions = readReactions(text.slice(conversation.length + id.length + 2));
      return { kind: 'reactions', conversation, id: Number(id), reactions };
    }
    case 'gap':
    case 'changed':
    case 'nodes':
      return { kind: name };
    case 'place': {
      // `!place` reports the position in the login queue.
      const [position = '', seconds = ''] = text.split('|');
      return { kind: 'queue', position: Number(position), seconds: Number(seconds) };
    }
    case 'logged-out':
      return {
        kind: 'logged-out',
        why:
          text === 'lapsed'
            ? say('ssoExpired', { name: ssoProviderName() ?? '' })
            : say(LOGOUT_REASONS[text as keyof typeof LOGOUT_REASONS] ?? 'signedOut'),
      };
    default:
      return { kind: 'other' };
  }
}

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
      return { kind: 'moving', from: status.node.id };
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
