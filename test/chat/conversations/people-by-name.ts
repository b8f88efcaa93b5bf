import { ChatMachine } from '../../../src/chat/chat-machine.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { AccountIndex } from '../../../src/chat/ids.ts';
import { RULES } from '../../../src/chat/versions.ts';
import type { ChatLimits } from '../../../src/chat/state/records.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import type { ConversationViews } from '../../../src/chat/views/conversation-views.ts';
import type { Line } from '../../../src/chat/views/conversation-types.ts';
import { NEXT_RULES } from '../../support/next-rules.ts';
import { Chat, type Seat } from '../harness.ts';

/** All lines of a conversation. */
const ALL = { direction: 'before', from: Infinity, max: 10_000 } as const;

export interface PeopleOptions {
  /** Of the chat's rules; the newest released one unless given. */
  readonly version?: number;
  readonly limits?: Partial<ChatLimits>;
}

/** Accounts that chat in commands, each at a connection of its own and known by name. */
export class PeopleByName {
  readonly chat: Chat;
  readonly #seats: ReadonlyMap<string, Seat>;

  constructor(names: readonly string[], { version = RULES.length, limits = {} }: PeopleOptions = {}) {
    this.chat = new Chat(limits, new ChatMachine({ rules: NEXT_RULES }));
    this.chat.machine.behaviourChanged(version);
    this.#seats = new Map(names.map((name) => [name, this.chat.person(name)]));
  }

  get views(): ConversationViews {
    return this.chat.machine.conversations()!;
  }

  account(name: string): AccountIndex {
    return this.chat.machine.credentialById(`${name}123`)!.account;
  }

  seat(name: string): Seat {
    return this.#seats.get(name)!;
  }

  do(name: string, body: CommandBody): ChatResult {
    return this.chat.do(this.seat(name), body);
  }

  /** What the account sees of a conversation; nothing if it may not. */
  history(name: string, conversation = '#hall'): readonly Line[] {
    const page = this.views.page(this.account(name), conversation, ALL);
    return typeof page === 'string' ? [] : page.lines;
  }
}
