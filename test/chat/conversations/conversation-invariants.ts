import { expect } from 'vitest';
import type { ChatMachine } from '../../../src/chat/chat-machine.ts';
import { messageId } from '../../../src/chat/ids.ts';
import { decodeLineHead, type LineHead } from '../../../src/chat/state/messages/message-codec.ts';
import { placesOf } from '../places.ts';

/** Fails unless the conversations of this state are ones that can be. `pinned`: messages that stay for that reason. */
export function checkConversations(machine: ChatMachine, pinned: readonly number[] = []): void {
  const state = machine.freeze();
  const { conversations } = state;
  const places = placesOf(state);
  const heads = new Map<number, LineHead | null>();
  for (const record of state.messages.records()) heads.set(record.id, decodeLineHead(record));
  const spoken = new Set([...heads.values()].map((head) => head?.conversation));
  for (const conversation of conversations.table.values()) {
    if (conversation.kind === 'pair') {
      expect(spoken.has(conversation.index), 'a conversation of two ends with its last line').toBe(true);
      continue;
    }
    const members = [...conversation.places].filter(([, place]) => place.kind === 'member');
    expect(conversation.members).toBe(members.length);
    if (conversation.talk === null)
      expect(members.length).toBeLessThanOrEqual(conversations.limits.roomMembers);
    if (members.length === 0) continue;
    const there = members.map(([account]) => account);
    if (conversation.talk === null) expect(there, 'a member owns the room').toContain(conversation.owner);
    else
      expect(conversation.talk, 'only those for whom it was begun are in a talk').toEqual(
        expect.arrayContaining(there),
      );
    // From version 6 of the rules on, a deleted account keeps places until its departure has ended.
    if (machine.conversations()?.hasDepartures === true) continue;
    for (const [account] of conversation.places)
      expect(state.accounts.get(account), 'nobody who is gone has a place').toBeDefined();
  }
  for (const [id, head] of heads) {
    const isLine = id >= conversations.firstLine && conversations.firstLine !== 0;
    expect(head !== null, `message ${id} is in a conversation`).toBe(isLine);
    if (head !== null) expect(conversations.table.get(head.conversation)).toBeDefined();
    if (!isLine) expect(places.has(messageId(id)), 'an older message waits somewhere').toBe(true);
    else if (id <= conversations.forgottenTo)
      expect(
        places.has(messageId(id)) || pinned.includes(id),
        'what is forgotten is there only as long as it waits, or is pinned',
      ).toBe(true);
  }
  for (const id of places.keys())
    expect(id, 'what waits is stored').toBeLessThanOrEqual(state.messages.length);
}
