/*
 * The requests whose one turn grows with the chat, each with the limits that cap it. docs/testing.md has the
 * same list. The test checks that each entry is needed, and that its limits stop the growth.
 */

import type { ConversationLimits } from '../../../src/chat/state/conversation.ts';
import type { ChatLimits } from '../../../src/chat/state/records.ts';
import type { Trial } from './measure.ts';
import type { RequestName } from './requests.ts';

/** Values that a chat of size N already reaches. */
const LOW_CHAT_LIMITS = {
  mailboxMessages: 20,
  accounts: 30,
  storedMessages: 30,
} satisfies Partial<ChatLimits>;
const LOW_CONVERSATION_LIMITS = {
  rooms: 4,
  roomsOfAccount: 4,
  blocked: 4,
} satisfies Partial<ConversationLimits>;

type Limit = keyof typeof LOW_CHAT_LIMITS | keyof typeof LOW_CONVERSATION_LIMITS;

export interface Capped {
  readonly limits: readonly Limit[];
  readonly requests: readonly Exclude<RequestName, `query ${string}`>[];
}

/** Released rules, which must stay as they are. `administer` carries `operate ban`. */
const RULES: readonly Capped[] = [
  {
    // A session that begins or ends moves its undelivered messages, and its presence in each room.
    limits: ['mailboxMessages', 'roomsOfAccount'],
    requests: [
      'command create',
      'command login',
      'command attach',
      'command logout',
      'command end-sign-in',
      'command hello',
      'command hello-device',
      'command renew-password',
      'command operate ban',
      'command operate log-out',
      'command operate reset',
      'command administer',
    ],
  },
  // It visits the mailbox.
  { limits: ['mailboxMessages'], requests: ['command collect'] },
  // They visit the account's blocks.
  { limits: ['blocked'], requests: ['command block', 'command unblock'] },
  // They visit every account.
  { limits: ['accounts'], requests: ['command limit-chat', 'command rest', 'command bring-people'] },
  {
    // They scan an account's conversations, or a room's members. `clear` also removes undelivered messages.
    limits: ['accounts', 'rooms', 'mailboxMessages'],
    requests: ['command found', 'command leave', 'command unbring', 'command operate clear'],
  },
  {
    // They visit everything that the account has.
    limits: ['accounts', 'rooms', 'mailboxMessages', 'blocked'],
    requests: ['command delete', 'command operate delete', 'command depart'],
  },
  // It removes up to 64 lines from each of 256 conversations.
  { limits: ['accounts', 'rooms', 'storedMessages'], requests: ['command trim'] },
];

/**
 * From version 7 on, they scan one room's memberships for the removed user's invitations. From version 8 on,
 * they also rewrite that user's list of left rooms, which has at most 256. `roomMembers` also caps the
 * memberships.
 */
const WITHDRAWALS: Capped = { limits: ['accounts', 'rooms'], requests: ['command remove', 'command rank'] };

/** Views that need one consistent state, or whose callers cannot yield. */
const VIEWS: readonly Capped[] = [
  // They visit the mailbox, and all connections.
  { limits: ['mailboxMessages', 'accounts'], requests: ['view unreceived', 'view unreceivedLines'] },
  // It visits all push subscribers.
  { limits: ['accounts'], requests: ['view pushCandidates'] },
  {
    // They visit all rooms, the account's conversations, or the connections with news.
    limits: ['accounts', 'rooms'],
    requests: ['view roomCount', 'view roomNamesOf', 'view exportPage', 'view takeChangedConnections'],
  },
];

export const CAPPED: readonly Capped[] = [...RULES, WITHDRAWALS, ...VIEWS];

/** The options of a trial in which only these limits are in eve's way. */
export function withLimits(limits: readonly Limit[]): Pick<Trial, 'limits' | 'conversationLimits'> {
  const chosen = (low: object) =>
    Object.fromEntries(Object.entries(low).filter(([name]) => limits.includes(name as Limit)));
  return { limits: chosen(LOW_CHAT_LIMITS), conversationLimits: chosen(LOW_CONVERSATION_LIMITS) };
}
