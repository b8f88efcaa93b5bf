/* Finds out what a step has done to the chat, and in which conversations. */

import type { CommandBody } from '../../../../src/chat/commands/index.ts';
import type { AccountIndex } from '../../../../src/chat/ids.ts';
import type { ChatResult } from '../../../../src/chat/state/result.ts';
import type { Applied } from '../twin.ts';
import { isMember, type Conversation, type Conversations, type Outline } from './conversations.ts';

const SUCCESSES: ReadonlySet<ChatResult['kind']> = new Set([
  'done',
  'sent',
  'ordered',
  'created',
  'deleted',
  'noted',
  'logged-in',
]);

/** Commands that nodes and clients send by themselves, during any step. */
const AUTOMATIC: ReadonlySet<CommandBody['kind']> = new Set([
  'clock',
  'trim',
  'delivered',
  'login',
  'attach',
  'log-in-app',
]);

/** Commands whose effects concern only their sender. */
const PERSONAL: ReadonlySet<CommandBody['kind']> = new Set([
  'read',
  'unread',
  'activity-read',
  'thread-read',
  'close',
  'mute',
  'follow',
  'notify',
  'star',
  'push',
  'unpush',
]);

/** Whether the command has succeeded, and may matter to somebody other than its sender. */
export function isEffective({ body, result }: Applied): boolean {
  if (!SUCCESSES.has(result.kind) || AUTOMATIC.has(body.kind) || PERSONAL.has(body.kind)) return false;

  // A setting that has the value already adds no line.
  return !(body.kind === 'room' && result.kind === 'done' && result.id === 0);
}

/** The conversations that a successful command names, directly or through one of their messages. */
export function conversationsNamedBy({ body, result }: Applied, all: Conversations): readonly Conversation[] {
  // A user's display name or status may look like the name of a room.
  if (body.kind === 'profile') return [];

  const found: (Conversation | undefined)[] = [];
  const visit = (value: unknown, field: string): void => {
    if (typeof value === 'object' && value !== null)
      for (const [key, inner] of Object.entries(value)) visit(inner, key);
    else if (typeof value === 'string' && value.startsWith('#')) found.push(all.withName(value));
    else if (typeof value === 'number' && field === 'conversation') found.push(all.at(value));
    else if (typeof value === 'number' && (field === 'message' || field === 'id'))
      found.push(all.withMessage(value));
  };
  visit([body, result], '');
  return found.filter((it) => it !== undefined);
}

/**
 * Whether the sender has no part in the conversation: it is no member before or after its step, and has not
 * changed its own status, as by declining an invitation.
 */
export function isOutsider(sender: AccountIndex, before: Outline, after: Outline): boolean {
  return !isMember(after, sender) && before.statuses[sender]?.kind === after.statuses[sender]?.kind;
}
