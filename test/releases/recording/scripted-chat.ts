import type { CommandBody } from '../../../src/chat/commands/index.ts';
import {
  accountIndex,
  clientKey,
  messageId,
  type AccountIndex,
  type MessageId,
} from '../../../src/chat/ids.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { parseLine } from '../../../src/chat/protocol/requests.ts';
import {
  DEFAULT_CONVERSATION_LIMITS,
  type ConversationLimits,
} from '../../../src/chat/state/conversation.ts';
import type { ChatLimits } from '../../../src/chat/state/records.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { VERSION_WITH } from '../../../src/chat/version-table.ts';
import { Chat, create, type TestConnection } from '../../chat/harness.ts';
import { NODE } from '../../chat/inspected-chat.ts';
import { withTicket } from '../../support/with-ticket.ts';
import { LogWriter } from './log-writer.ts';

/** The date at which the nodes' clocks start. */
export const START_MS = 1.7e12;

interface User {
  readonly connection: TestConnection;
  readonly account: AccountIndex;
  requestCount: number;
}

/**
 * Writes a log from what users type. Each user has a client, so even a refusal is stored, and changes the
 * hash. The accounts ann, ben, cem and dan exist from the start.
 */
export class ScriptedChat {
  readonly machine = new LogWriter();
  readonly chat: Chat;
  readonly #lastVersion: number;
  readonly #users = new Map<string, User>();

  constructor(firstVersion: number, lastVersion: number, limits: Partial<ChatLimits> = {}) {
    this.chat = new Chat(limits, { machine: this.machine, version: firstVersion });
    this.#lastVersion = lastVersion;

    this.asNode({ kind: 'clock', wallTimeMs: this.dateMs });
    for (const name of ['ann', 'ben', 'cem', 'dan']) this.signUp(name);
  }

  get dateMs(): number {
    return START_MS + this.chat.nowMs;
  }

  get lastMessage(): MessageId {
    return messageId(Math.max(1, this.machine.nextMessageId - 1));
  }

  /** Switches to the log's last version. */
  upgrade(): void {
    this.machine.behaviourChanged(this.#lastVersion);
  }

  /** Connects a new client, which runs a command that creates the account. */
  signUp(name: string, body: CommandBody = create(name)): void {
    const connection = this.chat.connect();
    const kind = this.machine.rulesVersion >= VERSION_WITH.devices ? 'hello-device' : 'hello';
    this.chat.do(connection, { kind, client: clientKey(`${name} ${connection.number}`), floor: 1 });

    const account = accountIndex(this.machine.state.nextAccount);
    this.#users.set(name, { connection, account, requestCount: 0 });
    this.do(name, body);
  }

  account(name: string): AccountIndex {
    return this.#users.get(name)!.account;
  }

  do(name: string, body: CommandBody): ChatResult {
    const user = this.#users.get(name)!;
    user.requestCount += 1;
    return this.chat.doNumbered(
      user.connection,
      user.requestCount,
      withTicket(this.machine, user.connection, body),
      'a',
    );
  }

  /** Runs lines of the protocol as this user. Returns the ID of the last message afterwards. */
  type(name: string, ...lines: readonly string[]): MessageId {
    for (const line of lines) {
      const { request } = parseLine(line, { maxPatternLength: 100 });
      if (request.kind === 'invalid') throw new Error(`${line}: ${request.why}`);

      // A node adds these fields.
      const timed = request.kind === 'send' ? { ...request, wallTimeMs: this.dateMs } : request;
      this.do(name, (request.kind === 'hook' ? { ...request, key: request.code } : timed) as CommandBody);
    }
    return this.lastMessage;
  }

  asNode(...bodies: readonly CommandBody[]): void {
    for (const body of bodies) this.chat.do(NODE, body);
  }

  asOperator(...commands: readonly OperatorCommand[]): void {
    for (const command of commands) this.asNode({ kind: 'operate', operator: 'root', command });
  }

  limit(limits: Partial<ConversationLimits>): void {
    this.asNode({ kind: 'configure', limits: { ...DEFAULT_CONVERSATION_LIMITS, ...limits } });
  }

  /** Sets a shared setting to this JSON. */
  set(name: string, value: string): void {
    this.asOperator({ kind: 'settings', values: [{ name, value }] });
  }
}
