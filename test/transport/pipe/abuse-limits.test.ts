/* Limits that protect a node from one address. */

import { describe, expect, it, vi } from 'vitest';
import { AbuseLimitsSchema } from '../../../src/config/limits-schema.ts';
import { PipeHarness } from './pipe-harness.ts';

const ADDRESS = '192.0.2.7';
const OTHER_ADDRESS = '198.51.100.9';
/** A client ID. */
const ID = 'a-client-id-of-22-to-64_chars';
const LOGGED_IN = 'user : ann is now logged in';
const WRONG =
  'user with ID : ann123 is not recognized in the system, please try a different name or create a new one';
/** The reply while an address must wait before its next guess. */
const throttled = (seconds: number): string =>
  `The service is unavailable, nothing was done: too many wrong passwords for this account came from your address, try again in ${seconds} s`;

function chatWithAnn(): PipeHarness {
  const chat = new PipeHarness();
  chat.connect().send('1|ann|secret', 'bye');
  return chat;
}

describe('password guessing', () => {
  it('doubles the wait after each wrong password, and resets it on success', () => {
    const chat = chatWithAnn();
    const guesser = chat.n1.connect({}, ADDRESS);
    // The first five wrong passwords cost no wait.
    for (let n = 0; n < 5; n += 1) expect(guesser.send('0|ann123|wrong')).toEqual([WRONG]);
    expect(guesser.send('0|ann123|secret')).toEqual([throttled(1)]);

    // Each further wrong password doubles the wait.
    chat.advance(1_000);
    expect(guesser.send('0|ann123|wrong')).toEqual([WRONG]);
    expect(guesser.send('0|ann123|wrong')).toEqual([throttled(2)]);

    // After a correct password, wrong ones cost no wait again.
    chat.advance(2_000);
    expect(guesser.send('0|ann123|secret')).toEqual([LOGGED_IN]);

    expect(guesser.send('0|ann123|wrong')).toEqual([WRONG]);
    expect(guesser.send('0|ann123|wrong')).toEqual([WRONG]);
  });

  it('does not block other addresses or other accounts', () => {
    const chat = chatWithAnn();
    chat.connect().send('1|bob|secret', 'bye');
    const guesser = chat.n1.connect({}, ADDRESS);
    for (let n = 0; n < 20; n += 1) guesser.send('0|ann123|wrong');

    expect(chat.n1.connect({}, OTHER_ADDRESS).send('0|ann123|secret')).toEqual([LOGGED_IN]);
    expect(chat.n1.connect({}, ADDRESS).send('0|bob123|secret')).toEqual(['user : bob is now logged in']);
  });

  it('does not block a client already known to the account, even at the same address', () => {
    const chat = chatWithAnn();
    const knownClient = chat.n1.connect({}, ADDRESS);
    knownClient.send(`hello|${ID}|1`, '#1|0|ann123|secret');
    const guesser = chat.n1.connect({}, ADDRESS);
    for (let n = 0; n < 20; n += 1) guesser.send('0|ann123|wrong');

    const [again] = knownClient.send('#2|0|ann123|secret');
    expect(again).toBe(`#2|ok|${LOGGED_IN}`);
  });

  it('throttles wrong passwords in the password command too', () => {
    const chat = chatWithAnn();
    const loggedIn = chat.n1.connect({}, ADDRESS);
    loggedIn.send('0|ann123|secret');
    for (let n = 0; n < 5; n += 1)
      expect(loggedIn.send('password|wrong|mine')).toEqual([
        '[this is not your present password, nothing was changed]',
      ]);

    expect(loggedIn.send('password|secret|mine')).toEqual([throttled(1)]);
  });

  it.each(['is cached', 'is not cached'])('delays parallel guesses too, if the password %s', (cache) => {
    const { harness, node } = withAccount('secret', cache === 'is cached');

    node.passwords = 'by-hand';
    const guessers = [...Array.from({ length: 9 }, (_, i) => `wrong${i}`), 'secret'].map((password) => {
      const connection = node.connect({}, '192.0.2.1');
      connection.sendRaw(`#1|0|kim123|${password}\n`);
      return connection;
    });
    const checks = vi.spyOn(node.output, 'checkPassword');
    node.passwords = 'at-once';
    harness.settle();
    harness.advance(500);

    const codes = guessers.map((it) => it.read().join().split('|')[1]);
    expect(checks.mock.calls.length).toBeLessThanOrEqual(4);
    expect(codes.filter((it) => it !== 'busy').length).toBeLessThanOrEqual(3);
    if (cache === 'is cached') expect(codes.at(-1)).toBe('busy');
  });

  it('counts the guess of a client that leaves when no quick answer comes', () => {
    const { harness, node } = withAccount('secret', true);

    node.passwords = 'by-hand';
    for (const guess of ['a', 'b']) {
      const connection = node.connect({}, '192.0.2.1');
      connection.sendRaw(`#1|0|kim123|${guess}\n`);
      harness.settle();
      connection.drop();
    }
    expect(node.connect({}, '192.0.2.1').send('#1|0|kim123|secret').join()).toContain('|busy|');
  });

  it('counts a guess in a change of the password at once, whatever follows it', () => {
    const { harness, node } = withAccount('secret', true);
    const hello = `hello|${'c'.repeat(22)}`;
    node.connect().send(`${hello}|1`, '#1|0|kim123|secret');

    node.passwords = 'by-hand';
    const replies = ['a', 'b', 'secret'].map((guess, i) => {
      const connection = node.connect();
      const lines = connection.send(`${hello}|2`, `#${2 + i}|password|${guess}|x|y`);
      connection.drop();
      harness.settle();
      return lines.join();
    });
    expect(replies.at(-1)).toContain('|busy|');
  });

  it('changes a cached password that has more bars than are tried by hashing', () => {
    const { kim } = withAccount('a|b|c|d|e|f', true);
    expect(kim.send('password|a|b|c|d|e|f|new').join()).toContain('your password is changed');
  });

  /** A chat that delays the third guess, with the account kim. */
  function withAccount(password: string, isCached: boolean) {
    const harness = new PipeHarness({ freeGuesses: 2 });
    const node = harness.n1;
    const kim = node.connect();
    kim.send(`1|kim|${password}`);
    if (isCached) node.output.cachedPasswords.add(`${password} hash of ${password}`);
    return { harness, node, kim };
  }

  it('counts a password command with several possible splits at | as one guess', () => {
    const harness = new PipeHarness({ freeGuesses: 1 });
    const kim = harness.connect();
    // The password is `a|b|c`, so the node has to try each `|` as the end of the old password.
    kim.send('1|kim|a|b|c');
    expect(kim.send('password|a|b|c|new')).toEqual([
      '[your password is changed, and you are logged out everywhere else]',
    ]);
  });
});

describe('limits per address', () => {
  it('counts all connections of an address together, and an IPv6 /64 as one address', () => {
    const chat = new PipeHarness({
      clientLimits: AbuseLimitsSchema.parse({ commandsPerSecond: 5 }),
      connectionsPerAddress: 2,
    });
    const [one, other] = ['2001:db8:1:2::1', '2001:db8:1:2:ffff::9'].map((at) => chat.n1.connect({}, at));

    // An address may burst twice its rate. The first connection uses that up, so the second has to wait 200
    // ms for its one command.
    expect(one?.send(...Array.from({ length: 10 }, () => '2'))).toHaveLength(10);
    expect(other?.send('2')).toEqual([]);
    chat.advance(210);
    expect(other?.read()).toHaveLength(1);

    // A third connection from this /64 is refused, but one from the next /64 is served.
    expect(chat.n1.connectRaw({}, '2001:db8:1:2::3').read()[0]).toContain('your address has 2 connections');
    expect(chat.n1.connect({}, '2001:db8:1:3::1').send('2')).toHaveLength(1);
  });

  it('keeps counting created accounts across connections', () => {
    const chat = new PipeHarness({ clientLimits: AbuseLimitsSchema.parse({ accountsPerHour: 1 }) });
    const createAccount = (name: string): string | undefined =>
      chat.n1.connect({}, ADDRESS).send(`1|${name}`, 'bye')[0];
    expect(createAccount('ann')).toContain('Success');
    expect(createAccount('bob')).toBe(
      'Your address has created 1 accounts within an hour, nothing was done: try again later',
    );

    // 36 seconds later, the account still counts.
    chat.advance(3_600_000 / 100);
    expect(createAccount('bob')).toContain('nothing was done');
  });
});

describe('PROXY protocol', () => {
  const chatBehindProxy = (): PipeHarness =>
    new PipeHarness({ clientLimits: AbuseLimitsSchema.parse({ trustedProxies: ['10.0.0.0/24'] }) });
  const network = { reach: 'network', framing: 'guess' } as const;

  it('accepts a text or binary header from a trusted proxy, byte by byte', () => {
    // Version 2 of the header: its signature, "TCP over IPv4" and length, then both addresses and ports.
    const binary = Buffer.concat([
      Buffer.from('0d0a0d0a000d0a515549540a2111000c', 'hex'),
      Buffer.from([192, 0, 2, 7, 192, 0, 2, 1, 0xc3, 0x50, 0x1a, 0x0a]),
    ]);
    for (const header of [Buffer.from(`PROXY TCP4 ${ADDRESS} 192.0.2.1 50000 6666\r\n`), binary]) {
      const chat = chatBehindProxy();
      chat.connect().send('1|ann|secret', 'bye');
      const person = chat.n1.connectRaw(network, '::ffff:10.0.0.5');
      expect(person.read()).toEqual([]);
      for (const byte of header) person.sendRaw(Uint8Array.of(byte));
      // An ordinary reply shows that the header was accepted.
      expect(person.send('4|nobody123').at(-1)).toBe('User not Found');

      // Wrong passwords count against the address in the header.
      for (let n = 0; n < 5; n += 1) expect(person.send('0|ann123|wrong')).toEqual([WRONG]);
      expect(chat.n1.connect({}, ADDRESS).send('0|ann123|secret')).toEqual([throttled(1)]);
      expect(chat.n1.connect({}, OTHER_ADDRESS).send('0|ann123|secret')).toEqual([LOGGED_IN]);
    }
  });

  it('refuses a trusted proxy without a header, and a header from any other address', () => {
    const chat = chatBehindProxy();
    const headerless = chat.n1.connectRaw(network, '10.0.0.5');
    expect(chat.n1.service.hasProblem('no-proxy-header')).toBe(false);
    expect(headerless.send('0|ann123')[0]).toContain('must begin with the PROXY protocol');
    expect(chat.n1.service.hasProblem('no-proxy-header')).toBe(true);
    expect(headerless.isClosed).toBe(true);

    const untrusted = chat.n1.connect(network, ADDRESS);
    expect(untrusted.send(`PROXY TCP4 ${OTHER_ADDRESS} 192.0.2.1 50000 6666`)[0]).toContain('is no command');
  });
});
