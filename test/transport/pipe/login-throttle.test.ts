import { describe, expect, it } from 'vitest';
import { StrangersSchema } from '../../../src/config/limits-schema.ts';
import { RULES } from '../../../src/chat/versions.ts';
import { PipeHarness } from './pipe-harness.ts';

const HOME = '192.0.2.7';
const ELSEWHERE = '198.51.100.9';
const ID = 'a-client-id-of-22-to-64_chars';
const IN = 'user : ann is now logged in';
const WRONG =
  'user with ID : ann123 is not recognized in the system, please try a different name or create a new one';
const waits = (seconds: number): string =>
  `The service is unavailable, nothing was done: too many wrong passwords for this account came from your address, try again in ${seconds} s`;

function chatOfAnn(): PipeHarness {
  const chat = new PipeHarness();
  chat.connect().says('1|ann|secret', 'bye');
  return chat;
}

describe('whoever guesses passwords', () => {
  it('waits twice as long after each wrong one, and the right one ends it', () => {
    const chat = chatOfAnn();
    const guesser = chat.n1.connect({}, HOME);
    for (let n = 0; n < 5; n += 1) expect(guesser.says('0|ann123|wrong')).toEqual([WRONG]);
    expect(guesser.says('0|ann123|secret')).toEqual([waits(1)]);
    chat.pass(1_000);
    expect(guesser.says('0|ann123|wrong')).toEqual([WRONG]);
    expect(guesser.says('0|ann123|wrong')).toEqual([waits(2)]);
    chat.pass(2_000);
    expect(guesser.says('0|ann123|secret')).toEqual([IN]);
    expect(guesser.says('0|ann123|wrong')).toEqual([WRONG]);
    expect(guesser.says('0|ann123|wrong')).toEqual([WRONG]);
  });

  it('keeps out nobody who comes from elsewhere, or wants another account', () => {
    const chat = chatOfAnn();
    chat.connect().says('1|bob|secret', 'bye');
    const guesser = chat.n1.connect({}, HOME);
    for (let n = 0; n < 20; n += 1) guesser.says('0|ann123|wrong');
    expect(chat.n1.connect({}, ELSEWHERE).says('0|ann123|secret')).toEqual([IN]);
    expect(chat.n1.connect({}, HOME).says('0|bob123|secret')).toEqual(['user : bob is now logged in']);
  });

  it('keeps out no program of the owner, not from the same address either', () => {
    const chat = chatOfAnn();
    const program = chat.n1.connect({}, HOME);
    program.says(`hello|${ID}|1`, '#1|0|ann123|secret');
    const guesser = chat.n1.connect({}, HOME);
    for (let n = 0; n < 20; n += 1) guesser.says('0|ann123|wrong');
    const [again] = program.says('#2|0|ann123|secret');
    expect(again).toBe(`#2|ok|${IN}`);
  });

  it('is slowed down where he tries it by changing the password, too', () => {
    const chat = chatOfAnn();
    const unlocked = chat.n1.connect({}, HOME);
    unlocked.says('0|ann123|secret');
    for (let n = 0; n < 5; n += 1)
      expect(unlocked.says('password|wrong|mine')).toEqual([
        '[this is not your present password, nothing was changed]',
      ]);
    expect(unlocked.says('password|secret|mine')).toEqual([waits(1)]);
  });

  it('takes a line that can be cut in several places for one guess', () => {
    const harness = new PipeHarness({ freeGuesses: 1 });
    const kim = harness.connect();
    kim.says('1|kim|a|b|c');
    expect(kim.says('password|a|b|c|new')).toEqual([
      '[your password is changed, and you are logged out everywhere else]',
    ]);
  });
});

describe('what one address may do', () => {
  it('is counted for all its connections together, and an IPv6 network is one address', () => {
    const chat = new PipeHarness({
      clientLimits: StrangersSchema.parse({ commandsPerSecond: 5 }),
      connectionsPerAddress: 2,
    });
    const [one, other] = ['2001:db8:1:2::1', '2001:db8:1:2:ffff::9'].map((at) => chat.n1.connect({}, at));
    expect(one?.says(...Array.from({ length: 10 }, () => '2'))).toHaveLength(10);
    expect(other?.says('2')).toEqual([]);
    chat.pass(210);
    expect(other?.read()).toHaveLength(1);
    expect(chat.n1.knock({}, '2001:db8:1:2::3').read()[0]).toContain('your address has 2 connections');
    expect(chat.n1.connect({}, '2001:db8:1:3::1').says('2')).toHaveLength(1);
  });

  it('does not begin anew with a new connection', () => {
    const chat = new PipeHarness({ clientLimits: StrangersSchema.parse({ accountsPerHour: 1 }) });
    const make = (name: string): string | undefined => chat.n1.connect({}, HOME).says(`1|${name}`, 'bye')[0];
    expect(make('ann')).toContain('Success');
    expect(make('bob')).toBe(
      'Your address has created 1 accounts within an hour, nothing was done: try again later',
    );
    chat.pass(3_600_000 / 100);
    expect(make('bob')).toContain('nothing was done');
  });
});

describe('a trusted proxy', () => {
  const chatBehindProxy = (): PipeHarness =>
    new PipeHarness({ clientLimits: StrangersSchema.parse({ trustedProxies: ['10.0.0.0/24'] }) });
  const network = { reach: 'network', framing: 'guess' } as const;

  it('says for whom it connects, in text or in bytes, in one piece or in several', () => {
    const chat = chatBehindProxy();
    const binary = Buffer.concat([
      Buffer.from('0d0a0d0a000d0a515549540a2111000c', 'hex'),
      Buffer.from([192, 0, 2, 7, 192, 0, 2, 1, 0xc3, 0x50, 0x1a, 0x0a]),
    ]);
    for (const header of [Buffer.from(`PROXY TCP4 ${HOME} 192.0.2.1 50000 6666\r\n`), binary]) {
      const person = chat.n1.knock(network, '::ffff:10.0.0.5');
      expect(person.read()).toEqual([]);
      for (const byte of header) person.sends(Uint8Array.of(byte));
      expect(person.says('4|nobody123').at(-1)).toBe('User not Found');
    }
  });

  it('is refused if it does not, and nobody else can say that he is somebody else', () => {
    const chat = chatBehindProxy();
    const rude = chat.n1.knock(network, '10.0.0.5');
    expect(chat.n1.service.hasProblem('no-proxy-header')).toBe(false);
    expect(rude.says('0|ann123')[0]).toContain('must begin with the PROXY protocol');
    expect(chat.n1.service.hasProblem('no-proxy-header')).toBe(true);
    expect(rude.isClosed).toBe(true);
    const liar = chat.n1.connect(network, HOME);
    expect(liar.says(`PROXY TCP4 ${ELSEWHERE} 192.0.2.1 50000 6666`)[0]).toContain('is no command');
  });
});

it('a cluster that goes by older rules does not know passwords that change', () => {
  const chat = new PipeHarness({}, {}, RULES.slice(0, 2));
  const ann = chat.person('ann');
  expect(ann.says('password|a|b', 'register|a|b|c')).toEqual([
    expect.stringContaining('"password" is no command'),
    expect.stringContaining('"register" is no command'),
  ]);
});
