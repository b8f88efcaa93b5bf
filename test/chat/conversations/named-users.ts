import { ChatMachine } from '../../../src/chat/chat-machine.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { AccountIndex } from '../../../src/chat/ids.ts';
import { RULES } from '../../../src/chat/versions.ts';
import type { ChatLimits } from '../../../src/chat/state/records.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import type { ConversationViews } from '../../../src/chat/views/conversation-views.ts';
import type { Line } from '../../../src/chat/views/conversation-types.ts';
import { NEXT_RULES } from '../../support/next-rules.ts';
import { Chat, type TestConnection } from '../harness.ts';
import { blocking } from '../views/blocking-views.ts';

/** A page request for all lines of a conversation. */
const ALL = { direction: 'before', from: Infinity, max: 10_000 } as const;

export interface NamedUsersOptions {
  /** The version of the rules. Defaults to the newest released one. */
  readonly version?: number;
  readonly limits?: Partial<ChatLimits>;
}

/** A test chat whose users are addressed by name. Each has a connection of their own. */
export class NamedUsers {
  readonly chat: Chat;
  readonly #connections: ReadonlyMap<string, TestConnection>;

  constructor(names: readonly string[], { version = RULES.length, limits = {} }: NamedUsersOptions = {}) {
    this.chat = new Chat(limits, { version, machine: new ChatMachine({ rules: NEXT_RULES }) });
    this.#connections = new Map(names.map((name) => [name, this.chat.createUser(name)]));
  }

  get views(): ConversationViews {
    return this.chat.machine.conversations();
  }

  account(name: string): AccountIndex {
    return this.chat.machine.credentialById(`${name}123`)!.account;
  }

  connectionOf(name: string): TestConnection {
    return this.#connections.get(name)!;
  }

  /** Applies a command as this user. */
  do(name: string, body: CommandBody): ChatResult {
    return this.chat.do(this.connectionOf(name), body);
  }

  /** The lines that the user sees in a conversation. Empty if they have no access. */
  history(name: string, conversation = '#hall'): readonly Line[] {
    const page = blocking(this.views).page(this.account(name), conversation, ALL);
    return typeof page === 'string' ? [] : page.lines;
  }
}
