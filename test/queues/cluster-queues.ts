/* Adapters for the queues in front of the other nodes. */

import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect } from 'vitest';
import { nodeId, type OrderedLog } from '../../src/base/ordered-log.ts';
import { connectionNumber } from '../../src/chat/ids.ts';
import { FIRST_BATCH_FORMAT, type BatchFormat } from '../../src/raft/driver/command-batch.ts';
import { Submitter } from '../../src/raft/driver/submitter.ts';
import { OtherNodes } from '../../src/transport/irc/other-nodes.ts';
import { PendingResets } from '../../src/transport/mail/pending-resets.ts';
import { PipeCounts } from '../../src/transport/pipe/pipe-service.ts';
import { Submissions } from '../../src/transport/pipe/submissions.ts';
import { Endpoint } from '../transport/peers/link-harness.ts';
import { BYSTANDER, Gate, MIB, type Item, type QueueUnderTest } from './fill-queue.ts';

const KIB = 1_024;

/** A text of at least the item's size that repeats its number, so that damage to any part of it shows. */
const textOf = ({ id, bytes }: Item): string => `<${id}>`.repeat(Math.ceil(bytes / `<${id}>`.length));

const COMMAND_LIMITS = {
  waitingCommands: 1_000,
  waitingBytes: 256 * KIB,
  windowCommands: 1_000,
  batchCommands: 8,
  batchBytes: 32 * KIB,
};

/**
 * An item is a command, and is served when it is applied. Most commands of the flooders time out instead,
 * which withdraws them from behind those that still wait. They count as served too.
 */
export const commands: QueueUnderTest = {
  maxLimitBytes: MIB,
  maxItemBytes: 8_000,
  capacity: 256,
  protectsBystander: 'never',
  open(onServed) {
    const submitter = new Submitter(nodeId('n1'), COMMAND_LIMITS);
    const submissions = new Submissions(submitter as unknown as OrderedLog, new PipeCounts());
    submitter.begin(1);

    /** The commands that were neither refused nor withdrawn, oldest first, and what the leader has got. */
    const unapplied: Item[] = [];
    const received: string[] = [];
    const format: BatchFormat = {
      ...FIRST_BATCH_FORMAT,
      encode(...batch) {
        received.push(
          ...(Buffer.concat(batch[4])
            .toString()
            .match(/(<\d+>)+/g) ?? []),
        );
        return FIRST_BATCH_FORMAT.encode(...batch);
      },
    };
    const sendAll = (): void => {
      while (submitter.nextBatch(format) !== null);
    };

    return {
      meter: () => submitter.meter,
      heldBytes: () => unapplied.reduce((sum, { bytes }) => sum + bytes, 0),
      offer(item) {
        const body = { kind: 'send', to: 'bob', text: textOf(item), wallTimeMs: 0 } as const;
        const answer = submissions.submit(
          { connection: connectionNumber(1), request: null, body },
          { kind: 'node-command', done: () => onServed(item.id) },
        );
        if (answer.kind === 'refused') return;

        const timesOut = item.owner !== BYSTANDER && item.id % 4 !== 0;
        if (timesOut && submissions.withdraw(answer.id) === 'withdrawn') onServed(item.id);
        else unapplied.push(item);
      },
      sweep: () => expect(submissions.size, 'the submissions and their gaps').toBe(unapplied.length),
      relieve(count) {
        for (const item of unapplied.splice(0, count)) {
          sendAll();
          expect(received.shift(), 'the next command at the leader').toBe(textOf(item));
          expect(submitter.meter.bytes, 'the meter, while it is there').toBeGreaterThan(item.bytes);

          const submission = submissions.settle(submitter.applied(submitter.appliedSeq + 1));
          if (submission?.kind === 'node-command') submission.done?.('done');
        }
      },
    };
  },
};

/** This is less than a backlog, so that no connection for heartbeats is opened. */
const FRAME_LIMITS = { maxQueueBytes: 128 * KIB, maxFrameBytes: 64 * KIB };

/** An item is a frame for another node. The socket is corked, so that the kernel hides none of them. */
export const peerFrames: QueueUnderTest = {
  maxLimitBytes: FRAME_LIMITS.maxQueueBytes,
  maxItemBytes: 4_000,
  capacity: 32,
  protectsBystander: 'never',
  keepsOrder: true,
  async open(onServed) {
    let socket!: Socket;
    const onDialled = (message: unknown): void => void ({ socket } = message as { socket: Socket });
    const [sender, receiver] = [new Endpoint('n1'), new Endpoint('n2')];
    const address = await receiver.open({}, FRAME_LIMITS);

    subscribe('net.client.socket', onDialled);
    await sender.open({ n2: address }, FRAME_LIMITS);
    unsubscribe('net.client.socket', onDialled);
    await sender.untilEvent('connected');
    socket.cork();

    return {
      meter: () => sender.links!.meters.frames,
      offer: ({ id, bytes }) => sender.send('n2', `${id}`.padEnd(bytes)),
      async relieve() {
        // A last frame shows when all others have arrived.
        socket.uncork();
        while (socket.writableLength > 0) await nextTurn();
        sender.send('n2', 'end');
        await receiver.until(() => receiver.texts.includes('end'));
        while (socket.writableLength > 0) await nextTurn();
        socket.cork();

        for (const text of receiver.batches.splice(0).flat()) if (text !== 'end') onServed(Number(text));
      },
      async close() {
        await sender.close();
        await receiver.close();
      },
    };
  },
};

/** An item is an IRC event for one other node. */
export const ircEvents: QueueUnderTest = {
  maxLimitBytes: 1.5 * MIB,
  maxItemBytes: 4_000,
  capacity: 180,
  protectsBystander: 'always',
  keepsOrder: true,
  open(onServed) {
    const peer = new Gate();
    const otherNodes = new OtherNodes({
      others: () => [nodeId('n2')],
      nowMs: () => 0,
      async send(_to, body) {
        await peer.wait();
        for (const { why } of JSON.parse(body) as { why: string }[]) onServed(Number(why));
      },
    });

    return {
      meter: () => otherNodes.meter,
      offer({ id, owner, bytes }) {
        const why = `${id}`.padEnd(bytes);
        otherNodes.broadcast(
          owner % 2 === 0
            ? { kind: 'quit', name: `user${owner}`, account: owner, user: '', realName: '', why }
            : { kind: 'why', deed: `by ${owner} deleted ${id}`, why, after: 0 },
        );
      },
      relieve: (count) => peer.release(count),
    };
  },
};

/** An item announces a password reset. Its owner is the node that gets it, and that hangs. */
export const resetMessages: QueueUnderTest = {
  maxLimitBytes: 17 * MIB,
  maxOwnerBytes: 4 * MIB,
  maxItemBytes: 254,
  capacity: 256,
  protectsBystander: 'against one',
  open(onServed) {
    const peers = new Gate();
    let recipient = nodeId('n0');
    const send = async (_to: string, _path: string, body: string): Promise<void> => {
      await peers.wait();
      const id = Number((JSON.parse(body) as { request: { mail: string } }).request.mail);
      onServed(id);
      if (id % 2 === 0) throw new Error('the connection broke before the response');
    };
    const resets = new PendingResets({ others: () => [recipient], send }, () => undefined);

    return {
      meter: () => resets.messagesMeter,
      offer({ id, owner, bytes }) {
        recipient = nodeId(`n${owner}`);
        resets.begin(`${id}`.padEnd(bytes), undefined, 1);
      },
      relieve: (count) => peers.release(count),
    };
  },
};
