/*
 * Stands in for what the page's session needs of a browser, which is a clock, WebSockets, uploads and the
 * focus. No byte moves and no time passes unless the test says so.
 */

import { setImmediate as nextTask } from 'node:timers/promises';
import { options as preactOptions } from 'preact';
import { vi } from 'vitest';
import { BEAT_EVERY_MS } from '../../../../src/chat/text/beats.ts';
import type { Dice } from '../../../chat/privacy/dice.ts';
import type { SimulatedConnection } from '../../../transport/pipe/pipe-harness.ts';
import { START_MS, type Cluster } from './cluster.ts';
import { InTransit } from './in-transit.ts';
import type { Page } from './page.ts';

const ORIGIN = 'http://localhost:8001';
/** A page that still has traffic after this many round trips is in a loop. */
const MAX_ROUND_TRIPS = 3_000;
/** A page without a connection tries again within this time. */
const MAX_RETRY_MS = 30_000;
const RETRY_STEP_MS = 1_000;
const TICK_MS = 50;
/** Matches a text up to the last line of its first reply, such as `#7|ok|end`. */
const FIRST_REPLY = /^(?:.*\n)*?#\d+\|[a-z].*\n/;

const doNothing = (): void => undefined;

/** A `stalled` connection stays open, but the page receives nothing. A `silent` one does so both ways. */
export type Network = 'up' | 'stalled' | 'silent' | 'down';

/** The time that text takes in each direction. */
interface Delays {
  readonly toNodeMs: number;
  readonly toPageMs: number;
}

/** A page's WebSocket. */
class Socket extends EventTarget {
  /** The node's end; null until the socket has opened. */
  connection: SimulatedConnection | null = null;
  unsent = '';
  isClosedByPage = false;
  /** Set for a device that the network's faults do not affect. */
  hasGoodLink = false;
  readonly toNode = new InTransit();
  readonly toPage = new InTransit();

  send(text: string): void {
    this.unsent += text;
  }

  close(): void {
    this.isClosedByPage = true;
  }
}

/** A page's `XMLHttpRequest`, which uploads a file. */
class Upload extends EventTarget {
  readonly upload = new EventTarget();
  readonly open = doNothing;
  readonly setRequestHeader = doNothing;
  readonly abort = doNothing;

  finish(id: string): void {
    Object.assign(this, { status: 200, response: { id } });
    for (const type of ['load', 'loadend']) this.dispatchEvent(new Event(type));
  }
}

/** Replaces the globals until `restore` is called. */
export class Browser {
  hasFocus = true;
  /** Null on a fast network. Only `tick` observes the delays, and the other methods deliver everything. */
  delays: Delays | null = null;
  /** The names of the notices that a page has received. */
  readonly notices = new Set<string>();
  readonly #cluster: Cluster;
  readonly #sockets = new Set<Socket>();
  /** The ports of message channels, once for each message that they have yet to receive. */
  readonly #postedTo: EventTarget[] = [];
  readonly #preactOptions = { requestAnimationFrame: undefined, ...preactOptions };
  readonly #uploads: Upload[] = [];
  #uploadCount = 0;
  #network: Network = 'up';

  constructor(cluster: Cluster, dice: Dice) {
    this.#cluster = cluster;
    const sockets = this.#sockets;
    const uploads = this.#uploads;
    const postedTo = this.#postedTo;
    const { host, protocol } = new URL(ORIGIN);
    const globals = {
      WebSocket: class extends Socket {
        constructor() {
          super();
          sockets.add(this);
        }
      },
      XMLHttpRequest: class extends Upload {
        send = () => uploads.push(this);
      },
      MessageChannel: class {
        port1 = Object.assign(new EventTarget(), { start: doNothing, close: doNothing });
        port2 = { postMessage: () => postedTo.push(this.port1) };
      },
      BroadcastChannel: class {
        addEventListener = doNothing;
        postMessage = doNothing;
      },
      document: {
        visibilityState: 'visible',
        hasFocus: () => this.hasFocus,
        querySelector: () => null,
        addEventListener: doNothing,
      },
      location: { origin: ORIGIN, href: ORIGIN, host, protocol },
      navigator: {},
      localStorage: undefined,
      isSecureContext: false,
      addEventListener: doNothing,
      removeEventListener: doNothing,
    };
    for (const [name, value] of Object.entries(globals)) vi.stubGlobal(name, value);

    vi.useFakeTimers({
      now: START_MS,
      toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'Date', 'performance'],
    });
    vi.spyOn(Math, 'random').mockImplementation(() => dice.below(1_000) / 1_000);
    // `page.tsx` sets the same option.
    preactOptions.requestAnimationFrame = queueMicrotask;
  }

  restore(): void {
    vi.useRealTimers();
    vi.unstubAllGlobals();
    vi.restoreAllMocks();
    Object.assign(preactOptions, this.#preactOptions);
  }

  /** Going down breaks all connections, and loses what they carry. */
  setNetwork(network: Network): void {
    this.#network = network;
    for (const socket of this.#sockets) {
      if (socket.hasGoodLink) continue;
      if (network === 'down') this.#end(socket);
      else if (network !== 'up') socket.connection?.stopReading();
      else this.#cluster.pipe.stuck.clear();
    }
  }

  /** Exempts the connections that `connect` opens from the network's faults. */
  async onGoodLink<Result>(connect: () => Promise<Result>): Promise<Result> {
    const before = new Set(this.#sockets);
    const result = await connect();
    for (const socket of this.#sockets) socket.hasGoodLink ||= !before.has(socket);
    return result;
  }

  /** Like `exchange`, but only for the devices that have a good link. */
  async exchangeOnGoodLinks(): Promise<void> {
    const network = this.#network;
    this.#network = 'silent';
    await this.exchange();
    this.#network = network;
  }

  #networkOf({ hasGoodLink }: Socket): Network {
    return hasGoodLink ? 'up' : this.#network;
  }

  /** Lets the pages finish what they do without the network. */
  async runTasks(): Promise<void> {
    do {
      await nextTask();
    } while (this.#postedTo.shift()?.dispatchEvent(new Event('message')) ?? this.#runDueTimers());
  }

  /** Lets the node handle what the pages have sent. Returns whether there was anything. */
  send(work: 'fully' | 'briefly' = 'fully', dueByMs = Infinity): boolean {
    let hasSent = false;
    for (const socket of this.#sockets) {
      socket.toNode.add(socket.unsent, this.delays?.toNodeMs ?? 0);
      socket.unsent = '';

      const text = this.#networkOf(socket) === 'silent' ? '' : socket.toNode.take(dueByMs);
      if (socket.isClosedByPage) this.#end(socket);
      else if (text !== '') socket.connection?.sendRaw(text);
      hasSent ||= text !== '';
    }
    if (work === 'fully') this.#cluster.pipe.settle();
    else this.#cluster.workBriefly();
    return hasSent;
  }

  /** Gives each page all that the node has written, in one message. Returns whether there was anything. */
  async receive(dueByMs = Infinity): Promise<boolean> {
    // Uploads take until the network is up, also on a good link.
    const uploads = this.#network === 'up' ? this.#uploads.splice(0) : [];
    for (const upload of uploads) upload.finish(`${(this.#uploadCount += 1)}`.padStart(32, 'f'));

    let hasReceived = uploads.length > 0;
    for (const socket of this.#sockets) hasReceived = this.#deliver(socket, dueByMs) || hasReceived;
    await this.runTasks();
    return hasReceived;
  }

  /** Gives each page what the node has written up to the end of a reply. The rest stays under way. */
  async receiveOneReply(): Promise<void> {
    for (const socket of this.#sockets) this.#deliver(socket, Infinity, FIRST_REPLY);
    await this.runTasks();
  }

  /** Lets a moment pass, and delivers only what has had its delay. */
  async tick(work: 'fully' | 'briefly'): Promise<void> {
    await this.pass(TICK_MS);
    this.send(work, Date.now());
    await this.receive(Date.now());
  }

  /** What the delays are holding up. Requests and replies begin with a number, such as `#7|`. */
  get underWay(): readonly string[] {
    const isNumbered = ({ text }: InTransit): boolean => /^#\d/m.test(text);
    return [...this.#sockets].flatMap(({ toNode, toPage }) => [
      ...(isNumbered(toNode) ? ['a request'] : []),
      ...(isNumbered(toPage) ? ['a reply'] : []),
    ]);
  }

  /** Carries bytes both ways until there are none. Returns whether there were any. */
  async exchange(): Promise<boolean> {
    for (let roundTrips = 0; roundTrips < MAX_ROUND_TRIPS; roundTrips += 1) {
      const hasSent = this.send();
      const hasReceived = await this.receive();
      const hasUnsent = [...this.#sockets].some(({ unsent }) => unsent !== '');
      if (!hasSent && !hasReceived && !hasUnsent) return roundTrips > 0;
    }
    throw new Error('The page never stops sending requests.');
  }

  /** Advances the clocks of the pages and of the node. */
  async pass(ms: number): Promise<void> {
    for (let left = ms; left > 0; left -= BEAT_EVERY_MS) {
      this.#deliverBeats();
      vi.advanceTimersByTime(Math.min(left, BEAT_EVERY_MS));
    }
    this.#cluster.pipe.nowMs += ms;
    await this.runTasks();
  }

  /** The node does not run while the clock advances. Without its beats, the page would take it for silent. */
  #deliverBeats(): void {
    for (const socket of this.#sockets) {
      if (this.#networkOf(socket) !== 'up') continue;
      const isIdle = socket.connection?.isClosed === false && socket.toPage.text === '';
      if (isIdle) socket.dispatchEvent(Object.assign(new Event('message'), { data: '!beat|\n' }));
    }
  }

  /** Advances the clocks until a page has a socket, in steps that are too short for that one to time out. */
  async waitForSocket(): Promise<void> {
    for (
      let ms = 0;
      [...this.#sockets].every((it) => it.isClosedByPage || it.hasGoodLink);
      ms += RETRY_STEP_MS
    ) {
      if (ms > MAX_RETRY_MS) throw new Error('The page does not connect again.');
      await this.pass(RETRY_STEP_MS);
    }
  }

  /** Like `waitForSocket`, but for one page, and until its handshake has ended. */
  async waitForConnection(page: Page): Promise<void> {
    for (let ms = 0; page.state.connection.kind !== 'connected'; ms += RETRY_STEP_MS) {
      if (ms > MAX_RETRY_MS) throw new Error('The page does not connect again.');
      await this.pass(RETRY_STEP_MS);
      await this.exchange();
    }
  }

  /** Returns whether any timer was due. */
  #runDueTimers(): boolean {
    const before = vi.getTimerCount();
    vi.advanceTimersByTime(0);
    return vi.getTimerCount() !== before;
  }

  /** @param part matches the part of the text that arrives. Without a match, all of it does. */
  #deliver(socket: Socket, dueByMs: number, part?: RegExp): boolean {
    const network = this.#networkOf(socket);
    if (network === 'stalled' || network === 'silent' || socket.isClosedByPage) return false;
    if (network === 'down') {
      this.#end(socket);
      return true;
    }

    if (socket.connection === null) {
      socket.connection = this.#cluster.pipe.n1.connectRaw();
      socket.dispatchEvent(new Event('open'));
      return true;
    }

    socket.toPage.add(socket.connection.readRaw(), this.delays?.toPageMs ?? 0);
    const due = socket.toPage.take(dueByMs);
    const data = part?.exec(due)?.[0] ?? due;
    socket.toPage.add(due.slice(data.length), 0);

    for (const [notice] of data.matchAll(/^![a-z-]+\|.?/gm)) this.notices.add(noticeName(notice));
    if (data !== '') socket.dispatchEvent(Object.assign(new Event('message'), { data }));
    if (socket.connection.isClosed && socket.toPage.text === '') this.#end(socket);
    return data !== '';
  }

  #end(socket: Socket): void {
    this.#sockets.delete(socket);
    socket.connection?.drop();
    socket.dispatchEvent(new Event('close'));
  }
}

/** Returns `!pins` for a notice with fields, and `!reload|` for one without. */
const noticeName = (start: string): string => start.replace(/\|.$/, '');
