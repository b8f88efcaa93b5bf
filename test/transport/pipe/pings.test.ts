/*
 * A client checks its node by repeating its `hello`. A "ping" is one that changes nothing, and it must not
 * reach the log. In `hello|id|floor`, the floor confirms the replies to all commands with lower numbers.
 */

import { describe, expect, it } from 'vitest';
import { DEFAULT_PIPE_OPTIONS } from '../../../src/transport/pipe/pipe-context.ts';
import { PipeHarness, type SimulatedConnection } from './pipe-harness.ts';

const OK = '!hello|ok|Hello';
const CLIENTS_PER_ACCOUNT = 12;

const hello = (name: string, floor = 1, kind = '|device'): string =>
  `hello|${name.padEnd(22, '-')}|${floor}${kind}`;

/** A chat in which ann has these devices, which have logged in one after the other, on alternating nodes. */
function withDevices(...names: readonly string[]) {
  const chat = new PipeHarness({}, { clientsPerAccount: CLIENTS_PER_ACCOUNT });
  chat.connect().send('1|ann', 'bye');

  const devices = new Map<string, SimulatedConnection>();
  const logIn = (name: string): void => {
    const device = chat.nodes[devices.size % 2]!.connect();
    device.send(hello(name), '#1|0|ann123');
    devices.set(name, device);
  };
  for (const name of names) logIn(name);

  /** Sends a line, and returns the replies to `hello` with the number of commands that were applied. */
  const send = (name: string, line = hello(name)) => {
    const before = chat.cluster.applied;
    const replies = devices
      .get(name)!
      .send(line)
      .filter((it) => it.startsWith('!hello'));
    return { replies, commands: chat.cluster.applied - before };
  };
  const evicted = (): string[] => [...devices].flatMap(([name, device]) => (device.isClosed ? name : []));
  return { chat, devices, logIn, send, evicted };
}

const numbered = (count: number): string[] => Array.from({ length: count }, (_, index) => `d${index}`);

describe('a repeated hello', () => {
  it('is answered without a command if it changes nothing', () => {
    const { send } = withDevices('a');
    expect(send('a')).toEqual({ replies: [OK], commands: 0 });
  });

  it.each([
    ['a program', hello('b', 1, '')],
    ['a device', hello('b')],
  ])('is answered without a command for %s that is not logged in', (_, line) => {
    const chat = new PipeHarness();
    const client = chat.connect();
    client.send(line);

    const before = chat.cluster.applied;
    expect(client.send(line)).toEqual([OK]);
    expect(chat.cluster.applied).toBe(before);
  });

  it('is a command if it raises the floor, and only then', () => {
    const { send, devices } = withDevices('a');
    expect([2, 2, 1].map((floor) => send('a', hello('a', floor)).commands)).toEqual([1, 0, 0]);

    // The cluster has discarded the reply to the login.
    expect(devices.get('a')!.send('#1|0|ann123')).toEqual([expect.stringMatching(/^#1\|(?!ok)/)]);
  });

  it.each([
    ['of the other kind of client', hello('a', 1, '')],
    ['of another client', hello('b')],
  ])('is refused as a conflict if it is one %s', (_, line) => {
    const { send } = withDevices('a');
    expect(send('a', line).replies).toEqual([expect.stringMatching(/^!hello\|conflict\|/)]);
  });

  it('is answered while full disks let the cluster write nothing', () => {
    const { chat, send } = withDevices('a');
    chat.n1.log.refuse('no-room');
    expect(send('a').replies).toEqual([OK]);
  });

  it('is not answered with ok if the client moves while the node waits for its read', () => {
    const { chat, devices } = withDevices('a');
    const old = devices.get('a')!;
    old.read();
    old.sendRaw(`${hello('a')}\n`);

    // Only the other node makes progress.
    chat.n2.connect().sendRaw(`${hello('a')}\n`);
    chat.n2.log.run();

    expect(old.send()).not.toContain(OK);
    expect(old.isClosed).toBe(true);
  });
});

describe('a ping at a node that is cut off', () => {
  it('fails by the deadline of a command', () => {
    const { chat, devices, send } = withDevices('a');
    chat.n1.log.loseQuorum();
    expect(send('a').replies).toEqual([]);

    chat.advance(DEFAULT_PIPE_OPTIONS.commandTimeoutMs + 100);
    expect(devices.get('a')!.read()).toContainEqual(expect.stringMatching(/^!hello\|unavailable\|/));
  });

  it('succeeds if the node finds a majority before the deadline', () => {
    const { chat, devices, send } = withDevices('a');
    chat.n1.log.loseQuorum();
    send('a');

    chat.advance(1_000);
    chat.n1.log.findQuorum(chat.n2.log.node);
    chat.advance(200);
    expect(devices.get('a')!.read()).toContain(OK);
  });
});

describe("pings near an account's limit of clients", () => {
  it.each([
    [9, 0],
    [10, 1],
    [12, 1],
  ])('with %i of 12 connected, cost %i commands', (connected, commands) => {
    expect(withDevices(...numbered(connected)).send('d0')).toEqual({ replies: [OK], commands });
  });

  it('are free if enough of the clients are disconnected, because those are evicted first', () => {
    const { devices, send } = withDevices(...numbered(12));
    for (const name of ['d9', 'd10', 'd11']) devices.get(name)!.drop();
    expect(send('d0').commands).toBe(0);
  });

  // The silent device is dead, but its node has not noticed. With 11, two logins follow in a row.
  it.each([11, 12])('make a login evict the silent one of %i devices, and no older live one', (count) => {
    const { logIn, send, evicted } = withDevices(...numbered(count));
    for (const name of numbered(count)) if (name !== 'd5') send(name);

    for (let added = count; added <= CLIENTS_PER_ACCOUNT; added += 1) logIn(`new${added}`);
    expect(evicted()).toEqual(['d5']);
  });
});
