/* Options can change while a node runs. */

import { describe, expect, it } from 'vitest';
import { AbuseLimitsSchema } from '../../../src/config/limits-schema.ts';
import { PipeHarness, type SimulatedConnection } from './pipe-harness.ts';

const CLIENT_ADDRESS = '192.0.2.7';
const PROXY = '10.0.0.5';

/** Changes the options of the running node, as a configuration reload does. */
function changeOptions(chat: PipeHarness, options: object): void {
  Object.assign(chat.n1.service.context.options, options);
}

describe('changed options on an open connection', () => {
  it('applies a new maximum line length', () => {
    const chat = new PipeHarness({ maxLineBytes: 100 });
    const person = chat.connect();
    const line = `2|${'x'.repeat(110)}`;
    expect(person.send(line)[0]).toContain('longer than 100 bytes');

    changeOptions(chat, { maxLineBytes: 200 });
    expect(person.send(line)[0]).not.toContain('longer than');

    changeOptions(chat, { maxLineBytes: 50 });
    expect(person.send(line)[0]).toContain('longer than 50 bytes');
  });

  it('applies a new command rate, even while the connection is throttled', () => {
    const chat = new PipeHarness({ commandsPerSecond: 1, commandBurst: 1 });
    const person = chat.connect();
    expect(person.send('2', '2', '2', '2')).toHaveLength(1);

    changeOptions(chat, { commandsPerSecond: 1_000, commandBurst: 1_000 });
    chat.advance(10);
    expect(person.read()).toHaveLength(3);

    // The earlier commands have used more than the new burst allows, so both of these wait.
    changeOptions(chat, { commandsPerSecond: 1, commandBurst: 1 });
    expect(person.send('2', '2')).toHaveLength(0);
  });

  it('applies a new command rate per address', () => {
    const chat = new PipeHarness({ clientLimits: AbuseLimitsSchema.parse({ commandsPerSecond: 1 }) });
    const person = chat.n1.connect({}, CLIENT_ADDRESS);
    // The number of replies shows how many commands the rate limit let through. An address may burst twice
    // its rate.
    expect(person.send('2', '2', '2', '2')).toHaveLength(2);
    changeOptions(chat, { clientLimits: AbuseLimitsSchema.parse({ commandsPerSecond: 1_000 }) });
    chat.advance(10);
    expect(person.read()).toHaveLength(2);
  });

  it('applies a new limit on accounts per hour, counting those already created', () => {
    const chat = new PipeHarness({ clientLimits: AbuseLimitsSchema.parse({ accountsPerHour: 1 }) });
    const person = chat.n1.connect({}, CLIENT_ADDRESS);
    person.send('1|ann');
    expect(person.send('1|bob')[0]).toContain('has created 1 accounts within an hour');

    changeOptions(chat, { clientLimits: AbuseLimitsSchema.parse({ accountsPerHour: 2 }) });
    expect(person.send('1|bob')[0]).toContain('Success');
    expect(person.send('1|kim')[0]).toContain('has created 2 accounts within an hour');
  });

  it('applies a new number of free password guesses', () => {
    const chat = new PipeHarness({ freeGuesses: 1 });
    chat.connect().send('1|ann|secret', 'bye');
    const person = chat.n1.connect({}, CLIENT_ADDRESS);
    person.send('0|ann123|wrong');
    expect(person.send('0|ann123|secret')[0]).toContain('too many wrong passwords');

    changeOptions(chat, { freeGuesses: 5 });
    expect(person.send('0|ann123|secret')[0]).toBe('user : ann is now logged in');
  });

  it('applies a new limit on pipelined commands', () => {
    const chat = new PipeHarness({ pipelinedPerConnection: 4 });
    const mason = chat.createUser('mason');
    mason.sendRaw('3|nobody|x\n'.repeat(10));
    expect(chat.n1.log.open).toBe(4);

    changeOptions(chat, { pipelinedPerConnection: 8 });
    mason.sendRaw('3|nobody|x\n');
    expect(chat.n1.log.open).toBe(8);
  });

  it('applies a new output buffer limit', () => {
    const chat = new PipeHarness({ outputBytesPerConnection: 1_000 });
    const mason = chat.createUser('mason');
    mason.stopReading();
    for (let i = 0; i < 100; i += 1) mason.send('3|nobody|x');
    expect(mason.isPaused).toBe(true);

    changeOptions(chat, { outputBytesPerConnection: 1_000_000 });
    mason.send('3|nobody|x');
    expect(mason.isPaused).toBe(false);
  });

  it('applies a new setting for accounts without a password', () => {
    const chat = new PipeHarness({ openAccounts: 'nowhere' });
    const person = chat.connect();
    expect(person.send('1|ann')[0]).not.toContain('Success');

    changeOptions(chat, { openAccounts: 'loopback' });
    expect(person.send('1|ann')[0]).toContain('Success');
  });
});

describe('changed options on a new connection', () => {
  it('counts existing connections against new limits per node and per address', () => {
    const chat = new PipeHarness({ maxConnections: 3, connectionsPerAddress: 3 });
    const people = [1, 2].map(() => chat.n1.connect({}, CLIENT_ADDRESS));
    changeOptions(chat, { connectionsPerAddress: 2 });
    expect(chat.n1.connectRaw({}, CLIENT_ADDRESS).read()[0]).toContain('your address has 2 connections');
    changeOptions(chat, { connectionsPerAddress: 9, maxConnections: 2 });
    expect(chat.n1.connectRaw({}, CLIENT_ADDRESS).read()[0]).toContain('this node has 2 connections already');

    // The connections that were already open are still served.
    expect(people.map((one) => one.send('2').length)).toEqual([1, 1]);

    changeOptions(chat, { maxConnections: 3 });
    expect(chat.n1.connect({}, CLIENT_ADDRESS).send('2')).toHaveLength(1);
  });

  it('accepts a PROXY header once the proxy is trusted', () => {
    const chat = new PipeHarness({ clientLimits: AbuseLimitsSchema.parse({ trustedProxies: [] }) });
    const listener = { reach: 'network', framing: 'guess' } as const;
    const header = `PROXY TCP4 ${CLIENT_ADDRESS} 192.0.2.1 50000 6666`;
    expect(chat.n1.connectRaw(listener, PROXY).send(header).at(-1)).toContain('valid input');

    changeOptions(chat, { clientLimits: AbuseLimitsSchema.parse({ trustedProxies: [PROXY] }) });
    expect(chat.n1.connectRaw(listener, PROXY).send(`${header}\r`, '4|nobody123').at(-1)).toBe(
      'User not Found',
    );
  });
});

it('an open connection through a web proxy counts for its own address once the proxy is trusted', () => {
  const chat = new PipeHarness({
    connectionsPerAddress: 2,
    clientLimits: AbuseLimitsSchema.parse({ commandsPerSecond: 1 }),
  });
  let isTrusted = false;
  const connect = (clientAddress: string): SimulatedConnection => {
    const from = (): string => (isTrusted ? clientAddress : PROXY);
    return chat.n1.connect({ reach: 'network', framing: 'lines', from }, from());
  };
  const [ann, bob] = [connect(CLIENT_ADDRESS), connect('192.0.2.8')];

  // Both count as the proxy's address. ann uses up its burst of two commands, so bob waits, and the address
  // has no connection left.
  expect(ann.send('2', '2')).toHaveLength(2);
  expect(bob.send('4|x')).toHaveLength(0);
  expect(chat.n1.connectRaw({}, PROXY).read()[0]).toContain('your address has 2 connections');

  // Now each counts for its own address, so bob's command runs.
  isTrusted = true;
  chat.n1.service.proxiesChanged();
  chat.advance(10);
  expect(bob.read()).toHaveLength(1);

  // The proxy's address is free again. ann's connection is one of the two that her address may have.
  expect(chat.n1.connect({}, PROXY).isClosed).toBe(false);
  expect(chat.n1.connect({}, CLIENT_ADDRESS).isClosed).toBe(false);
  expect(chat.n1.connectRaw({}, CLIENT_ADDRESS).read()[0]).toContain('your address has 2 connections');
});
