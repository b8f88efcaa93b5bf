import { defineInternalCommand, refuse } from '../rules/command.ts';
import { conversationLimits } from '../state/conversation.ts';
import { optional, whole } from '../schema/field.ts';
import type { ChatState } from '../state/chat-state.ts';
import type { ChatLimits } from '../state/records.ts';

/** Sets the limits of conversations, for an operator. */
export const configure = defineInternalCommand('configure', {
  code: 25,
  fields: { limits: conversationLimits },
  sender: 'node',
  sinceVersion: 2,
  decide: (_state, _node, { limits }) => ({
    result: { kind: 'noted' },
    changes: [{ kind: 'setConversationLimits', limits }],
  }),
});

/**
 * Sets the limits of files, for an operator. They are in bytes: for one file, for all files, and for all
 * files of one sender.
 */
export const limitFiles = defineInternalCommand('limit-files', {
  code: 47,
  fields: { file: whole, inAll: whole, ofSender: whole },
  sender: 'node',
  sinceVersion: 4,
  decide: (_state, _node, { file, inAll, ofSender }) => ({
    result: { kind: 'noted' },
    changes: [{ kind: 'setFileLimits', limits: { file, inAll, ofSender } }],
  }),
});

const MEGABYTE = 2 ** 20;

/** The current usage for each limit. */
const IN_USE = {
  memoryMB: ({ limitedBytes }: ChatState): number => Math.ceil(limitedBytes / MEGABYTE),
  storedMessages: ({ messages }: ChatState): number => messages.live,
  accounts: ({ accounts }: ChatState): number => accounts.size,
  /** The messages in the fullest mailbox. */
  mailboxMessages: ({ accounts }: ChatState): number => {
    let max = 0;
    for (const { mailbox, outstanding } of accounts.values()) max = Math.max(max, mailbox.size + outstanding);
    return max;
  },
} as const;

export type ChatLimitName = keyof typeof IN_USE;
export const CHAT_LIMITS = Object.keys(IN_USE) as readonly ChatLimitName[];

/** The chat's limits, with the names and units that operators use. */
export const shownChatLimits = ({
  stateBytes,
  storedMessages,
  accounts,
  mailboxMessages,
}: ChatLimits): Readonly<Record<ChatLimitName, number>> => ({
  memoryMB: Math.floor(stateBytes / MEGABYTE),
  storedMessages,
  accounts,
  mailboxMessages,
});

/**
 * Changes the limits that the cluster was created with. `null` leaves a limit unchanged. The submitting node
 * has checked that the other nodes have enough memory.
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
  sinceVersion: 5,
  decide(state, _node, requested) {
    for (const name of CHAT_LIMITS) {
      const limit = requested[name];
      if (limit === null) continue;
      const used = IN_USE[name](state);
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
              memoryMB === null ? limits.stateBytes : Math.min(memoryMB * MEGABYTE, Number.MAX_SAFE_INTEGER),
            storedMessages: storedMessages ?? limits.storedMessages,
            accounts: accounts ?? limits.accounts,
            mailboxMessages: mailboxMessages ?? limits.mailboxMessages,
          },
        },
      ],
    };
  },
});
