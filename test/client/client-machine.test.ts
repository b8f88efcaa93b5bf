/*
 * Tests the client's state machine on a fake network. Protocol lines: `#N|…` is a numbered command or its
 * reply, `@…` a pushed message, `!…` a notice. Command 0 logs in, 1 creates an account, 2 lists accounts and
 * 3 sends a message. `hello|ID|FLOOR` identifies the client; FLOOR is its lowest unanswered command number. A
 * device is a client that receives all conversations of its account. A `ticket` is the caller's ID for a
 * request.
 *
 * `loggedIn()` returns a test driver that is logged in as ann123, which used command number 1. Its `wire` is
 * the current connection, with the undelivered text in `toNode` and `connection.output`. `exchange` delivers
 * both ways, `cut` breaks the connection, and `heal` clears all faults and runs until the client is idle.
 * `command` takes an optional deadline in milliseconds. In the fake cluster, `nextOutcomes` scripts the next
 * replies, and `sends` lists the messages that took effect.
 */

import { describe, expect, it } from 'vitest';
import { loginEffect } from '../../src/client/outbox.ts';
import { clientOptions, DrivenClient, threeNodes } from './driven-client.ts';
import { FakeCluster } from './fake-cluster.ts';
import { exchange, last, loggedIn } from './logged-in-client.ts';

describe('ClientMachine protocol handling', () => {
  it('numbers its commands, and emits each reply with its lines', () => {
    const client = loggedIn();
    client.command('3|zoe|hello');
    expect(client.wire?.toNode).toBe('#2|3|zoe|hello\n');
    exchange(client);
    const { ticket, number, code, lines, text } = last(client.replies);
    expect({ ticket, number, code, text }).toEqual({
      ticket: 1,
      number: 2,
      code: 'ok',
      text: 'message has been delivered',
    });
    // The one line has the sent message's ID, time and delivery state.
    expect(lines).toHaveLength(1);
  });

  it('parses replies that arrive one byte at a time, with CRLF line endings', () => {
    const client = loggedIn();
    client.command('2');
    client.wire!.connection.output = '#2|+|one\r\n#2|ok|zwölf\r\n';
    const bytes = new TextEncoder().encode(client.wire!.connection.output);
    const { attempt } = client.wire!;
    for (const byte of bytes) client.handle({ kind: 'bytes', attempt, bytes: Uint8Array.of(byte) });
    expect(last(client.replies)).toMatchObject({ lines: ['one'], text: 'zwölf', code: 'ok' });
  });

  it('ignores malformed lines, and replies to unknown command numbers', () => {
    const client = loggedIn();
    const before = client.events.length;
    client.wire!.connection.output = 'what\n#|ok|\n#99|ok|?\n@|x\n!\n#1e3|ok|\n#2\n@12|only\n\n';
    client.deliverToClient();
    expect(client.events.length).toBe(before);
    client.command('2');
    exchange(client);
    expect(last(client.replies).code).toBe('ok');
  });

  it('treats an unknown reply code as a final refusal', () => {
    const client = loggedIn();
    client.command('2');
    client.wire!.connection.output = '#2|moonstruck|not today\n';
    client.deliverToClient();
    expect(last(client.replies)).toMatchObject({ code: 'moonstruck', text: 'not today' });
    expect(client.machine.unanswered).toBe(0);
  });

  it('switches nodes if a line exceeds maxLineBytes', () => {
    const client = loggedIn({ maxLineBytes: 100 });
    const { node } = client.wire!.connection;
    client.wire!.connection.output = 'x'.repeat(101);
    client.deliverToClient();
    expect(client.wire?.connection.node).not.toBe(node);
  });

  it('switches nodes if a reply exceeds maxReplyBytes', () => {
    const client = loggedIn({ maxReplyBytes: 100 });
    const { node } = client.wire!.connection;
    client.command('2');
    client.wire!.connection.output = `#2|+|${'x'.repeat(60)}\n`.repeat(2);
    client.deliverToClient();
    expect(client.wire?.connection.node).not.toBe(node);
  });

  it("becomes a device if its state is a program's, but the cluster knows it as a device", () => {
    const saved = {
      version: 1,
      clientId: 'a'.repeat(22),
      nextNumber: 1,
      unanswered: [],
      waiting: [],
      shown: [],
      login: null,
    } as const;
    const client = new DrivenClient(new FakeCluster(), { ...clientOptions(), as: 'device', saved });
    expect(client.machine.as).toBe('program');

    client.wire!.toNode = '';
    client.wire!.connection.output = '!hello|conflict|\n';
    client.deliverToClient();
    expect(client.wire!.toNode).toMatch(/^hello\|[^|]+\|1\|device\n$/);
    expect(client.machine.as).toBe('device');
  });

  it('ignores input from an abandoned connection', () => {
    const client = loggedIn();
    client.command('2');
    const { attempt } = client.wire!;
    client.cut();

    // `attempt` identifies the old connection.
    client.handle({ kind: 'bytes', attempt, bytes: new TextEncoder().encode('#2|ok|too late\n') });
    client.handle({ kind: 'disconnected', attempt, why: 'again' });
    expect(client.machine.unanswered).toBe(1);

    // The reply that counts comes from the fake cluster, on the new connection.
    client.heal();
    expect(last(client.replies).text).toBe('Showing all accounts: mason');
  });
});

describe('ClientMachine failover', () => {
  it('resends unanswered commands under the same numbers after a hello to the next node', () => {
    const client = loggedIn();
    client.command('3|zoe|one');
    client.command('3|zoe|two');
    client.cut();
    // The client's ID is "client-0-" and zeros. Its floor is 2, the number of the first unanswered command.
    expect(client.wire?.toNode).toMatch(/^expect\|ann123\nhello\|client-0-0+\|2\n$/);

    client.deliverToNode();
    client.deliverToClient();
    expect(client.wire?.toNode).toBe('#2|3|zoe|one\n#3|3|zoe|two\n');
    expect(client.statuses.slice(-3)).toEqual(['lost', 'connecting', 'connected']);
  });

  it('sends nothing after an unanswered hello, so late delivery cannot reorder commands', () => {
    const client = loggedIn({ helloAfterReplies: 2 });
    client.command('3|zoe|one');
    client.deliverToNode();
    client.deliverToClient();

    // After two replies (to the login and to "one"), a hello with the floor 3 is due. Both commands wait for
    // it.
    client.command('3|zoe|two');
    client.command('3|zoe|three');
    expect(client.wire?.toNode).toMatch(/^hello\|.*\|3\n$/);

    // The hello of the broken connection arrives only after that of the new one.
    client.cut();
    client.deliverToNode();
    client.settleAbandoned('arrives');
    client.heal();
    expect(client.cluster.sends).toEqual(['ann123: one', 'ann123: two', 'ann123: three']);
  });

  it('switches nodes if a reply is outstanding for silenceMs', () => {
    const client = loggedIn({ silenceMs: 6_000 });
    const { node } = client.wire!.connection;
    client.command('2');
    client.tick(5_999);
    expect(client.wire?.connection.node).toBe(node);
    client.tick(1);
    expect(client.wire?.connection.node).not.toBe(node);
  });

  it('expects the account of its last login in a handshake, even after a logout', () => {
    const saved = { ...new DrivenClient(new FakeCluster()).machine.savedState(), login: 'ann123' };
    const client = new DrivenClient(new FakeCluster(), { ...clientOptions(), saved });
    expect(client.wire?.toNode).toMatch(/^expect\|ann123\nhello\|/);

    const first = client.wire!;
    first.connection.output = '!logged-out|signed-out\n!shutdown|\n';
    client.deliverToClient();
    expect(client.machine.login).toBeNull();
    expect(client.wire).not.toBe(first);
    expect(client.wire?.toNode).toMatch(/^expect\|ann123\nhello\|/);
  });

  it('still expects its account after giving up a repeated login and restarting', () => {
    const client = loggedIn();
    client.command('0|ann123', client.nowMs + 1_000);
    client.tick(1_000);
    expect(last(client.replies).code).toBe('unknown');

    client.restart();
    expect(client.wire?.toNode).toMatch(/^expect\|ann123\nhello\|/);
  });

  it('expects no account after a restart that follows a logout', () => {
    const client = loggedIn();
    client.wire!.connection.output = '!logged-out|signed-out\n';
    client.deliverToClient();

    client.restart();
    expect(client.wire?.toNode).toMatch(/^expect\|\nhello\|/);
  });

  it('stays connected while the node reports its position in the password queue', () => {
    const client = new DrivenClient(new FakeCluster(), { ...clientOptions(), passwords: 'in-queue' });
    client.deliverToNode();
    client.deliverToClient();
    expect(client.wire?.toNode).toBe('queue|on\n');

    client.wire!.toNode = '';
    const { node } = client.wire!.connection;
    client.command('0|ann123|secret');

    // The login waits for 48 s, but a notice with its position arrives every 4 s.
    for (let position = 12; position > 0; position -= 1) {
      client.tick(4_000);
      client.wire!.connection.output = `!place|${position}|8\n`;
      client.deliverToClient();
    }
    expect(client.wire?.connection.node).toBe(node);

    // Without notices, the client leaves after its usual 6 s of silence.
    client.tick(6_000);
    expect(client.wire?.connection.node).not.toBe(node);
  });

  it('pings an idle node, and switches nodes if there is no reply', () => {
    const client = loggedIn({ pingMs: 15_000, silenceMs: 6_000 });
    const { node } = client.wire!.connection;
    client.tick(15_000);
    expect(client.wire?.toNode).toMatch(/^hello\|/);
    client.tick(6_000);
    expect(client.wire?.connection.node).not.toBe(node);
  });

  it('switches nodes immediately on a shutdown notice', () => {
    const client = loggedIn();
    const { node } = client.wire!.connection;
    client.command('3|zoe|hello');
    client.wire!.connection.output = '!shutdown|\n';
    client.deliverToClient();
    expect(client.wire?.connection.node).not.toBe(node);
    client.heal();
    expect(client.cluster.sends).toEqual(['ann123: hello']);
  });

  it('reconnects to the announced leader first', () => {
    const client = loggedIn();
    const next = threeNodes.find(({ id }) => id !== client.wire!.connection.node)!.id;
    const leader = threeNodes.find(({ id }) => id !== client.wire!.connection.node && id !== next)!.id;
    client.wire!.connection.output = `!leader|${leader}\n`;
    client.deliverToClient();
    client.cut();
    expect(client.wire?.connection.node).toBe(leader);
  });

  it('backs off between attempts when all nodes are down', () => {
    const client = loggedIn();
    for (const { id } of threeNodes) client.down.add(id);
    client.cut();

    const waits: number[] = [];
    for (let round = 0; round < 30; round += 1) {
      const wait = client.machine.wakeAtMs()! - client.nowMs;
      waits.push(wait);
      client.tick(wait);
    }

    // The waits never shrink, and they grow to more than ten times the first.
    expect(waits.every((wait, index) => wait >= (waits[index - 1] ?? 0))).toBe(true);
    expect(waits[0]).toBeGreaterThan(0);
    expect(last(waits)).toBeGreaterThan(10 * waits[0]!);
  });

  it('backs off from nodes that repeatedly accept hello and then disconnect', () => {
    const client = loggedIn();
    const connects = (): number => client.statuses.filter((status) => status === 'connecting').length;
    const before = connects();

    // The loop ends when the client waits instead of connecting again. Without backoff it would connect 50
    // times.
    for (let round = 0; round < 50 && client.wire !== null; round += 1) {
      exchange(client);
      client.cut();
    }
    expect(connects() - before).toBeLessThan(5);
    expect(last(client.statuses)).toBe('waiting');
  });

  it('stops when another client keeps taking over its identity', () => {
    const client = loggedIn({ maxReplaced: 2 });

    // Each time that the client has connected, the node reports that another client replaced it.
    for (let round = 0; round < 20 && last(client.statuses) !== 'stopped'; round += 1) {
      if (client.wire === null) client.tick(10_000);
      exchange(client);
      if (client.wire === null) continue;
      client.wire.connection.output = '!replaced|\n';
      client.deliverToClient();
    }

    expect(last(client.statuses)).toBe('stopped');
    client.command('2');
    expect(last(client.events)).toMatchObject({ kind: 'refused', reason: 'closed' });
  });
});

describe('ClientMachine retries', () => {
  it.each(['unavailable', 'busy', 'unknown, not done', 'unknown, done'] as const)(
    'resends a command under the same number after "%s", before any later command',
    (outcome) => {
      const client = loggedIn();
      client.cluster.nextOutcomes.push(outcome);
      client.command('3|zoe|one');
      exchange(client);
      client.command('3|zoe|two');
      expect(client.wire?.toNode).not.toContain('two');
      // `held` means that a command waits for a retry.
      expect(client.statuses).toContain('held');
      client.heal();
      expect(client.cluster.sends).toEqual(['ann123: one', 'ann123: two']);
      expect(client.replies.map(({ number, code }) => [number, code])).toEqual([
        [1, 'ok'],
        [2, 'ok'],
        [3, 'ok'],
      ]);
    },
  );

  it.each(['unavailable', 'unknown, not done'] as const)(
    'switches nodes after one "%s", because its node may be partitioned',
    (outcome) => {
      const client = loggedIn();
      const { node } = client.wire!.connection;
      client.cluster.nextOutcomes.push(outcome);
      client.command('3|zoe|one');
      exchange(client);
      expect(client.wire?.connection.node).not.toBe(node);
      expect(client.statuses).toContain('lost');
      client.heal();
      expect(client.cluster.sends).toEqual(['ann123: one']);
    },
  );

  it('stays with a node that is only busy', () => {
    const client = loggedIn();
    const { node } = client.wire!.connection;
    client.cluster.nextOutcomes.push('busy');
    client.command('3|zoe|one');
    exchange(client);
    expect(client.wire?.connection.node).toBe(node);
    expect(client.statuses).not.toContain('lost');
  });

  it('stays with the last node if all are unavailable, and tries the others again later', () => {
    const client = loggedIn({ stableMs: 3_000 });
    client.cluster.nextOutcomes.push(...Array.from({ length: 9 }, () => 'unavailable' as const));
    const visited = new Set([client.wire!.connection.node]);
    /** Waits for the client's next attempt, and lets the node reply. */
    const retry = (): void => {
      client.tick(Math.max(0, client.machine.wakeAtMs()! - client.nowMs));
      exchange(client);
      visited.add(client.wire!.connection.node);
    };

    client.command('3|zoe|one');
    exchange(client);
    visited.add(client.wire!.connection.node);
    retry();
    expect(visited.size).toBe(3);

    // All three nodes have refused, so the next retry goes to the same one.
    const { node } = client.wire!.connection;
    retry();
    expect(client.wire?.connection.node).toBe(node);

    // After `stableMs`, the client moves on again.
    client.tick(3_000);
    exchange(client);
    expect(client.wire?.connection.node).not.toBe(node);
  });

  it('switches nodes when idle if the reply to a ping is "unavailable"', () => {
    const client = loggedIn({ pingMs: 15_000 });
    const { node } = client.wire!.connection;
    client.tick(15_000);
    expect(client.wire?.toNode).toMatch(/^hello\|/);
    client.wire!.toNode = '';
    client.wire!.connection.output = '!hello|unavailable|no leader could be reached within 5 s\n';
    client.deliverToClient();
    expect(client.wire?.connection.node).not.toBe(node);
  });

  it('reports "unavailable" at the deadline if the command certainly had no effect', () => {
    const client = loggedIn();
    client.cluster.nextOutcomes.push('unavailable');
    client.command('3|zoe|one', 50);
    exchange(client);
    client.tick(50);
    expect(last(client.replies)).toMatchObject({ number: 2, code: 'unavailable' });
    client.heal();
    expect(client.cluster.sends).toEqual([]);
  });

  it('reports "unknown" at the deadline if an attempt got no reply', () => {
    const client = loggedIn();
    client.command('3|zoe|one', 50);
    client.cut();

    // The second attempt is refused, but the first may have taken effect.
    exchangeHello(client);
    client.cluster.nextOutcomes.push('unavailable');
    exchange(client);
    client.tick(50);
    expect(last(client.replies)).toMatchObject({ number: 2, code: 'unknown' });
  });

  it('reports "unavailable" at the deadline for a command that was never sent', () => {
    const client = new DrivenClient(new FakeCluster());
    client.command('3|zoe|one', 50);
    client.tick(50);
    expect(last(client.replies)).toMatchObject({ number: null, code: 'unavailable' });
  });

  it('sends a login by itself, so that no command runs under the wrong account', () => {
    const client = loggedIn();
    client.command('3|zoe|as ann');
    client.command('0|bob123');
    client.command('3|zoe|as bob');
    expect(client.wire?.toNode).not.toContain('bob123');
    client.heal();
    expect(client.cluster.sends).toEqual(['ann123: as ann', 'bob123: as bob']);
  });

  it('tracks its login after registering with an invitation', () => {
    const client = loggedIn();
    client.command('register|w3nd-8kfa-m2xq|bob|secret');
    client.command('3|zoe|as bob');
    client.heal();
    expect(client.machine.login).toBe('bob123');
    expect(client.cluster.sends).toEqual(['bob123: as bob']);
  });
});

/** Delivers the client's hello and the node's reply, but not the commands that follow. */
function exchangeHello(client: DrivenClient): void {
  client.deliverToNode();
  client.deliverToClient();
}

it.each(['REGISTER|code|ann|secret', 'Enter|ann123|code'])('the client knows that %s logs in', (line) => {
  expect(loginEffect(line)).toEqual({ kind: 'login', id: 'ann123' });
});
