/*
 * Profiles and room settings in the pipe protocol. A plain connection, such as `nc`, gets readable text. A
 * device also gets `!…` notices, such as `!changed`, which asks it to reload its conversations.
 */

import { describe, expect, it } from 'vitest';
import { RULES } from '../../../src/chat/versions.ts';
import { PipeHarness, type SimulatedConnection } from './pipe-harness.ts';

function newChat(): PipeHarness {
  const chat = new PipeHarness({}, {}, RULES);
  chat.advance(10);
  return chat;
}

/** Connects a device (a client that gets all of its account's conversations) with a new account. */
function connectDevice(chat: PipeHarness, name: string): SimulatedConnection {
  const person = chat.n2.connect();
  person.send(`hello|${name.padEnd(22, 'x')}|1|device`);
  person.send(`#1|1|${name}`);
  return person;
}

const notices = (lines: readonly string[]) => lines.filter((line) => line.startsWith('!'));

describe('profiles', () => {
  it('finds a user by a non-ASCII display name, and shows it in member lists', () => {
    const chat = newChat();
    const [ann, phone] = [chat.createUser('ann'), connectDevice(chat, 'bob')];
    expect(ann.send('profile|name|Anna Müller')).toEqual(['[you are shown as Anna Müller now]']);
    ann.send('profile|status|tea', 'create|#hall');

    expect(ann.send('people|müll')).toEqual(['[ann (Anna Müller), online, tea]', '[1 person]']);
    expect(phone.send('#2|people|ann')).toEqual(['#2|+|ann|online=yes;bot=no|Anna Müller|tea|', '#2|ok|end']);

    // A member's line ends with the display name, if there is one.
    phone.send('#3|join|#hall');
    expect(phone.send('#4|members|#hall')).toEqual([
      '#4|+|ann|role=owner;online=yes|Anna Müller',
      '#4|+|bob|role=member;online=yes',
      '#4|ok|2 members',
    ]);
  });

  it('rejects a reserved display name on a network listener', () => {
    const remoteUser = newChat().connect({ reach: 'network' });
    remoteUser.send('1|ann|a long password');
    expect(remoteUser.send('profile|name|Conclave Admin').join()).toContain('Conclave Admin is reserved');
    expect(remoteUser.send('profile|name|Anna')).toEqual(['[you are shown as Anna now]']);
  });

  it('pushes a profile change to devices with who|on, but not to plain connections', () => {
    const chat = newChat();
    const [ann, bob, phone] = [chat.createUser('ann'), chat.createUser('bob'), connectDevice(chat, 'cleo')];
    for (const connection of [bob, phone]) connection.send(connection === phone ? '#2|who|on' : 'who|on');

    ann.send('profile|away|lunch');
    expect(notices(phone.read())).toEqual(['!profile|ann']);
    expect(bob.read()).toEqual([]);
  });
});

describe('room changes', () => {
  it('announces a rename as a readable line, and sends !changed to devices', () => {
    const chat = newChat();
    const [ann, bob, phone] = [chat.createUser('ann'), chat.createUser('bob'), connectDevice(chat, 'cleo')];
    ann.send('create|#den');
    bob.send('join|#den');
    phone.send('#2|join|#den');

    ann.send('room|#den|name|#hall');
    expect(bob.read()).toContain('[ann renamed #den to #hall]');
    const received = phone.read();
    expect(notices(received)).toContain('!changed|');
    // The room's line has the kind `room`, and the fields `@id|room|sender|time|kind|about|text`.
    expect(received.filter((line) => line.startsWith('@'))).toEqual([
      expect.stringMatching(/^@\d+\|#hall\|ann\|[^|]+\|room\|0\|renamed #den to #hall$/),
    ]);

    // A promotion is another change, and the device sees it in its list of rooms.
    ann.send('rank|#hall|cleo|operator');
    expect(phone.send('#3|rooms')).toContain(
      '#3|+|#hall|entry=open;members=3;role=member;shows=joining;rank=operator|',
    );
  });
});

describe('outsiders command', () => {
  it('lists invited users to all members, and banned users only to room operators', () => {
    const chat = newChat();
    const [ann, phone, dan] = [chat.createUser('ann'), connectDevice(chat, 'bob'), chat.createUser('dan')];
    chat.createUser('eve');
    // A room's outsiders are the users who are invited to it or banned from it.
    ann.send('create|#den', 'invite|#den|eve', 'rank|#den|dan|banned');
    phone.send('#2|join|#den');
    expect(ann.send('outsiders|#den').slice(-3)).toEqual(['[dan, banned]', '[eve, invited]', '[2 people]']);
    expect(phone.send('#3|outsiders|#den')).toEqual(['#3|+|eve|is=invited;by=ann', '#3|ok|1 person']);
    expect(dan.send('outsiders|#den')).toEqual(['[you are not in #den]']);
  });
});

describe('notification settings', () => {
  it("shows a room's setting in chats, and sends !changed when it changes", () => {
    const chat = newChat();
    const [ann, phone] = [chat.createUser('ann'), connectDevice(chat, 'bob')];
    ann.send('create|#den');
    phone.send('#2|join|#den');
    ann.send('3|#den|@bob and @all');

    expect(phone.send('#3|chats').at(-2)).toMatch(
      /^#3\|\+\|#den\|.*;unread=1;.*;mentions=1;notify=mentions$/,
    );

    const received = phone.send('#4|notify|#den|none');
    expect(received).toContain('#4|ok|[#den is muted]');
    expect([...received, ...phone.read()]).toContain('!changed|');
  });
});
