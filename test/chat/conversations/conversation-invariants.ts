import { expect } from 'vitest';
import type { ChatMachine } from '../../../src/chat/chat-machine.ts';
import { messageId } from '../../../src/chat/ids.ts';
import { decodeLineHead, type LineHead } from '../../../src/chat/state/messages/message-codec.ts';
import { messageLocations } from '../message-locations.ts';

/**
 * Asserts the invariants of conversations. `pinned` lists the messages that may outlive trimming because they
 * are pinned.
 */
export function checkConversations(machine: ChatMachine, pinned: readonly number[] = []): void {
  const state = machine.freeze();
  const { conversations } = state;
  const locations = messageLocations(state);
  const heads = new Map<number, LineHead | null>();
  for (const record of state.messages.records()) heads.set(record.id, decodeLineHead(record));
  const withLines = new Set([...heads.values()].map((head) => head?.conversation));
  for (const conversation of conversations.table.values()) {
    if (conversation.kind === 'pair') {
      expect(withLines.has(conversation.index), 'a direct conversation has at least one line').toBe(true);
      continue;
    }
    const members = [...conversation.memberships].filter(([, membership]) => membership.kind === 'member');
    expect(conversation.members).toBe(members.length);
    if (conversation.groupAccounts === null)
      expect(members.length).toBeLessThanOrEqual(conversations.limits.roomMembers);
    if (members.length === 0) continue;
    const memberAccounts = members.map(([account]) => account);
    if (conversation.groupAccounts === null)
      expect(memberAccounts, 'a member owns the room').toContain(conversation.owner);
    else
      expect(conversation.groupAccounts, 'a group conversation has only its original users').toEqual(
        expect.arrayContaining(memberAccounts),
      );
    // From version 6 of the rules on, a deleted account keeps its memberships until its incremental cleanup
    // ends.
    if (machine.conversations().hasDepartures) continue;
    for (const [account] of conversation.memberships)
      expect(state.accounts.get(account), 'deleted accounts have no memberships').toBeDefined();
  }
  for (const [id, head] of heads) {
    const isLine = id >= conversations.firstLine && conversations.firstLine !== 0;
    expect(head !== null, `message ${id} is in a conversation`).toBe(isLine);
    if (head !== null) expect(conversations.table.get(head.conversation)).toBeDefined();
    if (!isLine)
      expect(locations.has(messageId(id)), 'a message from before conversations is undelivered').toBe(true);
    else if (id <= conversations.trimmedTo)
      expect(
        locations.has(messageId(id)) || pinned.includes(id),
        'a trimmed message is stored only while undelivered or pinned',
      ).toBe(true);
  }
  for (const id of locations.keys())
    expect(id, 'an undelivered message is stored').toBeLessThanOrEqual(state.messages.length);
}
