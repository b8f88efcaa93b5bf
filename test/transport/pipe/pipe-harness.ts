import { ChatMachine } from '../../../src/chat/chat-machine.ts';
import { encodeGenesis } from '../../../src/chat/command-codec.ts';
import { RULES, type Rules } from '../../../src/chat/versions.ts';
import type { ChatLimits } from '../../../src/chat/state/records.ts';
import { GREETING } from '../../../src/chat/protocol/replies.ts';
import type { ColdStore } from '../../../src/base/cold-store.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';
import {
  DEFAULT_PIPE_OPTIONS,
  socketId,
  type PasswordJobId,
  type PipeContext,
  type PipeListener,
  type PipeOptions,
  type PipeOutput,
  type SocketId,
} from '../../../src/transport/pipe/pipe-context.ts';
import type { Reporter } from '../../../src/transport/pipe/reports.ts';
import type { ReachableNode } from '../../../src/transport/pipe/redirect.ts';
import { PipeService } from '../../../src/transport/pipe/pipe-service.ts';
import { LocalCluster, type LocalLog } from '../../support/local-log.ts';

export const LIMITS: ChatLimits = {
  mailboxMessages: 10_000,
  storedMessages: 100_000,
  accounts: 10_000,
  clientsPerAccount: 4,
  clientsWithoutAccount: 100,
  outstandingPerClient: 1024,
  stateBytes: 1_000_000_000,
};

/** 2026-01-31T12:00:00.000Z */
const WALL_TIME_MS = 1_769_860_800_000;

interface FakeSocket {
  received: string;
  writes: string[];
  ended: boolean;
  destroyed: boolean;
  paused: boolean;
  untakenBytes: number;
  takenBytes: number;
  awaitsArrival: boolean;
}

interface PasswordJob {
  readonly job: PasswordJobId;
  readonly password: string;
  readonly against: string | null;
}

/** In-memory sockets. They accept all bytes at the end of a turn, unless a test stops them. */
class FakeOutput implements PipeOutput {
  readonly sockets = new Map<SocketId, FakeSocket>();
  readonly passwords: PasswordJob[] = [];
  /** The cache of recently correct passwords. Each entry is `password hash`. */
  readonly cachedPasswords = new Set<string>();

  socket(id: SocketId): FakeSocket {
    const socket = this.sockets.get(id);
    if (socket === undefined) throw new Error(`no socket ${id}`);
    return socket;
  }

  write(id: SocketId, text: string, bytes: number): void {
    const socket = this.socket(id);
    if (socket.ended) throw new Error('a write to a socket that was ended');
    socket.received += text;
    socket.writes.push(text);
    socket.untakenBytes += bytes;
  }

  checkArrival(id: SocketId): void {
    this.socket(id).awaitsArrival = true;
  }

  end(id: SocketId): void {
    this.socket(id).ended = true;
  }

  destroy(id: SocketId): void {
    this.socket(id).destroyed = true;
  }

  pauseReading(id: SocketId): void {
    this.socket(id).paused = true;
  }

  resumeReading(id: SocketId): void {
    this.socket(id).paused = false;
  }

  hashPassword(job: PasswordJobId, password: string): void {
    this.passwords.push({ job, password, against: null });
  }

  checkPassword(job: PasswordJobId, password: string, passwordHash: string): void {
    this.passwords.push({ job, password, against: passwordHash });
  }

  isPasswordCached(password: string, passwordHash: string): boolean {
    return this.cachedPasswords.has(`${password} ${passwordHash}`);
  }

  hasCachedPassword(passwordHash: string): boolean {
    return [...this.cachedPasswords].some((it) => it.endsWith(` ${passwordHash}`));
  }

  wake(): void {}
}

/** One simulated node, with its pipe service, log and sockets. */
export class HarnessNode {
  readonly log: LocalLog;
  readonly output = new FakeOutput();
  readonly service: PipeService;
  /** With `by-hand`, password jobs stay pending until the test calls `answerPasswords`. */
  passwords: 'at-once' | 'by-hand' = 'at-once';
  readonly #harness: PipeHarness;

  constructor(
    harness: PipeHarness,
    name: string,
    options: PipeOptions,
    incarnation: 'at-once' | 'later' = 'at-once',
  ) {
    this.#harness = harness;
    this.log = harness.cluster.join(nodeId(name));
    this.service = new PipeService({
      node: nodeId(name),
      log: this.log,
      views: harness.cluster.machine,
      nodes: harness.configured,
      options,
      output: this.output,
      clock: { nowMs: () => harness.nowMs, wallTimeMs: () => WALL_TIME_MS },
      report: (report, unwritten) => harness.report(report, unwritten),
      ...harness.externalServices,
    });
    this.log.attach(this.service, incarnation);
  }

  connect(listener: Partial<PipeListener> = {}, remoteAddress = '127.0.0.1'): SimulatedConnection {
    const person = this.connectRaw(listener, remoteAddress);
    const greeting = person.read();
    if (greeting.length !== 1 || greeting[0] !== GREETING)
      throw new Error(`greeted with ${greeting.join('/')}`);
    return person;
  }

  /** Connects without checking the greeting. */
  connectRaw(listener: Partial<PipeListener> = {}, remoteAddress = '127.0.0.1'): SimulatedConnection {
    const id = this.#harness.nextSocket();
    this.output.sockets.set(id, {
      received: '',
      writes: [],
      ended: false,
      destroyed: false,
      paused: false,
      untakenBytes: 0,
      takenBytes: 0,
      awaitsArrival: false,
    });
    this.service.opened(id, { reach: 'loopback', framing: 'guess', ...listener }, remoteAddress);
    const person = new SimulatedConnection(this.#harness, this, id);
    this.turn();
    return person;
  }

  /** Completes the pending password jobs with a fake hash. Returns whether there were any. */
  answerPasswords(): boolean {
    const jobs = this.output.passwords.splice(0);
    for (const { job, password, against } of jobs) {
      if (against === null) {
        this.service.passwordAnswered(job, { kind: 'hashed', passwordHash: `hash of ${password}` });
      } else {
        this.service.passwordAnswered(job, { kind: 'checked', matches: against === `hash of ${password}` });
      }
    }
    return jobs.length > 0;
  }

  /**
   * Ends a turn of the event loop: flushes the service, and lets sockets accept its output. Returns whether
   * anything happened.
   */
  turn(): boolean {
    this.service.flush();
    let happened = this.service.work() === 'more';
    this.service.flush();
    for (const [id, socket] of this.output.sockets) {
      if (socket.untakenBytes === 0 || this.#harness.stuck.has(id)) continue;
      const bytes = socket.untakenBytes;
      socket.untakenBytes = 0;
      socket.takenBytes += bytes;
      this.service.taken(id, bytes);
      happened = true;
    }
    for (const [id, socket] of this.output.sockets) {
      if (!socket.awaitsArrival || this.#harness.stuck.has(id) || this.#harness.unreachable.has(id)) continue;
      socket.awaitsArrival = false;
      this.service.arrived(id, socket.takenBytes, 'open');
      happened = true;
    }
    this.service.flush();
    return happened;
  }
}

/** The client's end of one simulated connection. */
export class SimulatedConnection {
  readonly socket: SocketId;
  readonly #harness: PipeHarness;
  readonly #node: HarnessNode;

  constructor(harness: PipeHarness, node: HarnessNode, socket: SocketId) {
    this.#harness = harness;
    this.#node = node;
    this.socket = socket;
  }

  /** Sends lines, runs the cluster until it is idle, and returns the lines received. */
  send(...lines: readonly string[]): readonly string[] {
    this.sendRaw(lines.map((line) => `${line}\n`).join(''));
    this.#harness.settle();
    return this.read();
  }

  /** Sends bytes without running the cluster. */
  sendRaw(bytes: string | Uint8Array): void {
    const chunk = typeof bytes === 'string' ? new TextEncoder().encode(bytes) : bytes;
    this.#node.service.received(this.socket, chunk);
  }

  /** Returns the lines received since the last read. */
  read(): readonly string[] {
    const text = this.readRaw();
    if (text === '') return [];
    if (!text.endsWith('\n')) throw new Error(`half a line: ${text}`);
    return text.slice(0, -1).split('\n');
  }

  readRaw(): string {
    const socket = this.#fake;
    const text = socket.received;
    socket.received = '';
    return text;
  }

  /** Half-closes the connection. The client can still read. */
  endInput(): void {
    this.#node.service.ended(this.socket);
    this.#harness.settle();
  }

  /** Breaks the connection. */
  drop(): void {
    this.#node.service.closed(this.socket);
    this.#harness.settle();
  }

  /** Makes the socket stop accepting output. */
  stopReading(): void {
    this.#harness.stuck.add(this.socket);
  }

  resumeReading(): void {
    this.#harness.stuck.delete(this.socket);
    this.#harness.settle();
  }

  /** Every write to the socket so far. */
  get writes(): readonly string[] {
    return this.#fake.writes;
  }

  get isClosed(): boolean {
    return this.#fake.ended || this.#fake.destroyed;
  }

  get isPaused(): boolean {
    return this.#fake.paused;
  }

  get #fake(): FakeSocket {
    return this.#node.output.socket(this.socket);
  }
}

/**
 * A chat on two nodes that share an in-memory log, with simulated sockets, password hashing and time. Its
 * connections speak the pipe protocol (docs/reference/protocol.md).
 */
export class PipeHarness {
  readonly cluster: LocalCluster;
  readonly nodes: HarnessNode[];
  /** Sockets whose clients have stopped reading. */
  readonly stuck = new Set<SocketId>();
  /** Sockets whose bytes the kernel accepts, but never delivers. */
  readonly unreachable = new Set<SocketId>();
  /** Receives the events of the security log. */
  readonly report: Reporter;
  readonly configured: readonly ReachableNode[];
  /** Stand-ins for external services. */
  readonly externalServices: Partial<PipeContext>;
  nowMs = 0;
  #sockets = 0;

  /**
   * @param options of both nodes.
   * @param limits of the chat.
   * @param rules the versions of the rules.
   * @param firstVersion the version that the chat runs until a test switches it.
   */
  constructor(
    options: Partial<PipeOptions> = {},
    limits: Partial<ChatLimits> = {},
    rules: readonly Rules[] = RULES,
    report: Reporter = () => undefined,
    configured: readonly ReachableNode[] = [],
    externalServices: Partial<PipeContext> = {},
    cold?: ColdStore,
    firstVersion = rules.length,
  ) {
    this.externalServices = externalServices;
    this.report = report;
    this.configured = configured;
    const machine = new ChatMachine({ rules, ...(cold && { cold }) });
    machine.genesis(encodeGenesis({ ...LIMITS, ...limits }));
    machine.behaviourChanged(firstVersion);
    this.cluster = new LocalCluster(machine);
    this.nodes = ['n1', 'n2'].map(
      (name) => new HarnessNode(this, name, { ...DEFAULT_PIPE_OPTIONS, deliveredAfterMs: 20, ...options }),
    );
  }

  get n1(): HarnessNode {
    return this.nodes[0]!;
  }

  get n2(): HarnessNode {
    return this.nodes[1]!;
  }

  /** Kills and restarts a node. It cannot submit commands until the test calls `log.begin()`. */
  restart(node: HarnessNode): HarnessNode {
    node.log.detach();
    const restarted = new HarnessNode(this, node.log.node, DEFAULT_PIPE_OPTIONS, 'later');
    this.nodes.splice(this.nodes.indexOf(node), 1, restarted);
    return restarted;
  }

  connect(listener: Partial<PipeListener> = {}): SimulatedConnection {
    return this.n1.connect(listener);
  }

  /** Connects and creates an account without a password. Its ID is the name followed by `123`. */
  createUser(name: string, node = this.n1): SimulatedConnection {
    const person = node.connect();
    person.send(`1|${name}`);
    return person;
  }

  nextSocket(): SocketId {
    this.#sockets += 1;
    return socketId(this.#sockets);
  }

  /** Runs all nodes until they are idle, without advancing time. */
  settle(): void {
    let happened = true;
    while (happened) {
      happened = false;
      for (const node of this.nodes) {
        happened = node.log.run() || happened;
        if (node.passwords === 'at-once') happened = node.answerPasswords() || happened;
        happened = node.turn() || node.log.wantsTurn || happened;
      }
    }
  }

  /** Advances time in steps of 10 ms, and runs all nodes after each. */
  advance(ms: number): void {
    for (let left = ms; left > 0; left -= 10) {
      this.nowMs += Math.min(10, left);
      for (const node of this.nodes) node.service.tick();
      this.settle();
    }
  }
}
