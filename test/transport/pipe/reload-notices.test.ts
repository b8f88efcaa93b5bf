/*
 * The notices `!reload` and `!deleted`, with which a node tells devices of changes that no line reports. In
 * each test, ann, ben and cleo are in #hall, and have plain connections.
 */

import { describe, expect, it } from 'vitest';
import { encodeCommand } from '../../../src/chat/command-codec.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { connectionNumber, messageId } from '../../../src/chat/ids.ts';
import { SimulatedIrcClient } from '../irc/simulated-irc-client.ts';
import type { SimulatedConnection } from './pipe-harness.ts';
import { Team } from './team.ts';

/** Applies a node's commands in one batch. */
function apply({ chat }: Team, ...bodies: readonly CommandBody[]): void {
  for (const body of bodies)
    chat.n1.log.submit(encodeCommand({ connection: connectionNumber(0), request: null, body }));
  chat.settle();
}

const deletionOf = (...ids: readonly number[]): CommandBody => ({
  kind: 'delete-before',
  beforeMs: Number.MAX_SAFE_INTEGER,
  messages: ids.map(messageId),
  mail: [],
});

/** Sends a message, and returns its ID. */
function write(team: Team, person: SimulatedConnection, to: string): number {
  person.send(`3|${to}|hello`);
  return team.lastMessageId;
}

const reloadsOf = (connection: SimulatedConnection): readonly string[] =>
  connection.read().filter((line) => line.includes('reload'));

describe('the notice !reload', () => {
  it('comes once for each conversation and batch, only to devices, and adds no line', () => {
    const team = new Team();
    const { device } = team.device('ben');
    const [first, second, kept, last] = Array.from({ length: 4 }, () => write(team, team.ann, '#hall'));
    const direct = write(team, team.ann, 'ben');

    apply(team, deletionOf(first!, direct), deletionOf(second!, last!));

    expect(reloadsOf(device)).toEqual([`!reload|#hall|${first}|${last}`, `!reload|ann|${direct}|${direct}`]);
    expect(reloadsOf(team.ben)).toEqual([]);
    expect(team.lastMessageId).toBe(direct);
    expect(team.request(team.ben, `show|${kept}`).at(-1)).toBe('ok|end');
  });

  it('leaves the hash of the state as it is without a notice', () => {
    const [told, untold] = [new Team(), new Team()];
    for (const team of [told, untold]) team.device('ben');
    const ids = [told, untold].map((team) => write(team, team.ann, '#hall'));

    // A restored state collects no changes until a node asks for them.
    untold.chat.cluster.jump(untold.chat.n2.log.node);
    apply(told, deletionOf(ids[0]!));
    apply(untold, deletionOf(ids[1]!));

    expect(told.machine.stateHash()).toBe(untold.machine.stateHash());
  });

  it('covers only the lines that the account could see', () => {
    const team = new Team();
    const beforeJoining = write(team, team.ann, '#hall');
    const dan = team.chat.createUser('dan');
    dan.send('join|#hall', 'block|cleo');
    const blocked = write(team, team.cleo, '#hall');
    const seen = write(team, team.ann, '#hall');
    const alsoBlocked = write(team, team.cleo, '#hall');
    const ofOthers = write(team, team.ann, 'cleo');
    team.chat.createUser('eve');
    const [ofDan, ofEve] = ['dan', 'eve'].map((name) => team.device(name).device);

    apply(team, deletionOf(beforeJoining, blocked, ofOthers));
    expect(reloadsOf(ofDan!)).toEqual([]);

    apply(team, deletionOf(seen, alsoBlocked));
    expect(reloadsOf(ofDan!)).toEqual([`!reload|#hall|${seen}|${seen}`]);
    expect(reloadsOf(ofEve!)).toEqual([]);
  });

  it('begins at the first readable line if a batch removes too many lines to check each', () => {
    const team = new Team();
    const ids = Array.from({ length: 300 }, () => write(team, team.ann, '#hall'));
    team.chat.createUser('dan').send('join|#hall');
    const joined = team.lastMessageId;
    const last = write(team, team.ann, '#hall');
    const { device } = team.device('dan');

    apply(team, deletionOf(...ids, last));

    expect(reloadsOf(device)).toEqual([`!reload|#hall|${joined}|${last}`]);
  });

  it('reports an evicted file, unless an edit during a block hides that its message has one', () => {
    const team = new Team();
    const file = team.upload('ann');
    team.request(team.ann, `file|#hall|${file}|look`);
    const id = team.lastMessageId;
    team.cleo.send('block|ann');
    team.ann.send(`edit|${id}|still /files/${file}/1.png`);
    const [ofBen, ofCleo] = ['ben', 'cleo'].map((name) => team.device(name).device);

    apply(team, { kind: 'limit-files', file: 1, inAll: 1, ofSender: 1 }, { kind: 'trim' });

    expect(reloadsOf(ofBen!)).toEqual([`!reload|#hall|${id}|${id}`]);
    expect(reloadsOf(ofCleo!)).toEqual([]);
  });

  it('has no fields after the node has loaded a snapshot', () => {
    const team = new Team();
    const { device } = team.device('ben');

    team.chat.n2.log.runUnseen();
    team.chat.settle();

    expect(reloadsOf(device)).toEqual(['!reload|']);
  });
});

it('the notice !deleted names a deleted account and the last line before its deletion', () => {
  const team = new Team();
  const { device } = team.device('ben');
  const dan = team.chat.createUser('dan');
  const last = write(team, team.ann, '#hall');
  device.read();

  dan.send('5|dan123');

  expect(device.read()).toEqual([`!deleted|dan|${last}`]);
});

it('an IRC client gets neither notice, and goes on receiving', () => {
  const team = new Team();
  team.chat.connect().send('1|dan|a long password', 'join|#hall', 'bye');
  team.chat.createUser('eve');
  const dan = new SimulatedIrcClient(team.chat);
  const takeTurns = (): void => {
    for (let turns = 0; turns < 12; turns += 1) dan.turn();
  };
  dan.send('PASS :a long password', 'NICK dan', 'USER dan 0 * :dan');
  takeTurns();
  const id = write(team, team.ann, '#hall');
  takeTurns();
  const before = dan.received;

  apply(team, deletionOf(id), {
    kind: 'operate',
    operator: 'root',
    command: { kind: 'delete', name: 'eve' },
  });
  team.ann.send('3|#hall|the end');
  takeTurns();

  expect(dan.received.slice(before.length)).toMatch(/^:ann!\S+ PRIVMSG #hall :the end\r\n$/);
});
