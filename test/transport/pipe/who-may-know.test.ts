import { describe, expect, it } from 'vitest';
import { StrangersSchema } from '../../../src/config/limits-schema.ts';
import { PROTOCOL_REQUESTS } from '../../../src/chat/commands/index.ts';
import type { Order } from '../../../src/chat/operator/index.ts';
import { invitationKeyOf } from '../../../src/transport/pipe/client-identity.ts';
import { PipeHarness, type Person } from './pipe-harness.ts';

const FROM_ELSEWHERE = { reach: 'network' } as const;
const LOGIN_FIRST = 'Please create or login your account first';

function order(chat: PipeHarness, what: Order): void {
  chat.n1.service.nodeCommands.operate('operator', what, () => undefined);
  chat.settle();
}

/** What somebody is answered, with another name for the room. */
const answers = (person: Person, room: string, commands: readonly string[]): readonly string[] =>
  person.says(...commands.map((it) => it.replaceAll('ROOM', room))).map((it) => it.replaceAll(room, 'ROOM'));

describe('who has no account', () => {
  it('is not told who has one where accounts need a password, and is told at the own machine', () => {
    const chat = new PipeHarness();
    chat.person('ann');
    const stranger = chat.connect(FROM_ELSEWHERE);
    expect(stranger.says('2', '2|a.*', '#x|2')).toEqual([
      LOGIN_FIRST,
      LOGIN_FIRST,
      `#x|denied|${LOGIN_FIRST}`,
    ]);
    expect(stranger.says('1|bob|secret', '2')[1]).toBe('Showing all accounts: ann,bob');
    expect(chat.connect().says('2')).toEqual(['Showing all accounts: ann,bob']);
  });

  it('is told where the configuration opens accounts to everybody', () => {
    const chat = new PipeHarness({ openAccounts: 'everywhere' });
    chat.person('ann');
    expect(chat.connect(FROM_ELSEWHERE).says('2')).toEqual(['Showing all accounts: ann']);
  });
});

describe('who is logged out', () => {
  it('hears no more of who comes and goes, until it logs in again', () => {
    const chat = new PipeHarness();
    const ann = chat.person('ann');
    chat.person('bob').says('bye');
    ann.says('who|on');
    order(chat, { kind: 'log-out', name: 'ann' });
    ann.read();
    const bob = chat.connect();
    bob.says('0|bob123');
    expect(ann.read()).toEqual([]);
    ann.says('0|ann123');
    ann.read();
    bob.says('bye');
    expect(ann.read()).toEqual(['[bob is offline]']);
  });
});

describe('an account without a password that an operator has closed', () => {
  it('is not read, deleted or made anew by anybody', () => {
    const chat = new PipeHarness();
    const yan = chat.person('yan');
    chat.person('zoe').says('3|yan|hi');
    order(chat, { kind: 'ban', name: 'yan', note: 'spam' });
    yan.says('bye');
    chat.person('ben').says('3|yan|psst');
    const anybody = chat.connect();
    const closed = '[an operator has closed this account: spam]';
    expect(anybody.says('4|yan123', '5|yan123', '0|yan123')).toEqual([closed, closed, closed]);
    expect(anybody.says('1|yan')[0]).toContain('already exists');
    order(chat, { kind: 'unban', name: 'yan' });
    expect(anybody.says('4|yan123')).toEqual([
      'undelivered message for user ID yan123: ',
      'zoe sends: hi',
      'ben sends: psst',
    ]);
  });

  it('leaves a numbered command answered as it was the first time', () => {
    const chat = new PipeHarness();
    chat.person('yan').says('bye');
    const program = chat.connect();
    program.says('hello|a-client-id-of-22-to-64_chars|1');
    const first = program.says('#1|4|yan123');
    order(chat, { kind: 'ban', name: 'yan', note: '' });
    expect(program.says('#1|4|yan123')).toEqual(first);
    expect(program.says('#2|4|yan123')).toEqual(['#2|denied|[an operator has closed this account]']);
  });
});

describe('a private room', () => {
  const COMMANDS = [
    'join|ROOM',
    'leave|ROOM',
    '3|ROOM|hi',
    'members|ROOM',
    'history|ROOM',
    'search|x|ROOM',
    'topic|ROOM|x',
    'invite|ROOM|bob',
    'remove|ROOM|ann',
    'owner|ROOM|bob',
    'read|ROOM|1',
  ];

  it('is answered like one that does not exist, to who has no place in it', () => {
    const chat = new PipeHarness();
    const [ann, bob] = [chat.person('ann'), chat.person('bob')];
    ann.says('create|#Den|invited');
    const none = answers(bob, '#nil', COMMANDS);
    expect(new Set(none)).toEqual(new Set(['[there is no room ROOM]']));
    expect(answers(bob, '#den', COMMANDS)).toEqual(none);
    const tagged = COMMANDS.map((it) => `#x|${it}`);
    expect(answers(bob, '#den', tagged)).toEqual(answers(bob, '#nil', tagged));
  });

  it.each([
    ['was banned', 'rank|#den|bob|banned', []],
    ['was removed', 'remove|#den|bob', []],
    ['left', 'topic|#den|', ['leave|#den']],
  ])('does not reveal its new name to a user who %s', (_, byOwner, byUser) => {
    const chat = new PipeHarness();
    const [ann, bob] = [chat.person('ann'), chat.connect()];
    bob.says('hello|a-client-id-of-22-to-64_chars|1|device', '#1|1|bob');
    ann.says('create|#den|invited', 'invite|#den|bob');
    let number = 1;
    const say = (line: string): string => bob.says(`#${(number += 1)}|${line}`).join('\n');
    say('join|#den');
    const [, id = ''] = /id=(\d+)/.exec(say('3|#den|mine')) ?? [];
    byUser.forEach(say);
    ann.says(byOwner, 'room|#den|name|#layoffs');
    // Every command and question, about the room by its old name and about the user's old message.
    const lines = PROTOCOL_REQUESTS.map(({ spoken }) => spoken.line)
      .filter((line) => !/^(?:[015]|hello|register|password)\b/.test(line))
      .flatMap((line) => [line.replace(/#room|\b(?:with|to)\b/, '#den'), line.replace('|name', '|#den')])
      .map((line) => line.replace('17', id).replace('#room', '#den'));
    const heard = [...lines, 'people|bob', 'search|mine'].map(say).join('\n');
    expect(heard).toContain(`[you have no message ${id}]`);
    expect(heard).not.toContain('layoffs');
    // The remembered result, after a logout.
    say(`edit|${id}|x`);
    order(chat, { kind: 'log-out', name: 'bob' });
    expect(bob.says(`#${number}|edit|${id}|x`).join()).toContain(`[you have no message ${id}]`);
  });

  it('is known to who was invited, and an open one to everybody', () => {
    const chat = new PipeHarness();
    const [ann, bob] = [chat.person('ann'), chat.person('bob')];
    ann.says('create|#den|invited', 'invite|#den|bob', 'create|#hall');
    expect(bob.says('history|#den', '3|#hall|hi')).toEqual([
      '[you are not in #den]',
      '[you are not in #hall]',
    ]);
    expect(bob.says('join|#den')).toEqual(['[you are in #den]']);
  });
});

describe('a message that somebody may not read', () => {
  it('is answered like one that does not exist, and so are its changes', () => {
    const chat = new PipeHarness();
    const [ann, bob] = [chat.person('ann'), chat.person('bob')];
    ann.says('create|#hall', '3|#hall|early');
    bob.says('join|#hall');
    ann.says('edit|2|earlier');
    expect(bob.says('delete|2', 'delete|4', 'delete|99', 'delete|1')).toEqual([
      '[you have no message 2]',
      '[you have no message 4]',
      '[you have no message 99]',
      '[you have no message 1]',
    ]);
  });
});

describe('new accounts where strangers can connect', () => {
  const INVALID = 'Please give a valid input as instructed in the documentation: ';

  it.each(['x', 'hello', 'mona', 'Mona123', 'aaaaaaa', '123456', 'qwerty', 'password'])(
    'are not made with the password %s',
    (password) => {
      const person = new PipeHarness().connect(FROM_ELSEWHERE);
      expect(person.says(`1|mona|${password}`)[0]).toContain(INVALID);
      expect(person.says('1|mona|secret', `password|secret|${password}`)[1]).toContain(INVALID);
      expect(person.says('password|secret|better one')).toEqual([
        '[your password is changed, and you are logged out everywhere else]',
      ]);
    },
  );

  it.each(['maI', 'ma1', 'Mal-', 'MA1'])('are not called %s beside mal', (name) => {
    const chat = new PipeHarness();
    const person = chat.connect(FROM_ELSEWHERE);
    person.says('1|mal|secret');
    expect(person.says(`1|${name}|secret`, `#x|1|${name}|secret`)).toEqual([
      `Username ${name} looks like that of somebody else. Please try a different username.`,
      `#x|taken|Username ${name} looks like that of somebody else. Please try a different username.`,
    ]);
    expect(person.says('1|MAL|secret')).toEqual([
      'Username MAL already exists. Please try a different username.',
    ]);
    person.says('5|mal123');
    expect(person.says(`1|${name}|secret`)[0]).toContain('Success');
  });

  it.each(['admin', 'Operator', 'Conclave', 'c0nclave-ADMIN2', 'adrnin', 'all', 'system'])(
    'are not called %s',
    (name) => {
      const person = new PipeHarness().connect(FROM_ELSEWHERE);
      expect(person.says(`1|${name}|secret`)).toEqual([`${INVALID}the name ${name} is reserved`]);
    },
  );

  it('have ordinary names, and on the own machine any', () => {
    const chat = new PipeHarness();
    const stranger = chat.connect(FROM_ELSEWHERE);
    for (const name of ['Ali', 'allan', 'Bernd', 'rooty', 'v.v', 'user10', 'user11'])
      expect(stranger.says(`1|${name}|secret`)[0], name).toContain('Success');
    for (const name of ['admin', 'A1i', 'support'])
      expect(chat.connect().says(`1|${name}|x`)[0]).toContain('Success');
    expect(stranger.says('0|admin123|x')).toEqual(['user : admin is now logged in']);
  });
});

describe('who has a wrong invitation', () => {
  it('keeps no colleague at the same address from using a good one', () => {
    const chat = new PipeHarness({ clientLimits: StrangersSchema.parse({ accountsPerHour: 1 }) });
    const connect = () => chat.n1.connect(FROM_ELSEWHERE, '192.0.2.7');
    order(chat, { kind: 'registration', registration: 'invited' });
    const key = invitationKeyOf('good');
    order(chat, { kind: 'invite', key, uses: 2, forMs: 60_000, note: '' });
    const wrong = connect();
    for (let n = 0; n < 5; n += 1)
      expect(wrong.says('register|bad|eve|secret', '1|eve|secret')).toEqual([
        '[this invitation is not known, used up, or too old: ask for another one]',
        '[accounts are created by invitation here: register|CODE|name|password]',
      ]);
    expect(connect().says('register|good|ann|secret')[0]).toContain('Success');
    expect(connect().says('register|good|bob|secret')[0]).toContain('Your address has created 1 accounts');
  });

  it('is answered as the first time when a program sends its command again', () => {
    const chat = new PipeHarness();
    const key = invitationKeyOf('good');
    order(chat, { kind: 'invite', key, uses: 1, forMs: 60_000, note: '' });
    const program = chat.connect(FROM_ELSEWHERE);
    program.says('hello|a-client-id-of-22-to-64_chars|1');
    const [first] = program.says('#1|register|good|ann|secret');
    expect(first).toContain('#1|ok|Success');
    expect(program.says('#1|register|good|ann|secret')).toEqual([first]);
  });
});

describe('a failed login', () => {
  it('is reported with the account if there is one, and never with what was typed instead', () => {
    const reports: unknown[] = [];
    const chat = new PipeHarness({}, {}, undefined, (report) => reports.push(report));
    chat.connect().says('1|ann|annpass-1', 'bye');
    const person = chat.n1.connect({}, '192.0.2.7');
    person.says('0|ann123 annpass-1', '0|annpass-1', '0|ann123|wrong');
    const failed = { kind: 'login-failed', address: '192.0.2.7', failures: 1 };
    expect(reports).toEqual([
      { ...failed, account: null },
      { ...failed, account: null },
      { ...failed, account: 'ann123' },
    ]);
  });

  it('is none if this node did not know the account yet, and the cluster did', () => {
    const reports: unknown[] = [];
    const chat = new PipeHarness({}, {}, undefined, (report) => reports.push(report));
    const [ann, maker] = [chat.connect(), chat.n2.connect()];
    maker.sends('1|ann\n');
    ann.sends('0|ann123\n');
    chat.n2.log.run();
    chat.settle();
    expect(ann.read()).toEqual(['user : ann is now logged in']);
    expect(reports).toEqual([]);
  });
});
