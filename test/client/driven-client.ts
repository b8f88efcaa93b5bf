import { ClientMachine } from '../../src/client/client-machine.ts';
import {
  defaultLimits,
  type ClientEffect,
  type ClientEvent,
  type ClientInput,
  type ClientLimits,
  type ClientMachineOptions,
  type ClientNode,
  type ClientReply,
} from '../../src/client/client-types.ts';
import { formatSavedState, parseSavedState } from '../../src/client/saved-state.ts';
import type { PushedMessage } from '../../src/client/server-line.ts';
import type { FakeCluster, FakeConnection } from './fake-cluster.ts';

export const threeNodes: readonly ClientNode[] = [
  { id: 'n1', host: '127.0.0.1', port: 1 },
  { id: 'n2', host: '127.0.0.1', port: 2 },
  { id: 'n3', host: '127.0.0.1', port: 3 },
];

/** One connection between the client and a node. */
interface Wire {
  readonly attempt: number;
  readonly connection: FakeConnection;
  /** Written by the client, not delivered yet. */
  toNode: string;
}

/** Options without randomness. The client's first ID is "client-0-…", and its next "client-1-…". */
export const clientOptions = (limits: Partial<ClientLimits> = {}): ClientMachineOptions => {
  let ids = 0;
  return {
    ...defaultLimits,
    nodes: threeNodes,
    newClientId: () => `client-${ids++}-0000000000000000000000`,
    random: () => 0,
    saved: null,
    atClose: 'give-up',
    ...limits,
  };
};

/** Runs a `ClientMachine` against a `FakeCluster`. The test controls time and the delivery of every byte. */
export class DrivenClient {
  readonly cluster: FakeCluster;
  readonly events: ClientEvent[] = [];
  readonly effects: ClientEffect[] = [];
  /** The IDs of the nodes that refuse connections. */
  readonly down = new Set<string>();
  nowMs = 0;
  /** The current connection, or null if there is none. */
  wire: Wire | null = null;
  /** Connections that the client has abandoned, with their undelivered output. */
  readonly abandoned: Wire[] = [];
  /** The texts that the user has read, in order. Used with `acknowledge: 'when-read'`. */
  readonly read: string[] = [];
  #unread: PushedMessage[] = [];
  #beingRead: PushedMessage | null = null;
  #machine: ClientMachine;
  readonly #options: ClientMachineOptions;
  #savedText = '';
  #nextRequestId = 0;
  readonly #inputs: ClientInput[] = [];

  constructor(cluster: FakeCluster, options: ClientMachineOptions = clientOptions()) {
    this.cluster = cluster;
    this.#options = options;
    this.#machine = new ClientMachine(options);
    this.handle({ kind: 'start' });
  }

  get machine(): ClientMachine {
    return this.#machine;
  }

  get replies(): readonly ClientReply[] {
    return this.events.flatMap((event) => (event.kind === 'reply' ? [event.reply] : []));
  }

  get shown(): readonly string[] {
    return this.events.flatMap((event) => (event.kind === 'message' ? [event.message.text] : []));
  }

  get statuses(): readonly string[] {
    return this.events.flatMap((event) => (event.kind === 'status' ? [event.status.kind] : []));
  }

  /**
   * Queues inputs that effects cause until all effects of the current input are done, as a real socket would.
   */
  handle(input: ClientInput): void {
    this.#inputs.push(input);
    if (this.#inputs.length > 1) return;
    for (let next = this.#inputs[0]; next !== undefined; next = this.#inputs[0]) {
      for (const effect of this.#machine.handle(next, this.nowMs)) this.#carryOut(effect);
      this.#inputs.shift();
    }
    // A wake-up time in the past would make the real client spin.
    const wakeAtMs = this.#machine.wakeAtMs();
    if (wakeAtMs !== null && wakeAtMs <= this.nowMs)
      throw new Error(`Woken in the past: ${wakeAtMs} <= ${this.nowMs}`);
  }

  /** Replies to the message being read, which also acknowledges it. Returns false if there is none. */
  answer(line: string): boolean {
    const message = this.#beingRead;
    if (message === null) return false;
    this.#beingRead = null;
    this.read.push(message.text);
    this.handle({
      kind: 'command',
      requestId: this.#nextRequestId++,
      line,
      deadlineMs: null,
      answers: message.id,
    });
    return true;
  }

  command(line: string, deadlineMs: number | null = null): void {
    this.handle({ kind: 'command', requestId: this.#nextRequestId++, line, deadlineMs });
  }

  tick(ms: number): void {
    this.nowMs += ms;
    this.handle({ kind: 'tick' });
  }

  /** Starts reading the next message, or finishes and acknowledges the one being read. */
  advanceReading(): void {
    const message = this.#beingRead;
    this.#beingRead = message === null ? (this.#unread.shift() ?? null) : null;
    if (message === null) return;
    this.read.push(message.text);
    this.handle({ kind: 'read', id: message.id });
  }

  /** Simulates a crash and a restart from the saved state. */
  restart(): void {
    this.#abandon();
    const saved = parseSavedState(this.#savedText);
    if (saved === undefined) throw new Error(`The saved state cannot be read: ${this.#savedText}`);
    this.#machine = new ClientMachine({ ...this.#options, saved });
    this.#unread = [];
    this.#beingRead = null;
    this.handle({ kind: 'start' });
  }

  /** Delivers up to `characters` of the client's output to the node. */
  deliverToNode(characters = Infinity): void {
    const wire = this.wire;
    if (wire === null) return;
    const text = wire.toNode.slice(0, characters);
    wire.toNode = wire.toNode.slice(text.length);
    if (text !== '') this.cluster.receive(wire.connection, text);
  }

  /** Delivers up to `characters` of the node's output to the client. */
  deliverToClient(characters = Infinity): void {
    const wire = this.wire;
    if (wire === null || wire.connection.output === '') return;
    const text = wire.connection.output.slice(0, characters);
    wire.connection.output = wire.connection.output.slice(text.length);
    this.handle({ kind: 'bytes', attempt: wire.attempt, bytes: new TextEncoder().encode(text) });
  }

  /** Breaks the connection on the client's side. Its undelivered output may still reach the node later. */
  cut(): void {
    const wire = this.wire;
    if (wire === null) return;
    this.#abandon();
    this.handle({ kind: 'disconnected', attempt: wire.attempt, why: 'connection reset' });
  }

  /** Delivers or drops the output of the oldest abandoned connection, then closes it on the node's side. */
  settleAbandoned(how: 'arrives' | 'is lost'): void {
    const wire = this.abandoned.shift();
    if (wire === undefined) return;
    if (how === 'arrives') this.cluster.receive(wire.connection, wire.toNode);
    this.cluster.ended(wire.connection);
  }

  kill(node: string): void {
    this.down.add(node);
    if (this.wire?.connection.node === node) this.cut();
  }

  /** Clears all faults, and runs until the client is idle. */
  heal(): void {
    this.down.clear();
    this.cluster.nextOutcomes.length = 0;
    while (this.abandoned.length > 0) this.settleAbandoned('is lost');

    for (let turn = 0; turn < 3_000; turn += 1) {
      this.deliverToNode();
      this.deliverToClient();
      while (this.#unread.length > 0 || this.#beingRead !== null) this.advanceReading();

      // With nothing left to deliver, either the client is done, or time jumps to its next timer.
      const quiet = this.wire?.toNode === '' && this.wire.connection.output === '';
      if (quiet && this.#machine.unanswered === 0 && this.wire?.connection.inFlight.length === 0) return;
      if (quiet || this.wire === null)
        this.tick(Math.max(0, (this.#machine.wakeAtMs() ?? this.nowMs) - this.nowMs));
    }
    throw new Error(`The client did not come to rest: ${JSON.stringify(this.#machine.savedState())}`);
  }

  #carryOut(effect: ClientEffect): void {
    this.effects.push(effect);
    switch (effect.kind) {
      case 'event':
        this.events.push(effect.event);
        if (this.#options.acknowledge === 'when-read') this.#trackUnread(effect.event);
        return;
      case 'save':
        this.#savedText = formatSavedState(this.#machine.savedState());
        return;
      case 'disconnect':
        if (this.wire?.attempt === effect.attempt) this.#abandon();
        return;
      case 'connect':
        return this.#connect(effect.attempt, effect.node.id);
      case 'write':
        if (this.wire?.attempt !== effect.attempt) throw new Error('The client wrote to no connection.');
        this.wire.toNode += effect.text;
        return;
      default:
        effect satisfies never;
    }
  }

  #trackUnread(event: ClientEvent): void {
    if (event.kind === 'withdrawn') this.#unread = this.#unread.filter(({ id }) => !event.ids.includes(id));
    if (event.kind === 'message' && event.message.id !== this.#beingRead?.id)
      this.#unread.push(event.message);
  }

  #connect(attempt: number, node: string): void {
    if (this.down.has(node)) {
      this.handle({ kind: 'disconnected', attempt, why: 'connection refused' });
      return;
    }
    this.wire = { attempt, connection: this.cluster.connect(node), toNode: '' };
    this.handle({ kind: 'connected', attempt });
  }

  #abandon(): void {
    if (this.wire !== null) this.abandoned.push(this.wire);
    this.wire = null;
  }
}
