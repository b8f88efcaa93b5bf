import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { ByteWriter } from '../../../src/chat/bytes/byte-writer.ts';
import { send } from '../../../src/chat/commands/messages/send.ts';
import { LineFramer } from '../../../src/chat/protocol/line-framer.ts';
import { verdictOf } from '../../../src/client/server-line.ts';
import { AbuseLimitsSchema } from '../../../src/config/limits-schema.ts';
import { ProxyHandshakes } from '../../../src/transport/pipe/proxy-protocol.ts';
import { takeRequestExceptions } from '../../support/request-exceptions.ts';
import { PipeHarness, type SimulatedConnection } from './pipe-harness.ts';

const BUG = new Error('planted');
const HELLO = `hello|${'c'.repeat(22)}|1|device`;

function throwBug(): never {
  throw BUG;
}

let harness: PipeHarness;
let ann: SimulatedConnection;

beforeEach(() => {
  harness = new PipeHarness();
  harness.createUser('bob');
  ann = harness.connect();
  ann.send(HELLO, '#1|1|ann', '#2|3|bob|tea');
});
afterEach(() => void vi.restoreAllMocks());

/** The code in the last line of each reply. */
const codesOf = (lines: readonly string[]): readonly string[] =>
  lines.flatMap((line) => /^#\d+\|([a-z-]+)\|/.exec(line)?.[1] ?? []);

/** Expects this code for the line, one exception, and that a pipelined command succeeds. */
function expectOnlyFailure(line: string, code: string): void {
  expect(codesOf(ann.send(line, '#9|3|bob|still here'))).toEqual([code, 'ok']);
  expect(takeRequestExceptions()).toEqual([BUG]);
}

const plantInEncoder = (): unknown =>
  vi.spyOn(ByteWriter.prototype, 'digest').mockImplementationOnce(throwBug);
const plantInParser = (): unknown => vi.spyOn(send.protocol, 'parse').mockImplementationOnce(throwBug);

describe('numbers in lines', () => {
  it.each(['follow|N|yes', 'reply|N|hi', 'pin|N', 'read|bob|N', 'thread|N', '6|N'])(
    '%s is invalid from 2^53 on',
    (line) => {
      const codeFor = (tag: number, id: number): unknown =>
        codesOf(ann.send(`#${tag}|${line.replace('N', `${id}`)}`))[0];
      expect(codeFor(3, 2 ** 53)).toBe('invalid');
      expect(codeFor(4, 2 ** 53 - 1)).toMatch(/^(ok|not-found)$/);
    },
  );

  it.each([
    'search|tea||9999999999999999',
    'reactions|bob|1|9999999999999999',
    'history|bob|1e1',
    'people||01',
  ])('%s is accepted', (line) => {
    expect(codesOf(ann.send(`#3|${line}`))).toEqual(['ok']);
  });
});

describe('an exception before there is a request', () => {
  it('closes only its connection if the framer throws it', () => {
    vi.spyOn(LineFramer.prototype, 'next').mockImplementationOnce(throwBug);
    ann.send('#3|3|bob|lost');

    expect(ann.isClosed).toBe(true);
    expect(takeRequestExceptions()).toEqual([BUG]);
    expect(codesOf(harness.connect().send('#1|1|cat'))).toEqual(['ok']);
  });

  it('refuses only its connection if the parser of PROXY headers throws it', () => {
    const chat = new PipeHarness({ clientLimits: AbuseLimitsSchema.parse({ trustedProxies: ['10.0.0.5'] }) });
    const proxy = chat.n1.connectRaw({ reach: 'network', framing: 'guess' }, '10.0.0.5');
    vi.spyOn(ProxyHandshakes.prototype, 'received').mockImplementationOnce(throwBug);

    expect(proxy.send('PROXY UNKNOWN\r').join()).toContain('hit a bug');
    expect(proxy.isClosed).toBe(true);
    expect(takeRequestExceptions()).toEqual([BUG]);
  });
});

describe('an exception before submission', () => {
  it.each([
    ['parser', plantInParser],
    ['encoder', plantInEncoder],
  ])('is a final refusal if the %s throws it', (_, plant) => {
    plant();
    expectOnlyFailure('#3|3|bob|lost', 'invalid');
    expect(verdictOf('invalid')).toBe('final');
    expect(ann.send('#10|history|bob').join()).not.toContain('lost');
  });

  it('is a refusal after the wait for a password hash', () => {
    plantInEncoder();
    expectOnlyFailure('#3|1|cat|a long password', 'invalid');
  });

  it('is a refusal after the wait for a linearizable read', () => {
    vi.spyOn(harness.cluster.machine, 'freezeNames').mockImplementationOnce(throwBug);
    expectOnlyFailure('#3|2', 'invalid');
  });

  it('is a refusal in a later step of a query', () => {
    const views = Object.getPrototypeOf(harness.cluster.machine.conversations());
    vi.spyOn(views, 'search').mockImplementationOnce(function* () {
      yield;
      throwBug();
    });
    expectOnlyFailure('#3|search|tea', 'invalid');
  });

  it('ends a partly written reply with a refusal', () => {
    const views = Object.getPrototypeOf(harness.cluster.machine.conversations());
    const { search } = views;
    vi.spyOn(views, 'search').mockImplementationOnce(function* (
      this: unknown,
      ...args: unknown[]
    ): Generator {
      const page = yield* search.apply(this, args);
      return { ...page, found: [...Array(2_000).fill(page.found[0]), new Proxy({}, { get: throwBug })] };
    });

    expectOnlyFailure('#3|search|tea', 'invalid');
    expect(ann.writes.join('')).toContain('#3|+|');
  });

  it('closes the connection in the middle of a name list, which is a single line', () => {
    const names = { length: 9_000, at: (index: number): string => (index < 8_000 ? 'bob' : throwBug()) };
    vi.spyOn(harness.cluster.machine, 'freezeNames').mockReturnValueOnce(names);
    ann.sendRaw('#3|2\n');
    harness.settle();

    expect(ann.isClosed).toBe(true);
    expect(ann.readRaw()).not.toContain('\n');
    expect(takeRequestExceptions()).toEqual([BUG]);
  });

  it('denies a hello, and runs no command behind it', () => {
    vi.spyOn(ByteWriter.prototype, 'clear').mockImplementationOnce(throwBug);
    const lines = harness.connect().send(HELLO, '#3|1|cat');

    expect(lines).toContainEqual(expect.stringMatching(/^!hello\|denied\|/));
    expect(codesOf(lines)).toEqual(['unavailable']);
    expect(takeRequestExceptions()).toEqual([BUG]);
  });
});

describe('an exception after submission', () => {
  it('leaves the outcome unknown', () => {
    vi.spyOn(harness.n1.service.passwords, 'reportUnknownId').mockImplementationOnce(throwBug);
    expectOnlyFailure('#3|0|nobody123', 'unknown');
  });

  it.each([
    ['parser', plantInParser],
    ['encoder', plantInEncoder],
  ])('is no refusal if the %s throws it for the retry of an executed command', (_, plant) => {
    plant();
    expectOnlyFailure('#2|3|bob|tea', 'unknown');
  });

  it('loses no message of a mailbox whose reply has failed', () => {
    const cat = harness.createUser('cat');
    cat.drop();
    ann.send('#3|3|cat|see /files/');
    const again = harness.connect();
    again.send('0|cat123');

    // Only a text with `/files/` needs the node's address.
    const files = Object.defineProperty({}, 'site', {
      get: vi.fn(() => null).mockImplementationOnce(throwBug),
    });
    Object.assign(harness.n1.service.context, { files });

    const lines = again.send('#1|4|cat123');
    expect(codesOf(lines)).toEqual(['unknown']);
    expect(lines.join()).toContain('see /files/');
    expect(takeRequestExceptions()).toEqual([BUG]);
  });
});

describe('an exception in a push', () => {
  /** Only a text with `/files/` needs the node's address. */
  const plantInFormat = (): unknown =>
    Object.assign(harness.n1.service.context, {
      files: Object.defineProperty({}, 'site', { get: throwBug }),
    });

  it.each([
    ['plain connection', []],
    ['client', [`hello|${'d'.repeat(22)}|1`]],
    ['device', [`hello|${'d'.repeat(22)}|1|device`]],
  ])('closes only the %s that it is for, and loses no message', (_, hello) => {
    const dan = harness.createUser('dan');
    const cat = harness.connect();
    cat.send(...hello, '#1|1|cat');

    plantInFormat();
    expect(codesOf(dan.send('#1|3|cat|see /files/'))).toEqual(['ok']);
    expect([cat.isClosed, dan.isClosed, ann.isClosed]).toEqual([true, false, false]);
    expect(takeRequestExceptions()).toEqual([BUG]);

    Object.assign(harness.n1.service.context, { files: undefined });
    const again = harness.connect();
    const lines = hello.length === 0 ? ['0|cat123', '4|cat123'] : hello.map((it) => it.replace('|1', '|2'));
    expect(again.send(...lines).join()).toContain('see /files/');
  });

  it('closes the connection if a notice throws it', () => {
    const views = Object.getPrototypeOf(harness.cluster.machine.conversations());
    vi.spyOn(views, 'pinnedIn').mockImplementationOnce(throwBug);
    ann.send(`#3|pin|${harness.cluster.machine.conversations().last}`);

    expect(ann.isClosed).toBe(true);
    expect(takeRequestExceptions()).toEqual([BUG]);
  });
});
