/*
 * A plain connection, such as `nc`, gets readable text. A device also gets `!…` notices, such as `!changed`,
 * which asks it to reload its conversations.
 */

import { describe, expect, it } from 'vitest';
import { RULES } from '../../../src/chat/versions.ts';
import { PipeHarness, type Person } from './pipe-harness.ts';

function newChat(): PipeHarness {
  const chat = new PipeHarness({}, {}, RULES);
  chat.pass(10);
  return chat;
}

/** Connects a device (a client that gets all of its account's conversations) with a new account. */
function connectDevice(chat: PipeHarness, name: string): Person {
  const person = chat.n2.connect();
  person.says(`hello|${name.padEnd(22, 'x')}|1|device`);
  person.says(`#1|1|${name}`);
  return person;
}

const notices = (lines: readonly string[]) => lines.filter((line) => line.startsWith('!'));

describe('profiles', () => {
  it('finds a user by a non-ASCII display name, and shows it in member lists', () => {
    const chat = newChat();
    const [ann, phone] = [chat.person('ann'), connectDevice(chat, 'bob')];
    expect(ann.says('profile|name|Anna Müller')).toEqual(['[you are shown as Anna Müller now]']);
    ann.says('profile|status|tea', 'create|#hall');
    expect(ann.says('people|müll')).toEqual(['[ann (Anna Müller), online, tea]', '[1 person]']);
    expect(phone.says('#2|people|ann')).toEqual(['#2|+|ann|online=yes;bot=no|Anna Müller|tea|', '#2|ok|end']);
    phone.says('#3|join|#hall');
    expect(phone.says('#4|members|#hall')).toEqual([
      '#4|+|ann|role=owner;online=yes|Anna Müller',
      '#4|+|bob|role=member;online=yes',
      '#4|ok|2 members',
    ]);
  });

  it('rejects a reserved display name on a network listener', () => {
    const remoteUser = newChat().connect({ reach: 'network' });
    remoteUser.says('1|ann|a long password');
    expect(remoteUser.says('profile|name|Conclave Admin').join()).toContain('Conclave Admin is reserved');
    expect(remoteUser.says('profile|name|Anna')).toEqual(['[you are shown as Anna now]']);
  });

  it('pushes a profile change to devices with who|on, but not to plain connections', () => {
    const chat = newChat();
    const [ann, bob, phone] = [chat.person('ann'), chat.person('bob'), connectDevice(chat, 'cleo')];
    for (const it of [bob, phone]) it.says(it === phone ? '#2|who|on' : 'who|on');
    ann.says('profile|away|lunch');
    expect(notices(phone.read())).toEqual(['!profile|ann']);
    expect(bob.read()).toEqual([]);
  });
});

describe('room changes', () => {
  it('announces a rename as a readable line, and sends !changed to devices', () => {
    const chat = newChat();
    const [ann, bob, phone] = [chat.person('ann'), chat.person('bob'), connectDevice(chat, 'cleo')];
    ann.says('create|#den');
    bob.says('join|#den');
    phone.says('#2|join|#den');
    ann.says('room|#den|name|#hall');
    expect(bob.read()).toContain('[ann renamed #den to #hall]');
    const received = phone.read();
    expect(notices(received)).toContain('!changed|');
    expect(received.at(-1) + received.join()).toMatch(
      /@\d+\|#hall\|ann\|[^|]+\|room\|0\|renamed #den to #hall/,
    );
    ann.says('rank|#hall|cleo|operator');
    expect(phone.says('#3|rooms')).toContain(
      '#3|+|#hall|entry=open;members=3;role=member;shows=joining;rank=operator|',
    );
  });
});

describe('outsiders command', () => {
  it('lists invited users to all members, and banned users only to room operators', () => {
    const chat = newChat();
    const [ann, phone, dan] = [chat.person('ann'), connectDevice(chat, 'bob'), chat.person('dan')];
    chat.person('eve');
    ann.says('create|#den', 'invite|#den|eve', 'rank|#den|dan|banned');
    phone.says('#2|join|#den');
    expect(ann.says('outsiders|#den').slice(-3)).toEqual(['[dan, banned]', '[eve, invited]', '[2 people]']);
    expect(phone.says('#3|outsiders|#den')).toEqual(['#3|+|eve|is=invited;by=ann', '#3|ok|1 person']);
    expect(dan.says('outsiders|#den')).toEqual(['[you are not in #den]']);
  });
});

describe('notification settings', () => {
  it("shows a room's setting in chats, and sends !changed when it changes", () => {
    const chat = newChat();
    const [ann, phone] = [chat.person('ann'), connectDevice(chat, 'bob')];
    ann.says('create|#den');
    phone.says('#2|join|#den');
    ann.says('3|#den|@bob and @all');
    expect(phone.says('#3|chats').at(-2)).toMatch(
      /^#3\|\+\|#den\|.*;unread=1;.*;mentions=1;notify=mentions$/,
    );
    const received = phone.says('#4|notify|#den|none');
    expect(received).toContain('#4|ok|[#den is muted]');
    expect([...received, ...phone.read()]).toContain('!changed|');
  });
});

describe('cluster on rules version 3', () => {
  it.each(['people', 'people|a|b', 'profile', 'room|#den', 'rank|#den|ann|king', 'notify', 'welcome'])(
    'rejects %s as an unknown command, without a usage hint',
    (line) => {
      const chat = new PipeHarness({}, {}, RULES.slice(0, 3));
      const ann = chat.person('ann');
      expect(ann.says(line).join()).toMatch(`"${line.split('|')[0]}" is no command`);
    },
  );
});
