/*
 * Plays a run on one in-process node with a fixed clock, and records everything that the observer receives.
 * Users connect to the harness's first node. Commands without a connection enter the log through its second.
 */

import type { Pause } from '../../../src/base/cold-store.ts';
import type { ChatMachine } from '../../../src/chat/chat-machine.ts';
import { decodeCommand, encodeCommand } from '../../../src/chat/command-codec.ts';
import { COMMANDS, type CommandBody } from '../../../src/chat/commands/index.ts';
import { accountIndex, connectionNumber, messageId, type AccountIndex } from '../../../src/chat/ids.ts';
import { commandWordOf } from '../../../src/chat/schema/line.ts';
import { budgets } from '../../../src/chat/state/budgets.ts';
import type { ConnectionRef } from '../../../src/chat/state/records.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { IrcRecords } from '../../../src/transport/irc/irc-records.ts';
import { isSameName } from '../../../src/transport/irc/irc-context.ts';
import { LocalClients } from '../../../src/transport/irc/local-clients.ts';
import { ReadMarks } from '../../../src/transport/irc/read-marks.ts';
import { TopicSetters } from '../../../src/transport/irc/topic-setters.ts';
import type { FileService } from '../../../src/transport/pipe/files.ts';
import { UNKNOWN_FILE_INFO } from '../../../src/uploads/upload.ts';
import { SmallHistory } from '../../support/history-in-file.ts';
import { VERSION_WITH } from '../../../src/chat/version-table.ts';
import type { Rules } from '../../../src/chat/versions.ts';
import { NEXT, NEXT_RULES } from '../../support/next-rules.ts';
import { withTicket } from '../../support/with-ticket.ts';
import { plainly } from '../../support/plain-command.ts';
import { LIMITS, PipeHarness } from '../../transport/pipe/pipe-harness.ts';
import { Clients, type Recorder } from './clients.ts';
import { CodeHolder } from './code-holder.ts';
import { BLANK_LETTER } from './content.ts';
import { outcomeOf, type HiddenContent } from './hidden-content.ts';
import { OfflineOutput } from './offline-output.ts';
import { answerTo, nextPage, parsed, queryKindOf } from './queries.ts';
import { ANONYMOUS, NODE, OBSERVER, PADDER, PASSWORD, START_MS, STEP_MS } from './run.ts';
import type { CommandStep, GapStep, QueryStep, Run, Step } from './run.ts';
import { restoreBudgets, shrinkBudgets } from './small-budgets.ts';
import { callViews } from './view-calls.ts';

/** Something that the observer has received during one step. */
export interface Observation {
  readonly step: number;
  readonly channel: string;
  /** What the observer had sent, if anything. */
  readonly request: string;
  readonly lines: readonly string[];
}

/** A command that the chat has applied. `sender` is null if its connection had no login. */
export interface Applied {
  readonly sender: AccountIndex | null;
  readonly body: CommandBody;
  readonly result: ChatResult;
}

export const CHAT_LIMITS = { ...LIMITS, clientsPerAccount: 16 };

/** Reserved names expire before each command, so that a run can test a name's next holder without waiting. */
const TWIN_RULES = NEXT_RULES.map((decide, position): Rules => {
  if (position + 1 < VERSION_WITH.reservedNames) return decide;
  return (state, from, command) => {
    while (state.reservedNames.hasExpired(Infinity)) state.reservedNames.expire(Infinity);
    return decide(state, from, command);
  };
});
const PIPE_OPTIONS = { commandsPerSecond: 1e6, commandBurst: 1e6, maxLinesBehind: 30 };
const FILES: FileService = {
  site: 'https://chat.example',
  makeKey: () => 'key',
  issueUploadTicket: (account, bytes, done) => done({ ticket: `${account}-${bytes}` }),
  // Every upload exists, so that a command with a file reaches the checks of its room.
  ensureReplicated: (id, account, done) =>
    done({ ...UNKNOWN_FILE_INFO, id, account, name: 'note.bin', bytes: 10, checksum: '', clusterMs: 1 }),
};
/** The most pages of one query that are requested. */
const MAX_PAGES = 6;
/** How far the node's monotonic clock advances in a step. That keeps IRC clients within their rate limit. */
const TICK_MS = 200;
/** Pinned lines can keep history above its limit indefinitely. */
const MAX_TRIMS = 64;

export class Twin {
  readonly observations: Observation[] = [];
  readonly machine: ChatMachine;
  /** The commands that the chat has applied during the last step. */
  applied: Applied[] = [];
  readonly #harness: PipeHarness;
  readonly #disk: SmallHistory;
  readonly #model: HiddenContent | null;
  readonly #clients = new Map<string, Clients>();
  readonly #irc;
  readonly #hasSlowDeletions: boolean;
  readonly #slowQueries: { readonly line: string; readonly steps: Generator<Pause, readonly string[]> }[] =
    [];
  /** Null until the step `observe`. */
  #observer: AccountIndex | null = null;
  #offline: OfflineOutput | null = null;
  /** Null until it is needed, because building an HTTP server takes as long as many steps. */
  #holder: CodeHolder | null = null;
  /** The position of the current step in the run. */
  #at = -1;
  /** Whether steps have run whose output the node has not sent yet. */
  #isTurnOpen = false;
  /** Whether the disk was asked for a read since `#finishReads` last ran. */
  #hasReads = false;
  /** The command step that has not reached the chat yet. */
  #pending: CommandStep | null = null;
  /** The result of the current command step. */
  #result: ChatResult = { kind: 'noted' };
  #connections = 0;

  /** @param model is shown every command that the chat applies. */
  constructor(settings: Omit<Run, 'steps'>, model: HiddenContent | null = null) {
    const { storage, slabBytes, firstRules, hasSlowDeletions = false } = settings;
    this.#hasSlowDeletions = hasSlowDeletions;
    this.#model = model;
    this.#disk = new SmallHistory({ slabBytes, pageBytes: 256, cachedPages: 64 });
    const read = this.#disk.raw.read.bind(this.#disk.raw);
    this.#disk.raw.read = (...args) => {
      this.#hasReads = true;
      read(...args);
    };

    // The harness activates the last rules of the list, and the machine looks up later ones in it.
    const rules = TWIN_RULES.slice(0, firstRules);
    const cold = storage === 'memory' ? undefined : this.#disk.file;
    this.#harness = new PipeHarness(PIPE_OPTIONS, CHAT_LIMITS, rules, undefined, [], { files: FILES }, cold);
    rules.push(...TWIN_RULES.slice(firstRules));
    this.machine = this.#harness.cluster.machine;
    if (hasSlowDeletions) this.#harness.n1.log.elect(this.#harness.n2.log.node);

    const clock = Object.assign(this.#harness.n1.service.context.clock, {
      wallTimeMs: () => this.wallTimeMs,
    });
    this.#irc = {
      clock,
      records: new IrcRecords(),
      topics: new TopicSetters(),
      readMarks: new ReadMarks(),
      localClients: new LocalClients(),
    };
    this.#watchCommands();
  }

  get wallTimeMs(): number {
    return START_MS + this.#harness.cluster.timeMs;
  }

  get lastId(): number {
    return this.machine.conversations().last;
  }

  get holder(): CodeHolder {
    return (this.#holder ??= new CodeHolder(this.#harness, () => this.#settle()));
  }

  isOnIrc(name: string): boolean {
    return this.#clients.get(name)?.isOnIrc === true;
  }

  /** Must be called at the end if a step has used HTTP. */
  async close(): Promise<void> {
    await this.#holder?.close();
  }

  /** Takes further steps, and returns all observations so far. */
  async play(steps: readonly Step[]): Promise<readonly Observation[]> {
    try {
      for (const step of steps) {
        this.take(step);
        if (step.kind === 'notifications') await this.#offline?.sendNotifications();
        else if (step.kind === 'email') await this.#sendEmail();
        else if (step.kind === 'http') this.#record('HTTP', await this.holder.send(step));
      }
      return this.observations;
    } finally {
      restoreBudgets();
    }
  }

  /** Takes a step, except for the asynchronous parts in `play`. */
  take(step: Step): void {
    this.#at += 1;
    this.applied = [];
    this.#harness.cluster.timeMs += STEP_MS;
    this.#harness.nowMs += TICK_MS;

    if (step.kind !== 'query' && step.kind !== 'command') this.#finishSlowQueries();
    const sender = step.kind === 'command' || step.kind === 'gap' ? step.by : null;
    if (sender === null || this.#isObserved(sender)) this.#endTurn();

    switch (step.kind) {
      case 'command':
        this.#command(step);
        break;
      case 'query':
        shrinkBudgets(step.budgetSeed);
        this.#query(step);
        return;
      case 'views':
        this.#callViews(step);
        return;
      case 'observe':
        this.#observe(step.password ?? PASSWORD);
        break;
      case 'locked-out':
        this.#clientsOf(OBSERVER).password = step.password;
        break;
      case 'gap':
        this.#fillGap(step);
        break;
      case 'line':
        this.#clientsOf(step.by).send(step.client, step.line);
        break;
      case 'repeat':
        this.#clientsOf(step.by).repeat(step.client);
        break;
      case 'connect':
        this.#clientsOf(step.by).connect(step.client);
        break;
      case 'irc':
        this.#clientsOf(step.by).sendIrc(step.line);
        break;
      case 'disconnect':
        this.#disconnect(step.by);
        break;
      case 'export':
        this.#offline?.export(step);
        break;
      case 'idle':
        this.#disk.idle(this.machine);
        break;
      case 'snapshot':
        this.#harness.cluster.jump(this.#harness.n1.log.node);
        break;
      case 'upgrade':
        this.machine.behaviourChanged(NEXT);
        this.#model?.upgrade(NEXT);
        break;
      case 'pass':
        this.#harness.cluster.timeMs += step.ms;
        if (step.ms === 0) break;
        // The chat learns the time from its next command, which only one twin may get.
        this.#submit(this.#connectionFor(NODE), { kind: 'trim' });
        this.#finishRetention();
        break;
      case 'notifications':
      case 'email':
      case 'http':
        break;
      default:
        step satisfies never;
    }

    this.#isTurnOpen = true;
    if (!('isInBurst' in step && step.isInBurst)) this.#endTurn();
  }

  #observe(password: string): void {
    const observer = this.#accountOf(OBSERVER);
    this.#observer = observer;
    if (observer === null) return;

    this.#model?.observe(observer);
    if (password !== PASSWORD) this.#clientsOf(OBSERVER).password = password;
    this.#offline = new OfflineOutput({
      machine: this.machine,
      disk: this.#disk,
      observer,
      wallTimeMs: () => this.wallTimeMs,
      finishReads: () => this.#finishReads(),
      record: (channel, lines) => this.#record(channel, lines),
    });
  }

  /** An email goes only to a user who is offline. */
  async #sendEmail(): Promise<void> {
    if (this.#offline === null) return;
    this.#disconnect(OBSERVER);
    await this.#offline.sendEmail();
  }

  /** Lets the node send what the last steps have caused. */
  #endTurn(): void {
    if (!this.#isTurnOpen) return;
    this.#isTurnOpen = false;
    // When the index behind Activity catches up is timing. It would depend on other users' mentions.
    this.#disk.finish(this.machine.conversations().activity(accountIndex(1), { of: 'threads', below: 0 }));
    if (this.#clients.size === 0) return;
    this.#harness.n1.service.tick();
    this.#settle();
    for (const clients of this.#clients.values()) clients.collect();
  }

  #record(channel: string, lines: readonly string[], request = ''): void {
    if (lines.length > 0) this.observations.push({ step: this.#at, channel, request, lines });
  }

  #accountOf(name: string): AccountIndex | null {
    return this.machine.credentialById(`${name}123`)?.account ?? null;
  }

  #isObserved(name: string): boolean {
    return name === OBSERVER && this.#observer !== null;
  }

  #clientsOf(name: string): Clients {
    const record: Recorder = (channel, lines) => {
      if (this.#isObserved(name)) this.#record(channel, lines);
    };
    const parts = {
      user: name,
      harness: this.#harness,
      irc: this.#irc,
      settle: () => this.#settle(),
      record,
    };
    const clients = this.#clients.get(name) ?? new Clients(parts);
    this.#clients.set(name, clients);
    return clients;
  }

  /** Runs the node, its disk and its IRC sessions until all are idle. */
  #settle(): void {
    for (let isBusy = true; isBusy;) {
      this.#harness.settle();
      const appliedBefore = this.applied.length;
      isBusy = false;
      for (const clients of this.#clients.values()) isBusy = clients.turn() || isBusy;

      // A session's tick may have sent a receipt. Left waiting, it would take effect in this step only if
      // another user's session caused a further round.
      this.#harness.settle();
      isBusy = this.#finishReads() || this.applied.length > appliedBefore || isBusy;
    }
  }

  /** Completes the disk's pending reads. Returns false only if there were none. */
  #finishReads(): boolean {
    const hadReads = this.#hasReads;
    this.#disk.raw.settle();
    this.#hasReads = false;
    return hadReads;
  }

  // ---- commands ----

  /** Passes every applied command to the model and to the push notifications. */
  #watchCommands(): void {
    const apply = this.machine.apply.bind(this.machine);
    this.machine.apply = (committed) => {
      const { node, bytes, start, end, clusterTimeMs } = committed;
      const firstNew = this.lastId + 1;
      const command = plainly(decodeCommand(bytes, start, end))!;
      const sender = this.machine.connection(node, command.connection)?.account;
      const result = apply(committed);
      this.applied.push({ sender: sender?.index ?? null, body: command.body, result });

      // Another user's IRC session may submit a command of the same kind meanwhile, such as a read mark.
      const pending = this.#pending;
      const isFromSender = pending !== null && isSameName(sender?.name ?? pending.by, pending.by);
      const step = isFromSender && command.body.kind === pending.body.kind ? pending : null;
      const outcome = { result, hasAddedLine: this.lastId >= firstNew };
      this.#model?.applied(node, command, clusterTimeMs, outcome, step && { at: this.#at, by: step.by });
      if (step !== null) [this.#pending, this.#result] = [null, result];

      for (let id = firstNew; id <= this.lastId; id += 1) this.#offline?.onMessage(messageId(id));
      return result;
    };
  }

  #command(step: CommandStep): void {
    const { by, id } = step;
    const body = 'wallTimeMs' in step.body ? { ...step.body, wallTimeMs: this.wallTimeMs } : step.body;
    // Skip to the ID that the step was generated for. There is a gap only if shrinking has removed steps.
    const gap = id - 1 - this.lastId;
    if (gap > 0) {
      this.machine.skipMessageNumbers(gap);
      this.#model?.skipIds(gap);
    }

    // The observer's commands go through its connection if they have a protocol line, so the reply is
    // recorded. All others are submitted to the log directly.
    const line = this.#isObserved(by) ? protocolLineOf(body) : null;
    const at = line === null ? this.#connectionFor(by) : null;
    this.#pending = step;
    this.#result = { kind: 'noted' };
    if (at === null) this.#record('reply to a command', this.#request(line!), line!);
    else this.#submit(at, this.#withTicket(at, body));
    this.#pending = null;

    if (this.#isObserved(by) && at !== null) this.#record('result', [JSON.stringify(this.#result, listed)]);
    // Nobody receives this. It checks that the two runs are twins.
    this.#record('outcome', [outcomeOf(this.#result)]);

    // A lower limit removes lines that the observer can see, and the step in which they go must not vary.
    if (!this.#hasSlowDeletions || body.kind === 'configure') this.#finishRetention();
  }

  /** Logs the sender in, advances the chat's time, and uses up indexes and IDs, as the omitted step did. */
  #fillGap({ by, lastId, newConversations }: GapStep): void {
    if (by !== null) this.#connectionFor(by);
    this.#submit(this.#connectionFor(NODE), { kind: 'clock', wallTimeMs: this.wallTimeMs });

    for (let left = newConversations; left > 0; left -= 1) {
      const room = `#gap-${this.#at}-${left}`;
      this.#submit(this.#connectionFor(PADDER), { kind: 'found', room, entry: 'invited', shows: 'joining' });
    }
    if (lastId > this.lastId) this.machine.skipMessageNumbers(lastId - this.lastId);
  }

  /**
   * Every command advances retention, also those that other users' clients send after a mention. That is
   * observable by design, so the twins finish retention at once.
   */
  #finishRetention(): void {
    for (let left = MAX_TRIMS; left > 0 && this.machine.conversations().needsTrimming; left -= 1)
      this.#submit(this.#connectionFor(NODE), { kind: 'trim' });
  }

  /** A post brings its own ticket, which names the bot but lacks the time. */
  #withTicket(at: ConnectionRef, body: CommandBody): CommandBody {
    if (body.kind !== 'post' || body.ticket === undefined) return withTicket(this.machine, at, body);
    return { ...body, ticket: { ...body.ticket, clusterMs: this.machine.files().ticketClusterMs } };
  }

  /** Returns a connection for this sender, which is logged in if the account can log in. */
  #connectionFor(sender: string): ConnectionRef {
    const { node } = this.#harness.n2.log;
    if (sender === NODE) return { node, number: connectionNumber(0) };
    const credential = sender === ANONYMOUS ? undefined : this.machine.credentialById(`${sender}123`);
    const login = credential && this.machine.plainLoginOf(credential.account);
    if (login) return login;
    const at = { node, number: connectionNumber((this.#connections += 1)) };
    if (credential === undefined) return at;
    const { account, credentialVersion } = credential;
    const proof = { kind: 'checked', account, credentialVersion, passwordMatches: true } as const;
    this.#submit(at, { kind: 'login', id: `${sender}123`, proof });
    return at;
  }

  #submit({ node, number }: ConnectionRef, body: CommandBody): void {
    const { log } = this.#harness.nodes.find((it) => it.log.node === node)!;
    log.submit(encodeCommand({ connection: number, request: null, body }));
    log.run();
  }

  #disconnect(name: string): void {
    this.#clients.get(name)?.disconnect();
    this.#settle();
    const account = this.#accountOf(name);
    const login = account === null ? null : this.machine.plainLoginOf(account);
    if (login !== null) this.#submit(login, { kind: 'logout' });
  }

  // ---- queries and views ----

  /** Sends a line on the observer's plain connection, and returns the reply. */
  #request(line: string): readonly string[] {
    const isLoggedIn = this.machine.plainLoginOf(this.#observer!)?.node === this.#harness.n1.log.node;
    return this.#clientsOf(OBSERVER).request(line, isLoggedIn);
  }

  #query({ by, line: first, as, budgetSeed }: QueryStep): void {
    const account = this.#accountOf(by);
    if (account === null) return;
    const answer = (line: string): readonly string[] =>
      this.#disk.finish(answerTo(line, this.machine.conversations(), account, as === 'late'));
    // The queries of other users fill the caches that the node shares among accounts.
    if (!this.#isObserved(by)) return void answer(first);
    if (as === 'slow') {
      // Run up to four of the shortest turns now. The rest runs after the commands that follow.
      const steps = answerTo(first, this.machine.conversations(), account, false);
      budgets.turn = 1;
      for (let turns = budgetSeed % 4; turns >= 0; turns -= 1) if (steps.next().done === true) return;
      return void this.#slowQueries.push({ line: first, steps });
    }

    const replyTo = (line: string): readonly string[] => {
      if (as === 'direct' || as === 'late') return answer(line);
      if (as !== 'anonymous') return this.#request(as === 'program' ? `#q|${line}` : line);
      const connection = this.#harness.connect();
      const reply = connection.send(line);
      connection.drop();
      return reply;
    };

    let line: string | null = first;
    for (let page = 0; line !== null && page < MAX_PAGES; page += 1) {
      const reply = replyTo(line);
      this.#record(`${queryKindOf(line)} (${as})`, reply, line);
      line = nextPage(line, reply);
    }
  }

  /** Where a query yields is timing, so these replies may differ. They only must not quote hidden text. */
  #finishSlowQueries(): void {
    for (const { line, steps } of this.#slowQueries.splice(0)) {
      const quotes = this.#disk.finish(steps).filter((it) => it.includes(BLANK_LETTER));
      this.#record(`${queryKindOf(line)} (slow)`, quotes, line);
    }
  }

  #callViews(step: Extract<Step, { readonly kind: 'views' }>): void {
    const account = this.#accountOf(step.by);
    if (account === null) return;
    const finish = <Result>(view: Generator<Pause, Result>): Result => this.#disk.finish(view);
    for (const [method, result] of callViews(this.machine, account, step, finish))
      if (this.#isObserved(step.by)) this.#record(`view ${method}`, [JSON.stringify(result ?? null, listed)]);
  }
}

/** Makes `JSON.stringify` list the items of maps, sets and mailboxes, and read the getter `talk` of rooms. */
function listed(_key: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  if (Symbol.iterator in value) return [...(value as Iterable<unknown>)];
  return 'talk' in value ? { ...value, talk: value.talk } : value;
}

/** Returns the protocol line of a command that consists of its fields in order, and otherwise null. */
function protocolLineOf({ kind, ...fields }: CommandBody): string | null {
  const syntax = COMMANDS.find((it) => it.kind === kind)?.protocol.syntax;
  if (syntax === undefined) return null;
  const typed = Object.entries(fields).filter(([key]) => key !== 'wallTimeMs');
  const line = [commandWordOf(syntax), ...typed.map(([, value]) => String(value))].join('|');
  const request: Readonly<Record<string, unknown>> = { ...parsed(line) };
  return request['kind'] === kind && typed.every(([key, value]) => request[key] === value) ? line : null;
}
