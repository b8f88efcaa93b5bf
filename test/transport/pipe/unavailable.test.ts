/*
 * A failed command is either `unavailable` (certainly not executed) or `unknown` (it may still be).
 *
 * Commands time out after five seconds.
 */

import { describe, expect, it } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { PipeHarness } from './pipe-harness.ts';

const NOT_DONE = 'The service is unavailable, nothing was done: ';
const MAYBE_DONE = 'The service is unavailable, the command may still be carried out: ';
const created = (name: string): string => `Success New Account Creation! Your new Account ID: ${name}123`;

describe('node without a majority', () => {
  it('holds a command, and executes it once when the majority returns', () => {
    const chat = new PipeHarness();
    const person = chat.connect();

    chat.n1.log.loseQuorum();
    person.sendRaw('1|ann\n');
    chat.advance(4900);
    expect(person.read()).toEqual([]);

    chat.n1.log.findQuorum(nodeId('n2'));
    chat.settle();
    expect(person.read()).toEqual([created('ann')]);
  });

  it('replies "nothing was done" to a command that could be withdrawn', () => {
    const chat = new PipeHarness();
    const person = chat.connect();

    chat.n1.log.loseQuorum();
    person.sendRaw('1|ann\n');
    chat.advance(5100);
    expect(person.read()).toEqual([`${NOT_DONE}no leader could be reached within 5 s`]);

    chat.n1.log.findQuorum(nodeId('n1'));
    expect(person.send('2')).toEqual(['Showing all accounts: ']);
  });

  it('replies "may still be carried out" if it could not be withdrawn, and executes it later', () => {
    const chat = new PipeHarness();
    const person = chat.connect();

    person.sendRaw('1|ann\n');
    chat.n1.log.number();
    chat.n1.log.loseQuorum();
    chat.advance(5100);
    expect(person.read()).toEqual([`${MAYBE_DONE}no leader could be reached within 5 s`]);

    chat.n1.log.findQuorum(nodeId('n1'));
    chat.settle();
    expect(person.read()).toEqual([]);
    expect(person.send('2', '3|ann|hi')).toEqual([
      'Showing all accounts: ann',
      'Sender ann sends a new message hi to ann',
      'ann: hi',
    ]);
  });

  it('replies unknown again to a retry of a command with an unknown outcome', () => {
    const chat = new PipeHarness();
    const client = chat.connect();
    client.send('hello|a-client-id-of-22-to-64_chars|1', '#1|1|ann');

    // Request 2 is sent, and then times out without a majority.
    client.sendRaw('#2|3|ann|x\n');
    chat.n1.log.number();
    chat.n1.log.loseQuorum();
    chat.advance(5100);
    expect(client.read()[0]).toContain('#2|unknown|');

    // Its retry could be withdrawn, but the first attempt may still run. Only the new request 3 certainly did
    // not.
    client.sendRaw('#2|3|ann|x\n#3|3|ann|y\n');
    chat.advance(5100);
    expect(client.read().map((line) => line.split('|').slice(0, 2).join('|'))).toEqual([
      '#2|unknown',
      '#3|unavailable',
    ]);

    // With a majority, another retry succeeds, and the message is stored once.
    chat.n1.log.findQuorum(nodeId('n1'));
    chat.settle();
    client.read();
    expect(client.send('#2|3|ann|x').at(-1)).toContain('#2|ok|');
    expect(client.send('#4|history|ann').filter((line) => line.endsWith('|x'))).toHaveLength(1);
  });

  it('reports the outcome of each pipelined command separately, in order', () => {
    const chat = new PipeHarness();
    const person = chat.createUser('ann');

    person.sendRaw('3|ann|1\n');
    chat.n1.log.number();
    chat.n1.log.loseQuorum();
    person.sendRaw('3|ann|2\n2\n3|ann|3\n');

    chat.advance(5100);
    const reason = 'no leader could be reached within 5 s';
    expect(person.read()).toEqual([
      `${MAYBE_DONE}${reason}`,
      `${NOT_DONE}${reason}`,
      `${NOT_DONE}${reason}`,
      `${NOT_DONE}${reason}`,
    ]);
  });

  it("fails a client's commands after one that timed out, so that retries keep their order", () => {
    const chat = new PipeHarness();
    chat.createUser('wayne').send('bye');
    const client = chat.connect();
    client.send('hello|a-client-id-of-22-to-64_chars|1', '#1|1|ann');

    chat.n1.log.loseQuorum();
    client.sendRaw('#2|3|wayne|1\n');
    chat.advance(4000);
    // Requests 3 and 4 are only a second old when request 2 times out.
    client.sendRaw('#3|3|wayne|2\n#4|4|wayne123\n');
    chat.advance(1100);
    chat.n1.log.findQuorum(nodeId('n1'));
    chat.settle();

    expect(client.read().filter((line) => line.startsWith('#'))).toEqual([
      `#2|unavailable|${NOT_DONE}no leader could be reached within 5 s`,
      `#3|unavailable|${NOT_DONE}a command before it was not carried out in time, send them again in their order`,
      `#4|unavailable|${NOT_DONE}a command before it was not carried out in time, send them again in their order`,
    ]);

    // The retries arrive in their original order.
    client.send('#2|3|wayne|1', '#3|3|wayne|2');
    expect(chat.connect().send('4|wayne123')).toEqual([
      'undelivered message for user ID wayne123: ',
      'ann sends: 1',
      'ann sends: 2',
    ]);
  });

  it('still runs a request that follows a command with an unknown outcome', () => {
    const chat = new PipeHarness();
    const person = chat.createUser('ann');

    person.sendRaw('3|ann|1\n');
    chat.n1.log.number();
    chat.n1.log.loseQuorum();

    // The query is sent three seconds later, so only the message times out. The one line is its reply.
    chat.advance(3000);
    person.sendRaw('2\n');
    chat.advance(2100);
    expect(person.read()).toHaveLength(1);

    // Both run once the majority is back.
    chat.n1.log.findQuorum(nodeId('n1'));
    chat.advance(10);
    expect(person.read()).toEqual(['ann: 1', 'Showing all accounts: ann']);
  });

  it('replies "nothing was done" to a query', () => {
    const chat = new PipeHarness();
    const person = chat.connect();
    chat.n1.log.loseQuorum();
    person.sendRaw('2\n#x|2|a.*\n');
    chat.advance(5100);
    expect(person.read()).toEqual([
      `${NOT_DONE}no leader could be reached within 5 s`,
      `#x|unavailable|${NOT_DONE}no leader could be reached within 5 s`,
    ]);
  });

  it('retries a failed read when the majority returns', () => {
    const chat = new PipeHarness();
    const person = chat.connect();

    chat.n1.log.loseQuorum();
    person.sendRaw('2\n');
    chat.advance(100);
    chat.n1.log.findQuorum(nodeId('n1'));
    chat.advance(10);
    expect(person.read()).toEqual(['Showing all accounts: ']);
  });

  it('gives a different reason when a leader is known but does not respond', () => {
    const chat = new PipeHarness();
    const person = chat.connect();
    chat.n1.log.loseQuorum();
    chat.n1.log.elect(nodeId('n2'));
    person.sendRaw('1|ann\n');
    chat.advance(5100);
    expect(person.read()).toEqual([`${NOT_DONE}the cluster did not answer within 5 s`]);
  });

  it('replies Goodbye to bye, and closes the connection', () => {
    const chat = new PipeHarness();
    const person = chat.createUser('ann');

    chat.n1.log.loseQuorum();
    person.sendRaw('bye\n');
    chat.advance(5100);
    expect(person.read()).toEqual(['Goodbye']);
    expect(person.isClosed).toBe(true);

    chat.n1.log.findQuorum(nodeId('n1'));
    expect(chat.createUser('bob').send('3|ann|hi')).toEqual([
      "message from bob has been delivered to ann's mailbox",
    ]);
  });

  it('closes after a half-close, and submits the logout once the log accepts it', () => {
    const chat = new PipeHarness();
    const person = chat.createUser('ann');

    chat.n1.log.refuse('full');
    person.sendRaw('3|ann|hi\n');
    person.endInput();
    chat.advance(5100);
    expect(person.read()).toEqual([`${NOT_DONE}too many commands at once, try again later`]);
    expect(person.isClosed).toBe(true);

    chat.n1.log.refuse(null);
    chat.advance(10);
    expect(chat.createUser('bob').send('3|ann|hi')).toEqual([
      "message from bob has been delivered to ann's mailbox",
    ]);
  });

  it('fails a request whose password hash times out, and ignores the late result', () => {
    const chat = new PipeHarness();
    const person = chat.connect();
    person.sendRaw('1|ann|secret\n');
    const [job] = chat.n1.output.passwords.splice(0);

    chat.advance(5100);
    expect(person.read()).toEqual([
      `${NOT_DONE}this node is too busy to check a password in time, try again`,
    ]);

    chat.n1.service.passwordAnswered(job!.job, { kind: 'hashed', passwordHash: 'late' });
    chat.settle();
    expect(person.send('2')).toEqual(['Showing all accounts: ']);
  });
});

describe('log that refuses commands', () => {
  it('replies "nothing was done" when the log is full or the node is stopping', () => {
    const chat = new PipeHarness();
    const person = chat.connect();
    chat.n1.log.refuse('full');
    expect(person.send('1|ann', '#1|1|ann')).toEqual([
      `${NOT_DONE}too many commands at once, try again later`,
      `#1|unavailable|${NOT_DONE}too many commands at once, try again later`,
    ]);
    chat.n1.log.refuse('stopping');
    expect(person.send('1|ann')).toEqual([`${NOT_DONE}this node is shutting down`]);
  });
});

describe('cluster whose disks are mostly full', () => {
  it('replies busy, not unavailable, so that clients stay connected and can read', () => {
    const chat = new PipeHarness();
    const person = chat.connect();
    chat.n1.log.refuse('no-room');
    expect(person.send('#1|1|ann')).toEqual([
      `#1|busy|${NOT_DONE}the disks of most nodes are full, the cluster can only be read until there is room`,
    ]);
  });
});

describe("end of a node's incarnation (its run as recorded in the log)", () => {
  it('closes idle connections at once, and others when their outcomes are known', () => {
    const chat = new PipeHarness();
    const idle = chat.createUser('idle');
    const person = chat.createUser('ann');

    person.sendRaw('3|ann|numbered\n');
    chat.n1.log.number();
    person.sendRaw('3|ann|waiting\n');
    chat.n1.log.endIncarnation();

    expect(idle.isClosed).toBe(true);
    expect(person.isClosed).toBe(false);
    // The log reports that the waiting commands will never be applied.
    chat.n1.log.voidAll();
    chat.settle();
    const reason = 'this node lost touch with the others, try again';
    expect(person.read()).toEqual([`${NOT_DONE}${reason}`, `${NOT_DONE}${reason}`]);
    expect(person.isClosed).toBe(true);
  });

  it.each([`file|ann|${'a'.repeat(32)}|`, 'mail|ann@example.org'])(
    'gives a retryable reply to %s if it waits behind a voided command',
    (request) => {
      const chat = new PipeHarness();
      const ann = chat.createUser('ann');

      ann.sendRaw(`#b|sign-out|others\n#c|${request}\n`);
      chat.n1.log.endIncarnationAndVoidAll();
      chat.settle();

      expect(ann.read()).toEqual([
        expect.stringMatching(/^#b\|unavailable\|/),
        expect.stringMatching(/^#c\|unavailable\|.*this node lost touch with the others/),
      ]);
    },
  );

  it('serves new connections once the next incarnation begins', () => {
    const chat = new PipeHarness();
    chat.createUser('ann');

    chat.n1.log.endIncarnation();
    const early = chat.connect();
    early.sendRaw('0|ann123\n');
    chat.n1.log.begin();
    chat.settle();
    expect(early.read()).toEqual(['user : ann is now logged in']);

    expect(chat.createUser('bob').send('3|ann|hi')).toEqual(['Sender bob sends a new message hi to ann']);
    expect(early.read()).toEqual(['bob: hi']);
  });
});

describe('shutdown', () => {
  it('completes accepted commands, closes connections, and refuses new ones', () => {
    const chat = new PipeHarness();
    const ann = chat.createUser('ann');

    ann.sendRaw('3|ann|last\n');
    chat.n1.service.shutdown();
    const late = chat.n1.connectRaw();
    expect(late.read()).toEqual([`${NOT_DONE}this node is shutting down`]);

    chat.settle();
    expect(ann.read()).toEqual(['Sender ann sends a new message last to ann', 'ann: last']);
    expect(ann.isClosed).toBe(true);
    expect(chat.n1.service.isIdle).toBe(true);
  });
});
