import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { accountIndex, type MessageId } from '../../../src/chat/ids.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import type { ChatState } from '../../../src/chat/state/chat-state.ts';
import type { ConversationLimits } from '../../../src/chat/state/conversation.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { expectEqual } from '../../support/expect-equal.ts';
import { NEXT_RULES } from '../../support/next-rules.ts';
import { withTicket } from '../../support/with-ticket.ts';
import { n1, send, type Chat, type TestConnection } from '../harness.ts';
import { NODE, inspectedChat, isSuccess } from '../inspected-chat.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';

const UNLIMITED = 100_000;
export const DAY_MS = 86_400_000;
export const [ANN, BOB] = [accountIndex(1), accountIndex(2)];
export const HALL = '#hall';

/**
 * A chat in which no configured limit is in the way of the fixed bounds. It begins with ann, bob, and ann's
 * room `HALL`. After `restoreReplica`, a second replica must give the same results.
 */
export class LargeChat {
  readonly state: ChatState;
  readonly #chat: Chat;
  readonly #users = new Map<string, TestConnection>();
  #replica: Chat | null = null;

  constructor() {
    const { chat, state } = inspectedChat({
      accounts: UNLIMITED,
      storedMessages: UNLIMITED,
      mailboxMessages: UNLIMITED,
    });
    this.#chat = chat;
    this.state = state;

    this.configure({ rooms: UNLIMITED, roomMembers: UNLIMITED, roomsOfAccount: UNLIMITED });
    for (const name of ['ann', 'bob']) this.#connectionOf(name);
    this.createRoom(HALL);
  }

  /** Applies a command of a user, whose account is created at their first one. */
  do(name: string, body: CommandBody): ChatResult {
    return this.#apply(this.#connectionOf(name), body);
  }

  ann = (body: CommandBody): ChatResult => this.do('ann', body);
  node = (body: CommandBody): ChatResult => this.#apply(NODE, body);
  operate = (command: OperatorCommand): ChatResult =>
    this.node({ kind: 'operate', operator: 'root', command });

  /** Applies a command on a new connection. */
  visitor(body: CommandBody): ChatResult {
    return this.#apply(this.#chat.connect(), body);
  }

  configure(limits: Partial<ConversationLimits>): void {
    this.node({ kind: 'configure', limits: { ...this.state.conversations.limits, ...limits } });
  }

  createRoom(room: string): string {
    expectSuccess(this.ann({ kind: 'found', room, entry: 'open', shows: 'all' }));
    return room;
  }

  write(to = HALL): MessageId {
    expectSuccess(this.ann(send(to, 'tea')));
    return this.state.lastMessage;
  }

  /** Sends a file of one byte to `HALL`. */
  sendFile(id: string, sender = 'ann'): ChatResult {
    return this.do(sender, {
      kind: 'file',
      to: HALL,
      text: 'tea',
      file: { id, name: 'tea.txt', type: 'text/plain', bytes: 1, checksum: '' },
    });
  }

  /** Advances the cluster time. The state learns it from a command that has no other effect. */
  advanceTime(ms: number): void {
    this.#chat.advanceTime(ms);
    this.#replica?.advanceTime(ms);
    this.node({ kind: 'end-push', address: '' });
  }

  /** Compares the second replica with the first, and replaces it with one from a new snapshot. */
  restoreReplica(): void {
    const { machine } = this.#chat;
    if (this.#replica !== null) expectEqual(this.#replica.machine.stateHash(), machine.stateHash());
    this.#replica = this.#chat.withMachine(copyOf(machine, NEXT_RULES));
  }

  #connectionOf(name: string): TestConnection {
    if (!this.#users.has(name)) {
      this.#users.set(name, this.#chat.connect(n1));
      expectSuccess(this.do(name, { kind: 'create', name, passwordHash: 'hash' }));
    }
    return this.#users.get(name)!;
  }

  #apply(connection: TestConnection, plainBody: CommandBody): ChatResult {
    const body = withTicket(this.#chat.machine, connection, plainBody);
    const result = this.#chat.do(connection, body);
    if (this.#replica !== null)
      expectEqual(this.#replica.do(connection, body), result, 'the restored replica');
    return result;
  }
}

export function expectSuccess(result: ChatResult): void {
  if (!isSuccess(result)) throw new Error(`A command failed: ${JSON.stringify(result)}`);
}
