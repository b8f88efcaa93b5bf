/*
 * `ChatMachine` is the chat's replicated state machine.
 *
 * An incarnation is one run of a node: nodes start at 1, and `chat.restart` begins the next. The genesis
 * bytes hold the limits that a cluster starts with. A client is a connection that sent
 * `hello(secret, floor)`, and numbers its commands (`doNumbered`). The result `noted` carries no reply, and
 * the command `found` creates a room.
 */

import { describe, expect, it } from 'vitest';
import { ChatMachine } from '../../src/chat/chat-machine.ts';
import { encodeCommand } from '../../src/chat/command-codec.ts';
import type { CommandBody } from '../../src/chat/commands/index.ts';
import { connectionNumber } from '../../src/chat/ids.ts';
import { recomputeHash } from '../../src/chat/state/chat-state.ts';
import { nodeId } from '../../src/base/ordered-log.ts';
import {
  Chat,
  FIRST_AND_NEWEST,
  create,
  delivered,
  hello,
  login,
  logout,
  byteRange,
  n1,
  n2,
  deleteAccount,
  send,
} from './harness.ts';

describe.each(FIRST_AND_NEWEST)('ChatMachine under rules version %i', (version) => {
  it('ignores a command from a node incarnation that is not the current one', () => {
    const chat = new Chat({}, { version });
    const body = encodeCommand({ connection: connectionNumber(1), request: null, body: create('ann') });
    const before = chat.machine.stateHash();

    // n1 is in incarnation 1, so 0 is older and 2 is newer.
    for (const incarnation of [0, 2]) {
      const result = chat.machine.apply({
        index: 1,
        node: n1,
        incarnation,
        clusterTimeMs: 0,
        ...byteRange(body),
      });
      expect(result).toEqual({ kind: 'noted' });
    }

    // The node n9 has no incarnation at all.
    chat.machine.apply({
      index: 1,
      node: nodeId('n9'),
      incarnation: 1,
      clusterTimeMs: 0,
      ...byteRange(body),
    });
    expect(chat.machine.stateHash()).toBe(before);
  });

  it('ignores a repeated or older incarnation', () => {
    const chat = new Chat({}, { version });
    chat.restart(n1);
    const ann = chat.createUser('ann');
    // n1 is now in incarnation 2. A newer one would end ann's connection.
    for (const incarnation of [1, 2]) {
      chat.machine.incarnationChanged({ index: 9, node: n1, incarnation, clusterTimeMs: 0 });
    }
    expect(chat.view(ann)?.account?.name).toBe('ann');
  });

  it('returns unreadable for undecodable bytes, and changes nothing', () => {
    const chat = new Chat({}, { version });
    const before = chat.machine.stateHash();
    const body = Uint8Array.of(99, 1, 2, 3);
    const result = chat.machine.apply({
      index: 1,
      node: n1,
      incarnation: 1,
      clusterTimeMs: 0,
      ...byteRange(body),
    });
    expect(result).toEqual({ kind: 'unreadable' });
    expect(chat.machine.stateHash()).toBe(before);
  });

  it('has an account limit of 0 if its genesis bytes are undecodable', () => {
    const machine = new ChatMachine();
    machine.genesis(Uint8Array.of(7));
    machine.behaviourChanged(version);
    machine.incarnationChanged({ index: 1, node: n1, incarnation: 1, clusterTimeMs: 0 });
    const body = encodeCommand({ connection: connectionNumber(1), request: null, body: create('ann') });
    expect(
      machine.apply({ index: 2, node: n1, incarnation: 1, clusterTimeMs: 0, ...byteRange(body) }),
    ).toEqual({
      kind: 'full',
      what: 'accounts',
      limit: 0,
    });
  });

  it('has a 16-digit hex state hash that changes with every kind of command', () => {
    const chat = new Chat({}, { version });
    // Start with the hash of a chat with other limits, which must differ too.
    const seen = new Set([new Chat({ accounts: 7 }, { version }).machine.stateHash()]);
    const expectNewHash = () => {
      const hash = chat.machine.stateHash();
      expect(hash).toMatch(/^[0-9a-f]{16}$/);
      expect(chat.machine.recomputeHash()).toBe(hash);
      expect(seen).not.toContain(hash);
      seen.add(hash);
    };

    expectNewHash();
    const ann = chat.createUser('ann');
    expectNewHash();
    chat.do(ann, send('ann', 'x'));
    expectNewHash();
    chat.do(ann, delivered(1));
    expectNewHash();
    chat.do(ann, logout);
    expectNewHash();
    chat.do(ann, hello('k'));
    expectNewHash();
    chat.doNumbered(ann, 1, login('ann123'));
    expectNewHash();
    chat.doNumbered(ann, 2, deleteAccount('ann123'));
    expectNewHash();
    chat.restart(n2);
    expectNewHash();
  });

  it('hashes the order in which clients were used, because it decides evictions', () => {
    const hashAfter = (...connectionNumbers: readonly number[]) => {
      const chat = new Chat({}, { version });
      for (const number of connectionNumbers) chat.do({ node: n1, number }, hello(`k${number}`));
      return chat.machine.stateHash();
    };
    expect(hashAfter(1, 2)).toBe(hashAfter(1, 2));
    expect(hashAfter(1, 2)).not.toBe(hashAfter(2, 1));
  });

  it('reports each changed connection once', () => {
    const chat = new Chat({}, { version });
    // `takeChangedConnections` returns the numbers of a node's connections that changed since the last call.
    const ann = chat.createUser('ann', n1);
    const bob = chat.createUser('bob', n2);
    expect(chat.machine.takeChangedConnections(n1)).toEqual([ann.number]);
    expect(chat.machine.takeChangedConnections(n1)).toEqual([]);

    chat.do(bob, send('ann', 'x'));
    expect(chat.machine.takeChangedConnections(n1)).toEqual([ann.number]);

    // A login on n2 logs ann's first connection out. bob's is still listed from his own login.
    const elsewhere = chat.connect(n2);
    chat.do(elsewhere, login('ann123'));
    expect(chat.machine.takeChangedConnections(n1)).toEqual([ann.number]);
    expect(chat.machine.takeChangedConnections(n2)).toEqual([bob.number, elsewhere.number]);
    expect(chat.machine.takeChangedConnections(nodeId('n9'))).toEqual([]);
  });

  it('does not report closed connections as changed', () => {
    const chat = new Chat({}, { version });
    chat.do(chat.createUser('ann', n1), logout);
    chat.createUser('bob', n2);
    chat.restart(n2);
    expect(chat.machine.takeChangedConnections(n1)).toEqual([]);
    expect(chat.machine.takeChangedConnections(n2)).toEqual([]);
  });

  it('counts accounts, messages, connections and clients', () => {
    const chat = new Chat({}, { version });
    const ann = chat.createUser('ann');
    chat.do(ann, send('ann', 'x'));
    chat.connectClient('k');
    expect(chat.machine.counts()).toEqual({ accounts: 1, messages: 1, connections: 2, clients: 1 });
  });

  it('keeps a frozen state unchanged while later commands are applied', () => {
    const chat = new Chat({}, { version });
    const ann = chat.createUser('ann');
    const bot = chat.connectClient('k');
    chat.doNumbered(bot, 1, create('bot'));
    chat.do(ann, send('bot', '1'));
    chat.do(ann, send('ann', '2'));

    const hash = chat.machine.stateHash();
    const frozen = chat.machine.freeze();

    chat.do(ann, send('bot', '3'));
    chat.do(ann, delivered(1));
    chat.do(bot, hello('k', 2));
    chat.do(bot, logout);
    chat.do(ann, deleteAccount('ann123'));
    chat.createUser('carl');

    expect(recomputeHash(frozen)).toBe(hash);
    expect(chat.machine.recomputeHash()).toBe(chat.machine.stateHash());
  });
});

describe('ChatMachine.wallTimeAt', () => {
  const NOON = Date.UTC(2026, 10, 27, 12);
  const MINUTE_MS = 60_000;
  const minutesAfterNoon = ({ machine, nowMs }: Chat): number =>
    Math.floor(((machine.wallTimeAt(nowMs) ?? 0) - NOON) / MINUTE_MS);

  it('keeps up with the last room message, and with the clock after a long outage', () => {
    const chat = new Chat();
    expect(chat.machine.wallTimeAt(chat.nowMs)).toBeNull();

    const ann = chat.createUser('ann');
    const setClock = (wallTimeMs: number): void => {
      chat.do({ node: n1, number: 0 }, { kind: 'clock', wallTimeMs });
    };

    setClock(NOON);
    chat.do(ann, { ...send('ann', 'a note'), wallTimeMs: NOON } as CommandBody);
    chat.do(ann, { kind: 'found', room: '#ops', entry: 'open', shows: 'joining' });

    chat.advanceTime(MINUTE_MS);
    chat.do(ann, { ...send('#ops', 'a line'), wallTimeMs: NOON + MINUTE_MS } as CommandBody);
    expect(minutesAfterNoon(chat)).toBe(1);

    // Cluster time stands still during an outage, so only the `clock` command can account for 3,000 minutes.
    chat.restart(n1);
    setClock(NOON + 3_000 * MINUTE_MS);
    expect(minutesAfterNoon(chat)).toBe(3_000);
  });

  it('follows a corrected clock, although the newest message is dated later', () => {
    const chat = new Chat();
    const ann = chat.createUser('ann');
    chat.do(ann, { ...send('ann', 'a note'), wallTimeMs: NOON + 500 * MINUTE_MS } as CommandBody);
    expect(minutesAfterNoon(chat)).toBe(500);

    chat.do({ node: n1, number: 0 }, { kind: 'clock', wallTimeMs: NOON });
    expect(minutesAfterNoon(chat)).toBe(0);
  });
});
