/*
 * Tests the client's queue of commands through `ClientMachine`, on a fake network. Command 2 lists accounts,
 * 3 sends a message, 4 reads the mailbox, 5 deletes the account, and 6 acknowledges pushed messages
 * (`@ID|…`). `#N|` numbers a command. The cluster stores replies to detect duplicates, from the client's
 * floor (its lowest unanswered number) upwards. `hello` reports that floor.
 *
 * `loggedIn()` returns a test driver that is logged in as ann123, and `wire.toNode` is its undelivered
 * output. `exchange` delivers both ways, `cut` breaks the connection, and `heal` clears all faults and runs
 * until the client is idle. `cluster.give` sends the account a message. A `ticket` is the caller's ID for a
 * request, counted from 0.
 */

import { describe, expect, it } from 'vitest';
import { DrivenClient, clientOptions } from './driven-client.ts';
import { FakeCluster } from './fake-cluster.ts';
import { exchange, last, loggedIn } from './logged-in-client.ts';

describe('client outbox', () => {
  it('refuses commands beyond maxWaiting, and accepts new ones once it has drained', () => {
    const client = new DrivenClient(new FakeCluster(), clientOptions({ maxWaiting: 2 }));
    for (const text of ['one', 'two', 'three']) client.command(`2|${text}`);
    expect(last(client.events)).toMatchObject({ kind: 'refused', ticket: 2, reason: 'outbox-full' });

    client.heal();
    client.command('2|four');
    client.heal();
    // The replies are to "one", "two" and "four".
    expect(client.replies).toHaveLength(3);
  });

  it('has at most maxInFlight commands in flight', () => {
    const client = loggedIn({ maxInFlight: 3 });
    for (let n = 0; n < 10; n += 1) client.command(`2|${n}`);
    expect(client.wire?.toNode.match(/#/g)).toHaveLength(3);
  });

  it.each(['#4|2', 'hello|me|1', '6|12', '', 'two\nlines', 'a\rb', `3|zoe|${'ü'.repeat(5_000)}`])(
    'refuses a reserved, empty, multi-line or oversized command: %j',
    (line) => {
      const client = loggedIn();
      client.command(line);
      expect(last(client.events)).toMatchObject({ kind: 'refused', reason: 'invalid' });
    },
  );

  it('periodically raises its floor, so that the cluster can drop stored replies', () => {
    const client = loggedIn({ helloAfterReplies: 5 });
    for (let n = 0; n < 20; n += 1) {
      client.command('2');
      exchange(client);
    }

    // With a hello after every five replies, the floor is at most five behind the last of the 20 commands.
    expect(Math.max(...[...client.cluster.clients.values()].map(({ floor }) => floor))).toBeGreaterThan(15);
  });

  it('reports sent commands as "unknown" and unsent ones as "unavailable" on close', () => {
    const client = loggedIn({ maxInFlight: 1 });
    client.command('3|zoe|sent');
    client.command('3|zoe|waiting');
    client.handle({ kind: 'close' });
    expect(client.replies.slice(-2).map(({ line, code }) => [line, code])).toEqual([
      ['3|zoe|sent', 'unknown'],
      ['3|zoe|waiting', 'unavailable'],
    ]);
    expect(client.machine.wakeAtMs()).toBeNull();
  });

  it('goes idle after bye, and reconnects for the next command', () => {
    const client = loggedIn();
    client.command('bye');
    exchange(client);
    expect(last(client.statuses)).toBe('resting');
    expect(client.machine.wakeAtMs()).toBeNull();
    client.command('2');
    client.heal();
    expect(last(client.replies).code).toBe('ok');
  });
});

// A client's first ID is "client-0-…", and its next "client-1-…". `forget` makes the cluster drop an ID.
describe('client whose identity has expired', () => {
  it('reports the commands in doubt, and sends the unsent ones under a new identity', () => {
    const client = loggedIn({ maxInFlight: 1 });
    client.command('3|zoe|uncertain');
    client.command('2|not sent');
    client.cluster.forget('client-0-0000000000000000000000');
    client.cut();
    client.heal();

    expect(client.events).toContainEqual({
      kind: 'expired',
      uncertain: ['3|zoe|uncertain'],
      wasLoggedInAs: 'ann123',
    });
    expect(client.replies.slice(-2).map(({ line, code }) => [line, code])).toEqual([
      ['3|zoe|uncertain', 'expired'],
      ['2|not sent', 'ok'],
    ]);
    expect([...client.cluster.clients.keys()]).toEqual(['client-1-0000000000000000000000']);
    expect(client.machine.login).toBeNull();
  });

  it('resends the commands that were first sent with or after the one that got `expired`', () => {
    const client = loggedIn();
    client.cluster.forget('client-0-0000000000000000000000');
    client.command('2|refused');
    client.command('2|behind it');
    client.heal();
    expect(client.events).toContainEqual({ kind: 'expired', uncertain: [], wasLoggedInAs: 'ann123' });
    expect(client.replies.slice(-2).map(({ line, code }) => [line, code])).toEqual([
      ['2|refused', 'ok'],
      ['2|behind it', 'ok'],
    ]);
  });
});

describe('pushed messages', () => {
  it('are acknowledged together by the newest ID after ackAfterMs', () => {
    const client = loggedIn({ ackAfterMs: 100 });
    client.cluster.give('ann123', 'one');
    client.cluster.give('ann123', 'two');
    exchange(client);
    expect(client.shown).toEqual(['one', 'two']);
    expect(client.wire?.toNode).toBe('');
    client.tick(100);
    // The client's second command acknowledges (6) everything up to message 2.
    expect(client.wire?.toNode).toBe('#2|6|2\n');
  });

  it('are acknowledged before the account is deleted, while that is still possible', () => {
    const client = loggedIn();
    client.cluster.give('ann123', 'one');
    exchange(client);
    client.command('4|ann123');
    exchange(client);
    client.command('5|ann123');
    exchange(client);

    // Command number 3 acknowledges message 1. A hello follows, and only then the deletion.
    const written = client.effects.flatMap((effect) => (effect.kind === 'write' ? [effect.text] : []));
    expect(written.slice(-3)).toEqual([
      '#3|6|1\n',
      expect.stringMatching(/^hello\|.*\|4\n$/),
      '#4|5|ann123\n',
    ]);
  });

  it('are shown only once if they are pushed again after a reconnect', () => {
    const client = loggedIn();
    client.cluster.give('ann123', 'one');
    exchange(client);
    client.cut();
    client.settleAbandoned('is lost');
    client.heal();
    expect(client.shown).toEqual(['one']);
  });

  it('are shown even if a message with a higher ID came first', () => {
    const client = loggedIn();
    client.wire!.connection.output =
      '@7|mason|2026-01-01T00:00:00.000Z|new\n@5|mason|2026-01-01T00:00:00.000Z|came back\n';
    client.deliverToClient();
    expect(client.shown).toEqual(['new', 'came back']);
  });
});
