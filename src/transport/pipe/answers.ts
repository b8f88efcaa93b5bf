import { QUERIES } from '../../chat/commands/index.ts';
import type { AccountIndex } from '../../chat/ids.ts';
import {
  NOT_LOGGED_IN,
  PIECE_CHARACTERS,
  conversationReply,
  invalidReply,
  noMatchReply,
  nothingDone,
  oneLine,
  textOf,
  busyReply,
  type Pieces,
  type Reply,
} from '../../chat/protocol/replies.ts';
import { compilePattern, type NamePattern } from '../../chat/protocol/names-and-passwords.ts';
import type { ConversationQuery } from '../../chat/protocol/requests.ts';
import { refused } from '../../chat/state/result.ts';
import { LIST_ALL_PREFIX, LIST_MATCHED_PREFIX } from '../../chat/text/read-replies.ts';
import type { FrozenNames } from '../../chat/views/chat-views.ts';
import type { Answer, AnswerOrGenerator, QueryContext } from '../../chat/views/query.ts';
import type { ReadId } from '../../base/ordered-log.ts';
import type { Pause, PendingReads } from '../../base/cold-store.ts';
import { publicKeyOf } from '../push-notices.ts';
import { wait, type Connection, type PendingRequest, type Steps } from './connection.ts';
import { withFileUrl } from './files.ts';
import type { PipeContext } from './pipe-context.ts';
import type { PipeService } from './pipe-service.ts';
import { answerTookTooLong, listTookTooLong } from './failure-reasons.ts';
import { TimeBudget, type Turn } from './request-flow.ts';

/** The time budget of all answers in one turn of the event loop. */
const TURN_MS = 4;
/** How long one answer runs before the next one gets to run. Most finish within one slice. */
const SLICE_MS = 1;
/** The most pieces of answers produced in one turn. */
const PIECES_PER_TURN = 16;

/** How many steps a name list runs before it yields. A step takes about 0.1 microseconds. */
const LIST_STEPS = 2_500;
/** The cost in steps of one instruction of a compiled pattern, and of compiling a pattern. */
const STEPS_PER_INSTRUCTION = 5;
const COMPILING_STEPS = 10_000;

/** How each query (read-only request) is answered, by its kind. */
const ANSWERS = new Map(
  QUERIES.map(({ kind, answer }) => [
    kind,
    answer as ((context: QueryContext, args: ConversationQuery) => AnswerOrGenerator) | 'by-node',
  ]),
);

/** An answer that is being produced piece by piece. */
interface Job {
  readonly connection: Connection;
  readonly pending: PendingRequest;
  readonly pieces: Pieces;
  /** Set while the rest of the answer is being buffered for a slow reader. */
  readonly buffering?: Generator<undefined, Pieces>;
}

/** A request for the names that match a pattern. */
interface PatternSearch {
  readonly connection: Connection;
  readonly pending: PendingRequest;
  /** The regular expression, as it was typed. */
  readonly pattern: string;
}

/**
 * Answers queries from this node's replica after a linearizable read (ReadIndex). Also streams all long
 * replies, in slices and as fast as each socket accepts them. So neither a costly query nor many simultaneous
 * ones block the node.
 */
export class Answers {
  readonly #service: PipeService;
  readonly #context: PipeContext;
  /** The run queue. A connection has at most one job. */
  #runnable: Job[] = [];
  /** Jobs that are paused because their connection's output buffer is full. */
  readonly #paused = new Map<Connection, Job>();
  /** Searches whose pattern waits to be compiled. */
  #uncompiled: PatternSearch[] = [];
  /** Requests whose compiled pattern is in memory. */
  readonly #withPattern = new Set<PendingRequest>();
  /** Set by the answer that has just yielded, if it waits for old messages from the disk. */
  #awaited: PendingReads | null = null;
  readonly #turn: TimeBudget;

  constructor(service: PipeService) {
    this.#service = service;
    this.#context = service.context;
    this.#turn = new TimeBudget(service.context.clock, TURN_MS, PIECES_PER_TURN);
  }

  /**
   * Starts writing the reply to the connection's next request. A short reply is complete when this returns.
   */
  begin(connection: Connection, pending: PendingRequest, pieces: Pieces): void {
    pending.progress = { kind: 'streaming' };
    const job = { connection, pending, pieces };
    if (this.#step(job) === 'more') this.#enqueue(job);
  }

  /** Resumes a paused job after the socket has accepted bytes. */
  onDrain(connection: Connection): void {
    const job = this.#paused.get(connection);
    if (job === undefined || this.#isFull(connection)) return;
    this.#paused.delete(connection);
    this.#enqueue(job);
  }

  forget(connection: Connection): void {
    this.#paused.delete(connection);
  }

  /**
   * Handles a timeout. If the answer is already being computed, the reply is `busy`, because another node
   * would be no faster.
   */
  expire(pending: PendingRequest): 'answered' | 'not-handled' {
    const { progress, request } = pending;
    const { commandTimeoutMs } = this.#context.options;
    const isPreparingQuery =
      progress.kind === 'preparing' && request.kind === 'query' && request.query.kind !== 'upload';
    if (progress.kind !== 'listing' && !isPreparingQuery) return 'not-handled';
    pending.answer(
      busyReply(isPreparingQuery ? answerTookTooLong(commandTimeoutMs) : listTookTooLong(commandTimeoutMs)),
    );
    return 'answered';
  }

  /** Whether any job is runnable. */
  get areWaiting(): boolean {
    return this.#runnable.length > 0 || this.#mayCompile();
  }

  /** Runs queued jobs within one turn's time budget. Returns whether runnable work remains. */
  work(turn: Turn): 'more' | 'idle' {
    this.#turn.begin(turn);
    if (turn === 'new') this.#compileOne();
    while (this.#turn.hasRemaining) {
      const job = this.#runnable.shift();
      if (job === undefined) break;
      this.#slice(job);
      if (job.pending.isSettled) this.#onAnswered(job.connection);
    }
    return this.areWaiting ? 'more' : 'idle';
  }

  /** Runs the job at once if no other is queued and the turn has time left. Otherwise queues it. */
  #runOrEnqueue(job: Job): void {
    if (this.#runnable.length === 0 && this.#turn.hasRemaining) this.#slice(job);
    else this.#enqueue(job);
  }

  #slice(job: Job): void {
    let outcome: 'more' | 'held-back' | 'over' = 'more';
    for (let tookMs = 0; outcome === 'more' && tookMs < SLICE_MS && this.#turn.hasRemaining;) {
      outcome = this.#turn.spend(() => this.#step(job));
      tookMs += this.#turn.lastMs;
    }
    if (outcome === 'more') this.#enqueue(job);
  }

  /** Produces and writes one piece. */
  #step(job: Job): 'more' | 'held-back' | 'over' {
    const { connection, pending, pieces } = job;
    if (isDropped(connection, pending)) {
      if (!pending.isSettled) pending.progress = { kind: 'written' };
      return 'over';
    }
    if (job.buffering !== undefined) return this.#buffer(job, job.buffering);
    const { value, done } = pieces.next();
    if (typeof value !== 'string') {
      pending.answer(value);
      return 'over';
    }
    if (value !== '') {
      pending.progress = { kind: 'streaming' };
      this.#service.writes.write(connection, value);
    }
    if (done === true) {
      pending.progress = { kind: 'written' };
      return 'over';
    }
    if (this.#awaited !== null) {
      this.#awaited.whenDone(() => this.#enqueue(job));
      this.#awaited = null;
      return 'held-back';
    }
    // A step without output needs no buffer space.
    if (value === '' || !this.#isFull(connection)) return 'more';
    // Only a query's remaining answer is buffered. Lists and mailboxes read the rest from the state when they
    // resume.
    const shouldBuffer = pending.request.kind === 'query' && connection.answerCharacters === 0;
    if (shouldBuffer) this.#enqueue({ ...job, buffering: bufferRest(connection, pieces) });
    else this.#paused.set(connection, job);
    return 'held-back';
  }

  /** Buffers one more piece. After the last one, the job waits until the socket has space. */
  #buffer({ connection, pending }: Job, buffering: Generator<undefined, Pieces>): 'more' | 'held-back' {
    const next = buffering.next();
    if (next.done !== true) return 'more';
    this.#paused.set(connection, { connection, pending, pieces: next.value });
    this.onDrain(connection);
    return 'held-back';
  }

  /**
   * After an answer is complete, sends the notices that were held back, and then continues with the
   * connection's other requests.
   */
  #onAnswered(connection: Connection): void {
    this.#service.notices.sendPending(connection);
    this.#service.flow.advance(connection);
  }

  #enqueue(job: Job): void {
    this.#runnable.push(job);
    this.#service.writes.wake();
  }

  #isFull({ outbox }: Connection): boolean {
    return outbox.bufferedBytes >= this.#context.options.outputBytesPerConnection;
  }

  // ---- queries ----

  answerQuery(connection: Connection, pending: PendingRequest, query: ConversationQuery): void {
    this.#service.reads.start(connection, pending, () => {
      const { node, views } = this.#context;
      const account = views.connection(node, connection.number)?.account?.index;
      if (account === undefined || views.conversations() === null) return pending.answer(NOT_LOGGED_IN);
      if (query.kind === 'upload') return this.#answerUpload(connection, pending, account, query.bytes);
      // Later commands of the connection wait, so that they cannot change the answer.
      pending.progress = { kind: 'preparing' };
      this.#runOrEnqueue({
        connection,
        pending,
        pieces: this.#answer(connection, pending, account, query),
      });
    });
  }

  /**
   * Computes the answer to a query, and yields its text in pieces. An empty piece only marks a point at which
   * it may pause.
   */
  *#answer(
    connection: Connection,
    { tag }: PendingRequest,
    account: AccountIndex,
    query: ConversationQuery,
  ): Generator<string, string | Reply> {
    const { views, files, clock, options } = this.#context;
    const lateAtMs = clock.nowMs() + options.commandTimeoutMs / 2;
    const reader = tag === null ? 'person' : 'program';
    const context: QueryContext = {
      get views() {
        const now = views.conversations();
        if (now === null) throw new TypeError('the rules have no conversations any more');
        return now;
      },
      account,
      reader,
      wantsFlags: connection.wantsFlags,
      readable: (line) => withFileUrl(line, files, reader),
      isLate: () => clock.nowMs() >= lateAtMs,
      watchPeople: (wanted) => (connection.watchesPeople = wanted === 'on'),
      watchActivity: () => (connection.watchesActivity = true),
    };
    // The only query that the node answers itself here is the one for the Web Push key.
    const handler = ANSWERS.get(query.kind);
    const answering = typeof handler === 'function' ? handler(context, query) : this.#pushKey();
    // `answering` is either the finished answer, or a generator that pauses until it returns the answer.
    let step = Symbol.iterator in answering ? answering.next() : { done: true as const, value: answering };
    for (; step.done !== true; step = (answering as Generator<Pause, Answer>).next()) {
      if (step.value?.isDone === false) this.#awaited = step.value;
      yield '';
    }
    const { value } = step;
    if ('refused' in value) return conversationReply(refused(value.refused, value.subject));
    return yield* textOf(tag, linesOf(value, reader));
  }

  #pushKey(): Answer {
    const push = this.#context.views.integrations();
    return push?.isPushEnabled !== true || push.key === null
      ? { refused: 'push-off', subject: '' }
      : { lines: [publicKeyOf(push.key)], words: 'end' };
  }

  /**
   * Answers an `upload` query with a URL that allows the upload of one file. It contains a signed upload
   * ticket.
   */
  #answerUpload(connection: Connection, pending: PendingRequest, account: AccountIndex, bytes: number): void {
    const { views, files } = this.#context;
    const limit = views.files()?.limits.file ?? 0;
    if (bytes > limit)
      return pending.answer(conversationReply(refused('file-too-large', '', Math.ceil(limit / 2 ** 20))));
    if (files === undefined) return pending.answer(nothingDone('this node keeps no files'));
    pending.progress = { kind: 'preparing' };
    files.issueUploadTicket(account, bytes, (answer) => {
      if ('why' in answer)
        pending.answer(
          answer.code === 'full'
            ? oneLine('full', `[nothing can be uploaded: ${answer.why}]`)
            : nothingDone(answer.why),
        );
      else {
        const address = `${files.site ?? ''}/files?ticket=${answer.ticket}`;
        const words = `[curl --data-binary @photo.jpg "${address}&name=photo.jpg"]`;
        pending.answer(oneLine('ok', pending.tag === null ? words : address));
      }
      this.#onAnswered(connection);
      this.#service.writes.wake();
    });
  }

  // ---- lists of names ----

  /**
   * Handles the requests `2` and `2|pattern`, which list account names. The pattern is compiled later, so
   * that an expensive one does not block the parser.
   */
  list(connection: Connection, pending: PendingRequest, pattern: string | null): void {
    if (pattern === null) {
      this.#readNames(connection, pending, null);
      return;
    }
    pending.progress = { kind: 'preparing' };
    this.#uncompiled.push({ connection, pending, pattern });
    this.#service.writes.wake();
  }

  #mayCompile(): boolean {
    if (this.#uncompiled.length === 0) return false;
    for (const pending of this.#withPattern)
      if (isDropped(pending.connection, pending)) this.#withPattern.delete(pending);
    return this.#withPattern.size < this.#context.options.maxActivePatterns;
  }

  #compileOne(): void {
    if (!this.#mayCompile()) return;
    const { connection, pending, pattern } = this.#takeUncompiled();
    if (isDropped(connection, pending)) return;
    connection.searchSteps += COMPILING_STEPS;
    const answer = compilePattern(pattern);
    if (answer.kind === 'refused') {
      pending.answer(invalidReply(answer.why));
      this.#onAnswered(connection);
      return;
    }
    this.#withPattern.add(pending);
    this.#readNames(connection, pending, { source: pattern, compiled: answer.pattern });
  }

  /**
   * Dequeues the search of the connection that has used the least work so far, so that constant searching
   * does not delay others.
   */
  #takeUncompiled(): PatternSearch {
    const next = this.#uncompiled.reduce((least, it) =>
      it.connection.searchSteps < least.connection.searchSteps ? it : least,
    );
    this.#uncompiled = this.#uncompiled.filter((it) => it !== next);
    return next;
  }

  #readNames(connection: Connection, pending: PendingRequest, pattern: Pattern | null): void {
    this.#service.reads.start(connection, pending, () => {
      pending.progress = { kind: 'listing' };
      const names = this.#context.views.freezeNames();
      this.#enqueue({ connection, pending, pieces: nameListPieces(names, pending, pattern) });
    });
  }
}

/**
 * Buffers the rest of an answer as text, which counts towards the connection's memory. Yields after each
 * piece.
 */
function* bufferRest(connection: Connection, pieces: Pieces): Generator<undefined, Pieces> {
  // The pieces stay separate, because V8 would flatten one long text in a single step.
  const buffered: Buffer[] = [];
  for (;;) {
    const { value, done } = pieces.next();
    if (typeof value === 'string') {
      buffered.push(Buffer.from(value));
      connection.answerCharacters += value.length;
    }
    if (done === true) return bufferedPieces(connection, buffered.toReversed());
    yield;
  }
}

function* bufferedPieces(connection: Connection, reversed: Buffer[]): Generator<string, string> {
  for (let piece = reversed.pop(); piece !== undefined; piece = reversed.pop()) {
    const text = piece.toString();
    connection.answerCharacters -= text.length;
    yield text;
  }
  return '';
}

/** A compiled pattern and its source. */
interface Pattern {
  readonly source: string;
  readonly compiled: NamePattern;
}

/** Yields the single line of a name list in pieces, from a frozen copy of the names. */
function* nameListPieces(
  names: FrozenNames,
  { connection, tag }: PendingRequest,
  pattern: Pattern | null,
): Generator<string, string | Reply> {
  const head = `${tag === null ? '' : `#${tag}|ok|`}${pattern === null ? LIST_ALL_PREFIX : LIST_MATCHED_PREFIX}`;
  const stepsPerName = pattern === null ? 1 : STEPS_PER_INSTRUCTION * (pattern.compiled.stepsPerName + 1);
  let text = pattern === null ? head : '';
  let found = 0;
  let steps = 0;
  for (let index = 0; index < names.length; index += 1) {
    const name = names.at(index);
    steps += name === undefined ? 1 : stepsPerName;
    if (name !== undefined && (pattern === null || pattern.compiled.matches(name))) {
      if (found === 0) text = head;
      text += found === 0 ? name : `,${name}`;
      found += 1;
    }
    if (steps < LIST_STEPS && text.length < PIECE_CHARACTERS) continue;
    connection.searchSteps += steps;
    yield text;
    text = '';
    steps = 0;
  }
  connection.searchSteps += steps;
  return pattern !== null && found === 0 ? noMatchReply(pattern.source) : `${text}\n`;
}

function* linesOf(
  { lines, words, end }: Extract<Answer, { readonly words: string }>,
  reader: QueryContext['reader'],
): Generator<string> {
  yield* lines;
  if (reader === 'program') yield end ?? words;
  else if (words !== '') yield `[${words}]`;
}

/** A caller that waits for a linearizable read. */
interface Read {
  readonly begun: (read: ReadId) => void;
  /** Whether the caller has stopped waiting. */
  readonly isDropped: () => boolean;
  readonly onSafe: () => void;
}

/** Requests that wait until this node's replica is recent enough (ReadIndex). */
export class LinearizableReads {
  readonly #service: PipeService;
  readonly #reading = new Map<ReadId, Read>();
  #readAgain: Read[] = [];

  constructor(service: PipeService) {
    this.#service = service;
  }

  /** Calls back once the replica may be read, unless the request is settled by then. */
  start(connection: Connection, pending: PendingRequest, onSafe: () => void): void {
    this.#read({
      begun: (read) => (pending.progress = { kind: 'reading', read }),
      isDropped: () => isDropped(connection, pending),
      onSafe: () => {
        onSafe();
        this.#service.flow.advance(connection);
      },
    });
  }

  /** Waits until the replica may be read. */
  *untilReadable(pending: PendingRequest): Steps<void> {
    yield* wait<void>((done) => this.start(pending.connection, pending, done));
  }

  /**
   * Calls back once the replica may be read, unless `isDropped` is true by then. For callers without a
   * connection.
   */
  wait(isDropped: () => boolean, onSafe: () => void): void {
    this.#read({ begun: () => undefined, isDropped, onSafe });
  }

  readSafe(read: ReadId): void {
    this.#take(read)?.onSafe();
  }

  readFailed(read: ReadId): void {
    const waiter = this.#take(read);
    if (waiter !== undefined) this.#readAgain.push(waiter);
  }

  tick(): void {
    const waiters = this.#readAgain;
    this.#readAgain = [];
    for (const waiter of waiters) if (!waiter.isDropped()) this.#read(waiter);
  }

  #read(waiter: Read): void {
    const read = this.#service.context.log.read();
    waiter.begun(read);
    this.#reading.set(read, waiter);
  }

  #take(read: ReadId): Read | undefined {
    const waiter = this.#reading.get(read);
    this.#reading.delete(read);
    return waiter === undefined || waiter.isDropped() ? undefined : waiter;
  }
}

/** Whether no client is left to read the answer. */
const isDropped = ({ phase, outbox }: Connection, pending: PendingRequest): boolean =>
  pending.isSettled || phase.kind === 'gone' || outbox.isAbandoned;
