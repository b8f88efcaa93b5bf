/*
 * A client keeps the results of its numbered commands after its login has ended. The messages of `4|id`,
 * which reads a mailbox, are read anew for each repeat, so they would show later edits.
 */

import { describe, expect, it } from 'vitest';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { storedUnder } from './older-state.ts';
import { PipeHarness, type HarnessNode } from './pipe-harness.ts';

const HELLO = 'hello|a-client-id-of-22-to-64_chars|1';
const READ = '#2|4|eve123';
const DENIED = ['#2|denied|Please login as this account first'];
const NO_PASSWORD = '';
const mailWith = (text: string): readonly string[] => [
  '#2|+|undelivered message for user ID eve123: ',
  `#2|ok|ann sends: ${text}`,
];

/** A chat in which Eve's client has read a message of Ann's with its command 2. */
class ReadMailbox {
  readonly chat = new PipeHarness();
  readonly ann = this.chat.createUser('ann');
  readonly client = this.chat.connect();
  readonly #hello: string;
  readonly #message: number;

  constructor(kind: 'device' | 'program', password = '|first password') {
    this.#hello = kind === 'device' ? `${HELLO}|device` : HELLO;

    const creator = this.chat.connect();
    creator.send(`1|eve${password}`);
    creator.drop();
    this.ann.send('3|eve|code 1111');
    this.#message = this.chat.cluster.machine.conversations().last;

    // A program would get its mailbox pushed at a login, so it reads the mailbox without one.
    this.client.send(this.#hello, ...(kind === 'device' ? [`#1|0|eve123${password}`] : []));
    expect(this.#repliesOf(this.client.send(READ))).toEqual(mailWith('code 1111'));
  }

  /** Runs an operator command, which must succeed. */
  operate(command: OperatorCommand): void {
    let kind = '';
    this.chat.n1.service.nodeCommands.operate('root', command, (_, result) => (kind = result?.kind ?? ''));
    this.chat.settle();
    expect(kind).toBe('ordered');
  }

  /** Ann changes her message from "code 1111" to "code 7395". */
  edit(): void {
    expect(this.ann.send(`edit|${this.#message}|code 7395`).join()).toContain('you changed message');
  }

  /** Sends these lines and then command 2 on a new connection, and returns the reply to command 2. */
  repeat(node: HarnessNode = this.chat.n2, ...before: readonly string[]): readonly string[] {
    const connection = node.connect();
    connection.send(this.#hello, ...before);
    return this.#repliesOf(connection.send(READ));
  }

  #repliesOf(lines: readonly string[]): readonly string[] {
    return lines.filter((line) => line.startsWith('#2|'));
  }
}

const BAN: OperatorCommand = { kind: 'ban', name: 'eve', note: 'left' };
const DELETE: OperatorCommand = { kind: 'delete', name: 'eve' };
const LOG_OUT: OperatorCommand = { kind: 'log-out', name: 'eve' };

function changePassword({ chat }: ReadMailbox): void {
  chat.connect().send('0|eve123|first password', 'password|first password|second password');
}

describe('a repeated read of a mailbox', () => {
  it.each<[string, (mailbox: ReadMailbox) => unknown]>([
    ['the account was deactivated', (mailbox) => mailbox.operate(BAN)],
    ['an operator logged the user out', (mailbox) => mailbox.operate(LOG_OUT)],
    ['the password was changed', changePassword],
    ['the client logged in as another account', ({ client }) => client.send('#3|1|mallory')],
  ])('shows no edit after %s, on any node and after a restart', (_, endLogin) => {
    const mailbox = new ReadMailbox('device');
    endLogin(mailbox);
    mailbox.edit();

    mailbox.client.read();
    expect(mailbox.client.send(READ)).toEqual(DENIED);
    expect(mailbox.repeat()).toEqual(DENIED);

    const restarted = mailbox.chat.restart(mailbox.chat.n2);
    restarted.log.begin();
    mailbox.chat.settle();
    expect(mailbox.repeat(restarted)).toEqual(DENIED);
  });

  it.each(['#3|1|eve', '#3|2'])('shows no edit after the account was deleted, and %s was sent', (line) => {
    const mailbox = new ReadMailbox('device');
    mailbox.operate(LOG_OUT);
    mailbox.edit();
    mailbox.operate(DELETE);

    expect(mailbox.repeat(mailbox.chat.n2, line)).toEqual(['#2|ok|undelivered message for user ID eve123: ']);
  });

  it('shows no edit after an account without a password was deactivated', () => {
    const mailbox = new ReadMailbox('program', NO_PASSWORD);
    mailbox.operate(BAN);
    mailbox.edit();
    expect(mailbox.repeat()).toEqual(DENIED);
  });

  it('returns unchanged messages after a logout, because the first reply may have been lost', () => {
    const mailbox = new ReadMailbox('device');
    mailbox.operate(LOG_OUT);
    expect(mailbox.repeat()).toEqual(mailWith('code 1111'));
  });

  it('shows the edit to a client that is still logged in, or has logged in again', () => {
    const mailbox = new ReadMailbox('device');
    mailbox.edit();
    expect(mailbox.repeat()).toEqual(mailWith('code 7395'));

    mailbox.operate(LOG_OUT);
    expect(mailbox.repeat(mailbox.chat.n1, '#3|0|eve123|first password')).toEqual(mailWith('code 7395'));
  });

  it('shows the edit without a login if the account has no password', () => {
    const mailbox = new ReadMailbox('program', NO_PASSWORD);
    mailbox.edit();
    expect(mailbox.repeat()).toEqual(mailWith('code 7395'));
  });
});

describe('a refusal that version 3 of the rules has stored', () => {
  it('reveals no private room and no hidden message when its command is repeated', () => {
    const refuseEve = () => {
      const chat = new PipeHarness();
      chat.createUser('ann').send('create|#den|invited', '3|#den|secret');
      const commands = ['#2|join|#den', `#3|delete|${chat.cluster.machine.conversations().last}`];

      const client = chat.connect();
      client.send(HELLO, '#1|1|eve');
      return { chat, client, commands, firstReplies: client.send(...commands) };
    };
    const { client, commands, firstReplies } = storedUnder(3, refuseEve, (it) => it.chat);
    expect(firstReplies).toEqual([
      expect.stringContaining('not-found'),
      expect.stringContaining('not-found'),
    ]);

    client.read();
    expect(client.send(...commands)).toEqual(firstReplies);
  });
});
