import type { ArchivePerson, ArchiveRoom } from '../../../src/import-export/archive.ts';
import { hasNoLocalPosts, lateAppendStartMs } from '../../../src/import-export/imported-times.ts';
import { originOf, planFor, type Planned } from '../../../src/import-export/plan.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { accountIndex } from '../../../src/chat/ids.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import type { ImportFacts, KnownRoom } from '../../../src/chat/views/export-views.ts';
import type { ExternalCommand } from '../../../src/transport/pipe/submissions.ts';
import { BrokenInvariant } from '../invariants/invariant.ts';
import { ONE_TIME_PASSWORD } from '../clients/workload.ts';
import { CommandSubmitter } from './command-submitter.ts';
import type { Stream } from './dice.ts';
import { MS } from './settings.ts';
import type { World } from './world.ts';

type ImportCommand = Extract<CommandBody, { readonly kind: 'bring' }>;
/** A run of `conclave import`. It yields each command and receives its result. */
type ImportRun = Generator<ExternalCommand, void, ChatResult>;

const RUN_EVERY_MS = 60;
const DAY_MS = 86_400_000;

const activePerson = (id: string, name: string, displayName: string): ArchivePerson => ({
  id,
  name,
  displayName,
  mail: `${name}@example.com`,
  category: 'here',
});

/** Default settings of a room. */
const ROOM_DEFAULTS = { ranks: new Map(), writes: 'all', topics: 'all', shows: 'all' } as const;

/** The export of another chat, which includes the accounts of the devices. */
const ARCHIVE = {
  origin: 'slack T1',
  people: [
    activePerson('U1', 'd0', ''),
    activePerson('U2', 'd1', ''),
    activePerson('U3', 'eva', 'Eva Example'),
    // A local account may take this name and be deleted again.
    activePerson('U4', 'w0', 'Wanda Example'),
  ],
  rooms: [
    {
      ...ROOM_DEFAULTS,
      id: 'C1',
      kind: 'open',
      name: 'team',
      topic: 'from elsewhere',
      members: ['U1', 'U2', 'U3'],
    },
    { ...ROOM_DEFAULTS, id: 'D1', kind: 'direct', name: '', topic: '', members: ['U1', 'U3'] },
    { ...ROOM_DEFAULTS, id: 'D2', kind: 'direct', name: '', topic: '', members: ['U3', 'U4'] },
  ] satisfies readonly ArchiveRoom[],
};
const EXISTING_ACCOUNTS = ['d0', 'd1'];

const LINES = 7;
/** Lines in newer exports, which are appended after local messages. */
const LATE_LINES = 6;
const LINES_AT_ONCE = 3;
const BEGAN_MS = 1_600_000_000_000;
const LINE_MS = 1_000;

const textOf = ({ id }: ArchiveRoom, line: number): string =>
  `${line < LINES ? 'old' : 'late'} ${id} ${line}`;

/**
 * A simulated operator who repeatedly imports a chat and undoes the import. The command may be killed and
 * rerun at any time.
 */
export class Importer {
  readonly #world: World;
  readonly #stream: Stream;
  readonly #submitter: CommandSubmitter;
  #runCount = 0;
  #isBusy = false;

  constructor(world: World) {
    this.#world = world;
    this.#stream = world.dice.of('importer');
    this.#submitter = new CommandSubmitter(world, world.dice.of('importer', 'asks'));
  }

  begin(): void {
    this.#world.in(this.#stream.skewed(RUN_EVERY_MS * MS), () => {
      if (!this.#world.isFaultPhase) return;
      if (!this.#isBusy || this.#stream.chance(0.1))
        this.#startCommand(this.#stream.chance(0.3) ? 'undo' : 'import');
      this.begin();
    });
  }

  /**
   * After the faults: an import must be complete, and its undo must leave only conversations that users wrote
   * in.
   */
  finish(done: () => void): void {
    const checkAndUndo = (): void => {
      this.#assertWhole();
      this.#undoAndCheck(done);
    };
    this.#whenCurrent(() => this.#run(this.#import(), () => this.#whenCurrent(checkAndUndo)));
  }

  #undoAndCheck(done: () => void): void {
    const { host } = this.#submitter;
    this.#run(this.#undo(), () => {
      // A misread history file can still stop the node. The next one may not have applied the undo yet.
      if (this.#submitter.host !== host) return this.#whenCurrent(() => this.#undoAndCheck(done));

      const left = this.#undoableRooms(this.#facts()).map(({ origin }) => origin);
      if (left.length > 0) throw new BrokenInvariant('An Import Ends Whole', `${left.join()} is left`);
      done();
    });
  }

  /**
   * Tries the nodes in turn until one has applied all that the reference model has. A removed node never
   * does.
   */
  #whenCurrent(act: () => void): void {
    const { checker } = this.#world;
    const { host } = this.#submitter;
    if (host !== null && checker.appliedBy(host) === checker.reference.ordinal) return act();

    this.#submitter.useNextHost();
    this.#world.in(MS, () => this.#whenCurrent(act));
  }

  #startCommand(what: 'import' | 'undo'): void {
    if (!this.#world.hasReachedFloor) return;
    this.#world.record({
      kind: 'operator',
      what: `types conclave import${what === 'undo' ? ' --undo' : ''}`,
    });
    this.#run(what === 'undo' ? this.#undo() : this.#import(), () => undefined);
  }

  /** Starts a run and kills the previous one, whose submitted commands may still take effect. */
  #run(importRun: ImportRun, done: () => void): void {
    this.#runCount += 1;
    this.#isBusy = true;
    const life = this.#runCount;
    const goOn = ({ value: body, done: isOver = false }: IteratorResult<ExternalCommand, void>): void => {
      if (isOver || body === undefined) {
        this.#isBusy = false;
        return done();
      }
      const isAlive = (): boolean => life === this.#runCount;
      const goOnWith = (result: ChatResult): void => {
        if (isAlive()) goOn(importRun.next(result));
      };
      this.#submitter.submit(body, goOnWith, isAlive);
    };
    goOn(importRun.next());
  }

  /** The import state on the node in use, which may be lagging. */
  #facts(): ImportFacts | null {
    return this.#submitter.host?.process?.machine.exportViews().facts() ?? null;
  }

  *#import(): ImportRun {
    const before = this.#facts();
    // Nodes refuse imports until the cluster supports them. Sometimes submit one anyway.
    if (before?.takes !== true && this.#stream.chance(0.9)) return;
    // Wait for the devices' accounts, or the import would create new ones.
    if (EXISTING_ACCOUNTS.some((name) => before?.people.some((it) => it.name === name) !== true)) return;

    const plan = planFor(ARCHIVE, before ?? { people: [], rooms: [] }, {
      samePersonNames: EXISTING_ACCOUNTS,
      takeNames: false,
    });
    const newcomers = plan.people.filter(({ status }) => status !== 'known');
    if (newcomers.length > 0) yield this.#importPeople(newcomers, before);

    // Import the lines of each conversation. Rooms are opened to their members only after all lines are in.
    const facts = this.#facts();
    if (facts === null) return;
    const accounts = new Map(facts.people.map(({ origin, account }) => [origin, account]));
    const accountOf = (id: string): number => accounts.get(originOf(ARCHIVE, { id })) ?? 0;
    const opening: ImportCommand[] = [];
    for (const { source: room, name, form } of plan.rooms) {
      const known = facts.rooms.find(({ origin }) => origin === originOf(ARCHIVE, room));
      const [one = 0, other = 0] = room.members.map(accountOf);
      if (form === 'talk' || (form === 'pair' && (one === 0 || other === 0))) continue;
      const beginning =
        form === 'pair'
          ? ({ kind: 'pair', one: accountIndex(one), other: accountIndex(other) } as const)
          : ({ kind: 'room', name, topic: room.topic, aside: '' } as const);
      const lastMs = yield* importLines(room, beginning, known, one);
      if (form === 'room' && lastMs !== null && known?.isComing !== false)
        opening.push({ ...partOf(room, beginning, lastMs, []), opening: openingOf(room, accountOf) });
    }

    for (const it of opening) yield it;
    yield* this.#update(facts);
  }

  /**
   * Imports a newer export, in which some members have left, the room may be private, and there are more
   * lines.
   */
  *#update({ rooms }: ImportFacts): ImportRun {
    for (const room of ARCHIVE.rooms) {
      const origin = originOf(ARCHIVE, room);
      const known = rooms.find((it) => it.origin === origin && !it.isComing);
      if (known?.access !== undefined && this.#stream.chance(0.5)) {
        const gone = [...known.access.members, ...known.access.invited].filter(() =>
          this.#stream.chance(0.4),
        );
        const members = gone.map((it) => ({ account: accountIndex(it), rank: 'none' as const }));
        const closes = this.#stream.chance(0.3);
        yield { kind: 'revoke-imported', operator: 'mover', origin, members, closes, archives: false };
      }

      // Append the next two late lines, if any are left.
      const after = lateAppendStartMs(known, 0, Infinity);
      if (after === null || after >= BEGAN_MS + (LINES + LATE_LINES) * LINE_MS) continue;
      const next = Math.max(LINES, (after - BEGAN_MS) / LINE_MS + 1);
      const beginning = { kind: 'room', name: '#none', topic: '', aside: '' } as const;
      yield { ...partOf(room, beginning, after, [next, next + 1]), isLate: true };
    }
  }

  #importPeople(newcomers: readonly Planned<ArchivePerson>[], facts: ImportFacts | null): ExternalCommand {
    const accounts = new Map(facts?.people.map(({ name, account }) => [name, account]));
    const people = newcomers.map(({ source, name, status }) => ({
      origin: originOf(ARCHIVE, source),
      account: accountIndex(status === 'same' ? (accounts.get(name) ?? 0) : 0),
      name,
      displayName: source.displayName,
      mail: source.mail,
      passwordHash: status === 'same' ? '' : `simulated$${ONE_TIME_PASSWORD}`,
      forMs: DAY_MS,
    }));
    return { kind: 'bring-people', operator: 'mover', from: ARCHIVE.origin, people };
  }

  /** Repeats the undo until nothing is left, or until it makes no progress. */
  *#undo(): ImportRun {
    for (let before = ''; ;) {
      const ending = this.#undoableRooms(this.#facts());
      // The total of lines can grow, because retention may remove the last line that a user wrote in a room.
      const left = ending.map(({ origin, lines }) => `${origin} ${lines}`).join();
      if (ending.length === 0 || left === before) return;
      before = left;
      const origins = ending.map(({ origin }) => origin);
      yield { kind: 'unbring', operator: 'mover', from: ARCHIVE.origin, origins };
    }
  }

  #undoableRooms(facts: ImportFacts | null): readonly KnownRoom[] {
    const imported = facts?.rooms.filter(({ origin }) => origin.startsWith(`${ARCHIVE.origin} `)) ?? [];
    return imported.filter(({ lastMs, broughtMs }) => lastMs === broughtMs);
  }

  /**
   * Asserts that each line was imported once, in order. A line may be missing only if the reference model
   * lacks it too, because it was trimmed, deleted or refused.
   */
  #assertWhole(): void {
    const whole = this.#submitter.host?.process?.machine.exportViews();
    if (whole === undefined) return;
    for (const room of ARCHIVE.rooms) {
      const origin = originOf(ARCHIVE, room);
      const there = [...whole.rooms(), ...whole.pairs()].find((it) => it.origin === origin);
      const texts = there === undefined ? [] : Array.from(whole.textsIn(there.index), ({ text }) => text);
      const imported = texts.filter((text) => text.startsWith('old '));
      const all = Array.from({ length: LINES }, (_, line) => textOf(room, line));
      if (imported.join() !== all.filter((text) => imported.includes(text)).join())
        throw new BrokenInvariant('An Import Comes Once', `${origin} has the lines ${imported.join(', ')}`);

      const missing = this.#linesInModel(origin).filter(
        (text) => all.includes(text) && !texts.includes(text),
      );
      if (missing.length > 0)
        throw new BrokenInvariant('An Import Ends Whole', `${origin} lacks the lines ${missing.join(', ')}`);
      this.#world.checker.census.counts.importedLines += imported.length;
    }
  }

  #linesInModel(origin: string): readonly string[] {
    const { conversations } = this.#world.model;
    const imported = conversations?.all.find((it) => it.origin === origin && it.status === 'living');
    return imported === undefined ? [] : (conversations?.linesOf(imported).map(({ text }) => text) ?? []);
  }
}

/**
 * Imports a room's lines in batches. Returns the time of the last one, or null if the import cannot continue.
 */
function* importLines(
  room: ArchiveRoom,
  beginning: ImportCommand['beginning'],
  known: KnownRoom | undefined,
  author: number,
): Generator<ExternalCommand, number | null, ChatResult> {
  let lastMs = known?.broughtMs ?? 0;
  if (known !== undefined && !hasNoLocalPosts(known)) return null;
  for (let first = 0; first < LINES; first += LINES_AT_ONCE) {
    const part = Array.from({ length: LINES_AT_ONCE }, (_, index) => first + index).filter(
      (line) => line < LINES && BEGAN_MS + line * LINE_MS > lastMs,
    );
    if (part.length === 0) continue;
    const result = yield partOf(room, beginning, lastMs, part, author);
    // The room's name is taken, or there is no space.
    if (result.kind !== 'done') return null;
    lastMs = result.wallTimeMs;
    if (lastMs !== BEGAN_MS + (part.at(-1) ?? 0) * LINE_MS) return null;
  }
  return lastMs;
}

/**
 * One batch of an import. `after` is the time of the last line before it, and `lines` has the numbers of its
 * lines.
 */
function partOf(
  room: ArchiveRoom,
  beginning: ImportCommand['beginning'],
  after: number,
  lines: readonly number[],
  author = 0,
): ImportCommand {
  let lastMs = after;
  return {
    kind: 'bring',
    origin: originOf(ARCHIVE, room),
    beginning,
    after,
    authors: [
      { account: accountIndex(author), name: 'somebody' },
      { account: accountIndex(0), name: 'gone~' },
    ],
    lines: lines.map((line) => {
      const atMs = BEGAN_MS + line * LINE_MS;
      const laterMs = atMs - lastMs;
      lastMs = atMs;
      const text = textOf(room, line);
      const plain = { answersBeforeMs: 0, kind: 'text', reactions: [], file: null, isPinned: false } as const;
      return { ...plain, by: line % 2, laterMs, text };
    }),
    opening: null,
  };
}

const openingOf = (
  room: ArchiveRoom,
  accountOf: (id: string) => number,
): NonNullable<ImportCommand['opening']> => ({
  members: room.members.flatMap((id) => {
    const account = accountOf(id);
    return account === 0 ? [] : [{ account: accountIndex(account), rank: 'member' as const }];
  }),
  entry: 'open',
  shows: room.shows,
  writes: room.writes,
  topics: room.topics,
});
