/*
 * Password checks are slow, so a node runs only a few at a time, and queues the rest fairly.
 *
 * A client that has sent `queue|on` waits instead of timing out, and gets its position as
 * `!place|position|seconds`. The command timeout is five seconds. In `cachedPasswords`, an entry is a
 * password followed by its fake hash (`hash of secret`).
 */

import { describe, expect, it } from 'vitest';
import { passwordsAtOnce } from '../../../../src/node/settings/settings.ts';
import { PipeHarness, type SimulatedConnection } from '../pipe-harness.ts';

const CLIENT_ID = 'a-client-id-of-22-to-64_chars';
const NOT_DONE = 'The service is unavailable, nothing was done: ';
const BUSY = `${NOT_DONE}too many passwords are being checked, try again`;
const SLOW = `${NOT_DONE}this node is too busy to check a password in time, try again`;
const EARLIER_TIMED_OUT = `${NOT_DONE}a command before it was not carried out in time, send them again in their order`;
const LOGGED_IN = 'user : ann is now logged in';
const WRONG =
  'user with ID : ann123 is not recognized in the system, please try a different name or create a new one';

/** Creates the account ann with the password `secret`. Later checks stay pending until `finishChecks`. */
const chatWithAnn = (): PipeHarness => {
  const chat = new PipeHarness({ freeGuesses: Infinity });
  chat.connect().send('1|ann|secret', 'bye');
  chat.n1.passwords = 'by-hand';
  return chat;
};

/** Completes the running password checks, and returns how many there were. */
const finishChecks = (chat: PipeHarness): number => {
  const { length } = chat.n1.output.passwords;
  chat.n1.answerPasswords();
  chat.settle();
  return length;
};

/** Opens connections that each pipeline 100 wrong passwords for ann. */
const connectGuessers = (chat: PipeHarness, count: number, address: string): readonly SimulatedConnection[] =>
  Array.from({ length: count }, () => {
    const guesser = chat.n1.connect({}, address);
    guesser.sendRaw('0|ann123|wrong\n'.repeat(100));
    return guesser;
  });

/** Completes rounds of checks until the connection is logged in, and returns the number of rounds. */
const roundsUntilLoggedIn = (chat: PipeHarness, person: SimulatedConnection): number => {
  for (let rounds = 1; rounds < 1_000; rounds += 1) {
    finishChecks(chat);
    if (person.read().includes(LOGGED_IN)) return rounds;
  }
  throw new Error('never logged in');
};

describe('password check scheduling', () => {
  it('runs two checks at a time, and starts the next when one finishes', () => {
    const chat = chatWithAnn();
    const connections = Array.from({ length: 5 }, () => chat.connect());
    for (const person of connections) person.sendRaw('0|ann123|wrong\n');

    expect([finishChecks(chat), finishChecks(chat), finishChecks(chat), finishChecks(chat)]).toEqual([
      2, 2, 1, 0,
    ]);
    expect(connections.map((person) => person.read())).toEqual(connections.map(() => [WRONG]));
  });

  it('alternates between addresses, however many connections one of them has', () => {
    const chat = chatWithAnn();
    // The guessers have no failures yet, so only their address distinguishes them from ann.
    connectGuessers(chat, 200, '10.0.0.1');
    const ann = chat.n1.connect({}, '10.0.0.2');
    ann.sendRaw('0|ann123|secret\n');

    expect(roundsUntilLoggedIn(chat, ann)).toBeLessThanOrEqual(2);
  });

  it('alternates between the connections of one address, however much one has pipelined', () => {
    const chat = chatWithAnn();
    const connections = Array.from({ length: 5 }, () => chat.connect());
    for (const [n, person] of connections.entries())
      person.sendRaw('0|ann123|wrong\n'.repeat(n === 0 ? 100 : 4));

    for (let round = 0; round < 10; round += 1) finishChecks(chat);

    // The first connection has sent 25 times as many guesses, but gets about as many answers.
    const answers = connections.map((person) => person.read().length);
    expect(Math.max(...answers) - Math.min(...answers)).toBeLessThanOrEqual(2);
  });

  it('serves a new connection ahead of a backlog from the same address', () => {
    const chat = chatWithAnn();
    connectGuessers(chat, 200, '127.0.0.1');
    const ann = chat.connect();
    ann.sendRaw('0|ann123|secret\n');
    expect(roundsUntilLoggedIn(chat, ann)).toBeLessThanOrEqual(2);
  });

  it('serves a connection with correct passwords ahead of those with wrong ones', () => {
    const chat = chatWithAnn();
    const ann = chat.connect();
    ann.sendRaw('0|ann123|secret\n');
    finishChecks(chat);
    expect(ann.read()).toEqual([LOGGED_IN]);
    connectGuessers(chat, 50, '127.0.0.1');

    for (let n = 0; n < 20; n += 1) {
      ann.sendRaw('0|ann123|secret\n');
      expect(roundsUntilLoggedIn(chat, ann)).toBeLessThanOrEqual(3);
    }
  });

  it('does not starve a connection that had one wrong password', () => {
    const chat = chatWithAnn();
    const ann = chat.connect();
    ann.sendRaw('0|ann123|wrong\n');
    finishChecks(chat);
    for (let n = 0; n < 50; n += 1) chat.connect().sendRaw('0|ann123|secret\n'.repeat(100));
    ann.sendRaw('0|ann123|secret\n');
    expect(roundsUntilLoggedIn(chat, ann)).toBeLessThanOrEqual(3);
  });
});

describe('cached password', () => {
  it('skips the queue', () => {
    const chat = chatWithAnn();
    connectGuessers(chat, 200, '127.0.0.1');
    chat.n1.output.cachedPasswords.add('secret hash of secret');
    const ann = chat.connect();
    ann.sendRaw('0|ann123|secret\n');
    // Two of the guesses are running, plus ann's check.
    expect(finishChecks(chat)).toBe(3);
    expect(ann.read()).toEqual([LOGGED_IN]);
  });

  it('is refused like any other while the address is throttled for wrong passwords', () => {
    const chat = new PipeHarness({ freeGuesses: 1 });
    chat.connect().send('1|ann|secret', 'bye');
    const guesser = chat.connect();
    expect(guesser.send('0|ann123|wrong')).toEqual([WRONG]);
    chat.n1.output.cachedPasswords.add('secret hash of secret');
    expect(guesser.send('0|ann123|secret')).toEqual([expect.stringMatching(/^The service is unavailable/)]);
  });
});

describe('password check timeout', () => {
  it('fails the login and the commands that depend on it, but runs the others', () => {
    const chat = chatWithAnn();
    const person = chat.connect();
    person.sendRaw('0|ann123|secret\n3|ann|hi\n2\n1|bob\n3|ann|hi\n');

    chat.advance(5_100);
    expect(person.read()).toEqual([
      SLOW,
      EARLIER_TIMED_OUT,
      'Showing all accounts: ann',
      'Success New Account Creation! Your new Account ID: bob123',
      "message from bob has been delivered to ann's mailbox",
    ]);
  });

  it('gives different reasons for a running check and a queued one', () => {
    const chat = chatWithAnn();
    const connections = [chat.connect(), chat.connect(), chat.connect()];
    for (const person of connections) person.sendRaw('0|ann123|secret\n');

    chat.advance(5_100);
    expect(connections.map((person) => person.read())).toEqual([[SLOW], [SLOW], [BUSY]]);
  });

  it('replies busy to a numbered login, which can then be retried', () => {
    const chat = chatWithAnn();
    const client = chat.connect();
    client.send(`hello|${CLIENT_ID}|1`);

    client.sendRaw('#1|0|ann123|secret\n#2|3|ann|hi\n');
    chat.advance(5_100);
    expect(client.read()).toEqual([`#1|busy|${SLOW}`, `#2|unavailable|${EARLIER_TIMED_OUT}`]);
    chat.n1.passwords = 'at-once';
    expect(client.send('#1|0|ann123|secret')).toEqual([`#1|ok|${LOGGED_IN}`]);
  });

  it('drops the checks that timed out in the queue', () => {
    const chat = chatWithAnn();
    for (let n = 0; n < 10; n += 1) chat.connect().sendRaw('0|ann123|secret\n');
    chat.advance(5_100);
    expect([finishChecks(chat), finishChecks(chat)]).toEqual([2, 0]);
  });

  it("waits for the listener's longer passwordWithinMs, and checks each password once", () => {
    const chat = chatWithAnn();
    const connections = Array.from({ length: 6 }, () => chat.n1.connect({ passwordWithinMs: 24_000 }));
    for (const person of connections) person.sendRaw('0|ann123|secret\n');

    chat.advance(20_000);
    expect([finishChecks(chat), finishChecks(chat), finishChecks(chat), finishChecks(chat)]).toEqual([
      2, 2, 2, 0,
    ]);
    expect(connections.map((person) => person.read()[0])).toEqual(connections.map(() => LOGGED_IN));

    // The longer wait has an end too.
    const late = chat.n1.connect({ passwordWithinMs: 24_000 });
    late.sendRaw('0|ann123|secret\n');
    chat.advance(24_100);
    expect(late.read()).toEqual([SLOW]);
  });

  it('starts the command timeout only when the check is done', () => {
    const chat = chatWithAnn();
    const person = chat.connect();
    person.sendRaw('0|ann123|secret\n3|ann|hi\n');

    // The check takes four seconds. The login then cannot be committed, and has its own five seconds.
    chat.advance(4_000);
    chat.n1.log.loseQuorum();
    finishChecks(chat);
    chat.advance(4_000);
    expect(person.read()).toEqual([]);
    chat.advance(1_100);
    const reason = `${NOT_DONE}no leader could be reached within 5 s`;
    expect(person.read()).toEqual([reason, reason]);
  });
});

describe('password checks of a closed connection', () => {
  it('completes the login and runs the commands sent after it', () => {
    const chat = chatWithAnn();
    const bob = chat.createUser('bob');
    const ann = chat.connect();
    ann.sendRaw('0|ann123|secret\n3|bob|hi\n');
    ann.drop();
    finishChecks(chat);
    expect(bob.read()).toEqual(['ann: hi']);
  });

  // A closed connection's commands get one command timeout in all, counted from the close.
  it.each([
    ['', {}],
    [', even with a longer passwordWithinMs', { passwordWithinMs: 60_000 }],
  ])('drops the remaining checks when the command timeout has passed%s', (_, listener) => {
    const chat = chatWithAnn();
    const closedConnection = chat.connect(listener);
    closedConnection.sendRaw('0|ann123|wrong\n'.repeat(10_000));
    closedConnection.drop();

    // One check completes every 100 ms, so about 50 of the 10,000 run before the timeout.
    let checked = 0;
    for (let waitedMs = 0; waitedMs < 5_100; waitedMs += 100) {
      checked += finishChecks(chat);
      chat.advance(100);
    }
    expect(checked).toBeGreaterThan(40);

    // The check that was running at the timeout completes, and no other follows it.
    finishChecks(chat);
    expect(finishChecks(chat)).toBe(0);
    expect(chat.n1.service.connections).toBe(0);
    expect(chat.n1.service.isIdle).toBe(true);
  });
});

describe('login queue (queue|on)', () => {
  /** Connects clients that have sent `queue|on`, each with a pending login. */
  const queueClients = (
    chat: PipeHarness,
    count: number,
    address = '10.0.0.1',
  ): readonly SimulatedConnection[] =>
    Array.from({ length: count }, (_, at) => {
      const person = chat.n1.connect({}, address);
      person.send(`hello|${CLIENT_ID}-${address.replaceAll('.', '-')}-${at}|1`);
      expect(person.send('queue|on')).toEqual(['!queue|ok|Your passwords wait for their turn']);
      person.sendRaw('#1|0|ann123|secret\n');
      chat.settle();
      return person;
    });
  const readPositions = (person: SimulatedConnection): readonly number[] =>
    person.read().flatMap((line) => (line.startsWith('!place|') ? [Number(line.split('|')[1])] : []));

  it('serves clients in arrival order, without a timeout while checks make progress', () => {
    const chat = chatWithAnn();
    const connections = queueClients(chat, 40);
    const order: number[] = [];

    // Twenty rounds of three seconds last far longer than the command timeout.
    for (let rounds = 0; rounds < 20; rounds += 1) {
      chat.advance(3_000);
      expect(finishChecks(chat)).toBe(2);
      for (const [at, person] of connections.entries())
        if (person.read().includes(`#1|ok|${LOGGED_IN}`)) order.push(at);
    }
    expect(order).toEqual(connections.map((_, at) => at));
  });

  // A node leaves two threads of Node's pool to other work, but always runs at least two checks.
  it.each([
    [undefined, 2],
    ['1', 2],
    ['many', 2],
    ['8', 6],
  ])('with UV_THREADPOOL_SIZE=%s checks %d passwords at a time', (poolSize, expected) => {
    const chat = new PipeHarness({ freeGuesses: Infinity, passwordsAtOnce: passwordsAtOnce(poolSize) });
    chat.connect().send('1|ann|secret', 'bye');
    chat.n1.passwords = 'by-hand';
    queueClients(chat, 10);
    expect(finishChecks(chat)).toBe(expected);
  });

  it('reports the position and the estimated wait, and the position never gets worse', () => {
    const chat = chatWithAnn();
    const connections = queueClients(chat, 12);

    // Two of the twelve checks run, so the last is tenth. Ten checks of an estimated 250 ms on two threads
    // take 1.25 s, which is rounded up.
    expect(connections.at(-1)!.read()).toEqual(['!place|10|2']);

    // Addresses take turns, so each client from a new address moves ahead of the last one.
    const positions: number[] = [];
    for (let rounds = 0; rounds < 5; rounds += 1) {
      queueClients(chat, 1, `10.0.1.${rounds}`);
      chat.advance(2_000);
      positions.push(...readPositions(connections.at(-1)!));
      finishChecks(chat);
    }
    expect(positions.length).toBeGreaterThanOrEqual(5);
    expect(positions).toEqual(positions.toSorted((a, b) => b - a));
    expect(positions.at(-1)).toBeLessThan(10);
  });

  it('sends a position at least every three seconds, so that the client does not time out', () => {
    const chat = chatWithAnn();
    const person = queueClients(chat, 5).at(-1)!;
    person.read();
    for (let waited = 0; waited < 60_000; waited += 3_000) {
      chat.advance(3_000);
      expect(readPositions(person).length).toBeGreaterThan(0);
    }
  });

  it('applies only to clients that sent hello and queue|on', () => {
    const chat = chatWithAnn();
    const [plain, client] = [chat.connect(), chat.connect()];
    expect(plain.send('queue|on')).toEqual([
      expect.stringContaining('queue is for clients, say hello first'),
    ]);

    client.send(`hello|${CLIENT_ID}|1`);
    queueClients(chat, 4);
    client.sendRaw('#1|0|ann123|secret\n');
    chat.advance(5_100);
    expect(client.read()).toEqual([`#1|busy|${BUSY}`]);
  });

  it('removes a client that disconnects or moves to another connection', () => {
    const chat = chatWithAnn();
    const connections = queueClients(chat, 10);

    // The first two checks are running, and the last client is eighth in the queue.
    for (const person of connections.slice(2, 5)) person.drop();
    // The client with index 5 reconnects, which closes its old connection.
    chat.connect().send(`hello|${CLIENT_ID}-10-0-0-1-5|1`);

    // A closed connection keeps its job until the command timeout. The next notice of positions follows.
    chat.advance(6_000);
    chat.advance(2_000);

    // The last client has moved up from eighth place to fourth, and is served in the end.
    expect(connections[5]!.isClosed).toBe(true);
    expect(readPositions(connections[9]!).at(-1)).toBe(4);
    for (let rounds = 0; rounds < 5; rounds += 1) finishChecks(chat);
    expect(connections[9]!.read().at(-1)).toBe(`#1|ok|${LOGGED_IN}`);
  });
});
