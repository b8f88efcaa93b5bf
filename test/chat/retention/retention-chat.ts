import { expect } from 'vitest';
import type { ChatMachine } from '../../../src/chat/chat-machine.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { messageId, type MessageId } from '../../../src/chat/ids.ts';
import { DEFAULT_CONVERSATION_LIMITS } from '../../../src/chat/state/conversation.ts';
import type { ChatLimits } from '../../../src/chat/state/records.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { NEWEST, VERSION_WITH } from '../../../src/chat/version-table.ts';
import type { InFlight } from '../../../src/chat/views/message-reader.ts';
import { NEXT_RULES } from '../../support/next-rules.ts';
import { NamedUsers } from '../conversations/named-users.ts';
import { delivered, n1 } from '../harness.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';

export const START_MS = 1_700_000_000_000;
export const DAY_MS = 86_400_000;

/**
 * A chat of ann, bob, cleo, dan, eve and fay, for tests of what is deleted. It is one state machine, without
 * Raft.
 */
export class RetentionChat extends NamedUsers {
  #files = 0;

  constructor(limits: Partial<ChatLimits> = {}, version = NEWEST) {
    super(['ann', 'bob', 'cleo', 'dan', 'eve', 'fay'], { version, limits });
  }

  get machine(): ChatMachine {
    return this.chat.machine;
  }

  /** Advances the cluster time. */
  advanceTime(ms: number): void {
    this.chat.advanceTime(ms);
  }

  /** Switches to the newest version of the rules. */
  upgrade(): void {
    this.machine.behaviourChanged(NEWEST);
  }

  /** The messages that were sent to this user's connection, and that it has not confirmed yet. */
  inFlightTo(name: string): readonly InFlight[] {
    return this.chat.inFlight(this.connectionOf(name));
  }

  /** The user's connection confirms that it has received the first `count` messages that were sent to it. */
  confirmDelivery(name: string, count: number): ChatResult {
    return this.do(name, delivered(count));
  }

  get wallTimeMs(): number {
    return START_MS + this.chat.nowMs;
  }

  /** Applies a command that a node submits itself. */
  asNode(body: CommandBody): ChatResult {
    return this.chat.do({ node: n1, number: 0 }, body);
  }

  createRoom(room: string, owner: string, ...members: readonly string[]): void {
    expect(this.do(owner, { kind: 'found', room, entry: 'open', shows: 'all' }).kind).toBe('done');
    for (const name of members) this.do(name, { kind: 'join', room });
  }

  /** Sends `count` messages, and returns their IDs. */
  say(name: string, to: string, count = 1, text = 'hello'): readonly MessageId[] {
    return Array.from({ length: count }, () => {
      const before = this.views.last;
      const result = this.do(name, { kind: 'send', to, text, wallTimeMs: this.wallTimeMs });
      if (this.views.last === before) throw new Error(`Not sent: ${JSON.stringify(result)}`);
      return messageId(this.views.last);
    });
  }

  /** Sends one message with three files of 10 bytes, and returns the IDs of its lines. */
  sendFiles(name: string, to: string): readonly [MessageId, MessageId, MessageId] {
    const parts = ['a', 'b', 'c'].map((text) => ({
      text,
      file: { id: `f${++this.#files}`, name: text, type: 'text/plain', bytes: 10, checksum: '' },
    }));
    const ticket = { account: this.account(name), clusterMs: this.chat.nowMs };
    const hasTickets = this.machine.rulesVersion >= VERSION_WITH.spentUploads;
    const last = this.views.last + parts.length;

    this.do(name, {
      kind: 'files',
      target: { kind: 'conversation', to },
      parts,
      ...(hasTickets && { ticket }),
    });

    expect(this.views.last, 'the files are sent').toBe(last);
    return [messageId(last - 2), messageId(last - 1), messageId(last)];
  }

  limitHistory(limits: { historyLines?: number; historyDays?: number }): void {
    this.asNode({ kind: 'configure', limits: { ...DEFAULT_CONVERSATION_LIMITS, ...limits } });
  }

  /** Trims until nothing is due. */
  trim(): void {
    for (let steps = 0; this.views.needsTrimming; steps++) {
      expect(steps, 'trimming ends').toBeLessThan(10_000);
      this.asNode({ kind: 'trim' });
    }
  }

  /** Those of the messages that are still stored. */
  stored(ids: readonly MessageId[]): readonly MessageId[] {
    const all = new Set(Array.from(this.machine.freeze().messages.records(), ({ id }) => id));
    return ids.filter((id) => all.has(id));
  }

  /** The IDs of the files that have a message, such as `f1`. */
  storedFiles(): readonly string[] {
    const ids = Array.from({ length: this.#files }, (_, at) => `f${at + 1}`);
    return ids.filter((id) => this.machine.files().find(id));
  }

  /** Continues on a replica that is restored from a snapshot. */
  restore(): void {
    const hash = this.machine.stateHash();
    this.chat.machine = copyOf(this.chat.machine, NEXT_RULES);
    expect(this.machine.recomputeHash()).toBe(hash);
  }
}
