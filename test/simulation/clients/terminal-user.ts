import { plainText } from '../../../src/chat/bytes/byte-writer.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { Invocation } from '../oracle/client-oracle.ts';
import type { Executed } from '../oracle/reference-log.ts';
import type { Stream } from '../world/dice.ts';
import { MS } from '../world/settings.ts';
import type { ClientSocket } from '../world/sockets.ts';
import type { World } from '../world/world.ts';
import { loginLine, signOutLine, passwordLine, wildLine } from './workload.ts';

type Command = Extract<Executed, { kind: 'command' }>;

interface PendingCommand {
  readonly invocation: Invocation;
  readonly line: string;
  readonly lines: string[];
}

const TIMEOUT_MS = 1_500;
/** A pushed message, such as `w1: m17`. */
const PUSH = /^[A-Za-z0-9_.-]+: m\d+$/;
const NOTICE = /^You have been logged out: /;
const UNAVAILABLE = 'The service is unavailable, nothing was done';
const UNKNOWN = 'The service is unavailable, the command may still be carried out';

/**
 * A simulated user at a terminal. It uses part 1 of the protocol, with or without tags, sends one command at
 * a time, and disconnects after a timeout.
 */
export class TerminalUser {
  readonly who: string;
  readonly #world: World;
  readonly #number: number;
  readonly #stream: Stream;
  #socket: ClientSocket | null = null;
  /** Numbers its connections, so that callbacks of an earlier one are ignored. */
  #visits = 0;
  #tagged = false;
  #commandsLeft = 0;
  #text = '';
  #greeted = false;
  #pending: PendingCommand | null = null;
  /** How many of this connection's executed commands have been matched to replies. */
  #matchedCount = 0;

  constructor(world: World, number: number) {
    this.#world = world;
    this.#number = number;
    this.who = `person-${number}`;
    this.#stream = world.dice.of('person', number);
  }

  start(): void {
    this.#connectLater();
  }

  get isWaiting(): boolean {
    return this.#pending !== null;
  }

  #connectLater(): void {
    this.#visits += 1;
    const visit = this.#visits;
    this.#world.in(this.#stream.skewed(200 * MS), () => {
      if (visit === this.#visits && this.#world.isFaultPhase) this.#connect();
    });
  }

  #connect(): void {
    const visit = this.#visits;
    const ifSameVisit = (act: () => void) => () => {
      if (visit === this.#visits) act();
    };
    this.#tagged = this.#stream.chance(0.5);
    this.#commandsLeft = this.#stream.between(1, 12);
    this.#text = '';
    this.#greeted = false;
    this.#pending = null;
    this.#matchedCount = 0;
    this.#socket = this.#world.sockets.connect(this.#number, this.#stream.pick(this.#world.ids), 'guess', {
      connected: ifSameVisit(() => this.#scheduleNextCommand()),
      bytes: (bytes) => {
        if (visit === this.#visits) this.#read(new TextDecoder().decode(bytes));
      },
      closed: ifSameVisit(() => this.#disconnect('destroy')),
    });
    this.#world.in(
      TIMEOUT_MS * 4 * MS,
      ifSameVisit(() => this.#disconnect('destroy')),
    );
  }

  #disconnect(how: 'destroy' | 'end'): void {
    if (how === 'end') this.#socket?.end();
    else this.#socket?.destroy();
    this.#socket = null;
    this.#pending = null;
    this.#connectLater();
  }

  #scheduleNextCommand(): void {
    const visit = this.#visits;
    this.#world.in(this.#stream.skewed(this.#world.plan.thinkMs * 3 * MS), () => {
      if (visit === this.#visits) this.#sendOrDisconnect();
    });
  }

  #randomLine(): string {
    const world = this.#world;
    const stream = this.#stream;
    if (world.hasRooms && stream.chance(0.1)) return signOutLine(stream, world.clients);
    if (world.hasRooms && stream.chance(0.2)) return loginLine(stream);
    if (world.hasRooms && stream.chance(0.3)) return passwordLine(stream);
    return wildLine(stream, world.plan.certainClients, world.texts);
  }

  #sendOrDisconnect(): void {
    this.#commandsLeft -= 1;
    if (this.#commandsLeft < 0 || !this.#world.isFaultPhase) {
      if (this.#stream.chance(0.3)) this.#socket?.write('bye\n');
      this.#disconnect(this.#stream.chance(0.5) ? 'end' : 'destroy');
      return;
    }

    const line = this.#randomLine();
    const open = { invocation: this.#world.clientOracle.onRequest(this.who, line), line, lines: [] };
    this.#pending = open;
    this.#world.record({ kind: 'asks', who: this.who, line });
    this.#socket?.write(this.#tagged ? `#t|${line}\n` : `${line}\n`);

    this.#world.in(TIMEOUT_MS * MS, () => {
      if (this.#pending === open) this.#disconnect('destroy');
    });
  }

  #read(text: string): void {
    const visit = this.#visits;
    this.#text += text;
    const lines = this.#text.split('\n');
    this.#text = lines.pop() ?? '';
    for (const line of lines) {
      if (visit !== this.#visits) return;
      this.#readLine(line);
    }
  }

  #readLine(line: string): void {
    if (!this.#greeted) {
      this.#greeted = true;
      return;
    }
    if (PUSH.test(line) || NOTICE.test(line)) return;
    const open = this.#pending;
    if (open === null) return;
    if (!this.#tagged) return this.#untagged(open, line);

    // A tagged line is `#t|code|text`, and the code `+` means that more lines follow. In the reply to a sent
    // message (`3`), such a line is not compared with the model.
    const [, code = '', text = ''] = /^#t\|(\+|[a-z-]+)\|(.*)$/.exec(line) ?? [];
    const isFacts = code === '+' && open.line.startsWith('3|');
    if (!isFacts) open.lines.push(text);
    if (code !== '+') this.#answered(open, code);
  }

  /**
   * Without tags, only the text shows where a reply ends. For a mailbox, the model gives the number of lines.
   */
  #untagged(open: PendingCommand, line: string): void {
    open.lines.push(line);
    if (line.startsWith(UNAVAILABLE)) return this.#answered(open, 'unavailable');
    if (line.startsWith(UNKNOWN)) return this.#answered(open, 'unknown');
    if (line.startsWith('Please give a valid input')) return this.#answered(open, 'invalid');
    const executed = this.#executed(open.line, 'look');
    const wanted = executed?.result.kind === 'collected' ? 1 + executed.result.messages.ids.length : 1;
    if (open.lines.length >= wanted) this.#answered(open, null);
  }

  /** `code` is null on a connection without tags. */
  #answered(open: PendingCommand, code: string | null): void {
    this.#pending = null;
    this.#world.record({ kind: 'is-told', who: this.who, line: `${open.line} => ${open.lines.join(' / ')}` });
    const isNotDone = code === 'unavailable' || code === 'busy';
    const isLocal = code === 'unknown' || open.line.startsWith('2');
    const executed = isLocal ? undefined : this.#executed(open.line, isNotDone ? 'look' : 'take');
    const told = { code: code ?? 'unsaid', lines: open.lines };
    this.#world.clientOracle.onReply(open.invocation, told, executed);
    // A command in doubt may still run, so later replies on this connection could not be matched.
    if (code === 'unknown') this.#disconnect('destroy');
    else this.#scheduleNextCommand();
  }

  /** The next executed command of this connection that matches the line. `take` also consumes it. */
  #executed(line: string, how: 'look' | 'take'): Command | undefined {
    const served = this.#socket?.served ?? null;
    if (served === null) return undefined;
    const { byConnection } = this.#world.checker.reference;
    const node = served.process.node.greetingFor(this.#world.ids[0]!).from;
    const all = served.process.incarnations.flatMap(
      (incarnation) => byConnection.get(`${node}/${incarnation}/${served.number}`) ?? [],
    );
    for (let index = this.#matchedCount; index < all.length; index += 1) {
      const command = all[index]!;
      if (command.result.kind === 'check-again' || !matchesLine(line, command.command?.body)) continue;
      if (how === 'take') this.#matchedCount = index + 1;
      return command;
    }
    return undefined;
  }
}

/** Whether this command of the log can be the one that the request line caused. */
function matchesLine(line: string, body: CommandBody | undefined): boolean {
  const [operation, first = '', second = ''] = line.split('|');
  switch (body?.kind) {
    case 'create':
      return operation === '1' && body.name === first;
    case 'login':
    case 'choose-password':
      return operation === '0' && body.id === first;
    case 'change-password':
      return operation === 'password';
    case 'make-pass':
      return operation === 'pass';
    case 'enter':
      return operation === 'enter' && body.id === first;
    case 'log-in-app':
      return operation === '0' && body.id === first;
    case 'renew-password':
      return operation === '0';
    case 'app':
    case 'unapp':
    case 'vouch':
    case 'sign-out':
    case 'mail':
      return operation === body.kind;
    case 'register':
      return operation === 'register' && body.name === second;
    case 'send':
      return operation === '3' && plainText(body.text) === second;
    case 'collect':
      return operation === '4' && body.id === first;
    case 'delete':
      return operation === '5' && body.id === first;
    default:
      return false;
  }
}
