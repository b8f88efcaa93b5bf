import type {
  ClientEffect,
  ClientEvent,
  ClientInput,
  ClientReply,
} from '../../../src/client/client-types.ts';
import { ClientMachine } from '../../../src/client/client-machine.ts';
import type { SavedState } from '../../../src/client/saved-state.ts';
import { isConversationLine } from '../../../src/client/server-line.ts';
import { clientKeyOf, hookKeyOf } from '../../../src/transport/pipe/client-identity.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';
import type { Answer, Invocation } from '../oracle/client-oracle.ts';
import type { Stream } from '../world/dice.ts';
import { MS } from '../world/settings.ts';
import type { ClientSocket } from '../world/sockets.ts';
import type { World } from '../world/world.ts';
import {
  certainAccount,
  certainLine,
  deviceAccount,
  deviceLine,
  everydayLine,
  HOOK_CODES,
  invitedLine,
  loginLine,
  movedLine,
  orderLine,
  peopleLine,
  personalLine,
  version6Line,
  wildLine,
} from './workload.ts';

const MAX_UNANSWERED = 6;
const LOOKS_EVERY_MS = 10;

/** A program that uses the real client: it numbers its commands, saves its state, dies and comes back, and must never see anything twice. */
export class HelloClient {
  readonly who: string;
  readonly kind: 'certain' | 'wild' | 'device';
  readonly #world: World;
  readonly #number: number;
  readonly #stream: Stream;
  readonly #elsewhere: Stream;
  readonly #version6: Stream;
  #machine: ClientMachine | null = null;
  #saved: SavedState | null = null;
  #socket: { readonly attempt: number; readonly socket: ClientSocket } | null = null;
  readonly #inputs: ClientInput[] = [];
  readonly #asked = new Map<number, Invocation>();
  readonly #askedByLine = new Map<string, Invocation>();
  #tickets = 0;
  #lives = 0;
  #wakeAtMs = Infinity;
  #ids = 0;
  /** What it has said in rooms, and to devices. */
  readonly #own: number[] = [];
  /** Every line that it was shown. */
  readonly #seen: number[] = [];

  constructor(world: World, number: number, kind: 'certain' | 'wild' | 'device') {
    this.#world = world;
    this.#number = number;
    this.kind = kind;
    this.who = `${kind}-${number}`;
    this.#stream = world.dice.of('client', number);
    this.#elsewhere = world.dice.of('client', number, 'elsewhere');
    this.#version6 = world.dice.of('client', number, 'version-6');
  }

  get unanswered(): number {
    return this.#machine?.unanswered ?? 0;
  }

  get account(): string {
    return this.kind === 'device' ? deviceAccount(this.#number) : certainAccount(this.#number);
  }

  start(): void {
    if (this.#machine !== null) return;
    if (this.kind === 'device' && !this.#world.knowsDevices) {
      // To a cluster that knows no devices it would say hello as another program, for good.
      this.#world.in(LOOKS_EVERY_MS * MS, () => this.start());
      return;
    }
    this.#lives += 1;
    const { settings, ids } = this.#world;
    this.#machine = new ClientMachine({
      ...settings.client,
      nodes: ids.map((id) => ({ id, host: id, port: 1 })),
      newClientId: () => this.#newClientId(),
      random: () => this.#stream.next(),
      saved: this.#saved,
      atClose: 'keep',
      ...(this.kind === 'device' ? { as: 'device' } : {}),
    });
    const isFirst = this.#saved === null;
    this.#handle({ kind: 'start' });
    if (isFirst && this.kind === 'certain')
      this.#ask(`1|${this.account}${this.#number % 2 === 0 ? '' : '|secret'}`, null);
    if (isFirst && this.kind === 'device')
      for (const line of [`1|${this.account}`, `0|${this.account}123`]) this.#ask(line, null);
    this.#think();
  }

  /** Whether it has been shown everything. It is a device, even if the node that it met first was behind. */
  get hasAll(): boolean {
    if (this.#machine?.as !== 'device') return false;
    return this.#world.deviceOracle.hasAll(this.who, clientKeyOf(this.#machine.savedState().clientId));
  }

  /** The program dies, and comes back with what it had saved. */
  restart(downMs: number): void {
    if (this.#machine === null) return;
    this.#machine = null;
    this.#socket?.socket.destroy();
    this.#socket = null;
    this.#inputs.length = 0;
    this.#wakeAtMs = Infinity;
    this.#world.tell({ kind: 'fault', what: `${this.who} dies` });
    this.#world.in(downMs * MS, () => this.start());
  }

  /** One more command, to see that all is well. */
  ask(line: string): void {
    this.#ask(line, null);
  }

  #think(): void {
    const life = this.#lives;
    this.#world.in(this.#stream.skewed(this.#world.plan.thinkMs * 4 * MS), () => {
      if (life !== this.#lives || this.#machine === null || !this.#world.isStormy) return;
      if (this.#machine.unanswered < MAX_UNANSWERED) this.#askSomething();
      this.#think();
    });
  }

  /** A program outside posts at a webhook, through any node. */
  #post(): void {
    const { hosts, texts } = this.#world;
    const key = hookKeyOf(this.#stream.pick(HOOK_CODES));
    const service = this.#stream.pick(hosts).process?.service;
    service?.nodeCommands.submit({ kind: 'post', key, text: texts.next() }, () => undefined);
  }

  #askSomething(): void {
    const { texts, plan } = this.#world;
    if (this.kind === 'device' && this.#world.knowsMargins && this.#stream.chance(0.05)) this.#post();
    const certain = plan.certainClients;
    if (
      this.kind === 'device' &&
      plan.outside === true &&
      this.#world.knowsOrder &&
      this.#elsewhere.chance(0.1)
    )
      return this.#ask(movedLine(this.#elsewhere, texts), null);
    if (this.kind !== 'certain' && this.#world.knowsVersion6 && this.#version6.chance(0.2))
      return this.#ask(this.#version6Line(), null);
    const line =
      this.kind === 'device'
        ? this.#world.knowsOrder && this.#stream.chance(0.3)
          ? orderLine(this.#stream, texts, this.#own, this.#seen)
          : this.#world.knowsMargins && this.#stream.chance(0.4)
            ? everydayLine(this.#stream, texts, this.#own, this.#seen)
            : deviceLine(this.#stream, certain, texts, this.#own)
        : this.kind === 'certain'
          ? certainLine(this.#stream, certain, texts)
          : this.#world.knowsOrder && this.#stream.chance(0.2)
            ? loginLine(this.#stream)
            : this.#world.knowsPeople && this.#stream.chance(0.3)
              ? peopleLine(this.#stream)
              : wildLine(this.#stream, certain, texts);
    this.#ask(line, this.#stream.chance(0.1) ? this.#nowMs + this.#stream.between(50, 800) : null);
  }

  #version6Line(): string {
    const stream = this.#version6;
    if (this.kind === 'device') return version6Line(stream, this.#world.texts, this.#own, this.#seen);
    return stream.chance(0.2) ? invitedLine(stream) : personalLine(stream);
  }

  #ask(line: string, deadlineMs: number | null): void {
    const invocation = this.#world.clientOracle.asked(this.who, line);
    this.#tickets += 1;
    this.#asked.set(this.#tickets, invocation);
    this.#askedByLine.set(line, invocation);
    this.#world.tell({ kind: 'asks', who: this.who, line });
    this.#handle({ kind: 'command', ticket: this.#tickets, line, deadlineMs });
  }

  get #nowMs(): number {
    return Math.floor(this.#world.nowUs / MS);
  }

  #newClientId(): string {
    this.#ids += 1;
    const stream = this.#world.dice.of('client-id', this.#number, this.#ids);
    return Buffer.from(stream.bytes(24)).toString('base64url');
  }

  /** An input that an effect leads to is handled after all effects of the input before it. */
  #handle(input: ClientInput): void {
    if (this.#machine === null) return;
    this.#inputs.push(input);
    if (this.#inputs.length > 1) return;
    for (let next = this.#inputs[0]; next !== undefined; next = this.#inputs[0]) {
      for (const effect of this.#machine.handle(next, this.#nowMs)) this.#carryOut(effect, this.#machine);
      this.#inputs.shift();
    }
    this.#setTimer(this.#machine);
  }

  #setTimer(machine: ClientMachine): void {
    const atMs = machine.wakeAtMs() ?? Infinity;
    if (atMs === this.#wakeAtMs) return;
    this.#wakeAtMs = atMs;
    if (atMs === Infinity) return;
    const life = this.#lives;
    this.#world.at(Math.ceil(atMs) * MS, () => {
      if (life !== this.#lives || this.#wakeAtMs !== atMs) return;
      this.#wakeAtMs = Infinity;
      this.#handle({ kind: 'tick' });
    });
  }

  #carryOut(effect: ClientEffect, machine: ClientMachine): void {
    switch (effect.kind) {
      case 'event':
        this.#hear(effect.event, machine);
        return;
      case 'save':
        this.#saved = machine.savedState();
        return;
      case 'connect':
        this.#connect(effect.attempt, effect.node.id);
        return;
      case 'disconnect':
        if (this.#socket?.attempt !== effect.attempt) return;
        this.#socket.socket.destroy();
        this.#socket = null;
        return;
      case 'write':
        if (this.#socket?.attempt === effect.attempt) this.#socket.socket.write(effect.text);
        return;
      default:
        effect satisfies never;
    }
  }

  #connect(attempt: number, node: string): void {
    const socket = this.#world.sockets.connect(this.#number, nodeId(node), 'lines', {
      connected: () => this.#handle({ kind: 'connected', attempt }),
      bytes: (bytes) => this.#handle({ kind: 'bytes', attempt, bytes }),
      closed: (why) => this.#handle({ kind: 'disconnected', attempt, why }),
    });
    this.#socket = { attempt, socket };
  }

  #hear(event: ClientEvent, machine: ClientMachine): void {
    switch (event.kind) {
      case 'reply':
        this.#replied(event.reply, machine);
        return;
      case 'message': {
        const key = clientKeyOf(machine.savedState().clientId);
        const { id, text } = event.message;
        this.#world.tell({ kind: 'is-told', who: this.who, line: `@${id} ${text}` });
        if (isConversationLine(event.message)) {
          const { from, conversation, kind } = event.message;
          if (from === this.account && /^[#d]/.test(conversation) && kind === 'text') this.#own.push(id);
          this.#seen.push(id);
          this.#world.deviceOracle.shown(this.who, key, event.message);
          return;
        }
        const strictness = this.kind === 'certain' ? 'strict' : 'loose';
        this.#world.shownOracle.shown(this.who, key, event.message, strictness);
        return;
      }
      case 'refused':
        this.#asked.delete(event.ticket);
        return;
      case 'status':
        if (event.status.kind === 'held' || event.status.kind === 'connecting') this.#heldBack();
        return;
      case 'notice': {
        const key = clientKeyOf(machine.savedState().clientId);
        if (event.name === 'gap')
          this.#world.deviceOracle.toldOfGap(key, Number(event.text.split('|').at(-1)));
        return;
      }
      case 'expired':
      case 'withdrawn':
        return;
      default:
        event satisfies never;
    }
  }

  /**
   * A command must be sent again: it was refused for now, or its connection broke before anybody could tell. Those behind it may
   * have been carried out: what was asked before them may come after.
   */
  #heldBack(): void {
    if (this.#world.settings.client.maxInFlight === 1) return;
    for (const { line } of this.#asked.values()) {
      const text = /^3\|[^|]*\|(.*)$/.exec(line)?.[1];
      if (text !== undefined) this.#world.shownOracle.mayBeOvertaken(text);
    }
  }

  #replied({ ticket, number, line, code, lines, text }: ClientReply, machine: ClientMachine): void {
    this.#world.tell({ kind: 'is-told', who: this.who, line: `${line} => ${code} ${text}` });
    const known = ticket === null ? this.#askedByLine.get(line) : this.#asked.get(ticket);
    if (ticket !== null) this.#asked.delete(ticket);
    // A reply for an earlier life to a line that was asked more than once: which one, nobody knows.
    const isUnique = ticket !== null || line.startsWith('3|');
    const invocation = isUnique && known !== undefined ? known : { who: this.who, line, floor: 0 };
    const key = clientKeyOf(machine.savedState().clientId);
    const executed =
      number === null ? undefined : this.#world.checker.reference.byNumber.get(`${key}#${number}`);
    if (
      /^(history|search|chats|rooms|members|who|blocked|show|reactions|pins|outsiders|people)\b/.test(line)
    ) {
      if (code === 'ok' && /^(history|search)/.test(line))
        this.#world.deviceOracle.told(this.who, key, line, lines);
      return;
    }
    const answer: Answer = {
      code,
      lines: /^(3|reply|comment|answer|files?)\|/.test(line) ? [text] : [...lines, text],
    };
    this.#world.clientOracle.told(invocation, answer, executed);
  }
}
