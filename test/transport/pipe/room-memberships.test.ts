/*
 * What an account's memberships record, and how they are limited: invitations to rooms, group conversations,
 * and the rooms of a deleted account.
 */

import { describe, expect, it } from 'vitest';
import { readOutsider, readRoom } from '../../../src/client/rooms.ts';
import { Team } from './team.ts';
import { teamWithLimits } from './team-with-limits.ts';

describe('room invitations', () => {
  it('store who sent them', () => {
    const team = new Team();
    team.ann.send('create|#den|invited', 'invite|#den|ben');
    expect(readRoom(team.request(team.ben, 'rooms')[0] ?? '').invitedBy).toBe('ann');
    expect(readOutsider(team.request(team.ann, 'outsiders|#den')[0] ?? '').invitedBy).toBe('ann');

    team.ben.send('join|#den');
    const den = [...team.restored().freeze().conversations.table.values()].find(
      (conversation) => conversation.kind === 'room' && conversation.name === '#den',
    );
    const membership = den?.kind === 'room' ? den.memberships.get(team.account('ben')) : undefined;
    expect(membership).toMatchObject({ kind: 'member', invitedBy: team.account('ann') });
  });
});

describe('limit on group conversations', () => {
  /** ben has started ten group conversations with cleo, which is the limit. */
  function atLimit(): Team {
    // The limit on group conversations (`talk`) is ten times the limit on rooms.
    const team = teamWithLimits({ roomsOfAccount: 1 });
    for (let at = 0; at <= 10; at += 1) team.chat.createUser(`p${at}`);
    for (let at = 0; at < 10; at += 1) team.ben.send(`talk|cleo,p${at}`);
    return team;
  }

  it('counts only conversations that the user started', () => {
    const team = atLimit();
    expect(team.outcome(team.ann, 'talk|cleo,p10')).toMatch(/^ok/);
    expect(team.outcome(team.cleo, 'talk|p9,p10')).toMatch(/^ok/);
    // ben has reached the limit himself.
    expect(team.outcome(team.ben, 'talk|cleo,p10')).toMatch(/^full\|\[you have begun 10 talks/);
  });
});

it('a snapshot can be loaded while a deleted account is still in a room that it had muted', () => {
  const team = teamWithLimits({ roomsOfAccount: 5 });
  team.ben.send('create|#den', 'notify|#den|none', '5|ben123');

  expect(team.machine.people().byName('ben')).toBeNull();
  // The deleted account has not left the room yet.
  expect(team.machine.conversations().room(team.account('ann'), '#den')?.members).toBe(1);
  expect(team.restored().stateHash()).toBe(team.machine.stateHash());
});
