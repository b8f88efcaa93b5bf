import { describe, expect, it } from 'vitest';
import { StrangersSchema } from '../../../src/config/limits-schema.ts';
import { PipeHarness, type Person } from './pipe-harness.ts';

const HOME = '192.0.2.7';
const PROXY = '10.0.0.5';

/** What the operator changes while people are connected. */
function change(chat: PipeHarness, options: object): void {
  Object.assign(chat.n1.service.context.options, options);
}

describe('an option that changes holds at once for a connection that is open', () => {
  it('how long a line may be', () => {
    const chat = new PipeHarness({ maxLineBytes: 100 });
    const person = chat.connect();
    const line = `2|${'x'.repeat(110)}`;
    expect(person.says(line)[0]).toContain('longer than 100 bytes');
    change(chat, { maxLineBytes: 200 });
    expect(person.says(line)[0]).not.toContain('longer than');
    change(chat, { maxLineBytes: 50 });
    expect(person.says(line)[0]).toContain('longer than 50 bytes');
  });

  it('how many commands it may send, also for one that is slowed down at that moment', () => {
    const chat = new PipeHarness({ commandsPerSecond: 1, commandBurst: 1 });
    const person = chat.connect();
    expect(person.says('2', '2', '2', '2')).toHaveLength(1);
    change(chat, { commandsPerSecond: 1_000, commandBurst: 1_000 });
    chat.pass(10);
    expect(person.read()).toHaveLength(3);
    change(chat, { commandsPerSecond: 1, commandBurst: 1 });
    expect(person.says('2', '2')).toHaveLength(0);
  });

  it('how many commands its address may send', () => {
    const chat = new PipeHarness({ clientLimits: StrangersSchema.parse({ commandsPerSecond: 1 }) });
    const person = chat.n1.connect({}, HOME);
    expect(person.says('2', '2', '2', '2')).toHaveLength(2);
    change(chat, { clientLimits: StrangersSchema.parse({ commandsPerSecond: 1_000 }) });
    chat.pass(10);
    expect(person.read()).toHaveLength(2);
  });

  it('how many accounts its address may create: what it has created still counts', () => {
    const chat = new PipeHarness({ clientLimits: StrangersSchema.parse({ accountsPerHour: 1 }) });
    const person = chat.n1.connect({}, HOME);
    person.says('1|ann');
    expect(person.says('1|bob')[0]).toContain('has created 1 accounts within an hour');
    change(chat, { clientLimits: StrangersSchema.parse({ accountsPerHour: 2 }) });
    expect(person.says('1|bob')[0]).toContain('Success');
    expect(person.says('1|kim')[0]).toContain('has created 2 accounts within an hour');
  });

  it('how many wrong passwords cost nothing', () => {
    const chat = new PipeHarness({ freeGuesses: 1 });
    chat.connect().says('1|ann|secret', 'bye');
    const person = chat.n1.connect({}, HOME);
    person.says('0|ann123|wrong');
    expect(person.says('0|ann123|secret')[0]).toContain('too many wrong passwords');
    change(chat, { freeGuesses: 5 });
    expect(person.says('0|ann123|secret')[0]).toBe('user : ann is now logged in');
  });

  it('how many of its commands may wait for their replies', () => {
    const chat = new PipeHarness({ pipelinedPerConnection: 4 });
    const mason = chat.person('mason');
    mason.sends('3|nobody|x\n'.repeat(10));
    expect(chat.n1.log.open).toBe(4);
    change(chat, { pipelinedPerConnection: 8 });
    mason.sends('3|nobody|x\n');
    expect(chat.n1.log.open).toBe(8);
  });

  it('how much may wait for it', () => {
    const chat = new PipeHarness({ outputBytesPerConnection: 1_000 });
    const mason = chat.person('mason');
    mason.stopsReading();
    for (let i = 0; i < 100; i += 1) mason.says('3|nobody|x');
    expect(mason.isPaused).toBe(true);
    change(chat, { outputBytesPerConnection: 1_000_000 });
    mason.says('3|nobody|x');
    expect(mason.isPaused).toBe(false);
  });

  it('whether accounts without a password may be made', () => {
    const chat = new PipeHarness({ openAccounts: 'nowhere' });
    const person = chat.connect();
    expect(person.says('1|ann')[0]).not.toContain('Success');
    change(chat, { openAccounts: 'loopback' });
    expect(person.says('1|ann')[0]).toContain('Success');
  });
});

describe('an option that changes counts those who are there already', () => {
  it('among the connections of the node, and of an address', () => {
    const chat = new PipeHarness({ maxConnections: 3, connectionsPerAddress: 3 });
    const people = [1, 2].map(() => chat.n1.connect({}, HOME));
    change(chat, { connectionsPerAddress: 2 });
    expect(chat.n1.knock({}, HOME).read()[0]).toContain('your address has 2 connections');
    change(chat, { connectionsPerAddress: 9, maxConnections: 2 });
    expect(chat.n1.knock({}, HOME).read()[0]).toContain('this node has 2 connections already');
    expect(people.map((one) => one.says('2').length)).toEqual([1, 1]);
    change(chat, { maxConnections: 3 });
    expect(chat.n1.connect({}, HOME).says('2')).toHaveLength(1);
  });

  it('from where people come who connect through a proxy', () => {
    const chat = new PipeHarness({ clientLimits: StrangersSchema.parse({ trustedProxies: [] }) });
    const listener = { reach: 'network', framing: 'guess' } as const;
    const header = `PROXY TCP4 ${HOME} 192.0.2.1 50000 6666`;
    expect(chat.n1.knock(listener, PROXY).says(header).at(-1)).toContain('valid input');
    change(chat, { clientLimits: StrangersSchema.parse({ trustedProxies: [PROXY] }) });
    expect(chat.n1.knock(listener, PROXY).says(`${header}\r`, '4|nobody123').at(-1)).toBe('User not Found');
  });
});

it('a connection through a web proxy counts for its own address as soon as the proxy is trusted', () => {
  const chat = new PipeHarness({
    connectionsPerAddress: 2,
    clientLimits: StrangersSchema.parse({ commandsPerSecond: 1 }),
  });
  let isTrusted = false;
  const connect = (home: string): Person => {
    const from = (): string => (isTrusted ? home : PROXY);
    return chat.n1.connect({ reach: 'network', framing: 'lines', from }, from());
  };
  const [ann, bob] = [connect(HOME), connect('192.0.2.8')];
  expect(ann.says('2', '2')).toHaveLength(2);
  expect(bob.says('4|x')).toHaveLength(0);
  expect(chat.n1.knock({}, PROXY).read()[0]).toContain('your address has 2 connections');
  isTrusted = true;
  chat.n1.service.proxiesChanged();
  chat.pass(10);
  expect(bob.read()).toHaveLength(1);
  expect(chat.n1.connect({}, PROXY).isClosed).toBe(false);
  expect(chat.n1.connect({}, HOME).isClosed).toBe(false);
  expect(chat.n1.knock({}, HOME).read()[0]).toContain('your address has 2 connections');
});
