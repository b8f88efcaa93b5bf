import { ClientMachine } from '../../src/client/client-machine.ts';
import type { ClientEffect, ClientInput, ClientMachineOptions } from '../../src/client/client-types.ts';
import type { SavedState } from '../../src/client/saved-state.ts';
import type { PushedMessage } from '../../src/client/server-line.ts';
import type { HarnessNode, PipeHarness, SimulatedConnection } from '../transport/pipe/pipe-harness.ts';
import { clientOptions, threeNodes } from './driven-client.ts';

/** What a client needs of a connection. */
export interface Link extends Partial<
  Pick<SimulatedConnection, 'isClosed' | 'stopReading' | 'resumeReading'>
> {
  sendRaw(text: string): void;
  readRaw(): string;
  drop(): void;
}

/** Runs a `ClientMachine` as a device on the two nodes of a `PipeHarness`. Only the test moves bytes. */
export class HarnessDevice {
  /** The texts that the user has handled, in order. */
  readonly handled: string[] = [];
  /** The lines that it has sent, without their numbers. */
  readonly sent: string[] = [];
  /** The lines of all replies. */
  readonly replyLines: string[] = [];
  readonly notices: string[] = [];
  /** The ranges of IDs that the nodes have announced to skip. */
  readonly gaps: { readonly after: number; readonly upTo: number }[] = [];
  saved: SavedState | null = null;
  nowMs = 0;
  /** While this is set, nothing that it writes reaches a node. */
  isMuted = false;
  #chat: PipeHarness;
  readonly #options: ClientMachineOptions;
  #machine!: ClientMachine;
  #link: { readonly attempt: number; readonly connection: Link } | null = null;
  #unread: PushedMessage[] = [];
  #requests = 0;
  /** Opens its next connections. */
  connect = (node: HarnessNode): Link => node.connectRaw();

  constructor(chat: PipeHarness, options: Partial<ClientMachineOptions> = {}) {
    this.#chat = chat;
    this.#options = { ...clientOptions(), nodes: threeNodes.slice(0, 2), as: 'device', ...options };
    this.restart();
  }

  /** The IDs that it remembers in order not to show their lines again. */
  get remembered(): readonly number[] {
    return this.#machine.savedState().shown;
  }

  get acknowledgements(): number {
    return this.sent.filter((line) => line.startsWith('6|')).length;
  }

  /** Sends commands, and waits for their replies. */
  run(...lines: readonly string[]): void {
    for (const line of lines)
      this.#handle({ kind: 'command', requestId: this.#requests++, line, deadlineMs: null });
    this.exchange();
  }

  /** Lets the nodes work, and receives their output, until there is none. */
  exchange(): void {
    while (this.receive());
  }

  /** Lets the nodes work, and receives their output once. Returns whether there was any. */
  receive(): boolean {
    this.#chat.settle();
    if (this.#link === null) return false;

    const { attempt, connection } = this.#link;
    const text = connection.readRaw();
    for (const [, after, upTo] of text.matchAll(/^!gap\|(\d+)\|(\d+)/gm))
      this.gaps.push({ after: Number(after), upTo: Number(upTo) });
    if (text !== '') this.#handle({ kind: 'bytes', attempt, bytes: new TextEncoder().encode(text) });
    if (connection.isClosed === true && this.#link?.attempt === attempt) this.cut();
    return text !== '';
  }

  /** Advances the client's clock, and fires its timers on the way. */
  pass(ms: number): void {
    const endMs = this.nowMs + ms;
    while (this.nowMs < endMs) {
      this.exchange();
      this.nowMs = Math.min(endMs, this.#machine.wakeAtMs() ?? endMs);
      this.#handle({ kind: 'tick' });
    }
    this.exchange();
  }

  /** With `acknowledge: 'when-read'`, handles this many of the messages that have arrived. */
  read(count = Infinity): void {
    for (const { id, text } of this.#unread.splice(0, count)) {
      this.handled.push(text);
      this.#handle({ kind: 'read', id });
    }
  }

  /** Keeps the node's output buffer for this connection from draining, until `resume`. */
  stall(): void {
    this.#link?.connection.stopReading?.();
  }

  resume(): void {
    this.#link?.connection.resumeReading?.();
  }

  /** Breaks the connection, after which the client tries the other node. */
  cut(): void {
    const attempt = this.#link?.attempt;
    this.#drop();
    if (attempt !== undefined) this.#handle({ kind: 'disconnected', attempt, why: 'connection reset' });
  }

  /** Replaces the chat with another one at the same addresses. */
  moveTo(chat: PipeHarness): void {
    this.#chat = chat;
    this.cut();
    this.pass(this.#options.backoffMaxMs);
  }

  /** Ends the client without a goodbye, and starts it from its saved state. */
  restart(): void {
    this.#drop();
    this.#unread = [];
    this.#machine = new ClientMachine({ ...this.#options, saved: this.saved });
    this.#handle({ kind: 'start' });
  }

  #drop(): void {
    this.#link?.connection.drop();
    this.#link = null;
  }

  #handle(input: ClientInput): void {
    const effects = this.#machine.handle(input, this.nowMs);
    for (const effect of effects) this.#carryOut(effect);
    for (const effect of effects)
      if (effect.kind === 'connect') this.#handle({ kind: 'connected', attempt: effect.attempt });
  }

  #carryOut(effect: ClientEffect): void {
    if (effect.kind === 'save') this.saved = this.#machine.savedState();
    if (effect.kind === 'disconnect') this.#drop();
    if (effect.kind === 'connect') {
      const node = effect.node.id === 'n1' ? this.#chat.n1 : this.#chat.n2;
      this.#link = { attempt: effect.attempt, connection: this.connect(node) };
    }
    if (effect.kind === 'write') {
      this.sent.push(
        ...effect.text
          .trimEnd()
          .split('\n')
          .map((line) => line.replace(/^#\d+\|/, '')),
      );
      if (!this.isMuted) this.#link?.connection.sendRaw(effect.text);
    }

    if (effect.kind !== 'event') return;
    const { event } = effect;
    if (event.kind === 'reply') this.replyLines.push(...event.reply.lines, event.reply.text);
    if (event.kind === 'notice') this.notices.push(event.name);
    if (event.kind === 'withdrawn') this.#unread = this.#unread.filter(({ id }) => !event.ids.includes(id));
    if (event.kind !== 'message') return;
    if (this.#options.acknowledge === 'when-read') this.#unread.push(event.message);
    else this.handled.push(event.message.text);
  }
}
