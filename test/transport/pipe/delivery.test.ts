/*
 * A direct message is in flight from its push until it has arrived, and returns to the mailbox if the
 * connection ends first.
 * Numeric commands: 0 log in, 1 create account, 3 send, 4 read mailbox, 5 delete account.
 */

import { describe, expect, it } from 'vitest';
import { PipeHarness } from './pipe-harness.ts';

describe('direct message delivery', () => {
  it('pushes a message to a user who is logged in on another node', () => {
    const chat = new PipeHarness();
    const wayne = chat.person('wayne', chat.n2);
    expect(chat.person('mason', chat.n1).says('3|wayne|hello')).toEqual([
      'Sender mason sends a new message hello to wayne',
    ]);
    expect(wayne.read()).toEqual(['mason: hello']);
  });

  it('does not redeliver a message that has arrived', () => {
    const chat = new PipeHarness();
    const wayne = chat.person('wayne');
    chat.person('mason').says('3|wayne|hello');
    expect(wayne.read()).toEqual(['mason: hello']);
    chat.pass(30);
    wayne.vanishes();
    expect(chat.connect().says('4|wayne123')).toEqual(['No new messages']);
  });

  it('returns unwritten messages to the front of the mailbox, in order, on disconnect', () => {
    const chat = new PipeHarness();
    const wayne = chat.person('wayne');
    wayne.stopsReading();
    const mason = chat.person('mason');
    mason.says('3|wayne|1', '3|wayne|2');
    chat.pass(30);
    wayne.vanishes();
    mason.says('3|wayne|3');
    expect(chat.connect().says('4|wayne123')).toEqual([
      'undelivered message for user ID wayne123: ',
      'mason sends: 1',
      'mason sends: 2',
      'mason sends: 3',
    ]);
  });

  it('returns a message to the mailbox if it was written but never arrived', () => {
    const chat = new PipeHarness();
    const wayne = chat.person('wayne');
    chat.unreachable.add(wayne.socket);
    chat.person('mason').says('3|wayne|hello');
    chat.pass(100);
    wayne.vanishes();
    expect(chat.connect().says('4|wayne123')).toEqual([
      'undelivered message for user ID wayne123: ',
      'mason sends: hello',
    ]);
  });

  it('keeps a message in the mailbox if the connection breaks right after it arrives', () => {
    const chat = new PipeHarness();
    const wayne = chat.person('wayne');
    chat.person('mason').says('3|wayne|hello');
    wayne.vanishes();
    expect(chat.connect().says('4|wayne123')).toHaveLength(2);
  });

  it('sends only replies after a half-close, and keeps new messages in the mailbox', () => {
    const chat = new PipeHarness();
    const wayne = chat.person('wayne', chat.n2);
    const mason = chat.person('mason');
    wayne.sends('3|mason|are you there?\n');
    chat.n2.service.ended(wayne.socket);
    mason.says('3|wayne|yes');
    expect(wayne.read()).toEqual(['Sender wayne sends a new message are you there? to mason']);
    expect(chat.connect().says('4|wayne123')).toEqual([
      'undelivered message for user ID wayne123: ',
      'mason sends: yes',
    ]);
  });

  it('empties the mailbox for a script that reads it and half-closes', () => {
    const chat = new PipeHarness();
    chat.person('wayne').says('bye');
    chat.person('mason').says('3|wayne|hi');
    for (const expected of ['mason sends: hi', 'No new messages']) {
      const script = chat.connect();
      script.sends('0|wayne123\n4|wayne123\n');
      script.endsInput();
      expect(script.read().at(-1)).toBe(expected);
      expect(script.isClosed).toBe(true);
    }
  });

  it('empties the mailbox even if the half-close comes just after the reply', () => {
    const chat = new PipeHarness();
    chat.person('wayne').says('bye');
    chat.person('mason').says('3|wayne|hi');
    const script = chat.connect();
    chat.unreachable.add(script.socket);
    expect(script.says('0|wayne123', '4|wayne123').at(-1)).toBe('mason sends: hi');
    script.endsInput();
    chat.unreachable.clear();
    chat.settle();
    expect(script.isClosed).toBe(true);
    expect(chat.connect().says('4|wayne123')).toEqual(['No new messages']);
  });

  it('delays a login on another node until the old connection confirms its messages', () => {
    const chat = new PipeHarness();
    const wayne = chat.person('wayne', chat.n2);
    chat.person('mason').says('3|wayne|hello');
    expect(wayne.read()).toEqual(['mason: hello']);
    const again = chat.connect();
    expect(again.says('0|wayne123', '4|wayne123')).toEqual([]);
    expect(wayne.says('bye')).toEqual(['Goodbye']);
    expect(again.read()).toEqual(['user : wayne is now logged in', 'No new messages']);
  });

  it('delays a login at most 500 ms for an unreachable connection, then returns its messages', () => {
    const chat = new PipeHarness({ commandTimeoutMs: 300 });
    chat.unreachable.add(chat.person('wayne', chat.n2).socket);
    chat.person('mason').says('3|wayne|hello');
    const again = chat.connect();
    again.says('0|wayne123', '4|wayne123');
    chat.pass(500);
    expect(again.read()).toEqual([
      'user : wayne is now logged in',
      'undelivered message for user ID wayne123: ',
      'mason sends: hello',
    ]);
  });

  it('does not confirm a message on bye if it has not arrived', () => {
    const chat = new PipeHarness();
    const wayne = chat.person('wayne');
    chat.unreachable.add(wayne.socket);
    chat.person('mason').says('3|wayne|hello');
    wayne.says('bye');
    chat.n1.service.arrived(wayne.socket, 0, 'open');
    wayne.vanishes();
    expect(chat.connect().says('4|wayne123').at(-1)).toBe('mason sends: hello');
  });

  it('writes and confirms pending messages when the node shuts down', () => {
    const chat = new PipeHarness();
    const wayne = chat.person('wayne', chat.n2);
    chat.person('mason').sends('3|wayne|hello\n');
    chat.n1.log.run();
    chat.n2.log.run();
    chat.n2.service.shutdown();
    chat.settle();
    expect(wayne.read()).toEqual(['mason: hello']);
    expect(chat.connect().says('4|wayne123')).toEqual(['No new messages']);
  });

  it('keeps the result of a mailbox read in flight until it has arrived', () => {
    const chat = new PipeHarness();
    chat.person('wayne').says('bye');
    chat.person('mason').says('3|wayne|hi');
    const first = chat.connect();
    first.stopsReading();
    expect(first.says('4|wayne123')).toHaveLength(2);
    first.vanishes();
    const second = chat.connect();
    expect(second.says('4|wayne123')).toHaveLength(2);
    chat.pass(30);
    second.vanishes();
    expect(chat.connect().says('4|wayne123')).toEqual(['No new messages']);
  });

  it("does not push a crashed process's in-flight messages to connections after the restart", () => {
    const chat = new PipeHarness();
    const wayne = chat.person('wayne', chat.n2);
    wayne.stopsReading();
    const mason = chat.person('mason');
    mason.says('3|wayne|secret');
    const again = chat.restart(chat.n2);
    const newcomer = again.connect();
    mason.says('3|wayne|another');
    chat.connect().says('0|wayne123');
    expect(newcomer.read()).toEqual([]);
    again.log.begin();
    chat.settle();
    newcomer.says('1|zoe');
    mason.says('3|zoe|hi');
    expect(newcomer.read()).toEqual(['mason: hi']);
    expect(chat.connect().says('4|wayne123')).toEqual([
      'undelivered message for user ID wayne123: ',
      'mason sends: secret',
      'mason sends: another',
    ]);
  });

  it("returns a node's in-flight messages to their mailboxes when its incarnation ends", () => {
    const chat = new PipeHarness();
    const wayne = chat.person('wayne', chat.n2);
    wayne.stopsReading();
    const mason = chat.person('mason');
    mason.says('3|wayne|hello');
    chat.n2.log.endIncarnation();
    chat.settle();
    expect(mason.says('4|wayne123')).toEqual([
      'undelivered message for user ID wayne123: ',
      'mason sends: hello',
    ]);
  });

  it("pushes one sender's messages in order", () => {
    const chat = new PipeHarness();
    const wayne = chat.person('wayne', chat.n2);
    const texts = Array.from({ length: 200 }, (_, i) => `${i}`);
    chat.person('mason').says(...texts.map((text) => `3|wayne|${text}`));
    expect(wayne.read()).toEqual(texts.map((text) => `mason: ${text}`));
  });

  it('pushes new messages while older ones are still unread in the mailbox', () => {
    const chat = new PipeHarness();
    chat.person('wayne').says('bye');
    const mason = chat.person('mason');
    mason.says('3|wayne|old');
    const wayne = chat.connect();
    wayne.says('0|wayne123');
    mason.says('3|wayne|new');
    expect(wayne.read()).toEqual(['mason: new']);
    expect(wayne.says('4|wayne123')).toEqual([
      'undelivered message for user ID wayne123: ',
      'mason sends: old',
    ]);
  });

  it('lets a connection delete its account while messages are in flight to it', () => {
    const chat = new PipeHarness();
    const wayne = chat.person('wayne');
    chat.person('mason').says('3|wayne|hello');
    expect(wayne.says('5|wayne123')).toEqual(['mason: hello', 'Your account has been deleted']);
  });

  it('confirms 1,000 deliveries with a single command', () => {
    const chat = new PipeHarness();
    const wayne = chat.person('wayne', chat.n2);
    const mason = chat.person('mason', chat.n1);
    // Let both nodes submit their clock commands before counting.
    chat.pass(10);
    const before = chat.cluster.applied;
    for (let i = 0; i < 1000; i += 1) mason.says(`3|wayne|${i}`);
    chat.pass(50);
    expect(wayne.read()).toHaveLength(1000);
    expect(chat.cluster.applied - before).toBe(1001);
  });

  it('confirms written messages before the connection switches accounts', () => {
    const chat = new PipeHarness();
    chat.person('wayne').says('bye');
    chat.person('mason').says('3|wayne|hi');
    const person = chat.connect();
    expect(person.says('0|wayne123', '4|wayne123', '1|other', '4|wayne123')).toEqual([
      'user : wayne is now logged in',
      'undelivered message for user ID wayne123: ',
      'wayne sends: hi'.replace('wayne', 'mason'),
      'Success New Account Creation! Your new Account ID: other123',
      'No new messages',
    ]);
  });

  it('pauses pushes at the output limit, and resumes when the client reads again', () => {
    const chat = new PipeHarness({ outputBytesPerConnection: 1000 });
    const wayne = chat.person('wayne');
    wayne.stopsReading();
    const texts = Array.from({ length: 100 }, (_, i) => `${i}`.padStart(90, '.'));
    chat.person('mason').says(...texts.map((text) => `3|wayne|${text}`));
    const held = wayne.read();
    expect(held.length).toBeGreaterThan(5);
    expect(held.length).toBeLessThan(15);
    wayne.readsAgain();
    expect([...held, ...wayne.read()]).toEqual(texts.map((text) => `mason: ${text}`));
  });

  it('closes a stalled connection, and keeps its messages in the mailbox', () => {
    const chat = new PipeHarness({ stalledAfterMs: 1000 });
    const wayne = chat.person('wayne');
    wayne.stopsReading();
    chat.person('mason').says('3|wayne|hello');
    chat.pass(1100);
    expect(wayne.isClosed).toBe(true);
    expect(chat.connect().says('4|wayne123')).toHaveLength(2);
  });

  it('pushes a message whose command the node received only in a snapshot', () => {
    const chat = new PipeHarness();
    const wayne = chat.person('wayne');
    const mason = chat.person('mason');
    mason.sends('3|wayne|hello\n');
    chat.n1.log.runUnseen();
    chat.settle();
    expect(wayne.read()).toEqual(['mason: hello']);
    expect(mason.read()).toEqual([
      'The service is unavailable, the command may still be carried out: this node caught up by a snapshot and did not see what became of it',
    ]);
  });

  it('pushes the messages of a mailbox read whose result a snapshot skipped', () => {
    const chat = new PipeHarness();
    chat.person('wayne').says('bye');
    const mason = chat.person('mason');
    mason.says('3|wayne|kept');
    const wayne = chat.connect();
    wayne.says('0|wayne123');
    wayne.sends('4|wayne123\n');
    chat.n1.log.runUnseen();
    chat.settle();
    mason.says('3|wayne|new');
    expect(wayne.read()).toEqual([
      expect.stringContaining('may still be carried out'),
      'mason: kept',
      'mason: new',
    ]);
    chat.pass(30);
    wayne.vanishes();
    expect(mason.says('4|wayne123')).toEqual(['No new messages']);
  });
});
