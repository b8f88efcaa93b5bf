import type { ArchivePerson, ArchiveRoom } from '../../../src/import-export/archive.ts';
import { hasNoLocalPosts, lateAppendStartMs } from '../../../src/import-export/imported-times.ts';
import { originOf, planFor, type Planned } from '../../../src/import-export/plan.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { accountIndex } from '../../../src/chat/ids.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import type { ImportFacts, KnownRoom } from '../../../src/chat/views/export-views.ts';
import type { OutsideCommand } from '../../../src/transport/pipe/submissions.ts';
import { BrokenInvariant } from '../invariants/invariant.ts';
import { MADE } from './account-keeper.ts';
import { Asker } from './asker.ts';
import type { Stream } from './dice.ts';
import { MS } from './settings.ts';
import type { World } from './world.ts';

type Bring = Extract<CommandBody, { readonly kind: 'bring' }>;
/** What the operator's program asks of the cluster, one after the other. */
type Asking = Generator<OutsideCommand, void, ChatResult>;

const TYPES_EVERY_MS = 60;
const DAY_MS = 86_400_000;

const here = (id: string, name: string, displayName: string): ArchivePerson => ({
  id,
  name,
  displayName,
  mail: `${name}@example.com`,
  standing: 'here',
});

/** What is usual for a room. */
const USUAL = { ranks: new Map(), writes: 'all', topics: 'all', shows: 'all' } as const;

/** Another chat, in which the owners of devices were, too. */
const ARCHIVE = {
  origin: 'slack T1',
  people: [
    here('U1', 'd0', ''),
    here('U2', 'd1', ''),
    here('U3', 'eva', 'Eva Example'),
    // Somebody here may have this name, and lose it again.
    here('U4', 'w0', 'Wanda Example'),
  ],
  rooms: [
    { ...USUAL, id: 'C1', kind: 'open', name: 'team', topic: 'from elsewhere', members: ['U1', 'U2', 'U3'] },
    { ...USUAL, id: 'D1', kind: 'direct', name: '', topic: '', members: ['U1', 'U3'] },
    { ...USUAL, id: 'D2', kind: 'direct', name: '', topic: '', members: ['U3', 'U4'] },
  ] satisfies readonly ArchiveRoom[],
};
const SAME = ['d0', 'd1'];

const LINES = 7;
/** Those of newer exports, which come behind what people wrote here. */
const LATE_LINES = 6;
const LINES_AT_ONCE = 3;
const BEGAN_MS = 1_600_000_000_000;
const LINE_MS = 1_000;

const textOf = ({ id }: ArchiveRoom, line: number): string =>
  `${line < LINES ? 'old' : 'late'} ${id} ${line}`;

/** An operator who imports a chat and takes that back, again and again. The program is killed at any moment, and typed anew. */
export class Importer {
  readonly #world: World;
  readonly #stream: Stream;
  readonly #asker: Asker;
  #lives = 0;
  #isBusy = false;

  constructor(world: World) {
    this.#world = world;
    this.#stream = world.dice.of('importer');
    this.#asker = new Asker(world, world.dice.of('importer', 'asks'));
  }

  begin(): void {
    this.#world.in(this.#stream.skewed(TYPES_EVERY_MS * MS), () => {
      if (!this.#world.isStormy) return;
      if (!this.#isBusy || this.#stream.chance(0.1)) this.#type(this.#stream.chance(0.3) ? 'undo' : 'import');
      this.begin();
    });
  }

  /** In fair weather: what came is whole, and after its end nothing is left of it but where somebody has written. */
  finish(done: () => void): void {
    this.#run(this.#import(), () => {
      this.#assertWhole();
      this.#run(this.#undo(), () => {
        const left = this.#ending(this.#facts());
        if (left.length > 0)
          throw new BrokenInvariant(
            'An Import Ends Whole',
            `${left.map(({ origin }) => origin).join()} is left`,
          );
        done();
      });
    });
  }

  #type(what: 'import' | 'undo'): void {
    if (!this.#world.knowsMargins) return;
    this.#world.tell({ kind: 'operator', what: `types conclave import${what === 'undo' ? ' --undo' : ''}` });
    this.#run(what === 'undo' ? this.#undo() : this.#import(), () => undefined);
  }

  /** An earlier program that still runs is killed: what it has asked for may be done later. */
  #run(asking: Asking, done: () => void): void {
    this.#lives += 1;
    this.#isBusy = true;
    const life = this.#lives;
    const goOn = ({ value: body, done: isOver = false }: IteratorResult<OutsideCommand, void>): void => {
      if (isOver || body === undefined) {
        this.#isBusy = false;
        return done();
      }
      const isAlive = (): boolean => life === this.#lives;
      const goOnWith = (result: ChatResult): void => {
        if (isAlive()) goOn(asking.next(result));
      };
      this.#asker.ask(body, goOnWith, isAlive);
    };
    goOn(asking.next());
  }

  /** As the node knows it that is asked, which may be behind. */
  #facts(): ImportFacts | null {
    return this.#asker.host?.process?.machine.whole().facts() ?? null;
  }

  *#import(): Asking {
    const before = this.#facts();
    // Nodes pass nothing on before that. One command does it all the same.
    if (before?.takes !== true && this.#stream.chance(0.9)) return;
    // Who has no account yet would be taken for a newcomer.
    if (SAME.some((name) => before?.people.some((it) => it.name === name) !== true)) return;
    const plan = planFor(ARCHIVE, before ?? { people: [], rooms: [] }, { same: SAME, takeNames: false });
    const newcomers = plan.people.filter(({ status }) => status !== 'known');
    if (newcomers.length > 0) yield this.#welcome(newcomers, before);
    const facts = this.#facts();
    if (facts === null) return;
    const accounts = new Map(facts.people.map(({ origin, account }) => [origin, account]));
    const accountOf = (id: string): number => accounts.get(originOf(ARCHIVE, { id })) ?? 0;
    const opening: Bring[] = [];
    for (const { source: room, name, form } of plan.rooms) {
      const known = facts.rooms.find(({ origin }) => origin === originOf(ARCHIVE, room));
      const [one = 0, other = 0] = room.members.map(accountOf);
      if (form === 'talk' || (form === 'pair' && (one === 0 || other === 0))) continue;
      const beginning =
        form === 'pair'
          ? ({ kind: 'pair', one: accountIndex(one), other: accountIndex(other) } as const)
          : ({ kind: 'room', name, topic: room.topic, aside: '' } as const);
      const lastMs = yield* bringLines(room, beginning, known, one);
      if (form === 'room' && lastMs !== null && known?.isComing !== false)
        opening.push({ ...partOf(room, beginning, lastMs, []), opening: openingOf(room, accountOf) });
    }
    for (const it of opening) yield it;
    if (facts.takesUpdates === true) yield* this.#update(facts);
  }

  /** A newer export: some people have left the room, which may be private now, and it has more lines. */
  *#update({ rooms }: ImportFacts): Asking {
    for (const room of ARCHIVE.rooms) {
      const origin = originOf(ARCHIVE, room);
      const known = rooms.find((it) => it.origin === origin && !it.isComing);
      if (known?.access !== undefined && this.#stream.chance(0.5)) {
        const gone = [...known.access.members, ...known.access.invited].filter(() =>
          this.#stream.chance(0.4),
        );
        const members = gone.map((it) => ({ account: accountIndex(it), rank: 'none' as const }));
        const closes = this.#stream.chance(0.3);
        yield { kind: 'revoke-imported', by: 'mover', origin, members, closes, archives: false };
      }
      const after = lateAppendStartMs(known, 0, Infinity);
      if (after === null || after >= BEGAN_MS + (LINES + LATE_LINES) * LINE_MS) continue;
      const next = Math.max(LINES, (after - BEGAN_MS) / LINE_MS + 1);
      const beginning = { kind: 'room', name: '#none', topic: '', aside: '' } as const;
      yield { ...partOf(room, beginning, after, [next, next + 1]), isLate: true };
    }
  }

  #welcome(newcomers: readonly Planned<ArchivePerson>[], facts: ImportFacts | null): OutsideCommand {
    const accounts = new Map(facts?.people.map(({ name, account }) => [name, account]));
    const people = newcomers.map(({ source, name, status }) => ({
      origin: originOf(ARCHIVE, source),
      account: accountIndex(status === 'same' ? (accounts.get(name) ?? 0) : 0),
      name,
      displayName: source.displayName,
      mail: source.mail,
      passwordHash: status === 'same' ? '' : `simulated$${MADE}`,
      forMs: DAY_MS,
    }));
    return { kind: 'bring-people', by: 'mover', from: ARCHIVE.origin, people };
  }

  *#undo(): Asking {
    for (let lines = Infinity; ;) {
      const ending = this.#ending(this.#facts());
      const left = ending.reduce((sum, room) => sum + room.lines, 0);
      if (ending.length === 0 || left >= lines) return;
      lines = left;
      const origins = ending.map(({ origin }) => origin);
      yield { kind: 'unbring', by: 'mover', from: ARCHIVE.origin, origins };
    }
  }

  #ending(facts: ImportFacts | null): readonly KnownRoom[] {
    const brought = facts?.rooms.filter(({ origin }) => origin.startsWith(`${ARCHIVE.origin} `)) ?? [];
    return brought.filter(({ lastMs, broughtMs }) => lastMs === broughtMs);
  }

  /** Each line once, in order. The oldest may have made way. */
  #assertWhole(): void {
    const whole = this.#asker.host?.process?.machine.whole();
    if (whole === undefined) return;
    for (const room of ARCHIVE.rooms) {
      const origin = originOf(ARCHIVE, room);
      const there = [...whole.rooms(), ...whole.pairs()].find((it) => it.origin === origin);
      const texts = there === undefined ? [] : Array.from(whole.textsIn(there.index), ({ text }) => text);
      const came = texts.filter((text) => text.startsWith('old '));
      const all = Array.from({ length: LINES }, (_, line) => textOf(room, line));
      if (came.join() !== all.filter((text) => came.includes(text)).join())
        throw new BrokenInvariant('An Import Comes Once', `${origin} has the lines ${came.join(', ')}`);
    }
  }
}

/** Gives the time of the last line that came; null: nothing more can come there. */
function* bringLines(
  room: ArchiveRoom,
  beginning: Bring['beginning'],
  known: KnownRoom | undefined,
  author: number,
): Generator<OutsideCommand, number | null, ChatResult> {
  let lastMs = known?.broughtMs ?? 0;
  if (known !== undefined && !hasNoLocalPosts(known)) return null;
  for (let first = 0; first < LINES; first += LINES_AT_ONCE) {
    const part = Array.from({ length: LINES_AT_ONCE }, (_, place) => first + place).filter(
      (line) => line < LINES && BEGAN_MS + line * LINE_MS > lastMs,
    );
    if (part.length === 0) continue;
    const result = yield partOf(room, beginning, lastMs, part, author);
    // Its name is taken, or there is no space.
    if (result.kind !== 'done') return null;
    lastMs = result.wallTimeMs;
    if (lastMs !== BEGAN_MS + (part.at(-1) ?? 0) * LINE_MS) return null;
  }
  return lastMs;
}

function partOf(
  room: ArchiveRoom,
  beginning: Bring['beginning'],
  after: number,
  lines: readonly number[],
  author = 0,
): Bring {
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

const openingOf = (room: ArchiveRoom, accountOf: (id: string) => number): NonNullable<Bring['opening']> => ({
  members: room.members.flatMap((id) => {
    const account = accountOf(id);
    return account === 0 ? [] : [{ account: accountIndex(account), rank: 'member' as const }];
  }),
  entry: 'open',
  shows: room.shows,
  writes: room.writes,
  topics: room.topics,
});
