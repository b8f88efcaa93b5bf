/*
 * A node that installs a snapshot never sees the results of the commands in it, but must still reply to its
 * clients.
 *
 * After `hello|clientId|floor`, a client numbers its requests, and the state stores their results from the
 * floor upward. `state=kept` means that a message went to the mailbox.
 */

import { describe, expect, it } from 'vitest';
import { PipeHarness, type SimulatedConnection } from './pipe-harness.ts';

const CLIENT_ID = 'a-client-id-of-22-to-64_chars';
const TIME = '2026-01-31T12:00:00.000Z';
const RESULT_SKIPPED =
  'The service is unavailable, the command may still be carried out: this node caught up by a snapshot and did not see what became of it';

const connectClient = (chat: PipeHarness, name: string): SimulatedConnection => {
  const person = chat.n1.connect();
  person.send(`hello|${name}-${CLIENT_ID}|1`, `#1|1|${name}`);
  return person;
};

/** Makes n1 skip all submitted commands, as if it had received them in a snapshot. */
const installSnapshot = (chat: PipeHarness): void => {
  chat.n1.log.runUnseen();
  chat.settle();
};

describe('node that caught up from a snapshot', () => {
  it('replies unknown to an unnumbered command whose result it skipped', () => {
    const chat = new PipeHarness();
    const bob = chat.createUser('bob');
    const ann = chat.createUser('ann');
    ann.sendRaw('#x|3|bob|hi\n3|bob|there\n');
    installSnapshot(chat);
    expect(ann.read()).toEqual([`#x|unknown|${RESULT_SKIPPED}`, RESULT_SKIPPED]);
    expect(bob.read()).toEqual(['ann: hi', 'ann: there']);
  });

  it("replies to a client's numbered commands with their stored results", () => {
    const chat = new PipeHarness();
    chat.createUser('bob').send('bye');
    const ann = connectClient(chat, 'ann');
    ann.sendRaw('#2|3|bob|hi\n#3|3|nobody|hi\n#4|4|bob123\n#5|5|nobody123\n');
    installSnapshot(chat);
    expect(ann.read()).toEqual([
      `#2|+|id=1;at=${TIME};state=kept`,
      "#2|ok|message from ann has been delivered to bob's mailbox",
      "#3|not-found|Receiver: nobody doesn't exist",
      '#4|+|undelivered message for user ID bob123: ',
      '#4|ok|ann sends: hi',
      '#5|not-found|User Not Found!',
    ]);
  });

  it('replies unknown to a numbered command whose result is no longer stored', () => {
    const chat = new PipeHarness();
    const ann = connectClient(chat, 'ann');
    ann.sendRaw('#2|3|ann|hi\n');
    chat.n1.log.number();
    const elsewhere = chat.n2.connect();
    // The client reconnects to n2 with the floor 9, which discards the result of request 2.
    elsewhere.sendRaw(`hello|ann-${CLIENT_ID}|9\n`);
    chat.n2.log.run();
    installSnapshot(chat);
    expect(ann.read()).toEqual([`#2|unknown|${RESULT_SKIPPED}`, '!replaced|']);
    expect(ann.isClosed).toBe(true);
  });

  it('replies ok to a skipped hello if the state shows that it succeeded', () => {
    const chat = new PipeHarness();
    const ann = chat.connect();
    ann.sendRaw(`hello|${CLIENT_ID}|1\n#1|1|ann\n`);
    installSnapshot(chat);
    expect(ann.read()).toEqual([
      '!hello|ok|Hello',
      '#1|ok|Success New Account Creation! Your new Account ID: ann123',
    ]);
  });

  it('replies unknown to a hello that left no trace, and executes nothing after it', () => {
    const chat = new PipeHarness();
    const ann = chat.connect();
    // An unknown client with a floor above 1 is rejected, so this hello changes nothing in the state.
    ann.sendRaw(`hello|${CLIENT_ID}|7\n#7|1|ann\n`);
    installSnapshot(chat);
    expect(ann.read()[0]).toBe(`!hello|unknown|${RESULT_SKIPPED}`);
    expect(chat.connect().send('2')).toEqual(['Showing all accounts: ']);
  });

  it('pushes messages that were sent in the skipped entries', () => {
    const chat = new PipeHarness();
    const ann = chat.createUser('ann');
    chat.n1.log.lag();
    chat.createUser('bob', chat.n2).send('3|ann|unseen');
    expect(ann.read()).toEqual([]);
    installSnapshot(chat);
    expect(ann.read()).toEqual(['bob: unseen']);
  });

  it('sends logout notices for a takeover and an account deletion that it skipped', () => {
    const chat = new PipeHarness();
    const ann = chat.createUser('ann');
    const carl = connectClient(chat, 'carl');
    chat.n1.log.lag();
    chat.n2.connect().send('0|ann123', '5|carl123');
    expect([...ann.read(), ...carl.read()]).toEqual([]);
    installSnapshot(chat);
    expect(ann.read()).toEqual(['You have been logged out: your account logged in elsewhere']);
    expect(carl.read()).toEqual(['!logged-out|deleted']);
  });

  it('adopts a skipped login, and logs it out when the connection ends', () => {
    const chat = new PipeHarness();
    const ann = chat.connect();
    ann.sendRaw('1|ann\n');
    installSnapshot(chat);
    expect(ann.read()).toEqual([RESULT_SKIPPED]);

    const bob = chat.createUser('bob', chat.n2);
    bob.send('3|ann|hi');
    expect(ann.read()).toEqual(['bob: hi']);

    ann.drop();
    expect(bob.send('3|ann|you there?')).toEqual(["message from bob has been delivered to ann's mailbox"]);
  });

  it('completes bye and confirms deliveries when it skipped those commands', () => {
    const chat = new PipeHarness();
    const ann = chat.createUser('ann');
    const bob = chat.createUser('bob', chat.n2);
    bob.send('3|ann|hi');
    expect(ann.read()).toEqual(['bob: hi']);

    ann.sendRaw('bye\n');
    chat.n1.turn();
    installSnapshot(chat);

    chat.advance(100);
    expect(ann.read()).toEqual(['Goodbye']);
    expect(ann.isClosed).toBe(true);
    expect(bob.send('4|ann123')).toEqual(['No new messages']);
  });
});
