/*
 * Four commands with which an operator changes the cluster's limits: `configure` for conversations,
 * `limitFiles` for files, `limitChat` for memory, messages, accounts and mailboxes, and `chooseWhenFull`.
 */

import { MIB } from '../../../base/units.ts';
import { defineInternalCommand, refuse } from '../../rules/command.ts';
import { conversationLimits } from '../../state/conversation.ts';
import { optional, whole } from '../../schema/field.ts';
import type { ChatState } from '../../state/chat-state.ts';
import type { ChatLimits } from '../../state/records.ts';
import { MAX_EXEMPT_FACTOR } from '../../state/retention.ts';
import { refusesWhenFull, whenFull } from '../../state/when-full.ts';
import { VERSION_WITH } from '../../version-table.ts';

/** The highest value that an operator can give each limit, under the name that `conclave limits` uses. */
export const MAX_LIMITS = {
  rooms: 100_000,
  roomMembers: 10_000,
  roomsOfAccount: 10_000,
  blocked: 10_000,
  historyLines: 50_000_000,
  historyDays: 36_500,
  fileMB: 100_000,
  filesMB: 100_000_000,
  filesOfSenderMB: 100_000_000,
  memoryMB: 1_000_000,
  storedMessages: 50_000_000,
  accounts: 10_000_000,
  mailboxMessages: 1_000_000,
} as const;

/** Sets the limits of conversations, for an operator. */
export const configure = defineInternalCommand('configure', {
  code: 25,
  fields: { limits: conversationLimits },
  sender: 'node',
  sinceVersion: VERSION_WITH.conversations,
  decide: (_state, _node, { limits }) => ({
    result: { kind: 'noted' },
    changes: [{ kind: 'setConversationLimits', limits }],
  }),
});

/**
 * Sets the limits of files, in bytes: `file` for one file, `inAll` for all files, and `ofSender` for all
 * files of one sender.
 */
export const limitFiles = defineInternalCommand('limit-files', {
  code: 47,
  fields: { file: whole, inAll: whole, ofSender: whole },
  sender: 'node',
  sinceVersion: VERSION_WITH.files,
  decide: (_state, _node, { file, inAll, ofSender }) => ({
    result: { kind: 'noted' },
    changes: [{ kind: 'setFileLimits', limits: { file, inAll, ofSender } }],
  }),
});

/** Chooses whether a full chat refuses new data or deletes its oldest. */
export const chooseWhenFull = defineInternalCommand('when-full', {
  code: 103,
  fields: { mode: whenFull },
  sender: 'node',
  sinceVersion: VERSION_WITH.whenFull,
  decide: (_state, _node, { mode }) => ({
    result: { kind: 'noted' },
    changes: [{ kind: 'setWhenFull', mode }],
  }),
});

/**
 * The lowest limit that the state fits into without a deletion. It can differ from the present usage, because
 * the amount of text that is exempt from the limit is a multiple of it.
 */
function smallestMemoryLimit(state: ChatState): number {
  const bytes = state.bytes - state.connectionBytes;
  return Math.max(bytes - state.conversations.history.lineBytes, bytes / (1 + MAX_EXEMPT_FACTOR));
}

/** The current usage for each limit. */
export const USAGE_BY_LIMIT = {
  memoryMB: (state: ChatState): number =>
    Math.ceil((refusesWhenFull(state) ? smallestMemoryLimit(state) : state.limitedBytes) / MIB),
  storedMessages: ({ messages }: ChatState): number => messages.live,
  accounts: ({ accounts }: ChatState): number => accounts.size,
  /** The messages in the fullest mailbox, including those in flight (`outstanding`). */
  mailboxMessages: ({ accounts }: ChatState): number => {
    let max = 0;
    for (const { mailbox, outstanding } of accounts.values()) max = Math.max(max, mailbox.size + outstanding);
    return max;
  },
} as const;

export type ChatLimitName = keyof typeof USAGE_BY_LIMIT;
export const CHAT_LIMITS = Object.keys(USAGE_BY_LIMIT) as readonly ChatLimitName[];

/** The chat's limits, with the names and units that operators use. */
export const shownChatLimits = ({
  stateBytes,
  storedMessages,
  accounts,
  mailboxMessages,
}: ChatLimits): Readonly<Record<ChatLimitName, number>> => ({
  memoryMB: Math.floor(stateBytes / MIB),
  storedMessages,
  accounts,
  mailboxMessages,
});

/**
 * Changes the limits that the cluster was created with, but never to less than is in use. `null` leaves a
 * limit unchanged. The submitting node has checked that the other nodes have enough memory.
 */
export const limitChat = defineInternalCommand('limit-chat', {
  code: 68,
  fields: {
    memoryMB: optional(whole),
    storedMessages: optional(whole),
    accounts: optional(whole),
    mailboxMessages: optional(whole),
  },
  sender: 'node',
  sinceVersion: VERSION_WITH.changeableLimits,
  decide(state, _node, requested) {
    for (const name of CHAT_LIMITS) {
      const limit = requested[name];
      if (limit === null) continue;
      const used = USAGE_BY_LIMIT[name](state);
      if (limit < used) return refuse('limit-in-use', name, used);
    }

    const { limits } = state;
    const { memoryMB, storedMessages, accounts, mailboxMessages } = requested;
    return {
      result: { kind: 'noted' },
      changes: [
        {
          kind: 'setLimits',
          limits: {
            ...limits,
            stateBytes:
              memoryMB === null ? limits.stateBytes : Math.min(memoryMB * MIB, Number.MAX_SAFE_INTEGER),
            storedMessages: storedMessages ?? limits.storedMessages,
            accounts: accounts ?? limits.accounts,
            mailboxMessages: mailboxMessages ?? limits.mailboxMessages,
          },
        },
      ],
    };
  },
});
