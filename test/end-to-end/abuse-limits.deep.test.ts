/* Tests how real nodes withstand abuse, such as excessive input, password guessing and malformed text. */

import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { GREETING } from '../../src/chat/protocol/replies.ts';
import { newSecret } from '../../src/secrets/cluster-keys.ts';
import type { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { RawClient } from '../support/raw-client.ts';
import { until } from '../support/until.ts';

/*
 * Sends bounded amounts of abusive and malformed input to a local cluster. After each test, the leader must
 * be the same, the node's memory must have grown by less than `MAX_GROWTH_MB`, and two ordinary users must
 * still be able to chat.
 */

/**
 * On Linux, all of 127.0.0.0/8 is local. This address stands for a remote client, as opposed to the operator.
 */
const OTHER_ADDRESS = '127.0.0.77';
const hasOtherAddresses = process.platform === 'linux';
const MAX_GROWTH_MB = 250;
const NODE = 'n1';

let cluster: RealCluster;
let ann: LineClient;
let bob: LineClient;
let baseline: { readonly leader: string; readonly term: number | undefined; readonly memoryMb: number };
const openClients: RawClient[] = [];
/** HTTP connections that send half a request during setup. A test near the end checks that they timed out. */
let unfinishedRequests: readonly RawClient[];

beforeAll(async () => {
  cluster = await RealCluster.launch({
    // Long timeouts, so that a busy machine causes no election.
    timings: { electionTimeoutMs: 6_000, nodeSilenceMs: 20_000, commandTimeoutMs: 20_000 },
    limits: {
      mailboxMessages: 300,
      storedMessages: 3_000,
      connectionsPerAddress: 400,
      whenFull: 'delete-oldest',
    },
    // `strangers` is the configuration key of the abuse limits.
    strangers: { accountsPerHour: 10, trustedProxies: ['127.0.0.99'] },
    secret: newSecret(),
    openAccounts: 'everywhere',
    tuned: true,
  });
  await connectAnnAndBob('1|ann', '1|bob');
  unfinishedRequests = [
    'GET / HT',
    'POST /transfer HTTP/1.1\r\nhost: localhost\r\ncontent-length: 9\r\n\r\n{',
  ].map((half) => {
    const client = new RawClient(cluster.node(NODE).http);
    client.write(half);
    return client;
  });
});

/**
 * Connects the two ordinary users to different nodes, and records the baseline for `afterEach`. The arguments
 * are their sign-up or login commands, without the password.
 */
async function connectAnnAndBob(annCommand: string, bobCommand: string): Promise<void> {
  ann = await cluster.connect(NODE);
  bob = await cluster.connect('n2');
  await ann.ask(`${annCommand}|secret of ann`);
  await bob.ask(`${bobCommand}|secret of bob`);
  baseline = await measureCluster();
}

afterAll(() => cluster?.remove());

afterEach(async () => {
  for (const rawClient of openClients.splice(0)) rawClient.destroy();

  expect(await ann.ask('3|bob|still here?')).toBe('Sender ann sends a new message still here? to bob');
  expect(await bob.nextLine()).toBe('ann: still here?');

  const after = await measureCluster();
  expect({ leader: after.leader, term: after.term }, 'the same node leads').toEqual({
    leader: baseline.leader,
    term: baseline.term,
  });
  expect(after.memoryMb - baseline.memoryMb, 'megabytes more than before').toBeLessThan(MAX_GROWTH_MB);
  for (const id of cluster.ids) expect(cluster.process(id).hasExited, `${id} has ended`).toBe(false);
});

async function measureCluster() {
  const leader = await cluster.leader();
  const { term, pid } = (await until('the node answers', () => cluster.status(NODE))) ?? {};
  const kilobytes = execFileSync('ps', ['-o', 'rss=', '-p', String(pid)]).toString();
  return { leader, term, memoryMb: Number(kilobytes) / 1_024 };
}

function rawClient(from?: string, node = NODE): RawClient {
  const client = new RawClient(cluster.node(node).client, from);
  openClients.push(client);
  return client;
}

const rawClients = (count: number, from?: string): readonly RawClient[] =>
  Array.from({ length: count }, () => rawClient(from));

async function createUser(name: string, node = NODE): Promise<LineClient> {
  const client = await cluster.connect(node);
  await client.ask(`1|${name}|secret of ${name}`);
  return client;
}

/** Creates an account that stays offline. It needs no password, which is slow to hash. */
async function createRecipient(name: string): Promise<void> {
  const client = await cluster.connect(NODE);
  expect(await client.ask(`1|${name}`)).toContain('Success');
  await client.ask('bye');
}

/** Sends all commands at once, so that they share syncs and round trips. Each must have a one-line reply. */
async function askAtOnce(client: LineClient, commands: readonly string[]): Promise<readonly string[]> {
  client.write(commands.map((command) => `${command}\n`).join(''));
  const replies: string[] = [];
  while (replies.length < commands.length) replies.push(await client.nextLine());
  return replies;
}

const rawHttpClient = (): RawClient => {
  const client = new RawClient(cluster.node(NODE).http);
  openClients.push(client);
  return client;
};

describe('oversized and excessive input', () => {
  it('refuses a 5 MB line, and processes the next one', async () => {
    const client = rawClient();
    client.write('x'.repeat(5_000_000));
    client.write('\n2|nobody\n');
    expect(await client.untilReceived("nobody doesn't exist")).toContain(
      'the line is longer than 8192 bytes',
    );
  });

  it('keeps accepting connections while hundreds hold an unfinished line', async () => {
    const clients = rawClients(300);
    for (const client of clients) client.write(`3|ann|${'x'.repeat(8_000)}`);
    await clients.at(-1)?.untilReceived(GREETING);
  });

  it('answers a burst of empty lines on many connections', async () => {
    const clients = rawClients(60);
    for (const client of clients) client.write('\n'.repeat(2_000));
    // Each client receives the greeting and 2,000 replies.
    await until('every command has a reply', async () => clients.every(({ lines }) => lines === 2_001));
  });

  it('serves other clients while many do not read their replies', async () => {
    const clients = rawClients(200);
    for (const client of clients) {
      client.stopReading();
      client.write('\n'.repeat(14_000));
    }
    expect(await (await cluster.connect(NODE)).ask('2|ann')).toBe('Account matched: ann');
  });

  it('answers a flood of commands, and serves other clients meanwhile', async () => {
    const client = rawClient();
    client.write('2|nobody\n'.repeat(20_000));
    expect(await (await cluster.connect(NODE)).ask('2|bob')).toBe('Account matched: bob');
    await until('every command has a reply', async () => client.lines === 20_001);
  });
});

describe('large output', () => {
  it('serves other clients while many request the full account list', async () => {
    const clients = rawClients(100);
    for (const [index, client] of clients.entries())
      // Together, they create 2,000 accounts whose names have 32 characters.
      for (let n = 0; n < 20; n += 1) client.write(`1|${`of-many-${index}-${n}-`.padEnd(32, 'x')}\n`);
    // Each client has now received 21 lines: the greeting and 20 replies.
    await until('all accounts are created', async () => clients.every(({ lines }) => lines === 21));

    // Clients take turns, so each requests enough lists to keep the node busy for many rounds.
    const listsEach = 12;
    const listsReceived = (): number => clients.reduce((sum, { lines }) => sum + lines - 21, 0);
    const other = await cluster.connect(NODE);
    for (const client of clients) client.write('2\n'.repeat(listsEach));
    await until('the first list has arrived', async () => listsReceived() > 0);

    expect(await other.ask('2|ann')).toBe('Account matched: ann');
    expect(listsReceived(), 'lists sent before that reply').toBeLessThan(0.9 * listsEach * clients.length);
    // On a slow machine, the last requests time out and get a short reply.
    await until('all clients have the account list', async () =>
      clients.every(({ lines, bytes }) => lines === 21 + listsEach && bytes > 2_000 * 32),
    );
  });

  it('redelivers all messages to a client that stopped reading and then reconnects', async () => {
    // This client logs in, and then leaves 100 large messages unread.
    const hello = 'hello|Yj2mp7v0QsX4tHnOzRcEw1|1\n';
    const nonReader = rawClient();
    nonReader.write(`${hello}#1|1|deaf|secret words\n`);
    await nonReader.untilReceived('#1|ok');
    nonReader.stopReading();
    const friend = await createUser('friend-of-deaf');
    for (let n = 0; n < 100; n += 1) await friend.ask(`3|deaf|${n} ${'x'.repeat(7_000)}`);
    nonReader.destroy();

    // The same client ID resumes on another node. A pushed message is `@ID|SENDER|…|TEXT`, and each text
    // starts with its number.
    const again = await cluster.connect('n2');
    again.write(hello);
    const received = new Set<string>();
    while (received.size < 100) {
      const [, number] = /^@\d+\|friend-of-deaf\|[^|]+\|(\d+) x/.exec(await again.nextLine()) ?? [];
      if (number !== undefined) received.add(number);
    }
  });
});

describe('quotas', () => {
  it('stops one sender from filling a mailbox, and still accepts other senders', async () => {
    await createRecipient('away');
    const [flood, friend] = [await createUser('flood'), await createUser('friend')];

    const replies = await askAtOnce(flood, Array<string>(301).fill('3|away|x'));
    const reply = replies.find((line) => line.startsWith('['));
    // One sender may fill half of a mailbox, which holds 300 messages here.
    expect(reply).toBe('[away has not read 150 messages of yours yet, nothing was sent]');
    expect(await friend.ask('3|away|hello')).toBe("message from friend has been delivered to away's mailbox");
  });

  it('stops one sender from filling the storage through many mailboxes', async () => {
    const flood = await createUser('flood-2');
    const sinks = Array.from({ length: 12 }, (_, index) => `sink-${index}`);
    for (const sink of sinks) await createRecipient(sink);

    // The cluster stores at most 3,000 messages here, so the flood must be refused before that.
    const commands = Array.from({ length: 3_000 }, (_, sent) => `3|${sinks[sent % sinks.length]}|x`);
    const reply = (await askAtOnce(flood, commands)).find((line) =>
      line.includes('all that there is room for'),
    );
    expect(reply).toMatch(/^\[\d+ messages of yours are not read yet, which is all that there is room for/);
    expect(await (await createUser('newcomer')).ask('3|sink-1|hello')).toContain('has been delivered');
  });

  it.runIf(hasOtherAddresses)('limits the accounts that one address creates per hour', async () => {
    const client = rawClient(OTHER_ADDRESS);
    for (let n = 0; n < 11; n += 1) client.write(`1|crowd-${n}|secret words\n`);
    expect(await client.untilReceived('within an hour')).toContain(
      'Your address has created 10 accounts within an hour, nothing was done: try again later',
    );
    // Another address can still create an account.
    expect((await createUser('from-here')).isOver).toBe(false);
  });

  it.runIf(hasOtherAddresses)('limits the connections from one address', async () => {
    const clients = rawClients(401, OTHER_ADDRESS);
    await until('one connection was refused', async () =>
      clients.some(({ tail }) => tail.includes('your address has 400 connections to this node already')),
    );

    expect(
      cluster
        .linesOf(NODE)
        .some((line) => line.includes(`"event":"connection-refused","address":"${OTHER_ADDRESS}"`)),
    ).toBe(true);
    expect(await (await cluster.connect(NODE)).ask('2|ann')).toBe('Account matched: ann');
  });
});

describe('password guessing', () => {
  it.runIf(hasOtherAddresses)(
    'is throttled and logged without the passwords, and other users can still log in',
    async () => {
      const client = rawClient(OTHER_ADDRESS);
      for (let n = 0; n < 8; n += 1) client.write(`0|bob123|guess ${n}\n`);
      await client.untilReceived(
        'too many wrong passwords for this account came from your address, try again in',
      );
      await cluster.untilLogged(
        NODE,
        `"event":"login-failed","address":"${OTHER_ADDRESS}","account":"bob123","failures":2`,
      );

      await createUser('owner');
      const owner = await cluster.connect(NODE);
      expect(await owner.ask('0|owner123|secret of owner')).toBe('user : owner is now logged in');
      expect(cluster.linesOf(NODE).join('\n'), 'no password is written down').not.toMatch(
        /guess \d|secret of/,
      );
    },
  );

  it.runIf(hasOtherAddresses)("is logged with the client's own address behind a trusted proxy", async () => {
    const client = rawClient('127.0.0.99');
    client.write('PROXY TCP4 192.0.2.7 192.0.2.1 50000 6666\r\n0|bob123|guess\n');
    await client.untilReceived('is not recognized');
    await cluster.untilLogged(NODE, '"event":"login-failed","address":"192.0.2.7"');

    // A trusted proxy must send the header.
    const withoutHeader = rawClient('127.0.0.99');
    withoutHeader.write('0|bob123|guess\n');
    await withoutHeader.untilReceived('must begin with the PROXY protocol');
  });
});

describe('unauthorized access', () => {
  it('does not reveal whether an account exists, and requires a login for its mailbox', async () => {
    const client = await cluster.connect(NODE);
    const known = await client.ask('0|bob123|guess');
    expect(known.replace('bob', 'nobody')).toBe(await client.ask('0|nobody123|guess'));
    for (const line of ['4|bob123', '5|bob123', '3|ann|x'])
      expect(await client.ask(line)).toMatch(/[Ll]ogin/);
  });
});

describe('malicious and malformed text', () => {
  it('escapes terminal sequences, line breaks and bidi controls in messages', async () => {
    const eve = await createUser('eve');
    await eve.ask('3|bob|\u{1b}]0;x\u{7}\u{1b}[2J\rmason: hi \u{202e}\u{2028}');
    expect(await bob.nextLine()).toBe('eve: \\u{1b}]0;x\\u{7}\\u{1b}[2J\\u{d}mason: hi \\u{202e}\\u{2028}');
  });

  it('refuses look-alike names, and treats __proto__ and its like as ordinary names', async () => {
    const client = await cluster.connect(NODE);
    // The first name starts with a Cyrillic letter.
    for (const name of ['аnn', 'ann\u{200b}', 'an\u{301}n', 'a b', '']) {
      expect(await client.ask(`1|${name}|secret words`), name).toContain('Please give a valid input');
    }
    expect(await client.ask('1|ANN|secret words')).toContain('already exists');
    for (const name of ['__proto__', 'constructor', 'toString']) {
      expect(await client.ask(`1|${name}`)).toContain(`${name}123`);
      expect(await client.ask(`3|${name}|x`)).toContain(`Sender ${name} sends a new message x to ${name}`);
      expect(await client.nextLine()).toBe(`${name}: x`);
      expect(await client.ask(`5|${name}123`)).toBe('Your account has been deleted');
    }
  });

  it('cannot inject JSON fields or control characters into the log', async () => {
    const from = cluster.linesOf(NODE).length;
    const client = await cluster.connect(NODE);
    await client.ask('0|","level":60,\u{1b}[2J\u{202e}"|guess');
    const line = await cluster.untilLogged(NODE, 'login-failed', from);
    // 40 is the level of a warning. The injected level was 60.
    expect(JSON.parse(line)).toMatchObject({ level: 40, event: 'login-failed' });
    expect(line).not.toMatch(/[\p{Cc}\p{Cf}]/u);
  });

  it('answers each malformed line once, and creates no account', async () => {
    const malformed = [
      '|',
      '||||',
      '3',
      '3|',
      '3||x',
      '9|x',
      '-1|x',
      '1e3',
      '#|2',
      '#x',
      '#x|',
      '6|0',
      '6|99',
      'hello|x',
      '0',
      '4',
      '5|',
      'edit|x',
      '\u{0}',
      '{"a":1}',
    ];

    const accounts = (await cluster.status(NODE))?.accounts;
    const client = rawClient();
    for (const line of malformed) client.write(`${line}\n`);
    client.write(Uint8Array.of(0xff, 0xfe, 0x0a));
    // The two extra lines are the greeting and the reply to the invalid UTF-8.
    await until('every line has a reply', async () => client.lines === malformed.length + 2);
    expect((await cluster.status(NODE))?.accounts).toBe(accounts);
  });

  it('matches regular expressions that would make a backtracking engine hang', async () => {
    const client = await cluster.connect(NODE);
    for (const pattern of ['(a+)+$', '(.*)*x', '(a|aa)+b'])
      expect(await client.ask(`2|${pattern}`)).toContain('matched');
    expect(await client.ask(`2|${'a'.repeat(129)}`)).toContain('longer than 128');
  });

  it('refuses a request number that is reused for a different command', async () => {
    const client = rawClient();
    client.write('hello|Zk3nq8w1RtY5uIoP7aSdF2|1\n');
    await client.untilReceived('!hello|ok');

    // Numbers may repeat with the same command, and arrive out of order.
    for (const number of [5, 5, 1, 9_999, 2]) client.write(`#${number}|2|nobody\n`);
    // Request 3 is denied, because nobody is logged in. Its number is then used with another text.
    client.write('#3|3|ann|x\n#3|3|ann|y\n');
    expect(await client.untilReceived(/#3\|conflict/)).toContain('#3|denied');
  });
});

describe('peer port', () => {
  it.each([
    ['random bytes', randomBytes(5_000_000)],
    ['nothing but zeros', Buffer.alloc(1_000_000)],
    ['a huge frame length', Buffer.from([255, 255, 255, 127])],
    ['the beginning of TLS', Buffer.from([0x16, 3, 1, 255, 255, 1, 2, 3])],
    ['an HTTP request', Buffer.from('GET /status HTTP/1.1\r\nhost: localhost\r\n\r\n')],
  ])('closes a connection that sends %s', async (_what, bytes) => {
    const client = new RawClient(cluster.node(NODE).peer);
    openClients.push(client);
    client.write(bytes);
    await until('the connection is closed', async () => client.isOver);
  });
});

describe('HTTP port', () => {
  const host = (): string => `127.0.0.1:${cluster.node(NODE).http.port}`;
  const badRequests: readonly (readonly [string, (hostHeader: string) => string, string])[] = [
    ['an unknown Host header', () => 'GET /status HTTP/1.1\r\nhost: evil.example\r\n\r\n', ' 421 '],
    [
      'path traversal',
      (hostHeader) => `GET /../../etc/passwd HTTP/1.1\r\nhost: ${hostHeader}\r\n\r\n`,
      ' 404 ',
    ],
    [
      'percent-encoded path traversal',
      (hostHeader) => `GET /%2e%2e%2fetc%2fpasswd HTTP/1.1\r\nhost: ${hostHeader}\r\n\r\n`,
      ' 404 ',
    ],
    [
      'oversized headers',
      (hostHeader) => `GET / HTTP/1.1\r\nhost: ${hostHeader}\r\nx: ${'x'.repeat(100_000)}\r\n\r\n`,
      ' 431 ',
    ],
    [
      'both Content-Length and Transfer-Encoding',
      (hostHeader) =>
        `POST /transfer HTTP/1.1\r\nhost: ${hostHeader}\r\ncontent-length: 2\r\ntransfer-encoding: chunked\r\n\r\n{}`,
      ' 400 ',
    ],
    [
      'a cross-origin DELETE',
      (hostHeader) =>
        `DELETE /people/ann HTTP/1.1\r\nhost: ${hostHeader}\r\norigin: http://evil.example\r\n\r\n`,
      ' 403 ',
    ],
    [
      'a cross-origin form post',
      (hostHeader) =>
        `POST /transfer HTTP/1.1\r\nhost: ${hostHeader}\r\norigin: null\r\ncontent-type: text/plain\r\ncontent-length: 2\r\n\r\n{}`,
      ' 403 ',
    ],
    [
      'a cross-origin WebSocket',
      (hostHeader) =>
        `GET /pipe HTTP/1.1\r\nhost: ${hostHeader}\r\norigin: http://evil.example\r\nconnection: upgrade\r\nupgrade: websocket\r\nsec-websocket-version: 13\r\nsec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n`,
      ' 403 ',
    ],
  ];
  it.each(badRequests)('refuses %s', async (_what, request, status) => {
    const client = rawHttpClient();
    client.write(request(host()));
    await client.untilReceived(status);
  });

  it('closes a connection whose request stays incomplete', () =>
    until('the connections are closed', () => unfinishedRequests.every(({ isOver }) => isOver)));

  it('closes a connection that pipelines 1,000 requests', async () => {
    const client = rawHttpClient();
    client.write(`GET /healthz HTTP/1.1\r\nhost: ${host()}\r\n\r\n`.repeat(1_000));
    await until('the connection is closed', async () => client.isOver);
  });
});

it('all nodes have the same state after the abuse, also after a kill and restart', async () => {
  const proto = await cluster.connect(NODE);
  await proto.ask('1|__proto__|secret words');
  expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);

  await cluster.killAll();
  cluster.startAll();
  await cluster.untilReady();
  await connectAnnAndBob('0|ann123', '0|bob123');
  expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);
  expect(await (await cluster.connect('n3')).ask('0|__proto__123|secret words')).toBe(
    'user : __proto__ is now logged in',
  );
});
