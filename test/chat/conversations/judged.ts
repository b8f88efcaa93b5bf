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
import { mailOf } from '../mail-of.ts';
import { take, type Step } from '../random-log.ts';
import type { ChatLimits } from '../../../src/chat/state/records.ts';

const ALL = 10_000;

/** A chat beside the reference model, which takes the same steps. */
export class Judged {
  readonly chat: Chat;
  readonly model: ReferenceChat;

  constructor(chat: Chat, limits: Partial<ChatLimits>) {
    this.chat = chat;
    this.model = new ReferenceChat({ ...LIMITS, ...limits });
  }

  /** Both come to the same result. */
  take(step: Step): void {
    const { chat, model } = this;
    const result = take(chat, step);
    if (step.kind === 'restart') model.endNode(step.node);
    if (step.kind !== 'command' || result === null) return;
    const { seat, number, body } = step;
    const request = number === null ? null : { number, fingerprint: fingerprintOf(body) };
    const command: ChatCommand = { connection: connectionNumber(seat.number), request, body };
    const said = plain(result);
    const expected = model.apply(seat.node, command, chat.nowMs, said);
    expect(said, `${JSON.stringify(body)} of ${seat.node}/${seat.number}`).toEqual(plain(expected));
  }

  /** Everybody may read the same in both. */
  compareReading(): void {
    const views = this.chat.machine.conversations();
    const { state } = this.model;
    const { talk } = state;
    if (views === null || talk === null) {
      expect(talk).toBe(null);
      expect(views).toBe(null);
      return;
    }
    for (const { key, isExpired, received } of state.clients.values()) {
      const client = this.chat.machine.freeze().clients.get(clientKey(key));
      if (!isExpired) expect(client?.receivedUpTo, `how far ${key} has received`).toBe(received);
    }
    const everybody = [...state.accounts.values()];
    const online = everybody.filter(({ index }) => isOnline(state, index));
    expect(views.online()).toEqual(online.map(({ name }) => name).sort());
    for (const { index, name } of everybody) {
      const account = accountIndex(index);
      if (state.people !== null)
        expect(this.chat.machine.people()?.at(index)?.unreadByOthers).toBe(state.people.unread(index));
      const readable = readableBy(state, talk, index);
      const shown = readable.filter(({ id }) => isShown(talk, index, id));
      expect(views.linesAfter(account, 0, ALL, 'all'), `what ${name} is shown`).toEqual(shown);
      const chats = chatsOf(state, talk, index);
      const listed = views.chats(account);
      expect(listed.map(asKnown), `the conversations of ${name}`).toEqual(chats.map(asKnown));
      for (const [at, chat] of chats.entries()) {
        // A node may know of more, of which nothing is kept.
        expect(listed[at]?.receivedUpTo).toBeGreaterThanOrEqual(chat.receivedUpTo);
        const page = views.page(account, chat.name, { direction: 'before', from: Infinity, max: ALL });
        const lines = readable.filter((it) => it.id >= talk.first && it.conversation === chat.name);
        expect(page, `the history of ${chat.name} for ${name}`).toEqual({ lines, more: false });
        const pinned = talk.pins.flatMap((id) => lines.find((it) => it.id === id) ?? []);
        expect(views.pins(account, chat.name), `what is pinned in ${chat.name}`).toEqual(pinned);
      }
      const query = { conversation: null, words: ['x'], below: Infinity };
      expect(views.search(account, query, ALL)).toEqual({
        found: readable.filter((it) => it.id >= talk.first && isFound(it)).toReversed(),
        below: 0,
      });
      expect(views.blocked(account).toSorted()).toEqual(
        (talk.blocks.get(index) ?? [])
          .flatMap(({ who, upTo }) => (upTo === null ? (state.accounts.get(who)?.name ?? []) : []))
          .sort(),
      );
      const rooms = roomsFor(state, talk, index);
      expect(views.rooms(account).map((room) => ({ ...room, talk: room.talk }))).toEqual(
        rooms.toSorted(byName),
      );
      for (const room of talk.rooms) {
        const isMember = room.places.get(index)?.kind === 'member';
        const isKnown = room.entry === 'open' || room.places.has(index);
        const members = views.members(account, room.name);
        const found =
          typeof members === 'string' ? members : [...members].map(withoutDisplayName).sort(byName);
        if (!isMember) expect(found).toBe(isKnown ? 'not-a-member' : 'no-room');
        else expect(found).toEqual(membersOf(state, room).toSorted(byName));
      }
    }
  }
}

const isFound = ({ kind, text }: { readonly kind: string; readonly text: string }): boolean =>
  ['text', 'edited', 'notice'].includes(kind) && text.includes('x');

const byName = (a: { readonly name: string }, b: { readonly name: string }): number =>
  a.name < b.name ? -1 : 1;

/** Receipts may be further on in a node, and the model does not know what rings: the tests by name do. */
function asKnown(chat: Omit<ChatSummary, 'notifications' | 'isStarred'> & Partial<ChatSummary>) {
  const { receivedUpTo: _, notifications: __, isStarred: ___, ...rest } = chat;
  return rest;
}

function withoutDisplayName(member: MemberSummary) {
  const { displayName: _, ...rest } = member;
  return rest;
}

const plain = (result: ChatResult): ChatResult =>
  result.kind === 'collected' ? { ...result, messages: mailOf(...result.messages) } : result;
