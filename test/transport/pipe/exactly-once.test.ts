/*
 * After `hello|clientId|floor`, a client numbers its requests (`#1|…`), so that retries take effect once. The
 * floor is the lowest number whose reply it may still lack.
 *
 * `@id|sender|time|text` is a message pushed to such a client, which stays in flight until it is
 * acknowledged. `#2|+|…` is a reply line that is not the last.
 */

import { describe, expect, it } from 'vitest';
import { copyOf } from '../../chat/snapshot/snapshot-helpers.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { PipeHarness, type HarnessNode, type SimulatedConnection } from './pipe-harness.ts';

const CLIENT_ID = 'a-client-id-of-22-to-64_chars';
const TIME = '2026-01-31T12:00:00.000Z';
/** Timestamps within a conversation increase by at least a millisecond. */
const [SECOND_TIME, THIRD_TIME] = ['2026-01-31T12:00:00.001Z', '2026-01-31T12:00:00.002Z'];
const INVALID = 'Please give a valid input as instructed in the documentation: ';
const created = (name: string): string => `Success New Account Creation! Your new Account ID: ${name}123`;

/** Connects a client, whose request 1 creates the account `name`. */
const connectClient = (chat: PipeHarness, name: string, node: HarnessNode = chat.n1): SimulatedConnection => {
  const client = node.connect();
  client.send(`hello|${name}-${CLIENT_ID}|1`, `#1|1|${name}`);
  return client;
};

describe('exactly-once requests', () => {
  it('accepts numbered requests after hello', () => {
    const client = new PipeHarness().connect();
    expect(client.send(`hello|${CLIENT_ID}|1`)).toEqual(['!hello|ok|Hello']);
    expect(client.send('#1|1|ann', '#2|2')).toEqual([
      `#1|ok|${created('ann')}`,
      '#2|ok|Showing all accounts: ann',
    ]);
  });

  it('replies to a tagged hello under its tag, without using up a request number', () => {
    const client = new PipeHarness().connect();
    expect(client.send(`#x|hello|${CLIENT_ID}|1`, '#1|1|ann')).toEqual([
      '#x|ok|Hello',
      `#1|ok|${created('ann')}`,
    ]);
  });

  it.each([
    'hello|short|1',
    `hello|${'x'.repeat(65)}|1`,
    `hello|${CLIENT_ID}`,
    `hello|${CLIENT_ID}|1|2`,
    'hello|ä2345678901234567890123|1',
  ])('rejects %s without echoing the client ID', (line) => {
    expect(new PipeHarness().connect().send(line)).toEqual([
      `!hello|invalid|${INVALID}hello takes a client ID of 22 to 64 of A-Z a-z 0-9 _ - and a number, as in hello|clientId|1`,
    ]);
  });

  it.each(['0', '01', '-1', '1.5', 'x', '9007199254740993'])('rejects hello with the floor %s', (number) => {
    expect(new PipeHarness().connect().send(`hello|${CLIENT_ID}|${number}`)).toEqual([
      `!hello|invalid|${INVALID}the number of hello is a whole number from 1, as in hello|clientId|1`,
    ]);
  });

  it('rejects the floor reserved for forgotten clients, which would break snapshots', () => {
    const chat = new PipeHarness();
    const client = chat.connect();
    const highest = `hello|${CLIENT_ID}|${Number.MAX_SAFE_INTEGER}`;
    const [, ...refusals] = client.send(`hello|${CLIENT_ID}|1`, highest, highest);
    expect(refusals.join()).toContain('the number of hello is a whole number from 1');
    const { machine } = chat.cluster;
    // The state still survives a round trip through a snapshot.
    expect(copyOf(machine).stateHash()).toBe(machine.stateHash());
  });

  it('rejects a request without a valid number after hello', () => {
    const client = connectClient(new PipeHarness(), 'ann');
    const reason = `${INVALID}a client's command carries its number, a whole number from 1, as its tag, as in #1|2`;
    expect(client.send('3|ann|hi', '2', '#x|2', '#0|2', '#02|2')).toEqual([
      reason,
      reason,
      `#x|invalid|${reason}`,
      `#0|invalid|${reason}`,
      `#02|invalid|${reason}`,
    ]);
  });

  it('repeats the first reply for a retried number, on any node', () => {
    const chat = new PipeHarness();
    const bob = chat.createUser('bob');
    const client = connectClient(chat, 'ann');

    const first = client.send('#2|3|bob|once');
    expect(client.send('#2|3|bob|once')).toEqual(first);

    const elsewhere = chat.n2.connect();
    elsewhere.send(`hello|ann-${CLIENT_ID}|1`);
    expect(elsewhere.send('#2|3|bob|once')).toEqual(first);

    expect(first).toEqual([
      `#2|+|id=1;at=${TIME};state=pushed`,
      '#2|ok|Sender ann sends a new message once to bob',
    ]);
    expect(bob.read()).toEqual(['ann: once']);
  });

  it('executes a command once when it is retried after an unknown outcome', () => {
    const chat = new PipeHarness();
    const bob = chat.createUser('bob');
    const client = connectClient(chat, 'ann');

    // The command is sent, but the node loses its majority, and the command timeout of five seconds passes.
    client.sendRaw('#2|3|bob|once\n');
    chat.n1.log.number();
    chat.n1.log.loseQuorum();
    chat.advance(5100);
    expect(client.read()[0]).toMatch(
      /^#2\|unknown\|The service is unavailable, the command may still be carried out: /,
    );

    chat.n1.log.findQuorum(nodeId('n1'));
    expect(client.send('#2|3|bob|once').at(-1)).toBe('#2|ok|Sender ann sends a new message once to bob');
    expect(bob.read()).toEqual(['ann: once']);
  });

  it('executes a retry of a command that was refused as unavailable', () => {
    const chat = new PipeHarness();
    const client = connectClient(chat, 'ann');
    chat.n1.log.refuse('full');
    expect(client.send('#2|3|ann|x')[0]).toMatch(
      /^#2\|unavailable\|The service is unavailable, nothing was done: /,
    );

    chat.n1.log.refuse(null);
    expect(client.send('#2|3|ann|x')[1]).toBe('#2|ok|Sender ann sends a new message x to ann');
  });

  it('accepts numbers with gaps and out of order', () => {
    const client = connectClient(new PipeHarness(), 'ann');
    expect(client.send('#9|3|ann|x')[1]).toMatch(/^#9\|ok\|/);
    expect(client.send('#5|3|nobody|x')).toEqual(["#5|not-found|Receiver: nobody doesn't exist"]);
  });

  it('replies conflict when a number is reused for another command', () => {
    const client = connectClient(new PipeHarness(), 'ann');
    client.send('#2|3|ann|x');
    expect(client.send('#2|3|ann|y').at(-1)).toBe(
      '#2|conflict|This number was used for another command, nothing was done',
    );
  });

  it('rejects a number below the floor that a later hello has raised', () => {
    const client = connectClient(new PipeHarness(), 'ann');
    expect(client.send(`hello|ann-${CLIENT_ID}|5`, '#4|3|ann|x')).toEqual([
      '!hello|ok|Hello',
      "#4|below-floor|This number is below the client's lowest open number 5, it is not executed now",
    ]);
  });

  it('does not repeat unacknowledged messages when hello only raises the floor', () => {
    const chat = new PipeHarness();
    const client = connectClient(chat, 'ann');
    chat.createUser('bob').send('3|ann|1');
    expect(client.read()).toHaveLength(1);
    expect(client.send(`hello|ann-${CLIENT_ID}|2`)).toEqual(['!hello|ok|Hello']);
  });

  it('rejects hello with a second client ID on the same connection', () => {
    const client = connectClient(new PipeHarness(), 'ann');
    expect(client.send(`hello|bob-${CLIENT_ID}|1`, '#2|3|ann|x')).toEqual([
      '!hello|conflict|This connection is of another client already, nothing was done: open a new one',
      `#2|+|id=1;at=${TIME};state=pushed`,
      '#2|ok|Sender ann sends a new message x to ann',
      `@1|ann|${TIME}|x`,
    ]);
  });

  it('replies busy when too many numbers are outstanding', () => {
    const chat = new PipeHarness({}, { outstandingPerClient: 3 });
    const client = connectClient(chat, 'ann');
    // The floor is still 1, so the numbers 1 to 3 are all that the client may have open.
    expect(client.send('#4|3|ann|x')).toEqual([
      '#4|busy|The service is unavailable, nothing was done: 3 numbers are outstanding already, raise the lowest with another hello',
    ]);
  });

  it('runs a retried query again instead of repeating its reply', () => {
    const chat = new PipeHarness();
    const client = connectClient(chat, 'ann');
    expect(client.send('#2|2')).toEqual(['#2|ok|Showing all accounts: ann']);
    chat.createUser('bob');
    expect(client.send('#2|2')).toEqual(['#2|ok|Showing all accounts: ann,bob']);
  });

  it('answers a query whose number is below the floor', () => {
    const client = connectClient(new PipeHarness(), 'ann');
    client.send(`hello|ann-${CLIENT_ID}|9`);
    expect(client.send('#2|2', '#3|rooms', '#4|3|ann|hi').map((line) => line.split('|')[1])).toEqual([
      'ok',
      'ok',
      'below-floor',
    ]);
  });

  it('replies replaced to a query whose client has moved, so that the client repeats it', () => {
    const chat = new PipeHarness();
    const older = connectClient(chat, 'ann');
    chat.n2.connect().sendRaw(`hello|ann-${CLIENT_ID}|2\n`);
    chat.n2.log.run();

    older.sendRaw('#2|rooms\n');
    expect(older.send()).toEqual([expect.stringMatching(/^#2\|replaced\|/), '!replaced|']);
  });

  it('answers the requests of an evicted client before it closes the connection', () => {
    const chat = new PipeHarness({}, { clientsPerAccount: 1 });
    const older = connectClient(chat, 'ann');
    const newer = chat.n2.connect();
    newer.send(`hello|new-${CLIENT_ID}|1`);

    // The account may have one client, so this login evicts the older one.
    newer.sendRaw('#1|0|ann123\n');
    chat.n2.log.run();
    // Its node submits this before it has applied the eviction.
    older.sendRaw('#2|3|ann|hi\n');
    expect(older.send()).toEqual([expect.stringMatching(/^#2\|expired\|/), '!replaced|forgotten']);
    expect(older.isClosed).toBe(true);
  });

  it('moves the login and unacknowledged messages to a new connection, and closes the old one', () => {
    const chat = new PipeHarness();
    const older = connectClient(chat, 'ann');
    const bob = chat.createUser('bob');
    bob.send('3|ann|hi');
    expect(older.read()).toEqual([`@1|bob|${TIME}|hi`]);

    const newer = chat.n2.connect();
    expect(newer.send(`hello|ann-${CLIENT_ID}|2`)).toEqual(['!hello|ok|Hello', `@1|bob|${TIME}|hi`]);
    expect(older.read()).toEqual(['!replaced|']);
    expect(older.isClosed).toBe(true);

    bob.send('3|ann|there');
    expect(newer.read()).toEqual([`@2|bob|${SECOND_TIME}|there`]);
  });

  it('replies expired to a forgotten client, and executes nothing', () => {
    const chat = new PipeHarness();
    const client = chat.connect();
    const expired =
      'This client is not known any more, nothing was done: go on with a new client ID, from number 1';
    // An unknown client with a floor above 1 must be one that the cluster has forgotten.
    expect(client.send(`hello|${CLIENT_ID}|7`, '#7|1|ann', '#8|2', '1|ann')).toEqual([
      `!hello|expired|${expired}`,
      `#7|expired|${expired}`,
      `#8|expired|${expired}`,
      expired,
    ]);
    expect(chat.connect().send('2')).toEqual(['Showing all accounts: ']);
  });

  it('executes nothing after a failed hello, until hello succeeds', () => {
    const chat = new PipeHarness();
    const client = chat.connect();
    chat.n1.log.refuse('full');
    client.sendRaw(`hello|${CLIENT_ID}|1\n`);
    chat.n1.log.refuse(null);
    expect(client.send('#1|1|ann')).toEqual([
      '!hello|unavailable|The service is unavailable, nothing was done: too many commands at once, try again later',
      '#1|unavailable|The service is unavailable, nothing was done: say hello again first, it was not answered with ok',
    ]);

    expect(client.send(`hello|${CLIENT_ID}|1`, '#1|1|ann')).toEqual([
      '!hello|ok|Hello',
      `#1|ok|${created('ann')}`,
    ]);
  });

  it('redelivers only the messages after the last acknowledged ID', () => {
    const chat = new PipeHarness();
    const client = connectClient(chat, 'ann');
    chat.createUser('bob').send('3|ann|1', '3|ann|2', '3|ann|3');
    expect(client.read()).toHaveLength(3);

    expect(client.send('#2|6|2')).toEqual(['#2|ok|Acknowledged']);
    client.drop();
    const again = chat.n2.connect();
    expect(again.send(`hello|ann-${CLIENT_ID}|1`)).toEqual(['!hello|ok|Hello', `@3|bob|${THIRD_TIME}|3`]);
  });

  it('pushes the mailbox at login, before newer messages', () => {
    const chat = new PipeHarness();
    chat.createUser('ann').send('bye');
    const bob = chat.createUser('bob');
    bob.send('3|ann|1', '3|ann|2');

    const client = chat.connect();
    client.sendRaw(`hello|${CLIENT_ID}|1\n#1|0|ann123\n`);
    chat.settle();
    bob.send('3|ann|3');

    expect(client.read()).toEqual([
      '!hello|ok|Hello',
      '#1|ok|user : ann is now logged in',
      `@1|bob|${TIME}|1`,
      `@2|bob|${SECOND_TIME}|2`,
      `@3|bob|${THIRD_TIME}|3`,
    ]);
  });

  it('refuses to delete an account with unacknowledged messages', () => {
    const chat = new PipeHarness();
    const client = connectClient(chat, 'ann');
    chat.createUser('bob').send('3|ann|1');
    client.read();
    expect(client.send('#2|5|ann123', '#3|6|1', '#4|5|ann123')).toEqual([
      '#2|not-empty|Please check your mailbox before deleting your account!',
      '#3|ok|Acknowledged',
      '#4|ok|Your account has been deleted',
    ]);
  });

  it('pushes leader, logout and shutdown notices only to connections that sent hello', () => {
    const chat = new PipeHarness();
    const client = connectClient(chat, 'ann');
    const plain = chat.createUser('bob');
    chat.n1.log.elect(nodeId('n2'));
    chat.settle();
    expect(client.read()).toEqual(['!leader|n2']);

    chat.connect().send('5|ann123');
    expect(client.read()).toEqual(['!logged-out|deleted']);

    chat.n1.service.shutdown();
    chat.settle();
    expect(client.read()).toEqual(['!shutdown|']);
    expect(plain.read()).toEqual([]);
    expect([client.isClosed, plain.isClosed]).toEqual([true, true]);
  });

  it('repeats the first reply for a retried password login', () => {
    const chat = new PipeHarness();
    chat.connect().send('1|ann|secret');
    const client = chat.connect();
    client.send(`hello|${CLIENT_ID}|1`);
    expect(
      client.send('#1|0|ann123|wrong', '#1|0|ann123|wrong', '#1|0|ann123|secret', '#2|0|ann123|secret'),
    ).toEqual([
      '#1|not-found|user with ID : ann123 is not recognized in the system, please try a different name or create a new one',
      '#1|not-found|user with ID : ann123 is not recognized in the system, please try a different name or create a new one',
      '#1|conflict|This number was used for another command, nothing was done',
      '#2|ok|user : ann is now logged in',
    ]);
  });
});
