/*
 * A direct message is in flight from its push until it has arrived, and returns to the mailbox if the
 * connection ends first.
 *
 * A node confirms arrived messages with a command in the log, here after 20 ms. A socket in
 * `chat.unreachable` accepts bytes, but they never arrive. An incarnation is one run of a node, as recorded
 * in the log.
 */

import { describe, expect, it } from 'vitest';
import { PipeHarness } from './pipe-harness.ts';

describe('direct message delivery', () => {
  it('pushes a message to a user who is logged in on another node', () => {
    const chat = new PipeHarness();
    const wayne = chat.createUser('wayne', chat.n2);
    expect(chat.createUser('mason', chat.n1).send('3|wayne|hello')).toEqual([
      'Sender mason sends a new message hello to wayne',
    ]);
    expect(wayne.read()).toEqual(['mason: hello']);
  });

  it('does not redeliver a message that has arrived', () => {
    const chat = new PipeHarness();
    const wayne = chat.createUser('wayne');
    chat.createUser('mason').send('3|wayne|hello');
    expect(wayne.read()).toEqual(['mason: hello']);

    chat.advance(30);
    wayne.drop();
    expect(chat.connect().send('4|wayne123')).toEqual(['No new messages']);
  });

  it('returns unwritten messages to the front of the mailbox, in order, on disconnect', () => {
    const chat = new PipeHarness();
    const wayne = chat.createUser('wayne');
    wayne.stopReading();
    const mason = chat.createUser('mason');
    mason.send('3|wayne|1', '3|wayne|2');

    chat.advance(30);
    wayne.drop();
    mason.send('3|wayne|3');

    expect(chat.connect().send('4|wayne123')).toEqual([
      'undelivered message for user ID wayne123: ',
      'mason sends: 1',
      'mason sends: 2',
      'mason sends: 3',
    ]);
  });

  it('keeps a message in the mailbox if the connection breaks right after it arrives', () => {
    const chat = new PipeHarness();
    const wayne = chat.createUser('wayne');
    chat.createUser('mason').send('3|wayne|hello');
    wayne.drop();
    // Two lines are the heading and one message.
    expect(chat.connect().send('4|wayne123')).toHaveLength(2);
  });

  it('sends only replies after a half-close, and keeps new messages in the mailbox', () => {
    const chat = new PipeHarness();
    const wayne = chat.createUser('wayne', chat.n2);
    const mason = chat.createUser('mason');

    wayne.sendRaw('3|mason|are you there?\n');
    chat.n2.service.ended(wayne.socket);
    mason.send('3|wayne|yes');

    expect(wayne.read()).toEqual(['Sender wayne sends a new message are you there? to mason']);
    expect(chat.connect().send('4|wayne123')).toEqual([
      'undelivered message for user ID wayne123: ',
      'mason sends: yes',
    ]);
  });

  it('empties the mailbox for a script that reads it and half-closes', () => {
    const chat = new PipeHarness();
    chat.createUser('wayne').send('bye');
    chat.createUser('mason').send('3|wayne|hi');
    for (const expected of ['mason sends: hi', 'No new messages']) {
      const script = chat.connect();
      script.sendRaw('0|wayne123\n4|wayne123\n');
      script.endInput();
      expect(script.read().at(-1)).toBe(expected);
      expect(script.isClosed).toBe(true);
    }
  });

  it('empties the mailbox even if the half-close comes just after the reply', () => {
    const chat = new PipeHarness();
    chat.createUser('wayne').send('bye');
    chat.createUser('mason').send('3|wayne|hi');

    const script = chat.connect();
    chat.unreachable.add(script.socket);
    expect(script.send('0|wayne123', '4|wayne123').at(-1)).toBe('mason sends: hi');
    script.endInput();
    chat.unreachable.clear();
    chat.settle();

    expect(script.isClosed).toBe(true);
    expect(chat.connect().send('4|wayne123')).toEqual(['No new messages']);
  });

  it('delays a login on another node until the old connection confirms its messages', () => {
    const chat = new PipeHarness();
    const wayne = chat.createUser('wayne', chat.n2);
    chat.createUser('mason').send('3|wayne|hello');
    expect(wayne.read()).toEqual(['mason: hello']);

    const second = chat.connect();
    expect(second.send('0|wayne123', '4|wayne123')).toEqual([]);

    expect(wayne.send('bye')).toEqual(['Goodbye']);
    expect(second.read()).toEqual(['user : wayne is now logged in', 'No new messages']);
  });

  it('delays a login at most 500 ms for an unreachable connection, then returns its messages', () => {
    const chat = new PipeHarness({ commandTimeoutMs: 300 });
    chat.unreachable.add(chat.createUser('wayne', chat.n2).socket);
    chat.createUser('mason').send('3|wayne|hello');

    const second = chat.connect();
    second.send('0|wayne123', '4|wayne123');
    chat.advance(500);
    expect(second.read()).toEqual([
      'user : wayne is now logged in',
      'undelivered message for user ID wayne123: ',
      'mason sends: hello',
    ]);
  });

  it('does not confirm a message on bye if it has not arrived', () => {
    const chat = new PipeHarness();
    const wayne = chat.createUser('wayne');
    chat.unreachable.add(wayne.socket);
    chat.createUser('mason').send('3|wayne|hello');
    wayne.send('bye');
    // The socket then reports that none of its bytes have arrived.
    chat.n1.service.arrived(wayne.socket, 0, 'open');
    wayne.drop();

    expect(chat.connect().send('4|wayne123').at(-1)).toBe('mason sends: hello');
  });

  it('writes and confirms pending messages when the node shuts down', () => {
    const chat = new PipeHarness();
    const wayne = chat.createUser('wayne', chat.n2);
    chat.createUser('mason').sendRaw('3|wayne|hello\n');
    chat.n1.log.run();
    chat.n2.log.run();
    chat.n2.service.shutdown();
    chat.settle();

    expect(wayne.read()).toEqual(['mason: hello']);
    expect(chat.connect().send('4|wayne123')).toEqual(['No new messages']);
  });

  it("does not push a crashed process's in-flight messages to connections after the restart", () => {
    const chat = new PipeHarness();
    const wayne = chat.createUser('wayne', chat.n2);
    wayne.stopReading();
    const mason = chat.createUser('mason');
    mason.send('3|wayne|secret');

    // wayne's node crashes while the message is in flight. A newcomer connects before the node has caught up.
    const restarted = chat.restart(chat.n2);
    const newcomer = restarted.connect();
    mason.send('3|wayne|another');
    chat.connect().send('0|wayne123');
    expect(newcomer.read()).toEqual([]);

    // Once the node has caught up, the newcomer gets only her own messages, and wayne's are in his mailbox.
    restarted.log.begin();
    chat.settle();
    newcomer.send('1|zoe');
    mason.send('3|zoe|hi');
    expect(newcomer.read()).toEqual(['mason: hi']);

    expect(chat.connect().send('4|wayne123')).toEqual([
      'undelivered message for user ID wayne123: ',
      'mason sends: secret',
      'mason sends: another',
    ]);
  });

  it("returns a node's in-flight messages to their mailboxes when its incarnation ends", () => {
    const chat = new PipeHarness();
    const wayne = chat.createUser('wayne', chat.n2);
    wayne.stopReading();
    const mason = chat.createUser('mason');
    mason.send('3|wayne|hello');

    chat.n2.log.endIncarnation();
    chat.settle();
    expect(mason.send('4|wayne123')).toEqual([
      'undelivered message for user ID wayne123: ',
      'mason sends: hello',
    ]);
  });

  it("pushes one sender's messages in order", () => {
    const chat = new PipeHarness();
    const wayne = chat.createUser('wayne', chat.n2);
    const texts = Array.from({ length: 200 }, (_, i) => `${i}`);
    chat.createUser('mason').send(...texts.map((text) => `3|wayne|${text}`));
    expect(wayne.read()).toEqual(texts.map((text) => `mason: ${text}`));
  });

  it('pushes new messages while older ones are still unread in the mailbox', () => {
    const chat = new PipeHarness();
    chat.createUser('wayne').send('bye');
    const mason = chat.createUser('mason');
    mason.send('3|wayne|old');
    const wayne = chat.connect();
    wayne.send('0|wayne123');
    mason.send('3|wayne|new');
    expect(wayne.read()).toEqual(['mason: new']);
    expect(wayne.send('4|wayne123')).toEqual([
      'undelivered message for user ID wayne123: ',
      'mason sends: old',
    ]);
  });

  it('lets a connection delete its account while messages are in flight to it', () => {
    const chat = new PipeHarness();
    const wayne = chat.createUser('wayne');
    chat.createUser('mason').send('3|wayne|hello');
    expect(wayne.send('5|wayne123')).toEqual(['mason: hello', 'Your account has been deleted']);
  });

  it('confirms 1,000 deliveries with a single command', () => {
    const chat = new PipeHarness();
    const wayne = chat.createUser('wayne', chat.n2);
    const mason = chat.createUser('mason', chat.n1);
    // Let both nodes submit their clock commands before counting.
    chat.advance(10);

    const before = chat.cluster.applied;
    for (let i = 0; i < 1000; i += 1) mason.send(`3|wayne|${i}`);
    chat.advance(50);
    expect(wayne.read()).toHaveLength(1000);
    // 1,000 messages and one confirmation.
    expect(chat.cluster.applied - before).toBe(1001);
  });

  it('confirms written messages before the connection switches accounts', () => {
    const chat = new PipeHarness();
    chat.createUser('wayne').send('bye');
    chat.createUser('mason').send('3|wayne|hi');
    const person = chat.connect();
    expect(person.send('0|wayne123', '4|wayne123', '1|other', '4|wayne123')).toEqual([
      'user : wayne is now logged in',
      'undelivered message for user ID wayne123: ',
      'mason sends: hi',
      'Success New Account Creation! Your new Account ID: other123',
      'No new messages',
    ]);
  });

  it('pauses pushes at the output limit, and resumes when the client reads again', () => {
    const chat = new PipeHarness({ outputBytesPerConnection: 1000 });
    const wayne = chat.createUser('wayne');
    wayne.stopReading();
    const texts = Array.from({ length: 100 }, (_, i) => `${i}`.padStart(90, '.'));
    chat.createUser('mason').send(...texts.map((text) => `3|wayne|${text}`));

    const held = wayne.read();
    // A line has about 100 bytes, so about ten fit into the limit.
    expect(held.length).toBeGreaterThan(5);
    expect(held.length).toBeLessThan(15);

    wayne.resumeReading();
    expect([...held, ...wayne.read()]).toEqual(texts.map((text) => `mason: ${text}`));
  });

  it('closes a stalled connection, and keeps its messages in the mailbox', () => {
    const chat = new PipeHarness({ stalledAfterMs: 1000 });
    const wayne = chat.createUser('wayne');
    wayne.stopReading();
    chat.createUser('mason').send('3|wayne|hello');

    chat.advance(1100);
    expect(wayne.isClosed).toBe(true);
    // The two lines are the heading and the message.
    expect(chat.connect().send('4|wayne123')).toHaveLength(2);
  });

  it('pushes a message whose command the node received only in a snapshot', () => {
    const chat = new PipeHarness();
    const wayne = chat.createUser('wayne');
    const mason = chat.createUser('mason');

    mason.sendRaw('3|wayne|hello\n');
    chat.n1.log.runUnseen();
    chat.settle();

    expect(wayne.read()).toEqual(['mason: hello']);
    expect(mason.read()).toEqual([
      'The service is unavailable, the command may still be carried out: this node caught up by a snapshot and did not see what became of it',
    ]);
  });

  it('pushes the messages of a mailbox read whose result a snapshot skipped', () => {
    const chat = new PipeHarness();
    chat.createUser('wayne').send('bye');
    const mason = chat.createUser('mason');
    mason.send('3|wayne|kept');
    const wayne = chat.connect();
    wayne.send('0|wayne123');

    wayne.sendRaw('4|wayne123\n');
    chat.n1.log.runUnseen();
    chat.settle();
    mason.send('3|wayne|new');

    expect(wayne.read()).toEqual([
      expect.stringContaining('may still be carried out'),
      'mason: kept',
      'mason: new',
    ]);

    chat.advance(30);
    wayne.drop();
    expect(mason.send('4|wayne123')).toEqual(['No new messages']);
  });
});
