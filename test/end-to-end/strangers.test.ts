import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { GREETING } from '../../src/chat/protocol/replies.ts';
import { newSecret } from '../../src/secrets/cluster-keys.ts';
import type { LineClient } from '../support/line-client.ts';
import { IS_DEEP } from '../support/random-runs.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { Stranger } from '../support/stranger.ts';
import { until } from '../support/until.ts';

/*
 * What strangers and broken programs do to a running cluster, each bounded in number and time. After each of them the same node leads, the memory of the node that they
 * talked to has not grown by more than what it may keep for them, and two friends still talk.
 */

/** On Linux every address of 127.0.0.0/8 is this machine's: from this one a stranger comes, and not the operator. */
const ELSEWHERE = '127.0.0.77';
const canComeFromElsewhere = process.platform === 'linux';
const MAX_GROWTH_MB = 250;
const NODE = 'n1';

let raised: RealCluster;
let ann: LineClient;
let bob: LineClient;
let before: { readonly leader: string; readonly term: number | undefined; readonly memoryMb: number };
const strangers: Stranger[] = [];
/** They began to ask something over HTTP when all of this began. */
let halves: readonly Stranger[];

beforeAll(async () => {
  raised = await RealCluster.raise({
    // Nobody leads anew because this machine is busy.
    timings: { electionTimeoutMs: 6_000, nodeSilenceMs: 20_000, commandTimeoutMs: 20_000 },
    limits: { mailboxMessages: 300, storedMessages: 3_000, connectionsPerAddress: 400 },
    strangers: { accountsPerHour: 10, trustedProxies: ['127.0.0.99'] },
    secret: newSecret(),
  });
  await befriend('1|ann', '1|bob');
  halves = ['GET / HT', 'POST /transfer HTTP/1.1\r\nhost: localhost\r\ncontent-length: 9\r\n\r\n{'].map(
    (half) => {
      const one = new Stranger(raised.node(NODE).http);
      one.write(half);
      return one;
    },
  );
});

/** Two friends come, on two nodes, and all is as it is to stay. */
async function befriend(asAnn: string, asBob: string): Promise<void> {
  ann = await raised.connect(NODE);
  bob = await raised.connect('n2');
  await ann.ask(`${asAnn}|secret of ann`);
  await bob.ask(`${asBob}|secret of bob`);
  before = await standing();
}

afterAll(() => raised?.remove());

afterEach(async () => {
  for (const stranger of strangers.splice(0)) stranger.leave();
  expect(await ann.ask('3|bob|still here?')).toBe('Sender ann sends a new message still here? to bob');
  expect(await bob.nextLine()).toBe('ann: still here?');
  const after = await standing();
  expect({ leader: after.leader, term: after.term }, 'the same node leads').toEqual({
    leader: before.leader,
    term: before.term,
  });
  expect(after.memoryMb - before.memoryMb, 'megabytes more than before').toBeLessThan(MAX_GROWTH_MB);
  for (const id of raised.ids) expect(raised.process(id).hasExited, `${id} has ended`).toBe(false);
});

async function standing() {
  const leader = await raised.leader();
  const { term, pid } = (await until('the node answers', () => raised.status(NODE))) ?? {};
  const kilobytes = execFileSync('ps', ['-o', 'rss=', '-p', String(pid)]).toString();
  return { leader, term, memoryMb: Number(kilobytes) / 1_024 };
}

function stranger(from?: string, node = NODE): Stranger {
  const one = new Stranger(raised.node(node).client, from);
  strangers.push(one);
  return one;
}

const crowd = (count: number, from?: string): readonly Stranger[] =>
  Array.from({ length: count }, () => stranger(from));

async function person(name: string, node = NODE): Promise<LineClient> {
  const client = await raised.connect(node);
  await client.ask(`1|${name}|secret of ${name}`);
  return client;
}

const http = (): Stranger => {
  const one = new Stranger(raised.node(NODE).http);
  strangers.push(one);
  return one;
};

describe.runIf(IS_DEEP)('who sends more than he may', () => {
  it('a line without an end is refused once, and the next one works', async () => {
    const one = stranger();
    one.write('x'.repeat(5_000_000));
    one.write('\n2|nobody\n');
    expect(await one.untilTold("nobody doesn't exist")).toContain('the line is longer than 8192 bytes');
  });

  it('a thousand half lines wait for their ends', async () => {
    const many = crowd(300);
    for (const one of many) one.write(`3|ann|${'x'.repeat(8_000)}`);
    await many.at(-1)?.untilTold(GREETING);
  });

  it('a burst of empty lines on many connections is worked off in turns', async () => {
    const many = crowd(60);
    for (const one of many) one.write('\n'.repeat(2_000));
    await until('all are answered', async () => many.every(({ lines }) => lines === 2_001));
  });

  it('who does not read the answers makes nothing but his own connection wait', async () => {
    const many = crowd(200);
    for (const one of many) {
      one.turnDeaf();
      one.write('\n'.repeat(14_000));
    }
    expect(await (await raised.connect(NODE)).ask('2|ann')).toBe('Account matched: ann');
  });

  it('commands that come as fast as they can are carried out, and others have their turn', async () => {
    const one = stranger();
    one.write('2|nobody\n'.repeat(20_000));
    expect(await (await raised.connect(NODE)).ask('2|bob')).toBe('Account matched: bob');
    await until('all are answered', async () => one.lines === 20_001);
  });
});

describe.runIf(IS_DEEP)('who asks for much', () => {
  it('a list of everybody, asked for by many at once, keeps nobody waiting', async () => {
    const many = crowd(100);
    for (const [place, one] of many.entries())
      for (let n = 0; n < 20; n += 1) one.write(`1|${`of-many-${place}-${n}-`.padEnd(32, 'x')}\n`);
    await until('all accounts are made', async () => many.every(({ lines }) => lines === 21));
    for (const one of many) one.write('2\n');
    expect(await (await raised.connect(NODE)).ask('2|ann')).toBe('Account matched: ann');
    await until('all have the list', async () =>
      many.every(({ lines, bytes }) => lines === 22 && bytes > 2_000 * 32),
    );
  });

  it('a program that reads nothing for a while finds all that was sent to it when it comes back', async () => {
    const hello = 'hello|Yj2mp7v0QsX4tHnOzRcEw1|1\n';
    const deaf = stranger();
    deaf.write(`${hello}#1|1|deaf|secret\n`);
    await deaf.untilTold('#1|ok');
    deaf.turnDeaf();
    const friend = await person('friend-of-deaf');
    for (let n = 0; n < 100; n += 1) await friend.ask(`3|deaf|${n} ${'x'.repeat(7_000)}`);
    deaf.leave();
    const again = await raised.connect('n2');
    again.write(hello);
    const heard = new Set<string>();
    while (heard.size < 100) {
      const [, number] = /^@\d+\|friend-of-deaf\|[^|]+\|(\d+) x/.exec(await again.nextLine()) ?? [];
      if (number !== undefined) heard.add(number);
    }
  });
});

describe.runIf(IS_DEEP)('who takes up room', () => {
  it('one sender does not close a mailbox: friends still get in', async () => {
    await (await person('away')).ask('bye');
    const [flood, friend] = [await person('flood'), await person('friend')];
    let reply = '';
    for (let sent = 0; sent <= 300 && !reply.startsWith('['); sent += 1) reply = await flood.ask('3|away|x');
    expect(reply).toBe('[away has not read 150 messages of yours yet, nothing was sent]');
    expect(await friend.ask('3|away|hello')).toBe("message from friend has been delivered to away's mailbox");
  });

  it('one sender does not fill the chat, however many accounts he writes to', async () => {
    const flood = await person('flood-2');
    const sinks = Array.from({ length: 12 }, (_, place) => `sink-${place}`);
    for (const sink of sinks) await (await person(sink)).ask('bye');
    let reply = '';
    for (let sent = 0; sent < 3_000 && !reply.includes('all that there is room for'); sent += 1)
      reply = await flood.ask(`3|${sinks[sent % sinks.length]}|x`);
    expect(reply).toMatch(/^\[\d+ messages of yours are not read yet, which is all that there is room for/);
    expect(await (await person('newcomer')).ask('3|sink-1|hello')).toContain('has been delivered');
  });

  it.runIf(canComeFromElsewhere)('one address does not use up all accounts', async () => {
    const one = stranger(ELSEWHERE);
    for (let n = 0; n < 11; n += 1) one.write(`1|crowd-${n}|secret\n`);
    expect(await one.untilTold('within an hour')).toContain(
      'Your address has created 10 accounts within an hour, nothing was done: try again later',
    );
    expect((await person('from-here')).isOver).toBe(false);
  });

  it.runIf(canComeFromElsewhere)('one address does not take all places', async () => {
    const many = crowd(401, ELSEWHERE);
    await until('one was refused', async () =>
      many.some(({ tail }) => tail.includes('your address has 400 connections to this node already')),
    );
    expect(
      raised
        .linesOf(NODE)
        .some((line) => line.includes(`"event":"connection-refused","address":"${ELSEWHERE}"`)),
    ).toBe(true);
    expect(await (await raised.connect(NODE)).ask('2|ann')).toBe('Account matched: ann');
  });
});

describe('who guesses', () => {
  it.runIf(canComeFromElsewhere)(
    'waits longer and longer, is written down, and keeps the owner out of nothing',
    async () => {
      const one = stranger(ELSEWHERE);
      for (let n = 0; n < 8; n += 1) one.write(`0|bob123|guess ${n}\n`);
      await one.untilTold('too many wrong passwords for this account came from your address, try again in');
      await raised.untilSaid(
        NODE,
        `"event":"login-failed","address":"${ELSEWHERE}","account":"bob123","failures":2`,
      );
      await person('owner');
      const owner = await raised.connect(NODE);
      expect(await owner.ask('0|owner123|secret of owner')).toBe('user : owner is now logged in');
      expect(raised.linesOf(NODE).join('\n'), 'no password is written down').not.toMatch(
        /guess \d|secret of/,
      );
    },
  );

  it.runIf(canComeFromElsewhere)('behind a proxy that is trusted, is known by his own address', async () => {
    const one = stranger('127.0.0.99');
    one.write('PROXY TCP4 192.0.2.7 192.0.2.1 50000 6666\r\n0|bob123|guess\n');
    await one.untilTold('is not recognized');
    await raised.untilSaid(NODE, '"event":"login-failed","address":"192.0.2.7"');
    const rude = stranger('127.0.0.99');
    rude.write('0|bob123|guess\n');
    await rude.untilTold('must begin with the PROXY protocol');
  });
});

describe('who wants what is not his', () => {
  it('is told the same of an account that there is and of one that there is not, and reads nobody’s mail', async () => {
    const one = await raised.connect(NODE);
    const known = await one.ask('0|bob123|guess');
    expect(known.replace('bob', 'nobody')).toBe(await one.ask('0|nobody123|guess'));
    for (const line of ['4|bob123', '5|bob123', '3|ann|x']) expect(await one.ask(line)).toMatch(/[Ll]ogin/);
  });
});

describe('who writes what nobody should', () => {
  it('escapes, line ends and forged lines reach nobody as such', async () => {
    const eve = await person('eve');
    await eve.ask('3|bob|\u{1b}]0;x\u{7}\u{1b}[2J\rmason: hi \u{202e}\u{2028}');
    expect(await bob.nextLine()).toBe('eve: \\u{1b}]0;x\\u{7}\\u{1b}[2J\\u{d}mason: hi \\u{202e}\\u{2028}');
  });

  it('names that look like others, and names of things in JavaScript, are refused or ordinary', async () => {
    const one = await raised.connect(NODE);
    for (const name of ['аnn', 'ann\u{200b}', 'an\u{301}n', 'a b', '']) {
      expect(await one.ask(`1|${name}|secret`), name).toContain('Please give a valid input');
    }
    expect(await one.ask('1|ANN|secret')).toContain('already exists');
    for (const name of ['__proto__', 'constructor', 'toString']) {
      expect(await one.ask(`1|${name}`)).toContain(`${name}123`);
      expect(await one.ask(`3|${name}|x`)).toContain(`Sender ${name} sends a new message x to ${name}`);
      expect(await one.nextLine()).toBe(`${name}: x`);
      expect(await one.ask(`5|${name}123`)).toBe('Your account has been deleted');
    }
  });

  it('what he types is text in the log, one object a line', async () => {
    const from = raised.linesOf(NODE).length;
    const one = await raised.connect(NODE);
    await one.ask('0|","level":60,\u{1b}[2J\u{202e}"|guess');
    const line = await raised.untilSaid(NODE, 'login-failed', from);
    expect(JSON.parse(line)).toMatchObject({ level: 40, event: 'login-failed' });
    expect(line).not.toMatch(/[\p{Cc}\p{Cf}]/u);
  });

  it('odd lines get one answer each and change nothing', async () => {
    const odd = [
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
    const accounts = (await raised.status(NODE))?.accounts;
    const one = stranger();
    for (const line of odd) one.write(`${line}\n`);
    one.write(Uint8Array.of(0xff, 0xfe, 0x0a));
    await until('each is answered', async () => one.lines === odd.length + 2);
    expect((await raised.status(NODE))?.accounts).toBe(accounts);
  });

  it('patterns that are costly elsewhere are matched in linear time', async () => {
    const one = await raised.connect(NODE);
    for (const pattern of ['(a+)+$', '(.*)*x', '(a|aa)+b'])
      expect(await one.ask(`2|${pattern}`)).toContain('matched');
    expect(await one.ask(`2|${'a'.repeat(129)}`)).toContain('longer than 128');
  });

  it('numbers out of order, and more than may be outstanding, are busy and never done twice', async () => {
    const one = stranger();
    one.write('hello|Zk3nq8w1RtY5uIoP7aSdF2|1\n');
    await one.untilTold('!hello|ok');
    for (const number of [5, 5, 1, 9_999, 2]) one.write(`#${number}|2|nobody\n`);
    one.write('#3|3|ann|x\n#3|3|ann|y\n');
    expect(await one.untilTold(/#3\|conflict/)).toContain('#3|denied');
  });
});

describe('who talks to the port between nodes', () => {
  it.each([
    ['anything', randomBytes(5_000_000)],
    ['nothing but zeros', Buffer.alloc(1_000_000)],
    ['a length without an end', Buffer.from([255, 255, 255, 127])],
    ['the beginning of TLS', Buffer.from([0x16, 3, 1, 255, 255, 1, 2, 3])],
    ['a request', Buffer.from('GET /status HTTP/1.1\r\nhost: localhost\r\n\r\n')],
  ])('and says %s is sent away', async (_what, bytes) => {
    const one = new Stranger(raised.node(NODE).peer);
    strangers.push(one);
    one.write(bytes);
    await until('the connection is closed', async () => one.isOver);
  });
});

describe('who asks over HTTP', () => {
  const host = (): string => `127.0.0.1:${raised.node(NODE).http.port}`;
  const answers: readonly (readonly [string, (at: string) => string, string])[] = [
    ['another host name', () => 'GET /status HTTP/1.1\r\nhost: evil.example\r\n\r\n', ' 421 '],
    ['a path that climbs', (at) => `GET /../../etc/passwd HTTP/1.1\r\nhost: ${at}\r\n\r\n`, ' 404 '],
    [
      'the same, written otherwise',
      (at) => `GET /%2e%2e%2fetc%2fpasswd HTTP/1.1\r\nhost: ${at}\r\n\r\n`,
      ' 404 ',
    ],
    [
      'headers without an end',
      (at) => `GET / HTTP/1.1\r\nhost: ${at}\r\nx: ${'x'.repeat(100_000)}\r\n\r\n`,
      ' 431 ',
    ],
    [
      'two lengths',
      (at) =>
        `POST /transfer HTTP/1.1\r\nhost: ${at}\r\ncontent-length: 2\r\ntransfer-encoding: chunked\r\n\r\n{}`,
      ' 400 ',
    ],
    [
      'a web page that would delete somebody',
      (at) => `DELETE /people/ann HTTP/1.1\r\nhost: ${at}\r\norigin: http://evil.example\r\n\r\n`,
      ' 403 ',
    ],
    [
      'a form on a web page',
      (at) =>
        `POST /transfer HTTP/1.1\r\nhost: ${at}\r\norigin: null\r\ncontent-type: text/plain\r\ncontent-length: 2\r\n\r\n{}`,
      ' 403 ',
    ],
    [
      'a web page that would chat',
      (at) =>
        `GET /pipe HTTP/1.1\r\nhost: ${at}\r\norigin: http://evil.example\r\nconnection: upgrade\r\nupgrade: websocket\r\nsec-websocket-version: 13\r\nsec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n`,
      ' 403 ',
    ],
  ];
  it.each(answers)('%s is refused', async (_what, request, status) => {
    const one = http();
    one.write(request(host()));
    await one.untilTold(status);
  });

  it('half a request is not waited for', () =>
    until('they are closed', () => halves.every(({ isOver }) => isOver)));

  it('a thousand requests at once end with the hundredth', async () => {
    const one = http();
    one.write(`GET /healthz HTTP/1.1\r\nhost: ${host()}\r\n\r\n`.repeat(1_000));
    await until('the connection is closed', async () => one.isOver);
  });
});

it.runIf(IS_DEEP)(
  'all nodes are in the same state after all of this, also when they were killed and read it again',
  async () => {
    const proto = await raised.connect(NODE);
    await proto.ask('1|__proto__|secret');
    expect(new Set(await raised.hashesAtOneIndex()).size).toBe(1);
    await raised.killAll();
    raised.startAll();
    await raised.untilReady();
    await befriend('0|ann123', '0|bob123');
    expect(new Set(await raised.hashesAtOneIndex()).size).toBe(1);
    expect(await (await raised.connect('n3')).ask('0|__proto__123|secret')).toBe(
      'user : __proto__ is now logged in',
    );
  },
);
