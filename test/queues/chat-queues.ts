/* Adapters for what the chat's own clients and IRC clients can fill. Each item is a connection. */

import { expect, vi } from 'vitest';
import { IrcChat } from '../transport/irc/irc-harness.ts';
import { PipeHarness, type SimulatedConnection } from '../transport/pipe/pipe-harness.ts';
import { BYSTANDER, MIB, addressOf, settle, type QueueUnderTest } from './fill-queue.ts';
import { MemorySocket, unreadBytesOf } from './memory-socket.ts';

const MANY_CONNECTIONS = { maxConnections: 10_000, connectionsPerAddress: 10_000 };
/** The interval at which the pipe service checks its deadlines and its memory. */
const SWEEP_MS = 50;

/**
 * A flooder's connection leaves its replies unread, and then sends a line without an end. It is served if it
 * is still open when its client gives up.
 */
export const pipeBuffers: QueueUnderTest = {
  maxLimitBytes: MIB / 4,
  maxItemBytes: 4_000,
  capacity: 60,
  protectsBystander: 'always',
  open(onServed) {
    const chat = new PipeHarness({ ...MANY_CONNECTIONS, maxHeldBytes: MIB / 4 });
    const waiting: { id: number; bytes: number; client: SimulatedConnection }[] = [];

    return {
      meter: () => chat.n1.service.meter,
      offer({ id, owner, bytes }) {
        const client = chat.n1.connect({ framing: 'lines' }, addressOf(owner));
        client.stopReading();
        if (owner !== BYSTANDER) client.send(id % 5 === 0 ? 'help' : '€');
        client.sendRaw('x'.repeat(bytes));
        waiting.push({ id, bytes, client });
      },
      sweep: () => chat.advance(SWEEP_MS),
      heldBytes: () =>
        waiting
          .filter(({ client }) => !client.isClosed)
          .reduce(
            (sum, { bytes, client }) => sum + bytes + chat.n1.output.socket(client.socket).untakenBytes,
            0,
          ),
      relieve(count) {
        for (const { id, client } of waiting.splice(0, count)) {
          if (!client.isClosed) onServed(id);
          client.drop();
        }
      },
    };
  },
};

/**
 * A connection sends one password, which is served when its check begins. The queue has space for every
 * connection, so the limit on connections is lower than when they were opened.
 */
export const passwordJobs: QueueUnderTest = {
  maxLimitBytes: MIB / 4,
  maxItemBytes: 20,
  capacity: 100,
  protectsBystander: 'always',
  // Among the new connections of an address, the newest goes first. So the bystander's eight at most are
  // served in one series of rounds.
  maxAhead: 2 + 8 * 7,
  open(onServed) {
    const chat = new PipeHarness({ ...MANY_CONNECTIONS, freeGuesses: Infinity, commandTimeoutMs: 600_000 });
    const { service, output } = chat.n1;
    chat.connect().send('1|ann|the right password');
    chat.n1.passwords = 'by-hand';
    const lowerLimit = (): void => void Object.assign(service.context.options, { maxConnections: 50 });
    lowerLimit();

    const clients: SimulatedConnection[] = [];
    const reported = new WeakSet<object>();
    const reportStarted = (): void => {
      for (const job of output.passwords) if (!reported.has(job)) onServed(Number(job.password));
      for (const job of output.passwords) reported.add(job);
    };

    return {
      meter: () => service.passwords.meter,
      offer({ id, owner, bytes }) {
        Object.assign(service.context.options, MANY_CONNECTIONS);
        const client = chat.n1.connect({}, addressOf(owner));
        lowerLimit();

        clients.push(client);
        client.sendRaw(`0|ann123|${`${id}`.padStart(bytes, '0')}\n`);
        chat.settle();
        reportStarted();
      },
      relieve(count) {
        for (let left = count; left > 0 && output.passwords.length > 0; left -= 1) {
          service.passwordAnswered(output.passwords.shift()!.job, { kind: 'refused', why: 'no threads' });
          reportStarted();
        }
        if (count < Infinity) return;

        // A request is answered even if its job was dropped.
        chat.advance(SWEEP_MS);
        expect(clients.splice(0).filter((client) => client.read().length !== 1)).toHaveLength(0);
      },
    };
  },
};

const PING = `PING :${'€'.repeat(150)}\r\n`;
const PING_BYTES = Buffer.byteLength(PING);
const IRC_ITEM_BYTES = 8 * MIB;
/** The interval at which the IRC server checks its memory. */
const IRC_TICK_MS = 100;

/**
 * A connection sends far more pings than its rate limit allows, and reads no pong. It is served if it is
 * still open when its client gives up.
 */
export const ircBuffers: QueueUnderTest = {
  maxLimitBytes: 128 * MIB,
  maxItemBytes: IRC_ITEM_BYTES,
  capacity: 16,
  protectsBystander: 'always',
  async open(onServed) {
    const chat = await IrcChat.start();
    const pings = Buffer.alloc(IRC_ITEM_BYTES + PING_BYTES, PING);
    const waiting: { id: number; bytes: number; socket: MemorySocket }[] = [];

    const relieve = async (count: number): Promise<void> => {
      for (const { id, socket } of waiting.splice(0, count)) {
        if (!socket.destroyed) onServed(id);
        socket.destroy();
      }
      await settle();
    };

    return {
      meter: () => chat.ircServer.meter,
      async offer({ id, owner, bytes }) {
        const socket = new MemorySocket(addressOf(owner));
        socket.stopReading();
        chat.ircServer.accept({
          stream: socket,
          tcp: socket.asSocket,
          reach: 'network',
          remoteAddress: socket.remoteAddress,
        });
        socket.push(pings.subarray(0, bytes));
        waiting.push({ id, bytes, socket });
        await settle();
      },
      sweep: () => void vi.advanceTimersByTime(IRC_TICK_MS),
      // Each pong has replaced a ping, and the line break of the next ping may be gone too.
      heldBytes() {
        const open = waiting.filter(({ socket }) => !socket.destroyed);
        const inputBytes = open.reduce(
          (sum, it) => sum + it.bytes - it.socket.writeCount * PING_BYTES - 2,
          0,
        );
        return inputBytes + unreadBytesOf(open.map(({ socket }) => socket));
      },
      relieve,
      async close() {
        await relieve(Infinity);

        // The chat's log runs on a timer.
        const stop = { isDone: false };
        const stopped = chat.stop().finally(() => (stop.isDone = true));
        while (!stop.isDone) await vi.advanceTimersByTimeAsync(IRC_TICK_MS);
        await stopped;
      },
    };
  },
};
