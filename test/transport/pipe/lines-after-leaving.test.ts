/*
 * What a device is pushed of a private room while its user leaves. A node pushes from its own replica. Until
 * it has applied the departure, it may push older lines. Afterwards it pushes none, so a line that was
 * written after the departure never arrives.
 */

import { describe, expect, it } from 'vitest';
import { RULES } from '../../../src/chat/versions.ts';
import { SmallHistory } from '../../support/history-in-file.ts';
import { PipeHarness } from './pipe-harness.ts';

const PHONE = 'phone'.padEnd(22, 'x');
const HELLO = `hello|${PHONE}|2|device`;

/** The kind and text of each pushed line of #den, such as "text hello". */
const linesOfDen = (received: readonly string[]): readonly string[] =>
  received
    .map((line) => line.split('|'))
    .filter(([id, room]) => id?.startsWith('@') && room === '#den')
    .map(([, , , , kind, , text]) => `${kind} ${text}`.trim());

/** A chat in which bob has joined ann's private room while his phone was offline. */
function chatWithDen(history?: SmallHistory) {
  const chat = new PipeHarness({ commandBurst: 10_000 }, {}, RULES, undefined, [], {}, history?.file);
  const [ann, bob] = [chat.createUser('ann'), chat.createUser('bob')];
  const earlier = chat.n2.connect();
  earlier.send(`hello|${PHONE}|1|device`, '#1|0|bob123');
  earlier.drop();

  ann.send('create|#den|invited', 'invite|#den|bob');
  bob.send('join|#den');
  return { chat, ann, bob, phone: chat.n2.connect() };
}

describe('a device that connects to a lagging node while its user leaves a private room', () => {
  /** The nodes of a harness share one state, so each replica is a harness that applies the same commands. */
  function newReplica() {
    const { ann, bob, phone } = chatWithDen();
    const received: string[] = [];
    const commands = {
      before: () => ann.send('3|#den|before'),
      hello: () => received.push(...phone.send(HELLO)),
      leave: () => expect(bob.send('leave|#den')).toContain('[you left #den]'),
      after: () => ann.send('3|#den|after'),
    };

    /** Applies these commands, and returns what the phone receives of the room meanwhile. */
    return (...log: readonly (keyof typeof commands)[]): readonly string[] => {
      for (const name of log) commands[name]();
      return linesOfDen([...received.splice(0), ...phone.read()]);
    };
  }

  it('gets only lines from the time of membership if its hello precedes the departure in the log', () => {
    const [applyOnLeader, applyOnLaggingNode] = [newReplica(), newReplica()];

    // The leader acknowledges the departure before the phone's node has answered the hello.
    applyOnLeader('before', 'hello', 'leave', 'after');

    expect(applyOnLaggingNode('before', 'hello')).toEqual(['joined', 'text before']);
    expect(applyOnLaggingNode('leave', 'after')).toEqual([]);
  });

  it('gets no line if its hello follows the departure in the log', () => {
    const apply = newReplica();
    expect(apply('before', 'leave', 'after', 'hello', 'after')).toEqual([]);
  });
});

describe('a device whose push waits for the disk while its user leaves a private room', () => {
  it.each([0, 1])('gets no line after the reply to leave, after %i reads', (reads) => {
    const history = new SmallHistory({ cachedPages: 512 });
    const { chat, ann, bob, phone } = chatWithDen(history);
    const readFromDisk = (): void => {
      history.raw.settle();
      chat.settle();
    };

    // Hidden lines make one batch need several reads, so it already holds some lines while it waits.
    const cleo = chat.createUser('cleo');
    ann.send('invite|#den|cleo');
    cleo.send('join|#den');
    bob.send('block|cleo');
    bob.drop();
    for (let line = 0; line < 150; line += 1) (line % 5 === 0 ? ann : cleo).send(`3|#den|line ${line}`);
    history.idle(chat.cluster.machine);

    phone.send(HELLO);
    for (let read = 0; read < reads; read += 1) readFromDisk();
    expect(phone.send('#2|leave|#den')).toContainEqual(expect.stringMatching(/^#2\|ok\|/));

    ann.send('3|#den|after', '3|bob|direct');
    for (let read = 0; read < 20; read += 1) readFromDisk();
    const received = phone.read();
    expect(linesOfDen(received)).toEqual([]);
    expect(received).toContainEqual(expect.stringMatching(/\|direct$/));
  });
});
