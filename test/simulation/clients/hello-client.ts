import type {
  ClientEffect,
  ClientEvent,
  ClientInput,
  ClientReply,
} from '../../../src/client/client-types.ts';
import { ClientMachine } from '../../../src/client/client-machine.ts';
import type { SavedState } from '../../../src/client/saved-state.ts';
import { isConversationLine } from '../../../src/client/server-line.ts';
import { clientKeyOf, hookKeyOf } from '../../../src/transport/pipe/secret-hashes.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';
import type { Answer, Invocation } from '../oracle/client-oracle.ts';
import type { GuestChecks } from '../oracle/guest-checks.ts';
import type { SentHello } from '../oracle/hello-oracle.ts';
import type { Stream } from '../world/dice.ts';
import { MS } from '../world/settings.ts';
import type { ClientSocket } from '../world/sockets.ts';
import type { World } from '../world/world.ts';
import { abandoningLines } from './abandoning-workload.ts';
import { administrationLine } from './administration-workload.ts';
import { GUEST_ACCOUNT, GUEST_ROOMS, firstGuestLines, guestLine, lineAboutGuest } from './guest-workload.ts';
import { timerLine } from './timer-workload.ts';
import { floodLine, floodPost } from './webhook-flood.ts';
import { richPost, WebhookSender, webhookLine } from './webhook-workload.ts';
import {
  certainAccount,
  additionLine,
  certainLine,
  deviceAccount,
  deviceLine,
  messageLine,
  HOOK_CODES,
  invitedLine,
  joiningLine,
  loginLine,
  signOutLine,
  importedRoomLine,
  moderationLine,
  retentionLine,
  passwordLine,
  personalLine,
  fileOrThreadLine,
  wildLine,
  WILD_ACCOUNTS,
} from './workload.ts';

const MAX_UNANSWERED = 6;
const GUIDED_THINK_MS = 30;

type ClientKind = 'certain' | 'wild' | 'device' | 'guest';

/**
 * A simulated program that uses the real client state machine. It numbers its commands, saves its state,
 * crashes and restarts, and must never see a message twice.
 * A `certain` client stays logged in to its own account, so all its messages can be tracked. A `wild` client
 * uses any shared account. A `device` also uses rooms. A `guest` is a device that signs up with an
 * invitation.
 */
export class HelloClient {
  readonly who: string;
  readonly kind: ClientKind;
  /** When the last delay ends that a node has imposed for wrong passwords. */
  delayedUntilUs = 0;
  readonly #world: World;
  readonly #number: number;
  readonly #webhookSender = new WebhookSender();
  readonly #stream: Stream;
  readonly #importStream: Stream;
  readonly #personalStream: Stream;
  #machine: ClientMachine | null = null;
  /** The ID in the last `hello`, to which replies belong. An expired client has a new ID by then. */
  #greetedAs: string | null = null;
  #saved: SavedState | null = null;
  #socket: { readonly attempt: number; readonly socket: ClientSocket } | null = null;
  /** The unanswered `hello` of the current connection, and what has arrived there since it was sent. */
  #hello: { readonly sent: SentHello; received: string } | null = null;
  #node = '';
  readonly #inputs: ClientInput[] = [];
  readonly #pendingById = new Map<number, Invocation>();
  readonly #pendingByLine = new Map<string, Invocation>();
  #abandoningLines: Iterator<string, never> | null = null;
  #lastRequestId = 0;
  #startCount = 0;
  #wakeAtMs = Infinity;
  readonly #ids: string[] = [];
  /** IDs of the messages that it sent to rooms and to devices. */
  readonly #own: number[] = [];
  /** IDs of all lines that it received. */
  readonly #seen: number[] = [];

  constructor(world: World, number: number, kind: ClientKind) {
    this.#world = world;
    this.#number = number;
    this.kind = kind;
    this.who = `${kind}-${number}`;
    this.#stream = world.dice.of('client', number);
    this.#importStream = world.dice.of('client', number, 'elsewhere');
    this.#personalStream = world.dice.of('client', number, 'personal');
  }

  get unanswered(): number {
    return this.#machine?.unanswered ?? 0;
  }

  /** Its client ID, if it uses the shared accounts, from which anybody may sign it out. */
  get sharedId(): string | null {
    return this.kind === 'wild' ? (this.#saved?.clientId ?? null) : null;
  }

  get #isLoggedIn(): boolean {
    const client = this.#world.model.clients.get(clientKeyOf(this.#saved?.clientId ?? ''));
    return client !== undefined && client.account !== null;
  }

  /** Whether an operator's purge has logged it out. It does not log in again, so it is owed no messages. */
  get wasPurged(): boolean {
    return this.#ids.some((id) => this.#world.model.purgedClients.has(clientKeyOf(id)));
  }

  /** Whether it is owed the lines of its rooms. A run may end before the guest has signed up. */
  get usesRooms(): boolean {
    return this.kind === 'device' || (this.kind === 'guest' && this.#isLoggedIn);
  }

  get account(): string {
    if (this.kind === 'guest') return GUEST_ACCOUNT;
    return this.kind === 'device' ? deviceAccount(this.#number) : certainAccount(this.#number);
  }

  start(): void {
    if (this.#machine !== null) return;
    this.#startCount += 1;
    const { settings, ids } = this.#world;
    this.#machine = new ClientMachine({
      ...settings.client,
      nodes: ids.map((id) => ({ id, host: id, port: 1 })),
      newClientId: () => this.#newClientId(),
      random: () => this.#stream.next(),
      saved: this.#saved,
      atClose: 'keep',
      ...(this.kind === 'device' || this.kind === 'guest' ? { as: 'device' } : {}),
    });

    // At its first start, the client creates its account (`1`). A device also logs in (`0`), because another
    // device may have created the account.
    const isFirst = this.#saved === null;
    this.#handle({ kind: 'start' });
    if (isFirst && this.kind === 'certain')
      this.#send(`1|${this.account}${this.#number % 2 === 0 ? '' : '|secret'}`, null);
    if (isFirst && this.kind === 'device')
      for (const line of [`1|${this.account}`, `0|${this.account}123`]) this.#send(line, null);
    // An invitation for a guest needs a room.
    if (isFirst && this.kind === 'device' && this.#world.plan.hasGuest === true)
      this.#send(`create|${this.#stream.pick(GUEST_ROOMS)}|${this.#stream.pick(['all', 'invited'])}`, null);
    this.#scheduleNextCommand();
  }

  /** Whether it has received all its lines. It must count as a device even if its first node was lagging. */
  get hasAll(): boolean {
    if (this.#machine?.as !== 'device') return false;
    return this.#world.deviceOracle.hasAll(this.who, clientKeyOf(this.#machine.savedState().clientId));
  }

  /** Crashes the client, and restarts it with its saved state after `downMs`. */
  restart(downMs: number): void {
    if (this.#machine === null) return;
    this.#machine = null;
    this.#socket?.socket.destroy();
    this.#socket = null;
    this.#inputs.length = 0;
    this.#wakeAtMs = Infinity;
    this.#world.record({ kind: 'fault', what: `${this.who} dies` });
    this.#world.in(downMs * MS, () => this.start());
  }

  /** Sends one command, to check that the cluster has recovered. */
  ask(line: string): void {
    this.#send(line, null);
  }

  #scheduleNextCommand(): void {
    const startCount = this.#startCount;
    const { guided, thinkMs } = this.#world.plan;
    const maxMs = this.kind === 'wild' && guided !== undefined ? GUIDED_THINK_MS : thinkMs * 4;
    this.#world.in(this.#stream.skewed(maxMs * MS), () => {
      if (startCount !== this.#startCount || this.#machine === null || !this.#world.isFaultPhase) return;
      if (this.#machine.unanswered < MAX_UNANSWERED) this.#sendRandomCommand();
      this.#scheduleNextCommand();
    });
  }

  /** Posts to a webhook through a random node, as an external program would. */
  #post(): void {
    const { servingHosts, texts } = this.#world;
    if (servingHosts.length === 0) return;

    const { model } = this.#world;
    const key = hookKeyOf(this.#stream.pick(HOOK_CODES));
    const { machine, service } = this.#stream.pick(servingHosts).process!;
    const post = this.#stream.chance(0.9)
      ? richPost(this.#stream, model, texts, machine.files().ticketClusterMs)
      : ({ kind: 'post', key, text: texts.next() } as const);

    // A retry goes to a random node too, and so may follow a failover.
    service.nodeCommands.submit(this.#webhookSender.next(this.#stream, model, texts, post), () => undefined);
  }

  /** Returns false if there is no webhook to flood with, or no node serves. */
  #tryFloodPost(): boolean {
    const { servingHosts, model, texts } = this.#world;
    const post = floodPost(this.#stream, model, texts);
    if (servingHosts.length === 0 || post === null) return false;

    this.#stream.pick(servingHosts).process!.service.nodeCommands.submit(post, () => undefined);
    return true;
  }

  #sendRandomCommand(): void {
    if (this.kind === 'wild' && this.#world.plan.guided !== undefined) return this.#sendGuided();
    if (this.kind === 'guest' && !this.#hasGuest) return this.#signUpAsGuest();
    if (this.kind === 'device' && this.#stream.chance(0.05)) this.#post();

    const special = this.#specialLine();
    if (special !== null) return this.#send(special, null);

    const line = this.#ordinaryLine();
    const deadlineMs = this.#stream.chance(0.1) ? this.#nowMs + this.#stream.between(50, 800) : null;
    this.#send(line, deadlineMs);
  }

  get #hasGuest(): boolean {
    return this.#world.hasReachedFloor && this.#world.model.conversations!.guests.size > 0;
  }

  #signUpAsGuest(): void {
    if (!this.#world.hasReachedFloor || this.unanswered > 0) return;

    const code = this.#world.guestOperator.validCode;
    if (code !== undefined) this.#send(`register|${code}|${this.account}|right`, null);
  }

  /** A request from one of the plan's special workloads, or null if it is the turn of an ordinary one. */
  #specialLine(): string | null {
    const { texts, plan, hasRooms, hasReachedFloor } = this.#world;
    const stream = this.#stream;
    const personal = this.#personalStream;
    if (this.kind === 'certain' || !hasRooms) return null;

    if (this.kind === 'wild') {
      if (plan.departures === true && stream.chance(0.4)) return joiningLine(stream);
      if (!personal.chance(0.2)) return null;
      return personal.chance(0.2) ? invitedLine(personal) : personalLine(personal);
    }

    if (this.kind === 'guest' && stream.chance(0.6)) return guestLine(stream, texts);
    if (this.kind === 'device' && this.#hasGuest && stream.chance(0.1)) return lineAboutGuest(stream, texts);
    if (plan.timers === true && hasReachedFloor && stream.chance(0.8))
      return timerLine(stream, this.#world, this.account);
    if (plan.refuses === true && stream.chance(0.5)) {
      this.#abandoningLines ??= abandoningLines(texts);
      return this.#abandoningLines.next().value;
    }
    if (plan.outside === true && this.#importStream.chance(0.1))
      return importedRoomLine(this.#importStream, texts);
    if (plan.retention === true && stream.chance(0.5)) return retentionLine(stream, texts, this.#own);
    return personal.chance(0.2) ? fileOrThreadLine(personal, texts, this.#own, this.#seen) : null;
  }

  #ordinaryLine(): string {
    const { texts, plan, hasRooms, hasReachedFloor } = this.#world;
    const stream = this.#stream;
    if (this.kind === 'certain') return certainLine(stream, plan.certainClients, texts);

    if (this.kind !== 'wild') {
      if (stream.chance(0.05)) return additionLine(stream);
      if (stream.chance(0.3)) return moderationLine(stream, texts, this.#own, this.#seen);
      if (stream.chance(0.4)) return messageLine(stream, texts, this.#own, this.#seen);
      return deviceLine(stream, plan.certainClients, texts, this.#own);
    }

    // These clients are seldom logged in, and only then can signing out have an effect.
    if (hasRooms && hasReachedFloor && this.#isLoggedIn && stream.chance(0.4))
      return signOutLine(stream, this.#world.clients);

    if (hasRooms && stream.chance(0.2)) return loginLine(stream);
    if (hasRooms && stream.chance(0.3)) return passwordLine(stream);
    return wildLine(stream, plan.certainClients, texts);
  }

  /** Sends a line that is chosen from the model's state. That is current only if no command is pending. */
  #sendGuided(): void {
    if (!this.#world.hasReachedFloor || this.#machine?.unanswered !== 0) return;
    const { model, texts, plan } = this.#world;
    const { guided } = plan;
    // With `retention`, history is small, and webhooks flood it.
    const floods = guided === 'webhooks' && plan.retention === true;
    if (floods && this.#stream.chance(0.6) && this.#tryFloodPost()) return;
    if (guided === 'webhooks' && !floods && this.#stream.chance(0.3)) return this.#post();
    const client = model.clients.get(clientKeyOf(this.#machine.savedState().clientId));
    const usualLine = guided === 'webhooks' ? webhookLine : administrationLine;
    const choose = floods ? floodLine : usualLine;
    this.#send(choose(this.#stream, model, `w${this.#number % WILD_ACCOUNTS}`, client, texts), null);
  }

  #send(line: string, deadlineMs: number | null): void {
    const invocation = this.#world.clientOracle.onRequest(this.who, line);
    this.#lastRequestId += 1;
    this.#pendingById.set(this.#lastRequestId, invocation);
    this.#pendingByLine.set(line, invocation);
    this.#world.record({ kind: 'asks', who: this.who, line });
    this.#handle({ kind: 'command', requestId: this.#lastRequestId, line, deadlineMs });
  }

  get #guestChecks(): GuestChecks {
    return this.#world.checker.reference.guests;
  }

  get #nowMs(): number {
    return Math.floor(this.#world.nowUs / MS);
  }

  #newClientId(): string {
    const stream = this.#world.dice.of('client-id', this.#number, this.#ids.length + 1);
    const id = Buffer.from(stream.bytes(24)).toString('base64url');
    this.#ids.push(id);
    return id;
  }

  /** Queues the input. An input caused by an effect is handled after all effects of the previous input. */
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
    const startCount = this.#startCount;
    this.#world.at(Math.ceil(atMs) * MS, () => {
      if (startCount !== this.#startCount || this.#wakeAtMs !== atMs) return;
      this.#wakeAtMs = Infinity;
      this.#handle({ kind: 'tick' });
    });
  }

  #carryOut(effect: ClientEffect, machine: ClientMachine): void {
    switch (effect.kind) {
      case 'event':
        this.#onEvent(effect.event, machine);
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
        if (this.#socket?.attempt !== effect.attempt) return;
        this.#watchForHello(effect.text);
        this.#socket.socket.write(effect.text);
        return;
      default:
        effect satisfies never;
    }
  }

  #connect(attempt: number, node: string): void {
    const socket = this.#world.sockets.connect(this.#number, nodeId(node), 'lines', {
      connected: () => this.#handle({ kind: 'connected', attempt }),
      bytes: (bytes) => {
        if (this.#socket?.attempt === attempt) this.#watchForHelloReply(bytes);
        this.#handle({ kind: 'bytes', attempt, bytes });
      },
      closed: (why) => this.#handle({ kind: 'disconnected', attempt, why }),
    });
    this.#socket = { attempt, socket };
    this.#node = node;
    this.#hello = null;
  }

  #watchForHello(text: string): void {
    const [, clientId, floor] = /^hello\|([^|]+)\|(\d+)/.exec(text) ?? [];
    if (clientId === undefined) return;

    this.#greetedAs = clientId;
    const hello = { who: this.who, node: this.#node, key: clientKeyOf(clientId), floor: Number(floor) };
    this.#hello = { sent: this.#world.helloOracle.onSent(hello), received: '' };
  }

  #watchForHelloReply(bytes: Uint8Array): void {
    const hello = this.#hello;
    if (hello === null) return;

    hello.received += Buffer.from(bytes).toString('latin1');
    const [, code] = /^!hello\|([a-z-]+)\|/m.exec(hello.received) ?? [];
    if (code !== undefined) this.#hello = null;
    if (code === 'ok') this.#world.helloOracle.onSuccess(hello.sent);
  }

  #onEvent(event: ClientEvent, machine: ClientMachine): void {
    switch (event.kind) {
      case 'reply':
        this.#replied(event.reply, machine);
        return;
      case 'message': {
        const key = clientKeyOf(machine.savedState().clientId);
        const { id, text } = event.message;
        this.#world.record({ kind: 'is-told', who: this.who, line: `@${id} ${text}` });
        if (isConversationLine(event.message)) {
          const { from, conversation, kind } = event.message;
          if (from === this.account && /^[#d]/.test(conversation) && kind === 'text') this.#own.push(id);
          this.#seen.push(id);
          if (this.kind === 'guest') this.#guestChecks.counts.guestLines += 1;
          this.#world.deviceOracle.shown(this.who, key, event.message);
          return;
        }
        const strictness = this.kind === 'certain' ? 'strict' : 'loose';
        this.#world.shownOracle.shown(this.who, key, event.message, strictness);
        return;
      }
      case 'refused':
        this.#pendingById.delete(event.ticket);
        return;
      case 'status':
        if (event.status.kind === 'held' || event.status.kind === 'connecting') this.#allowReordering();
        if (event.status.kind === 'held') this.#noteDelay(event.status.text);
        return;
      case 'notice': {
        const key = clientKeyOf(machine.savedState().clientId);
        if (this.kind === 'guest') this.#guestChecks.onNotice(this.who, event.name, event.text);
        if (event.name === 'gap')
          this.#world.deviceOracle.onGapNotice(key, Number(event.text.split('|').at(-1)));
        return;
      }
      case 'expired':
      case 'withdrawn':
        return;
      default:
        event satisfies never;
    }
  }

  #noteDelay(refusal: string): void {
    const seconds = /too many wrong passwords.* (\d+) s$/.exec(refusal)?.[1];
    if (seconds !== undefined) this.delayedUntilUs = this.#world.nowUs + Number(seconds) * 1_000 * MS;
  }

  /**
   * Called when a command must be resent, after a temporary refusal or a broken connection. Later commands
   * may already have run, so the pending messages may arrive out of order.
   */
  #allowReordering(): void {
    const { maxInFlight, pipelining } = this.#world.settings.client;
    if (maxInFlight === 1 || pipelining === 'queries') return;
    for (const { line } of this.#pendingById.values()) {
      const text = /^3\|[^|]*\|(.*)$/.exec(line)?.[1];
      if (text !== undefined) this.#world.shownOracle.mayBeOvertaken(text);
    }
  }

  #onGuestSuccess(invocation: Invocation, lines: readonly string[], text: string): void {
    this.#guestChecks.onReply(invocation, lines, text);
    if (invocation.line.startsWith('register|'))
      for (const line of firstGuestLines(this.#world.texts)) this.#send(line, null);
  }

  #replied({ ticket, number, line, code, lines, text }: ClientReply, machine: ClientMachine): void {
    this.#world.record({ kind: 'is-told', who: this.who, line: `${line} => ${code} ${text}` });
    const known = ticket === null ? this.#pendingByLine.get(line) : this.#pendingById.get(ticket);
    if (ticket !== null) this.#pendingById.delete(ticket);
    // After a restart a reply has no request ID. If its line was sent more than once, it cannot be matched.
    const isUnique = ticket !== null || line.startsWith('3|');
    const invocation = isUnique && known !== undefined ? known : { who: this.who, line, floor: 0 };
    const key = clientKeyOf(this.#greetedAs ?? machine.savedState().clientId);
    const executed =
      number === null ? undefined : this.#world.checker.reference.byNumber.get(`${key}#${number}`);

    if (this.kind === 'guest' && code === 'ok') this.#onGuestSuccess(invocation, lines, text);
    if (this.kind === 'guest' && line.startsWith('2')) return;

    // Queries are not in the log. Of a member's, only `history` and `search` are checked.
    if (
      /^(history|search|chats|rooms|members|who|blocked|show|reactions|pins|outsiders|people)\b/.test(line)
    ) {
      if (code === 'ok' && /^(history|search)/.test(line))
        this.#world.deviceOracle.onQueryReply(this.who, key, line, lines);
      return;
    }

    // Of the reply to a sent message, only the last line is compared with the model.
    const answer: Answer = {
      code,
      lines: /^(3|reply|comment|answer|files?)\|/.test(line) ? [text] : [...lines, text],
    };
    this.#world.clientOracle.onReply(invocation, answer, executed);
  }
}
