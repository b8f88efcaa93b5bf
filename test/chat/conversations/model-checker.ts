import { expect } from 'vitest';
import type { ChatCommand } from '../../../src/chat/commands/index.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import type { ChatSummary, MemberSummary } from '../../../src/chat/views/conversation-types.ts';
import { accountIndex, clientKey, connectionNumber } from '../../../src/chat/ids.ts';
import { ReferenceChat } from '../../simulation/oracle/reference-chat.ts';
import {
  chatsOf,
  isOnline,
  isShown,
  membersOf,
  readableBy,
  roomsFor,
} from '../../simulation/oracle/reference-reading.ts';
import { fingerprintOf, LIMITS, type Chat } from '../harness.ts';
import { kindOf } from '../all-commands.ts';
import { isSuccess } from '../inspected-chat.ts';
import { mailOf } from '../mail-of.ts';
import { applyStep, type Step } from '../random-log.ts';
import type { ChatLimits } from '../../../src/chat/state/records.ts';
import { searchAll } from '../views/search-all.ts';
import { withoutYielding } from '../../../src/base/work.ts';
import { expectEqual } from '../../support/expect-equal.ts';
import { blocking } from '../views/blocking-views.ts';

const ALL = 10_000;

/** Applies each step to both the real chat and the reference model, and compares them. */
export class ModelChecker {
  readonly chat: Chat;
  readonly model: ReferenceChat;
  /** The kinds of the commands that have succeeded, and the reasons for which others were refused. */
  readonly outcomes = new Set<string>();

  constructor(chat: Chat, limits: Partial<ChatLimits>) {
    this.chat = chat;
    this.model = new ReferenceChat({ ...LIMITS, ...limits });
  }

  /** Applies a step to both, and asserts that the results are equal. */
  apply(step: Step): void {
    const { chat, model } = this;
    const result = applyStep(chat, step);
    if (step.kind === 'restart') model.endNode(step.node);
    if (step.kind !== 'command' || result === null) return;

    const { connection, number, body } = step;
    if (isSuccess(result)) this.outcomes.add(kindOf(body));
    else this.outcomes.add(result.kind === 'refused' ? result.why : result.kind);

    const request = number === null ? null : { number, fingerprint: fingerprintOf(body) };
    const command: ChatCommand = { connection: connectionNumber(connection.number), request, body };
    const actual = plain(result);
    const expected = model.apply(connection.node, command, chat.nowMs, actual);
    expectEqual(
      actual,
      plain(expected),
      `${JSON.stringify(body)} of ${connection.node}/${connection.number}`,
    );
  }

  /** Asserts that every account sees the same conversations, history, rooms and members in both. */
  compareViews(): void {
    const views = this.chat.machine.conversations();
    const { state } = this.model;
    const { conversations } = state;
    if (conversations === null) return;

    // Each device has received the same lines, and the same users are online.
    for (const { key, isExpired, received } of state.clients.values()) {
      const client = this.chat.machine.freeze().clients.get(clientKey(key));
      if (!isExpired) expectEqual(client?.receivedUpTo, received, `how far ${key} has received`);
    }

    const accounts = [...state.accounts.values()];
    const online = accounts.filter(({ index }) => isOnline(state, index));
    for (const { index, name } of accounts) {
      const account = accountIndex(index);
      expectEqual(blocking(views).online(account), online.map((it) => it.name).sort());
      if (state.quotas !== null)
        expectEqual(this.chat.machine.people().at(index)?.unreadByOthers, state.quotas.unread(index));

      // The lines that the account's devices get.
      const readable = readableBy(state, conversations, index);
      const shown = readable.filter(({ id }) => isShown(conversations, index, id));
      expectEqual(blocking(views).linesAfter(account, 0, ALL, 'all'), shown, `what ${name} is shown`);

      // Its list of conversations, each with its history and pins.
      const chats = chatsOf(state, conversations, index);
      const listed = blocking(views).chats(account);
      expectEqual(listed.map(comparableFields), chats.map(comparableFields), `the conversations of ${name}`);
      for (const [at, chat] of chats.entries()) {
        // The real chat may count receipts for messages that are no longer stored.
        expect(listed[at]?.receivedUpTo).toBeGreaterThanOrEqual(chat.receivedUpTo);
        const page = blocking(views).page(account, chat.name, {
          direction: 'before',
          from: Infinity,
          max: ALL,
        });
        const lines = readable.filter((it) => it.id >= conversations.first && it.conversation === chat.name);
        expectEqual(page, { lines, more: false }, `the history of ${chat.name} for ${name}`);
        const pinned = conversations.pins.flatMap((id) => lines.find((it) => it.id === id) ?? []);
        expectEqual(
          withoutYielding(views.pins(account, chat.name)),
          pinned,
          `what is pinned in ${chat.name}`,
        );
      }

      // A search for "x", the text of many generated messages, and the users whom the account blocks.
      expectEqual(
        searchAll(views, account, 'x'),
        readable.filter((it) => it.id >= conversations.first && isFound(it)).toReversed(),
      );

      expectEqual(
        blocking(views).blocked(account).toSorted(),
        (conversations.blocks.get(index) ?? [])
          .flatMap(({ who, upTo }) => (upTo === null ? (state.accounts.get(who)?.name ?? []) : []))
          .sort(),
      );

      // Its list of rooms, and the members of every room, which only members may see. The model does not
      // know which are welcome rooms.
      const rooms = roomsFor(state, conversations, index);
      expectEqual(
        blocking(views)
          .rooms(account)
          .map((room) => ({ ...room, talk: room.talk, isWelcome: undefined })),
        rooms.toSorted(byName),
      );
      for (const room of conversations.rooms) {
        const isMember = room.memberships.get(index)?.kind === 'member';
        const isKnown = room.entry === 'open' || room.memberships.has(index);
        const members = blocking(views).members(account, room.name);
        const found =
          typeof members === 'string' ? members : [...members].map(withoutDisplayName).sort(byName);
        if (!isMember) expectEqual(found, isKnown ? 'not-a-member' : 'no-room');
        else expectEqual(found, membersOf(state, room).toSorted(byName));
      }
    }
  }
}

/** Whether a search for "x" finds this line. */
const isFound = ({ kind, text }: { readonly kind: string; readonly text: string }): boolean =>
  ['text', 'edited', 'notice'].includes(kind) && text.includes('x');

const byName = (a: { readonly name: string }, b: { readonly name: string }): number =>
  a.name < b.name ? -1 : 1;

/** Drops the fields that the model does not track exactly. Example-based tests cover them. */
function comparableFields(chat: Omit<ChatSummary, 'notifications' | 'isStarred'> & Partial<ChatSummary>) {
  const { receivedUpTo: _, notifications: __, isStarred: ___, ...rest } = chat;
  return rest;
}

function withoutDisplayName(member: MemberSummary) {
  const { displayName: _, ...rest } = member;
  return rest;
}

/** Copies the messages of a `collected` result, so that `toEqual` can compare them. */
const plain = (result: ChatResult): ChatResult =>
  result.kind === 'collected' ? { ...result, messages: mailOf(...result.messages) } : result;
