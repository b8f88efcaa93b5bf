/* Follows every message and file of a chat. Under `whenFull=refuse`, it demands a reason for each loss. */

import { DAY_MS } from '../../../src/base/units.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { messageId, type MessageId } from '../../../src/chat/ids.ts';
import type { ChatState } from '../../../src/chat/state/chat-state.ts';
import { isText, type LineHead } from '../../../src/chat/state/messages/message-codec.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { accountOfShare } from '../../../src/chat/state/shares.ts';
import { refusesWhenFull } from '../../../src/chat/state/when-full.ts';
import { VERSION_WITH } from '../../../src/chat/version-table.ts';
import { kindOf } from '../all-commands.ts';

/** What was known of a message before the current command. */
interface Known {
  readonly id: MessageId;
  readonly head: LineHead;
  readonly addedMs: number;
  readonly hasFile: boolean;
  readonly firstPart: MessageId | undefined;
  readonly isWaiting: boolean;
  readonly isInImport: boolean;
  readonly isInOpenRoom: boolean;
  /** The two accounts of a direct conversation; null in a room. */
  readonly sides: readonly LineHead['sender'][] | null;
}

export class LossChecker {
  readonly #state: ChatState;
  readonly #reached: Set<string>;
  #known: readonly Known[] = [];
  #last = 0;
  #wasRefusing = false;

  constructor(state: ChatState, reached: Set<string>) {
    this.#state = state;
    this.#reached = reached;
  }

  /** Call it after each step. Both arguments are null for a step that is no command. */
  check(body: CommandBody | null, result: ChatResult | null): void {
    const state = this.#state;
    if (this.#wasRefusing && body !== null) this.#reached.add(kindOf(body));
    if (result?.kind === 'refused') this.#reached.add(`${result.why} ${result.subject}`);

    const kept: Known[] = [];
    for (const before of this.#known) {
      const now = this.#find(before.id, before.addedMs);
      if (now !== null) kept.push(now);

      const isLost = now === null || (before.hasFile && !now.hasFile);
      if (isLost && this.#wasRefusing) this.#reached.add(this.#reasonFor(before, body));
    }

    while (this.#last < state.lastMessage) {
      const added = this.#find(messageId(++this.#last), state.atMs);
      if (added !== null) kept.push(added);
    }
    this.#known = kept;
    this.#wasRefusing = refusesWhenFull(state);
  }

  /** Null unless the message has its text. It counts as gone as soon as its conversation has ended. */
  #find(id: MessageId, addedMs: number): Known | null {
    const { messages, messageMetadata, conversations } = this.#state;
    const head = messages.lineHead(id);
    if (head === undefined || !isText(head.kind) || conversations.ended.includes(head.conversation))
      return null;

    const conversation = conversations.table.get(head.conversation)!;
    const metadata = messageMetadata.get(id);
    return {
      id,
      head,
      addedMs,
      hasFile: (metadata?.file ?? null) !== null,
      firstPart: metadata?.firstPart,
      isWaiting: messages.isWaiting(id),
      isInImport: conversation.origin !== '',
      isInOpenRoom: conversation.kind === 'room' && conversation.entry === 'open',
      sides: conversation.kind === 'pair' ? [conversation.first.account, conversation.second.account] : null,
    };
  }

  #reasonFor(lost: Known, body: CommandBody | null): string {
    const { atMs, conversations } = this.#state;
    if (body !== null && deletes(body, lost)) return 'deleted';
    if (atMs - lost.addedMs > conversations.limits.historyDays * DAY_MS) return 'expired';
    if (!this.#outlastsDeletion(lost, body) && this.#hasEndedRightly(lost)) return 'ended';
    throw new Error(`${JSON.stringify(lost)} was lost by ${JSON.stringify(body)}.`);
  }

  /** Whether the command deletes an account, which must leave this message in an abandoned room. */
  #outlastsDeletion({ isInOpenRoom }: Known, body: CommandBody | null): boolean {
    const deletesAccount = body !== null && ['delete', 'operate delete', 'depart'].includes(kindOf(body));
    return deletesAccount && isInOpenRoom && this.#state.rules >= VERSION_WITH.abandonedOpenRooms;
  }

  /** A direct conversation ends with both accounts, and a room with its last member if it has one author. */
  #hasEndedRightly({ head, sides }: Known): boolean {
    const { accounts, conversations, people } = this.#state;
    // The built-in account is never deleted, so a user's reminders go with that user.
    if (sides !== null)
      return sides.every((it) => accounts.get(it) === undefined || it === people.builtInAccount);

    const room = conversations.table.get(head.conversation);
    if (room?.kind === 'room' && room.members > 0) return false;
    return this.#known.every(
      (it) => it.head.conversation !== head.conversation || it.head.sender === head.sender,
    );
  }
}

/** Whether the command asks for the deletion of this message or its file. A new such command belongs here. */
function deletes(body: CommandBody, { id, head, firstPart, isWaiting, isInImport }: Known): boolean {
  if (body.kind === 'erase' || body.kind === 'edit') return body.message === id;
  if (body.kind === 'edit-post') return body.message === firstPart;
  if (body.kind === 'unsay') return body.messages.includes(id);
  if (body.kind === 'delete-before')
    return body.messages.includes(id) || body.mail.some((it) => it.message === id);
  if (body.kind === 'purge-step') return [head.sender, accountOfShare(head.share)].includes(body.account);
  if (body.kind === 'operate' && body.command.kind === 'delete-room')
    return body.command.number === head.conversation;
  if (body.kind === 'unbring') return isInImport;
  return kindOf(body) === 'operate clear' && isWaiting;
}
