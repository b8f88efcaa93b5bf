/*
 * Checks who may see and do what in the chat's line protocol. A connection comes from a loopback listener,
 * which is trusted more, unless it uses `NETWORK`.
 */

import { describe, expect, it } from 'vitest';
import { AbuseLimitsSchema } from '../../../src/config/limits-schema.ts';
import { PROTOCOL_REQUESTS } from '../../../src/chat/commands/index.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { invitationKeyOf } from '../../../src/transport/pipe/secret-hashes.ts';
import { PipeHarness, type SimulatedConnection } from './pipe-harness.ts';

const NETWORK = { reach: 'network' } as const;
const LOGIN_FIRST = 'Please create or login your account first';

function runOperatorCommand(chat: PipeHarness, command: OperatorCommand): void {
  chat.n1.service.nodeCommands.operate('operator', command, () => undefined);
  chat.settle();
}

/**
 * Sends the commands with `ROOM` replaced by the room, and reverses that in the replies, so that two rooms
 * can be compared.
 */
const repliesFor = (
  person: SimulatedConnection,
  room: string,
  commands: readonly string[],
): readonly string[] =>
  person
    .send(...commands.map((command) => command.replaceAll('ROOM', room)))
    .map((reply) => reply.replaceAll(room, 'ROOM'));

describe('account list without a login', () => {
  it('is denied on a network listener, but allowed on loopback', () => {
    const chat = new PipeHarness();
    chat.createUser('ann');
    const remote = chat.connect(NETWORK);
    expect(remote.send('2', '2|a.*', '#x|2')).toEqual([LOGIN_FIRST, LOGIN_FIRST, `#x|denied|${LOGIN_FIRST}`]);
    expect(remote.send('1|bob|secret', '2')[1]).toBe('Showing all accounts: ann,bob');
    expect(chat.connect().send('2')).toEqual(['Showing all accounts: ann,bob']);
  });

  it('is allowed on a network listener with openAccounts: everywhere', () => {
    const chat = new PipeHarness({ openAccounts: 'everywhere' });
    chat.createUser('ann');
    expect(chat.connect(NETWORK).send('2')).toEqual(['Showing all accounts: ann']);
  });
});

describe('logged-out connection', () => {
  it('gets no presence notices until it logs in again', () => {
    const chat = new PipeHarness();
    const ann = chat.createUser('ann');
    chat.createUser('bob').send('bye');
    ann.send('who|on');

    runOperatorCommand(chat, { kind: 'log-out', name: 'ann' });
    ann.read();
    const bob = chat.connect();
    bob.send('0|bob123');
    expect(ann.read()).toEqual([]);

    ann.send('0|ann123');
    ann.read();
    bob.send('bye');
    expect(ann.read()).toEqual(['[bob is offline]']);
  });
});

describe('banned account without a password', () => {
  it('cannot be read, deleted, logged in to or recreated', () => {
    const chat = new PipeHarness();
    const yan = chat.createUser('yan');
    chat.createUser('zoe').send('3|yan|hi');
    runOperatorCommand(chat, { kind: 'ban', name: 'yan', note: 'spam' });
    yan.send('bye');
    chat.createUser('ben').send('3|yan|psst');

    const anonymous = chat.connect();
    const bannedReply = '[an operator has closed this account: spam]';
    expect(anonymous.send('4|yan123', '5|yan123', '0|yan123')).toEqual([
      bannedReply,
      bannedReply,
      bannedReply,
    ]);
    expect(anonymous.send('1|yan')[0]).toContain('already exists');

    runOperatorCommand(chat, { kind: 'unban', name: 'yan' });
    expect(anonymous.send('4|yan123')).toEqual([
      'undelivered message for user ID yan123: ',
      'zoe sends: hi',
      'ben sends: psst',
    ]);
  });

  it('still repeats the first reply for a request retried after the ban', () => {
    const chat = new PipeHarness();
    chat.createUser('yan').send('bye');
    const client = chat.connect();
    client.send('hello|a-client-id-of-22-to-64_chars|1');
    const first = client.send('#1|4|yan123');

    runOperatorCommand(chat, { kind: 'ban', name: 'yan', note: '' });
    expect(client.send('#1|4|yan123')).toEqual(first);
    expect(client.send('#2|4|yan123')).toEqual(['#2|denied|[an operator has closed this account]']);
  });
});

describe('private room', () => {
  const COMMANDS = [
    'join|ROOM',
    'leave|ROOM',
    '3|ROOM|hi',
    'members|ROOM',
    'history|ROOM',
    'search|x|ROOM',
    'find|x|ROOM',
    'topic|ROOM|x',
    'invite|ROOM|bob',
    'remove|ROOM|ann',
    'owner|ROOM|bob',
    'read|ROOM|1',
  ];

  it('looks like a nonexistent room to a user without a membership', () => {
    const chat = new PipeHarness();
    const [ann, bob] = [chat.createUser('ann'), chat.createUser('bob')];
    ann.send('create|#Den|invited');

    // #nil does not exist.
    const repliesForMissingRoom = repliesFor(bob, '#nil', COMMANDS);
    expect(new Set(repliesForMissingRoom)).toEqual(new Set(['[there is no room ROOM]']));
    expect(repliesFor(bob, '#den', COMMANDS)).toEqual(repliesForMissingRoom);

    const tagged = COMMANDS.map((command) => `#x|${command}`);
    expect(repliesFor(bob, '#den', tagged)).toEqual(repliesFor(bob, '#nil', tagged));
  });

  // Each row has the owner's command and the user's commands that end the membership. Where the user leaves,
  // the owner's command only clears the topic.
  it.each([
    ['was banned', 'rank|#den|bob|banned', [], 'denied|[you are not in #den]'],
    ['was removed', 'remove|#den|bob', [], 'denied|[you are not in #den]'],
    ['left', 'topic|#den|', ['leave|#den'], 'not-found|[there is no room #den]'],
  ])('does not reveal its new name to a user who %s', (_, byOwner, byUser, refusal) => {
    const chat = new PipeHarness();
    const [ann, bob] = [chat.createUser('ann'), chat.connect()];
    bob.send('hello|a-client-id-of-22-to-64_chars|1|device', '#1|1|bob');
    ann.send('create|#den|invited', 'invite|#den|bob');
    let number = 1;
    const sendAsBob = (line: string): string => bob.send(`#${(number += 1)}|${line}`).join('\n');
    sendAsBob('join|#den');

    // bob writes a message and loses his membership. Then the room is renamed.
    const [, id = ''] = /id=(\d+)/.exec(sendAsBob('3|#den|mine')) ?? [];
    expect(sendAsBob(`show|${id}`)).toContain('mine');
    byUser.forEach(sendAsBob);
    ann.send(byOwner, 'room|#den|name|#layoffs');
    expect(ann.send('rooms')).toEqual([expect.stringMatching(/^\[#layoffs .*, 1 in it/), '[1 room]']);

    // Send every command and query, with the room's old name and the ID of the user's old message.
    // The requests are the examples from the help text, in which 17 is a message ID. Skip those that change
    // the login.
    const lines = PROTOCOL_REQUESTS.map(({ protocol }) => protocol.syntax)
      .filter((line) => !/^(?:[015]|hello|register|password)\b/.test(line))
      .flatMap((line) => [line.replace(/#room|\b(?:with|to)\b/, '#den'), line.replace('|name', '|#den')])
      .map((line) => line.replace('17', id).replace('#room', '#den'));
    const replies = [...lines, 'people|bob', 'search|mine'].map(sendAsBob).join('\n');
    expect(replies).toContain(`[you have no message ${id}]`);
    expect(replies).not.toContain('layoffs');

    // The examples of these requests have placeholders that the parser rejects, so they need real values.
    for (const line of [`react|${id}|👍`, `unreact|${id}|👍`])
      expect(sendAsBob(line), line).toBe(`#${number}|not-found|[you have no message ${id}]`);
    for (const line of ['rank|#den|ann|member', 'notify|#den|all', `hook|#den|ci|${'c'.repeat(32)}`])
      expect(sendAsBob(line), line).toBe(`#${number}|${refusal}`);

    // A retry after a logout gets the stored result, which must not reveal the name either.
    sendAsBob(`edit|${id}|x`);
    runOperatorCommand(chat, { kind: 'log-out', name: 'bob' });
    expect(bob.send(`#${number}|edit|${id}|x`).join()).toContain(`[you have no message ${id}]`);
  });

  it('is visible to an invited user, as an open room is to all', () => {
    const chat = new PipeHarness();
    const [ann, bob] = [chat.createUser('ann'), chat.createUser('bob')];
    ann.send('create|#den|invited', 'invite|#den|bob', 'create|#hall');
    expect(bob.send('history|#den', '3|#hall|hi')).toEqual([
      '[you are not in #den]',
      '[you are not in #hall]',
    ]);
    expect(bob.send('join|#den')).toEqual(['[you are in #den]']);
  });
});

describe('message that a user may not read', () => {
  it('looks like a nonexistent message, and so do its edits', () => {
    const chat = new PipeHarness();
    const [ann, bob] = [chat.createUser('ann'), chat.createUser('bob')];
    ann.send('create|#hall', '3|#hall|early');
    bob.send('join|#hall');
    ann.send('edit|2|earlier');
    // Line 1 is ann's join, 2 her message from before bob joined, and 4 its edit. There is no line 99.
    expect(bob.send('delete|2', 'delete|4', 'delete|99', 'delete|1')).toEqual([
      '[you have no message 2]',
      '[you have no message 4]',
      '[you have no message 99]',
      '[you have no message 1]',
    ]);
  });
});

describe('account creation on a network listener', () => {
  const INVALID = 'Please give a valid input as instructed in the documentation: ';

  it.each(['x', 'hello', 'mona', 'Mona123', 'aaaaaaa', '123456', 'qwerty', 'password'])(
    'rejects the weak password %s',
    (password) => {
      const person = new PipeHarness().connect(NETWORK);
      expect(person.send(`1|mona|${password}`)[0]).toContain(INVALID);
      expect(person.send('1|mona|secret', `password|secret|${password}`)[1]).toContain(INVALID);
      expect(person.send('password|secret|better one')).toEqual([
        '[your password is changed, and you are logged out everywhere else]',
      ]);
    },
  );

  it.each(['maI', 'ma1', 'Mal-', 'MA1'])('rejects the name %s while the look-alike mal exists', (name) => {
    const chat = new PipeHarness();
    const person = chat.connect(NETWORK);
    person.send('1|mal|secret');
    expect(person.send(`1|${name}|secret`, `#x|1|${name}|secret`)).toEqual([
      `Username ${name} looks like that of somebody else. Please try a different username.`,
      `#x|taken|Username ${name} looks like that of somebody else. Please try a different username.`,
    ]);

    expect(person.send('1|MAL|secret')).toEqual([
      'Username MAL already exists. Please try a different username.',
    ]);

    person.send('5|mal123');
    expect(person.send(`1|${name}|secret`)[0]).toContain('Success');
  });

  it.each(['admin', 'Operator', 'Conclave', 'c0nclave-ADMIN2', 'adrnin', 'all', 'system'])(
    'rejects the reserved name %s',
    (name) => {
      const person = new PipeHarness().connect(NETWORK);
      expect(person.send(`1|${name}|secret`)).toEqual([`${INVALID}the name ${name} is reserved`]);
    },
  );

  it('accepts ordinary names, while loopback accepts reserved ones too', () => {
    const chat = new PipeHarness();
    const remote = chat.connect(NETWORK);
    for (const name of ['Ali', 'allan', 'Bernd', 'rooty', 'v.v', 'user10', 'user11'])
      expect(remote.send(`1|${name}|secret`)[0], name).toContain('Success');
    for (const name of ['admin', 'A1i', 'support'])
      expect(chat.connect().send(`1|${name}|x`)[0]).toContain('Success');
    expect(remote.send('0|admin123|x')).toEqual(['user : admin is now logged in']);
  });
});

describe('registration by invitation', () => {
  it("does not count invalid invitations against the address's account limit", () => {
    const chat = new PipeHarness({ clientLimits: AbuseLimitsSchema.parse({ accountsPerHour: 1 }) });
    const connect = () => chat.n1.connect(NETWORK, '192.0.2.7');
    runOperatorCommand(chat, { kind: 'registration', registration: 'invited' });
    const key = invitationKeyOf('good');
    runOperatorCommand(chat, { kind: 'invite', key, uses: 2, forMs: 60_000, note: '' });

    const wrong = connect();
    for (let n = 0; n < 5; n += 1)
      expect(wrong.send('register|bad|eve|secret', '1|eve|secret')).toEqual([
        '[this invitation is not known, used up, or too old: ask for another one]',
        '[accounts are created by invitation here: register|CODE|name|password]',
      ]);

    expect(connect().send('register|good|ann|secret')[0]).toContain('Success');
    expect(connect().send('register|good|bob|secret')[0]).toContain('Your address has created 1 accounts');
  });

  it('repeats the first reply for a retry, although the invitation is used up', () => {
    const chat = new PipeHarness();
    const key = invitationKeyOf('good');
    runOperatorCommand(chat, { kind: 'invite', key, uses: 1, forMs: 60_000, note: '' });
    const client = chat.connect(NETWORK);
    client.send('hello|a-client-id-of-22-to-64_chars|1');

    const [first] = client.send('#1|register|good|ann|secret');
    expect(first).toContain('#1|ok|Success');
    expect(client.send('#1|register|good|ann|secret')).toEqual([first]);
  });
});

describe('login-failed report', () => {
  it('names the account if it exists, and never the text that was typed', () => {
    const reports: unknown[] = [];
    const chat = new PipeHarness({}, {}, undefined, (report) => reports.push(report));
    chat.connect().send('1|ann|annpass-1', 'bye');
    const person = chat.n1.connect({}, '192.0.2.7');
    person.send('0|ann123 annpass-1', '0|annpass-1', '0|ann123|wrong');

    const failed = { kind: 'login-failed', address: '192.0.2.7', failures: 1 };
    expect(reports).toEqual([
      expect.objectContaining({ kind: 'login', via: 'sign-up' }),
      { ...failed, account: null },
      { ...failed, account: null },
      { ...failed, account: 'ann123' },
    ]);
  });

  it('is not made for an account that the node had not yet learned of', () => {
    const reports: unknown[] = [];
    const chat = new PipeHarness({}, {}, undefined, (report) => reports.push(report));
    const [ann, creator] = [chat.connect(), chat.n2.connect()];
    creator.sendRaw('1|ann\n');
    ann.sendRaw('0|ann123\n');
    // The account is created on n2 after n1 has received the login.
    chat.n2.log.run();
    chat.settle();
    expect(ann.read()).toEqual(['user : ann is now logged in']);
    expect(reports).toMatchObject([{ kind: 'login' }, { kind: 'login' }]);
  });
});
