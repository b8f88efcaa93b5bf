/*
 * Tests the limits that keep one client from exhausting a node. `isPaused` means that the node has stopped
 * reading from the socket. `maxHeldBytes` limits the memory that all connections hold together.
 */

import { describe, expect, it } from 'vitest';
import { PipeHarness } from './pipe-harness.ts';

const isFull = (reply: string | undefined): boolean => reply?.startsWith('The service is full') === true;

describe('pipe service limits', () => {
  it('rejects an overlong line with one error, and keeps the connection usable', () => {
    const chat = new PipeHarness({ maxLineBytes: 100 });
    const person = chat.connect();
    for (let i = 0; i < 1000; i += 1) person.sendRaw('x'.repeat(100));
    chat.settle();
    expect(person.send('', '2')).toEqual([
      'Please give a valid input as instructed in the documentation: the line is longer than 100 bytes',
      'Showing all accounts: ',
    ]);
  });

  it('rejects a line that is not UTF-8', () => {
    const chat = new PipeHarness();
    const person = chat.connect();
    // `3|`, two bytes that are not UTF-8, and a newline.
    person.sendRaw(new Uint8Array([0x33, 0x7c, 0xff, 0xfe, 0x0a]));
    expect(person.send('2')).toEqual([
      'Please give a valid input as instructed in the documentation: the line is not valid UTF-8',
      'Showing all accounts: ',
    ]);
  });

  it('rejects a message to a full mailbox', () => {
    const chat = new PipeHarness({}, { mailboxMessages: 1 });
    chat.createUser('wayne').send('bye');
    expect(chat.createUser('mason').send('3|wayne|1', '3|wayne|2', '2')).toEqual([
      "message from mason has been delivered to wayne's mailbox",
      'The mailbox of wayne is full (1 messages), nothing was sent',
      'Showing all accounts: wayne,mason',
    ]);
  });

  it('rejects messages and accounts when the state is full, but allows reading a mailbox', () => {
    const chat = new PipeHarness({}, { stateBytes: 60_000 });
    chat.createUser('wayne').send('bye');
    const mason = chat.createUser('mason');
    let reply: string | undefined;
    for (let friend = 0; !isFull(reply); friend += 1)
      reply = chat.createUser(`friend-${friend}`).send(`3|wayne|${'x'.repeat(1_000)}`)[0];

    const full = 'The service is full (60000 bytes), nothing was done';
    expect(reply).toBe(full);
    expect(mason.send('#x|3|wayne|hi', '1|john')).toEqual([`#x|full|${full}`, full]);

    // Once the node has confirmed that the mailbox was read, there is space again.
    expect(mason.send('4|wayne123')[0]).toBe('undelivered message for user ID wayne123: ');
    chat.advance(100);
    expect(mason.send('3|wayne|hi')).toEqual(["message from mason has been delivered to wayne's mailbox"]);
  });

  it('throttles a connection that exceeds its command rate', () => {
    const chat = new PipeHarness({ commandsPerSecond: 10, commandBurst: 2 });
    const person = chat.connect();
    expect(person.send('2', '2', '2', '2')).toHaveLength(2);
    expect(person.isPaused).toBe(true);

    chat.advance(110);
    expect(person.read()).toHaveLength(1);
    chat.advance(100);
    expect(person.read()).toHaveLength(1);
    expect(person.isPaused).toBe(false);
  });

  it("runs a closed connection's queued commands until the command timeout, then drops them", () => {
    const chat = new PipeHarness({ commandsPerSecond: 10, commandBurst: 1, commandTimeoutMs: 1_000 });
    const ann = chat.n2.connect();
    const mason = chat.createUser('mason');
    mason.sendRaw('3|mason|x\n'.repeat(1_000));
    mason.drop();

    chat.advance(900);
    expect(chat.n1.service.isIdle).toBe(false);
    chat.advance(200);
    expect(chat.n1.service.isIdle).toBe(true);

    // Of the 1,000 messages, only nine were sent in that second. The reply has a heading too.
    expect(ann.send('4|mason123')).toHaveLength(10);
  });

  it('serves other connections during a burst, and limits the work per turn', () => {
    const chat = new PipeHarness();
    const burstClients = Array.from({ length: 20 }, () => chat.connect());
    const mason = chat.connect();
    for (const client of burstClients) client.sendRaw('\n'.repeat(1_000));
    mason.sendRaw('x\n');

    // One turn answers mason, but less than half of the 20,000 empty lines, each of which gets an error.
    chat.n1.turn();
    expect(mason.read()).toHaveLength(1);
    const answered = burstClients.map((client) => client.read().length);
    expect(answered.reduce((sum, count) => sum + count)).toBeLessThan(10_000);
    expect(burstClients.at(-1)!.isPaused).toBe(true);

    chat.settle();
    expect(burstClients.map((client, index) => (answered[index] ?? 0) + client.read().length)).toEqual(
      burstClients.map(() => 1_000),
    );
  });

  it('pauses a connection that has too many open requests', () => {
    const chat = new PipeHarness({ pipelinedPerConnection: 4 });
    const mason = chat.createUser('mason');
    mason.sendRaw('3|nobody|x\n'.repeat(10));
    expect(chat.n1.log.open).toBe(4);
    expect(mason.isPaused).toBe(true);

    chat.settle();
    expect(mason.isPaused).toBe(false);
    expect(mason.read()).toHaveLength(10);
  });

  it('pauses a connection whose open requests are too large', () => {
    const chat = new PipeHarness();
    const mason = chat.createUser('mason');
    mason.sendRaw(`3|nobody|${'x'.repeat(8_000)}\n`.repeat(20));
    // The ninth request of 8,000 bytes passes the limit of 64 KiB.
    expect(chat.n1.log.open).toBe(9);
    expect(mason.isPaused).toBe(true);

    chat.settle();
    expect(mason.isPaused).toBe(false);
    expect(mason.read()).toHaveLength(20);
  });

  it('pauses a connection that does not read its replies', () => {
    const chat = new PipeHarness({ outputBytesPerConnection: 1000 });
    const mason = chat.createUser('mason');
    mason.stopReading();
    for (let i = 0; i < 100; i += 1) {
      mason.sendRaw('3|nobody|x\n');
      chat.settle();
    }

    expect(mason.isPaused).toBe(true);
    // A reply has about 30 bytes, so fewer than 50 of the 100 fill the limit.
    expect(mason.read().length).toBeLessThan(50);

    mason.resumeReading();
    expect(mason.isPaused).toBe(false);
  });

  it('closes 300 ended connections over several turns', () => {
    const chat = new PipeHarness();
    const people = Array.from({ length: 300 }, () => chat.connect());
    for (const { socket } of people) chat.n1.service.ended(socket);
    expect(chat.n1.service.connections).toBeGreaterThan(100);
    chat.settle();
    expect(chat.n1.service.connections).toBe(0);
  });

  it('closes the connections with the largest backlog when maxHeldBytes is exceeded', () => {
    const chat = new PipeHarness({ maxHeldBytes: 30_000, outputBytesPerConnection: 5_000 });
    const ann = chat.createUser('ann');
    const nonReaders = Array.from({ length: 10 }, () => chat.connect());
    for (const client of [...nonReaders, ann]) client.stopReading();

    for (const client of nonReaders) client.sendRaw('\n'.repeat(1_000));
    ann.sendRaw('x\n'.repeat(10));
    chat.advance(100);

    // Each non-reader holds at least its output limit of 5,000 bytes, so only some of the ten fit into
    // 30,000.
    expect(nonReaders.filter(({ isClosed }) => isClosed).length).toBeGreaterThan(4);
    expect(nonReaders.filter(({ isClosed }) => isClosed).length).toBeLessThan(10);

    ann.resumeReading();
    // Her ten earlier replies, and the new one.
    expect(ann.send('2')).toHaveLength(11);
    expect(ann.isClosed).toBe(false);
  });

  it('counts unread query replies toward maxHeldBytes', () => {
    const chat = new PipeHarness({
      maxHeldBytes: 3_000_000,
      outputBytesPerConnection: 10_000,
      commandBurst: 100_000,
    });
    const ann = chat.createUser('ann');
    ann.send('create|#hall', 'room|#hall|shows|all');
    for (let at = 0; at < 100; at += 1) ann.send(`3|#hall|${'x'.repeat(5_000)}`);

    const nonReaders = Array.from({ length: 12 }, (_, at) => chat.createUser(`deaf${at}`));
    for (const client of nonReaders) {
      client.send('join|#hall', '3|#hall|hello');
      client.stopReading();
    }

    // Each reply has about 500,000 bytes, so only some of the twelve fit into 3,000,000.
    for (const client of nonReaders) client.sendRaw('#1|history|#hall|100\n');
    chat.advance(200);
    expect(nonReaders.filter(({ isClosed }) => isClosed).length).toBeGreaterThan(3);
    expect(nonReaders.filter(({ isClosed }) => isClosed).length).toBeLessThan(12);

    // A connection that was spared still gets its whole reply: 100 lines, and the last line with the code.
    const [survivor] = nonReaders.filter(({ isClosed }) => !isClosed);
    survivor!.resumeReading();
    chat.advance(100);
    const lines = survivor!.read().filter((line) => line.startsWith('#1|'));
    expect(lines).toHaveLength(101);
    expect(lines.at(-1)).toMatch(/^#1\|ok\|/);
  });

  it('refuses connections above the limit per address or per node with one line', () => {
    const chat = new PipeHarness({ maxConnections: 3, connectionsPerAddress: 2 });
    chat.n1.connect({}, '10.0.0.1');
    const second = chat.n1.connect({}, '10.0.0.1');
    const third = chat.n1.connectRaw({}, '10.0.0.1');
    expect(third.read()).toEqual([
      'The service is unavailable, nothing was done: your address has 2 connections to this node already',
    ]);
    expect(third.isClosed).toBe(true);

    chat.n1.connect({}, '10.0.0.2');
    expect(chat.n1.connectRaw({}, '10.0.0.3').read()).toEqual([
      'The service is unavailable, nothing was done: this node has 3 connections already, try another node or later',
    ]);
    // This frees a slot. `connect` throws unless it is greeted.
    second.send('bye');
    chat.n1.connect({}, '10.0.0.1');
  });

  it('evicts connections without a login after a minute when full, busiest address first', () => {
    const chat = new PipeHarness({ maxConnections: 4 });
    const silent = [1, 2].map(() => chat.n1.connect({}, '10.0.0.1'));
    const ann = chat.n1.connect({}, '10.0.0.1');
    ann.send('1|ann');
    const reader = chat.n1.connect({}, '10.0.0.2');

    // All four slots are taken. After 50 seconds, nobody has been without a login long enough to be evicted.
    chat.advance(50_000);
    expect(chat.n1.connectRaw({}, '10.0.0.3').isClosed).toBe(true);

    chat.advance(10_000);
    for (const newcomer of ['10.0.0.3', '10.0.0.4']) chat.n1.connect({}, newcomer);
    expect(silent.map((client) => [client.read(), client.isClosed])).toEqual(
      silent.map(() => [
        [
          'The service is unavailable, nothing was done: all places are taken, and somebody else got yours because you have not logged in, connect again to go on',
        ],
        true,
      ]),
    );
    expect([ann.isClosed, reader.isClosed]).toEqual([false, false]);
    expect(chat.n1.service.hasProblem('crowded')).toBe(true);
  });

  it('evicts no connection while slots are free, and never a logged-in one', () => {
    const chat = new PipeHarness({ maxConnections: 3 });
    const reader = chat.connect();
    const ann = chat.createUser('ann');
    chat.advance(600_000);
    expect(reader.isClosed).toBe(false);

    reader.send('1|ben');
    chat.createUser('cleo');
    chat.advance(60_000);
    expect(chat.n1.connectRaw().isClosed).toBe(true);
    expect([reader.isClosed, ann.isClosed]).toEqual([false, false]);
  });

  it('reserves some slots for addresses that have no connection yet', () => {
    const chat = new PipeHarness({ maxConnections: 32 });
    // One address fills all 32 slots. Two more are reserved, for one connection per new address.
    for (let n = 0; n < 32; n += 1) chat.n1.connect({}, '10.0.0.1').send(`1|crowd-${n}`);
    expect(chat.n1.connectRaw({}, '10.0.0.1').isClosed).toBe(true);
    chat.n1.connect({}, '10.0.0.2');
    expect(chat.n1.connectRaw({}, '10.0.0.2').isClosed).toBe(true);
    chat.n1.connect({}, '10.0.0.3');
    expect(chat.n1.connectRaw({}, '10.0.0.4').isClosed).toBe(true);
  });
});
