/*
 * Disturbs each line of the exchanges that empty a mailbox, between real clients and the real pipe service.
 * The client then changes its node, because the connection is silent, or because the node is killed too.
 */

import { describe, expect, it } from 'vitest';
import { disturbEachStep, type Steps } from '../support/disturbed-steps.ts';
import { PipeHarness, type HarnessNode } from '../transport/pipe/pipe-harness.ts';
import { HarnessDevice, type Link } from './harness-device.ts';

/** One direction of a TCP connection. A lost or delayed line blocks those behind it. */
function stream(steps: Steps, direction: 'to' | 'from', deliver: (line: string) => void) {
  const queue: { readonly line: string; hasArrived: boolean }[] = [];
  const write = (text: string): void => {
    for (const line of text.match(/.*\n/g) ?? []) {
      const item = { line, hasArrived: false };
      queue.push(item);
      steps.pass(`${direction} node: ${line.replace(/^#\d+\||\|\d+\b|\n/g, '').slice(0, 18)}`, () => {
        if (item.hasArrived && queue.length === 0) deliver(line);
        item.hasArrived = true;
        while (queue[0]?.hasArrived === true) deliver(queue.shift()!.line);
      });
    }
  };
  return { write, queue };
}

/** A connection whose lines are the steps. The node learns only of those that have arrived. */
function disturbedLink(steps: Steps, chat: PipeHarness, node: HarnessNode): Link {
  const connection = node.connectRaw();
  chat.unreachable.add(connection.socket);

  const arrived: string[] = [];
  const down = stream(steps, 'from', (line) => arrived.push(line));
  const up = stream(steps, 'to', (line) => (line === 'FIN\n' ? connection.drop() : connection.sendRaw(line)));
  const readRaw = (): string => {
    chat.settle();
    down.write(connection.readRaw());
    if (down.queue.length === 0 && chat.unreachable.delete(connection.socket)) chat.settle();
    chat.unreachable.add(connection.socket);
    return arrived.splice(0).join('');
  };
  return { sendRaw: up.write, readRaw, drop: () => up.write('FIN\n') };
}

/** Plays an exchange with each disturbance. TCP repeats nothing, but a client may send a line again. */
const disturb = (nodeFate: string, play: (scene: ReturnType<typeof setUp>) => void) =>
  disturbEachStep(
    (steps) => play(setUp(steps, nodeFate)),
    ({ fault, name }) => fault !== 'repeat' || name.startsWith('to'),
  );

/** A chat in which ann has two messages. `write` sends her the next one, through a node that is up. */
function setUp(steps: Steps, nodeFate: string) {
  const chat = new PipeHarness({}, { clientsWithoutAccount: 2 });
  let [current, killed]: (HarnessNode | undefined)[] = [];
  steps.onFirstHit = () => (killed = nodeFate === 'is killed' ? chat.restart(current!) : undefined);
  const send = (...lines: string[]) => (chat.n1 === killed ? chat.n2 : chat.n1).connect().send(...lines);

  const written: string[] = [];
  const write = () => send('0|bob123', `3|ann|m${written.push(`m${written.length}`) - 1}`, 'bye');
  send('1|bob', '1|ann', 'bye');
  write();
  write();

  const connect = (node: HarnessNode): Link => disturbedLink(steps, chat, (current = node));
  const passSecond = (): void => {
    chat.nowMs += 990;
    chat.advance(10);
  };
  const endFaults = (): void => {
    steps.stop();
    steps.release();
    killed?.log.begin();
  };
  return { chat, written, write, send, connect, passSecond, endFaults };
}

const textsIn = (lines: string): string[] => lines.match(/\bm\d+$/gm) ?? [];

describe.each(['stays up', 'is killed'])('with each line disturbed, if the node %s', (nodeFate) => {
  it('a plain connection gets all messages in order from 4, at least once', async () => {
    await disturb(nodeFate, ({ chat, written, write, connect, passSecond, endFaults }) => {
      const ask = (link: Link, line: string): string => {
        link.sendRaw(`${line}\n`);
        const early = link.readRaw();
        passSecond();
        return early + link.readRaw();
      };

      // Ann tries the nodes in turn, until she has the reply to `4` and a message that was sent after it.
      let seen = '';
      for (let turn = 0; turn < 6 && !seen.includes(`bob: ${written.at(-1)}`); turn += 1) {
        if (turn === 4) endFaults();
        if (turn > 0) write();
        const link = connect(chat.nodes[turn % 2]!);
        const reply = ask(link, '0|ann123').includes('logged in') ? ask(link, '4|ann123') : '';
        if (/undelivered|No new/.test(reply)) write();
        seen += reply + link.readRaw();
        link.drop();
      }
      expect([...new Set(textsIn(seen))]).toEqual(written);
    });
  });

  describe.each(['program', 'device'] as const)('a %s', (as) => {
    it.each(['4', 'pushes', 'a second reader'])('gets each message once, in order, with %s', async (how) => {
      await disturb(nodeFate, ({ chat, written, write, send, connect, passSecond, endFaults }) => {
        const ann = new HarnessDevice(chat, { as });
        const run = (seconds: number): void => {
          for (let left = seconds; left > 0; left -= 1) {
            ann.pass(1_000);
            passSecond();
          }
        };

        if (how !== '4') ann.run('0|ann123');
        if (how === 'a second reader') {
          // Her acknowledgement is lost, and another client reads the mailbox before she is back.
          ann.isMuted = true;
          run(1);
          ann.cut();
          send(`hello|${'x'.repeat(22)}|1`, '#1|4|ann123');
          ann.isMuted = false;
        }
        ann.connect = connect;
        ann.cut();
        if (how === '4') ann.run('4|ann123');
        run(3);

        // Two newer clients make the cluster forget the second reader, which returns its messages.
        for (const id of how === 'a second reader' ? 'yz' : '') send(`hello|${id.repeat(22)}|1`);
        run(20);
        endFaults();
        ann.cut();
        run(40);

        ann.run('0|ann123');
        write();
        run(10);
        expect([...textsIn(ann.replyLines.join('\n')), ...ann.handled]).toEqual(written);
        expect(send('0|ann123', '5|ann123').at(-1), 'nothing is left').toBe('Your account has been deleted');
      });
    });
  });
});
