/*
 * The state's indexes of conversations by owner and by member. A "pair" is a direct conversation.
 * `leavePairs` and `leaveSomeRooms` take a deleted account out of its conversations; the tests count lookups
 * in the table of conversations as a measure of their work.
 */

import { describe, expect, it, vi } from 'vitest';
import { accountIndex, conversationIndex } from '../../../src/chat/ids.ts';
import { leaveSomeRooms } from '../../../src/chat/rules/departures.ts';
import {
  addRoom,
  leavePairs,
  openPair,
  setOwner,
  setMembership,
} from '../../../src/chat/state/changes/conversations.ts';
import { ChatState } from '../../../src/chat/state/chat-state.ts';

const [ann, bob] = [accountIndex(1), accountIndex(2)];

/**
 * Conversations 1 and 2 are ann's direct conversations, with bob and with herself. From 3 on come the rooms,
 * which ann owns and both have joined.
 */
function stateWith(rooms: number): ChatState {
  const state = new ChatState(null);
  const member = {
    kind: 'member',
    since: 1,
    readUpTo: 1,
    rank: 'member',
    readsFrom: 0,
    speaks: false,
    unreadFrom: 0,
  };
  openPair(state, { one: ann, other: bob });
  openPair(state, { one: ann, other: ann });
  for (let at = 0; at < rooms; at += 1) {
    const index = state.conversations.next;
    addRoom(state, { room: { name: `#room${at}`, entry: 'open', shows: 'all', owner: ann } });
    for (const account of [ann, bob])
      setMembership(state, {
        room: index,
        account,
        membership: member as Parameters<typeof setMembership>[1]['membership'],
      });
  }
  return state;
}

describe('the index of room owners', () => {
  it('follows a change of owner, also after growing', () => {
    const state = stateWith(5_000);
    setOwner(state, { room: conversationIndex(3), owner: bob });
    setOwner(state, { room: conversationIndex(5_002), owner: bob });
    expect([ann, bob].map((account) => state.conversations.countOwnedBy(account))).toEqual([4_998, 2]);
  });

  it('lets leavePairs end direct conversations without looking up rooms', () => {
    const state = stateWith(500);
    const lookups = vi.spyOn(state.conversations.table, 'get');
    leavePairs(state, ann);
    expect(new Set(lookups.mock.calls.flat())).toEqual(new Set([1, 2]));
  });

  it('lets leaveSomeRooms leave rooms without looking up direct conversations', () => {
    const state = stateWith(1);
    const lookups = vi.spyOn(state.conversations.table, 'get');
    leaveSomeRooms(state, { index: bob, name: 'bob' });
    expect(new Set(lookups.mock.calls.flat())).toEqual(new Set([3]));
  });
});

it("an account's list of conversations stays complete after many removals", () => {
  const state = stateWith(2_000);
  const { conversations } = state;
  const all = [...conversations.ascendingOf(bob)];

  for (const index of all.filter((conversation) => conversation % 2 === 0))
    setMembership(state, { room: index, account: bob, membership: null });
  expect([...conversations.ascendingOf(bob)]).toEqual(all.filter((conversation) => conversation % 2 === 1));
});
