/*
 * Detects that the client's node has gone silent, as a machine does when it loses power. The node sends a
 * "beat" every second. A missing beat proves little, because a bad link also loses them. So the client opens
 * a second connection, a "probe", and has another node check the silent one. For example:
 *
 *     0.0 s  the last beat from n1 arrives
 *     1.5 s  the client sends `reach|n1` to n2
 *     2.0 s  n2 replies `no`, and the client moves there
 *
 * While the client's own link is down, no probe is answered, and the client stays. It also stays after `yes`,
 * until the silence has lasted as long as it would wait for a reply.
 */

import { BEAT_EVERY_MS } from '../chat/text/beats.ts';
import type { Connection, ConnectionListener } from './client-shell.ts';
import type { ClientNode } from './client-types.ts';
import { requestLine } from './request-lines.ts';
import { LineDecoder, parseServerLine } from './server-line.ts';

/** How late a line may be, besides one round trip. */
const TOLERANCE_MS = 500;
/**
 * The pauses between the probes of one silence. They are few, because Chromium delays new WebSockets after
 * many failed ones. After the last, the timeout of the next ping ends the connection.
 */
const PROBE_PAUSES_MS = [1_000, 2_000, 2_500, 5_000];
/** A probe may have gone to a silent node too, so the next does not wait for it. The oldest is closed. */
const MAX_PROBES = 2;
const MAX_PROBE_LINE_BYTES = 4_096;

/** The client whose connection is watched. */
export interface WatchedClient {
  readonly machine: {
    readonly roundTripMs: number;
    readonly silenceMs: number;
    readonly nodesInTurn: readonly ClientNode[];
  };
  write(text: string): void;
  openProbe(node: ClientNode, listener: ConnectionListener): Connection;
  /** Reports that the machine is gone, and not only this connection. */
  onGone(): void;
  /** Gives the connection up, in favor of a node that has just replied. */
  moveTo(node: ClientNode): void;
}

/** Watches one connection. */
export class SilenceWatch {
  readonly #client: WatchedClient;
  /** The node's own name. Null before its reply to `beats`, and for a node that is too old to send any. */
  #nodeId: string | null = null;
  #isOn = false;
  #silentSinceMs = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;
  readonly #probes: Connection[] = [];

  constructor(client: WatchedClient) {
    this.#client = client;
  }

  /** Starts or ends the beats. The node replies at once, so starting them also tests the connection. */
  setBeats(beats: 'on' | 'off'): void {
    this.#isOn = beats === 'on';
    this.#client.write(`${requestLine('beats', beats)}\n`);
    this.#expectLineIn(0);
  }

  /** Takes the text of the notice `beats`, such as `ok|n1`. */
  onReply(text: string): void {
    if (text.startsWith('ok|')) this.#nodeId = text.slice('ok|'.length);
    this.onBytes();
  }

  onBytes(): void {
    this.#expectLineIn(BEAT_EVERY_MS);
  }

  /** A reset that ends a silence comes from a machine that has taken over the address. */
  onEnded(): void {
    if (this.#probes.length > 0) this.#client.onGone();
  }

  /** Cancels the timer and the probes. */
  cancel(): void {
    clearTimeout(this.#timer);
    for (const probe of this.#probes.splice(0)) probe.abandon();
  }

  #expectLineIn(delayMs: number): void {
    this.cancel();
    if (!this.#isOn || this.#nodeId === null) return;

    this.#silentSinceMs = performance.now();
    this.#after(delayMs + TOLERANCE_MS, () => {
      // If another machine has taken over the address, it resets the connection on receiving this line.
      this.#client.write(`${requestLine('beats', 'on')}\n`);
      this.#probe(0);
    });
  }

  /** Opens the probe of this number, and schedules the next. */
  #probe(number: number): void {
    // The silent node may be listed under a second address. A proxy is the only address, and has to serve.
    const all = this.#client.machine.nodesInTurn;
    const others = all.filter(({ id }) => id !== this.#nodeId);
    const nodes = [...new Set([...others, ...all])];
    const node = nodes[number % nodes.length];

    if (this.#probes.length === MAX_PROBES) this.#probes.shift()?.abandon();
    if (node !== undefined) this.#probes.push(this.#open(node));

    const pauseMs = PROBE_PAUSES_MS[number];
    if (pauseMs !== undefined) this.#after(pauseMs, () => this.#probe(number + 1));
  }

  #open(node: ClientNode): Connection {
    const decoder = new LineDecoder(MAX_PROBE_LINE_BYTES);
    const received = (bytes: Uint8Array): void => {
      const decoded = decoder.push(bytes);
      if (decoded.kind === 'too-long') return probe.abandon();
      const reply = decoded.lines.map((line) => parseServerLine(line)).find((it) => it.kind === 'reply-end');
      if (reply === undefined) return;

      probe.abandon();
      const isGone = reply.code === 'ok' && reply.text === 'no';
      if (isGone) this.#client.onGone();

      // Any reply, even a refusal, shows that the link works for a new connection.
      const isOverdue = performance.now() - this.#silentSinceMs >= this.#client.machine.silenceMs;
      if (isGone || isOverdue) this.#client.moveTo(node);
    };

    const probe = this.#client.openProbe(node, {
      opened: () => probe.write(`#1|reach|${this.#nodeId}\n`),
      received,
      ended: () => undefined,
    });
    return probe;
  }

  #after(delayMs: number, work: () => void): void {
    this.#timer = setTimeout(work, delayMs + this.#client.machine.roundTripMs);
  }
}
