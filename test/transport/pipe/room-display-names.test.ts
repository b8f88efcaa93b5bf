/*
 * Room features of version 6 of the chat rules, some compared with version 5. A room has an ASCII name, such
 * as #buro, and may have a free-form display name, such as Büro.
 *
 * `Team(version)` is a simulated chat in which ann (the owner), ben and cleo are in #hall. `request` returns
 * the lines of a reply, and `outcome` only the last, as `code|text`. `summary` is a room's line in a user's
 * list of conversations. `restored()` is the state after a round trip through a snapshot. `device` logs in a
 * client that is pushed all of its account's conversations.
 *
 * In the chat's line protocol (the "pipe protocol"), `3|to|text` sends a message and `5|id` deletes an
 * account. An account's ID is its name followed by `123`.
 */

import { describe, expect, it } from 'vitest';
import { encodeGenesis } from '../../../src/chat/command-codec.ts';
import {
  DEFAULT_CONVERSATION_LIMITS,
  type ConversationLimits,
} from '../../../src/chat/state/conversation.ts';
import { readChat, readOutsider, readRoom } from '../../../src/client/rooms.ts';
import { Team } from './team.ts';

function teamWithLimits(version: number, limits: Partial<ConversationLimits>): Team {
  const team = new Team(version);
  team.chat.n1.service.nodeCommands.limitConversations(
    { ...DEFAULT_CONVERSATION_LIMITS, ...limits },
    () => {},
  );
  team.chat.settle();
  return team;
}

describe('room display names', () => {
  it('accepts an explicit room name, which must be valid and gets a suffix if taken', () => {
    const team = new Team();
    expect(team.request(team.ann, 'create|#Büro|all|name=#buero')[0]).toBe('room=#buero');
    expect(team.request(team.ann, 'create|#事務所|name=#buero')[0]).toMatch(/^room=#buero-\d+$/);
    for (const args of ['#Küche|name=#küche', '#Küche|name=#', '#Küche|name=#a|name=#b', '#den|name=#cave'])
      expect(team.outcome(team.ann, `create|${args}`)).toMatch(/^invalid\|/);
  });

  it.each([
    ['#Büro Süd', '#buro-sud'],
    ['#日本語', '#room'],
    ['#a;b=c', '#a-b-c'],
    [`#${'x'.repeat(40)}`, `#${'x'.repeat(32)}`],
  ])('creating %s derives the name %s, and either name finds the room', (typed, name) => {
    const team = new Team();
    const displayName = typed.slice(1);
    expect(team.request(team.ann, `create|${typed}`)).toEqual([
      `room=${name}`,
      `ok|[you created ${name}, shown as ${displayName}]`,
    ]);
    expect(team.outcome(team.ben, `join|${typed}`)).toBe(`ok|[you are in ${name}]`);
    expect(team.request(team.ben, 'rooms').slice(0, -1).map(readRoom)).toContainEqual(
      expect.objectContaining({ name, displayName }),
    );
    expect(readChat(team.summary(team.ben, name)).displayName).toBe(displayName);
    expect(team.restored().conversations()?.room(team.account('ben'), typed)?.name).toBe(name);
  });

  it('adds a number to a derived name that is taken', () => {
    const team = new Team();
    expect(team.request(team.ann, 'create|#Häll')[0]).toBe('room=#hall-2');
  });

  it('reserves a display name until it is cleared or the room is renamed', () => {
    const team = new Team();
    team.ben.send('create|#den');
    expect(team.outcome(team.ann, 'room|#hall|display|Lobby')).toBe('ok|[#hall is shown as Lobby now]');
    const conflicting = [
      'create|#lobby',
      'room|#den|name|#LOBBY',
      'room|#den|display|lobby',
      'room|#den|display|Hall',
    ];
    for (const line of conflicting) expect(team.outcome(team.ben, line), line).toMatch(/^taken/);
    team.ann.send('room|#hall|display|Büro');
    expect(team.outcome(team.ben, 'create|#büro')).toMatch(/^taken/);
    expect(team.outcome(team.ben, 'room|#den|display|lobby')).toMatch(/^ok/);
    team.ben.send('room|#den|display|');
    team.ann.send('room|#hall|name|#atrium');
    expect(team.request(team.ann, 'rooms').join()).not.toContain('display=');
    expect(team.outcome(team.ben, 'create|#büro')).toMatch(/^ok/);
  });

  it('lets only room operators set it, and notifies members', () => {
    const team = new Team();
    const { device } = team.device('ben');
    expect(team.outcome(team.ben, 'room|#hall|display|Halle')).toMatch(/^denied/);
    team.ann.send('room|#hall|display|Große Halle');
    expect(team.cleo.read()).toEqual(['[ann set the display name of the room to Große Halle]']);
    expect(device.read()).toContain('!changed|');
    expect(team.cleo.send('rooms')[0]).toMatch(/^\[#hall \(Große Halle\) open/);
  });

  it.each([
    'create|#a\u{202e}b',
    `create|#${'ü'.repeat(65)}`,
    'create|#receiver',
    'room|#hall|display|ann-ben~2',
    'room|#hall|display|a|b',
    'room|#hall|display|\u{1b}[2J',
  ])('rejects %j', (line) => {
    const team = new Team();
    expect(team.outcome(team.ann, line)).toMatch(/^invalid/);
  });

  it('gives the old errors under version 5', () => {
    const team = new Team(5);
    for (const line of ['create|#büro', 'create|#büro|wide'])
      expect(team.outcome(team.ann, line)).toContain('1 to 32 of A-Z a-z 0-9 _ - . and "büro" is not');
    expect(team.outcome(team.ann, 'room|#hall|display|Büro')).toContain(
      'room changes name, entry, shows, writes or topics',
    );
  });
});

describe('room invitations', () => {
  it.each([
    [6, 'ann'],
    [5, undefined],
  ])('under version %i, invitedBy is %s', (version, invitedBy) => {
    const team = new Team(version);
    team.ann.send('create|#den|invited', 'invite|#den|ben');
    expect(readRoom(team.request(team.ben, 'rooms')[0] ?? '').invitedBy).toBe(invitedBy);
    expect(readOutsider(team.request(team.ann, 'outsiders|#den')[0] ?? '').invitedBy).toBe(invitedBy);
    team.ben.send('join|#den');
    const den = [...team.restored().freeze().conversations.table.values()].find(
      (conversation) => conversation.kind === 'room' && conversation.name === '#den',
    );
    const membership = den?.kind === 'room' ? den.memberships.get(team.account('ben')) : undefined;
    expect(membership).toMatchObject({ kind: 'member', invitedBy: invitedBy && team.account(invitedBy) });
  });
});

describe('limit on group conversations', () => {
  /** ben has started ten group conversations with cleo, which is the limit. */
  function atLimit(version: number): Team {
    // The limit on group conversations (`talk`) is ten times the limit on rooms.
    const team = teamWithLimits(version, { roomsOfAccount: 1 });
    for (let at = 0; at <= 10; at += 1) team.chat.createUser(`p${at}`);
    for (let at = 0; at < 10; at += 1) team.ben.send(`talk|cleo,p${at}`);
    return team;
  }

  it('counts conversations that others started under version 5', () => {
    const team = atLimit(5);
    expect(team.outcome(team.ann, 'talk|cleo,p10')).toMatch(/^full/);
  });

  it('counts only conversations that the user started under version 6', () => {
    const team = atLimit(6);
    expect(team.outcome(team.ann, 'talk|cleo,p10')).toMatch(/^ok/);
    expect(team.outcome(team.cleo, 'talk|p9,p10')).toMatch(/^ok/);
    expect(team.outcome(team.ben, 'talk|cleo,p10')).toMatch(/^full\|\[you have begun 10 talks/);
  });
});

it('a snapshot can be loaded while a deleted account is still in a room that it had muted', () => {
  const team = teamWithLimits(6, { roomsOfAccount: 5 });
  team.ben.send('create|#den', 'notify|#den|none', '5|ben123');
  expect(team.machine.people()?.byName('ben')).toBeNull();
  expect(team.machine.conversations()?.room(team.account('ann'), '#den')?.members).toBe(1);
  expect(team.restored().stateHash()).toBe(team.machine.stateHash());
});

describe('history of lifted blocks', () => {
  /** ann blocks and unblocks ben `times` times. He posts during and after each block. */
  function afterBlocks(version: number, times: number): Team {
    const team = teamWithLimits(version, { blocked: 1 });
    for (let at = 0; at < times; at += 1) {
      team.ann.send('block|ben');
      team.ben.send('3|#hall|hidden');
      team.ann.send('unblock|ben');
      team.ben.send('3|#hall|shown');
    }
    return team;
  }
  /** How many lines with this text ann sees in the history of #hall. */
  const count = (team: Team, text: string) =>
    team.request(team.ann, 'history|#hall|100').filter((line) => line.endsWith(text)).length;

  it('forgets blocks beyond the limit under version 5, which reveals their messages', () => {
    expect(count(afterBlocks(5, 7), 'hidden')).toBe(6);
  });

  it('keeps hiding the messages sent during every block', () => {
    const team = afterBlocks(6, 7);
    expect([count(team, 'hidden'), count(team, 'shown')]).toEqual([0, 7]);
  });

  it('refuses a block beyond the limit on active blocks when the state is full', () => {
    const team = afterBlocks(6, 3);
    const limits = { ...team.machine.limits, stateBytes: 1 };
    // Lower the memory limit to one byte, so that the state is full.
    team.machine.genesis(encodeGenesis(limits));
    expect(team.outcome(team.ann, 'block|ben')).toMatch(/^full/);
  });

  it('allows ten times the limit in total, and still allows unblocking then', () => {
    const team = afterBlocks(6, 9);
    expect(team.outcome(team.ann, 'block|ben')).toMatch(/^ok/);
    team.ben.send('3|#hall|hidden');
    expect(team.outcome(team.ann, 'unblock|ben')).toMatch(/^ok/);
    expect(team.outcome(team.ann, 'block|cleo')).toMatch(/^full\|\[you have blocked people 10 times/);
  });
});
