/* Tests the client's timeouts and statuses on slow and silent links, with a simulated clock. */

import { describe, expect, it } from 'vitest';
import { ClientMachine } from '../../src/client/client-machine.ts';
import { defaultLimits, type ClientInput, type ClientStatus } from '../../src/client/client-types.ts';
import { clientOptions, threeNodes } from './driven-client.ts';

const NO_LEADER = 'no leader could be reached within 5 s';

/** A `frozen` node accepts a connection, and never replies. A `silent` one does not even accept it. */
type NodeState = 'up' | 'refusing' | 'dead' | 'frozen' | 'silent';

/** A client whose link has a round trip. Opening a connection takes three: TCP, TLS and the upgrade. */
class LinkedClient {
  readonly statuses: ClientStatus[] = [];
  nodes: Record<string, NodeState> = {};
  roundTripMs: number;
  /** How many round trips the reply to a command takes. */
  tripsPerReply = 1;
  nowMs = 0;
  readonly #machine: ClientMachine;
  #node = '';
  #arrivals: { readonly atMs: number; readonly input: ClientInput }[] = [];

  constructor(roundTripMs: number, nodes = threeNodes, maxRoundTripMs = 3_000) {
    this.roundTripMs = roundTripMs;
    this.#machine = new ClientMachine({ ...clientOptions({ maxRoundTripMs }), nodes });
    this.#arrive(0, { kind: 'start' });
  }

  get node(): string {
    return this.#node;
  }

  setAll(state: NodeState): void {
    this.nodes = { n1: state, n2: state, n3: state };
  }

  count(kind: ClientStatus['kind']): number {
    return this.statuses.filter((status) => status.kind === kind).length;
  }

  /** Sends a command, and returns the time until its reply. */
  ask(): number {
    const startMs = this.nowMs;
    this.#handle({ kind: 'command', requestId: 1, line: '2', deadlineMs: null });
    while (this.#machine.unanswered > 0 && this.nowMs < startMs + 600_000) this.#step();
    return this.#machine.unanswered > 0 ? Infinity : this.nowMs - startMs;
  }

  run(ms: number): void {
    const endMs = this.nowMs + ms;
    while (this.nowMs < endMs) this.#step();
  }

  #step(): void {
    const wakeAtMs = this.#machine.wakeAtMs() ?? Infinity;
    const next = (this.#arrivals[0]?.atMs ?? Infinity) <= wakeAtMs ? this.#arrivals.shift() : undefined;
    this.nowMs = next?.atMs ?? wakeAtMs;
    this.#handle(next?.input ?? { kind: 'tick' });
  }

  #handle(input: ClientInput): void {
    for (const effect of this.#machine.handle(input, this.nowMs)) {
      if (effect.kind === 'event' && effect.event.kind === 'status') this.statuses.push(effect.event.status);
      if (effect.kind === 'connect') this.#open(effect.attempt, effect.node.id);
      if (effect.kind === 'write') this.#reply(effect.attempt, effect.text);
    }
  }

  #open(attempt: number, node: string): void {
    this.#node = node;
    if (this.nodes[node] === 'dead') this.#arrive(1, { kind: 'disconnected', attempt, why: 'refused' });
    else if (this.nodes[node] !== 'silent') this.#arrive(3, { kind: 'connected', attempt });
  }

  #reply(attempt: number, line: string): void {
    const state = this.nodes[this.#node] ?? 'up';
    if (state !== 'up' && state !== 'refusing') return;

    const isHello = line.startsWith('hello');
    const outcome = state === 'up' ? 'ok|' : `unavailable|${NO_LEADER}`;
    const bytes = new TextEncoder().encode(`${isHello ? '!hello' : line.split('|')[0]}|${outcome}\n`);
    this.#arrive(isHello ? 1 : this.tripsPerReply, { kind: 'bytes', attempt, bytes });
  }

  #arrive(roundTrips: number, input: ClientInput): void {
    const arrival = { atMs: this.nowMs + roundTrips * this.roundTripMs, input };
    this.#arrivals = [...this.#arrivals, arrival].sort((a, b) => a.atMs - b.atMs);
  }
}

describe('ClientMachine at a round trip of three seconds', () => {
  it.each([1, 3])('connects to one of %i nodes, and stays there although replies are long', (count) => {
    const client = new LinkedClient(3_000, threeNodes.slice(0, count));
    client.tripsPerReply = 4;
    for (let round = 0; round < 10; round += 1) {
      expect(client.ask()).toBeLessThan(Infinity);
      client.run(20_000);
    }
    expect([client.count('connected'), client.count('lost')]).toEqual([1, 0]);
  });

  it.each([
    { n1: 'silent' },
    { n1: 'silent', n2: 'silent' },
    { n1: 'dead', n3: 'dead' },
    { n2: 'frozen', n3: 'silent' },
  ] as const)('finds the node that works beside %o', (nodes) => {
    const client = new LinkedClient(3_000);
    client.nodes = nodes;
    expect(client.ask()).toBeLessThan(Infinity);
  });

  it('fails over at the first attempt', () => {
    const client = new LinkedClient(3_000);
    client.ask();
    const attempts = client.count('connecting');

    client.nodes[client.node] = 'silent';
    client.ask();
    expect(client.count('connecting')).toBe(attempts + 1);
  });

  it('keeps its timeouts fixed without maxRoundTripMs', () => {
    expect(new LinkedClient(3_000, threeNodes, 0).ask()).toBe(Infinity);
  });
});

describe('ClientMachine on a fast link', () => {
  const histories: Record<string, (client: LinkedClient) => void> = {
    nothing: () => undefined,
    'a long outage': (client) => {
      client.setAll('silent');
      client.run(600_000);
      client.setAll('up');
    },
    'a slow link': (client) => {
      client.roundTripMs = 3_000;
      client.nodes[client.node] = 'silent';
      client.ask();
      client.setAll('up');
      client.roundTripMs = 10;
    },
  };

  /** Leaves only the node before the current one working, so that the client meets both timeouts. */
  function failoverMs(client: LinkedClient): number {
    client.ask();
    client.run(defaultLimits.stableMs);

    const index = threeNodes.findIndex(({ id }) => id === client.node);
    client.setAll('silent');
    client.nodes[threeNodes.at(index - 1)?.id ?? ''] = 'up';
    return client.ask();
  }

  it.each(Object.keys(histories))('leaves silent nodes after the usual timeouts, following %s', (history) => {
    const client = new LinkedClient(10);
    client.ask();
    histories[history]?.(client);

    const withFixedTimeouts = new LinkedClient(10, threeNodes, 0);
    expect(failoverMs(client)).toBe(failoverMs(withFixedTimeouts));
  });
});

describe('the status `waiting`', () => {
  const refusals = ({ statuses }: LinkedClient): ReadonlySet<string | undefined> =>
    new Set(statuses.splice(0).flatMap((status) => (status.kind === 'waiting' ? [status.refusal] : [])));

  it.each(['silent', 'frozen', 'dead'] as const)('has no refusal if all nodes are %s', (state) => {
    const client = new LinkedClient(10);
    client.setAll(state);
    client.run(60_000);
    expect(refusals(client)).toEqual(new Set([undefined]));
  });

  it('has the refusal of one node among silent ones, until that falls silent too', () => {
    const client = new LinkedClient(10);
    client.nodes = { n1: 'refusing', n2: 'frozen', n3: 'silent' };
    client.run(60_000);
    expect(refusals(client)).toEqual(new Set([NO_LEADER]));

    client.setAll('frozen');
    client.run(60_000);
    expect([...refusals(client)].at(-1)).toBeUndefined();
  });
});
