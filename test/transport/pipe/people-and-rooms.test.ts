import { describe, expect, it } from 'vitest';
import { RULES } from '../../../src/chat/versions.ts';
import { PipeHarness, type Person } from './pipe-harness.ts';

function harness(): PipeHarness {
  const chat = new PipeHarness({}, {}, RULES);
  chat.pass(10);
  return chat;
}

/** A device, logged in as a new account. */
function device(chat: PipeHarness, name: string): Person {
  const person = chat.n2.connect();
  person.says(`hello|${name.padEnd(22, 'x')}|1|device`);
  person.says(`#1|1|${name}`);
  return person;
}

const notices = (lines: readonly string[]) => lines.filter((line) => line.startsWith('!'));

describe('people', () => {
  it('are found, and listed in rooms, by a name with any letters', () => {
    const chat = harness();
    const [ann, phone] = [chat.person('ann'), device(chat, 'bob')];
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

  it('are not shown as those who run the server, where strangers can connect', () => {
    const stranger = harness().connect({ reach: 'network' });
    stranger.says('1|ann|a long password');
    expect(stranger.says('profile|name|Conclave Admin').join()).toContain('Conclave Admin is reserved');
    expect(stranger.says('profile|name|Anna')).toEqual(['[you are shown as Anna now]']);
  });

  it('tell programs that are told who comes and goes when they are shown otherwise', () => {
    const chat = harness();
    const [ann, bob, phone] = [chat.person('ann'), chat.person('bob'), device(chat, 'cleo')];
    for (const it of [bob, phone]) it.says(it === phone ? '#2|who|on' : 'who|on');
    ann.says('profile|away|lunch');
    expect(notices(phone.read())).toEqual(['!profile|ann']);
    expect(bob.read()).toEqual([]);
  });
});

describe('a changed room', () => {
  it('is told in a line that people and older programs can read, and devices ask again', () => {
    const chat = harness();
    const [ann, bob, phone] = [chat.person('ann'), chat.person('bob'), device(chat, 'cleo')];
    ann.says('create|#den');
    bob.says('join|#den');
    phone.says('#2|join|#den');
    ann.says('room|#den|name|#hall');
    expect(bob.read()).toContain('[ann renamed #den to #hall]');
    const told = phone.read();
    expect(notices(told)).toContain('!changed|');
    expect(told.at(-1) + told.join()).toMatch(/@\d+\|#hall\|ann\|[^|]+\|room\|0\|renamed #den to #hall/);
    ann.says('rank|#hall|cleo|operator');
    expect(phone.says('#3|rooms')).toContain(
      '#3|+|#hall|entry=open;members=3;role=member;shows=joining;rank=operator|',
    );
  });
});

describe('who is not in a room', () => {
  it('is listed: the invited for all members, and those who were put out for its operators', () => {
    const chat = harness();
    const [ann, phone, dan] = [chat.person('ann'), device(chat, 'bob'), chat.person('dan')];
    chat.person('eve');
    ann.says('create|#den', 'invite|#den|eve', 'rank|#den|dan|banned');
    phone.says('#2|join|#den');
    expect(ann.says('outsiders|#den').slice(-3)).toEqual(['[dan, banned]', '[eve, invited]', '[2 people]']);
    expect(phone.says('#3|outsiders|#den')).toEqual(['#3|+|eve|is=invited;by=ann', '#3|ok|1 person']);
    expect(dan.says('outsiders|#den')).toEqual(['[you are not in #den]']);
  });
});

describe('what rings', () => {
  it('is told with each conversation, and the other devices ask again when it changes', () => {
    const chat = harness();
    const [ann, phone] = [chat.person('ann'), device(chat, 'bob')];
    ann.says('create|#den');
    phone.says('#2|join|#den');
    ann.says('3|#den|@bob and @all');
    expect(phone.says('#3|chats').at(-2)).toMatch(
      /^#3\|\+\|#den\|.*;unread=1;.*;mentions=1;notify=mentions$/,
    );
    const told = phone.says('#4|notify|#den|none');
    expect(told).toContain('#4|ok|[#den is muted]');
    expect([...told, ...phone.read()]).toContain('!changed|');
  });
});

describe('a cluster that does not go by version 4 yet', () => {
  it.each(['people', 'people|a|b', 'profile', 'room|#den', 'rank|#den|ann|king', 'notify', 'welcome'])(
    'does not know %s, nor say how it would be right',
    (line) => {
      const chat = new PipeHarness({}, {}, RULES.slice(0, 3));
      const ann = chat.person('ann');
      expect(ann.says(line).join()).toMatch(`"${line.split('|')[0]}" is no command`);
    },
  );
});
