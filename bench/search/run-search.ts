/* Sends the same queries to one node of each release and to SQLite, in turns, and takes their CPU time. */

import { appendFileSync, cpSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { MIB } from '../../src/base/units.ts';
import { messageId } from '../../src/chat/ids.ts';
import { LocalCluster } from '../../src/cli/local/local-cluster.ts';
import { seededRandom } from '../../src/raft/core/random.ts';
import { command, writeChat, type Fill } from '../history/make-chat.ts';
import { connectTo, type PlainConnection } from '../history/plain-connection.ts';
import { limitHeapOfNodes } from '../history/run-history.ts';
import { median } from '../load/summary.ts';
import { assertBuilt, flagsOf, versionsOf, type Release } from '../releases/release.ts';
import { untilPrepared } from '../releases/run-memory.ts';
import { figure, markdownTable } from '../report/table.ts';
import { makeBenchFolder, type BenchFolder } from '../system/bench-folder.ts';
import { threadTimeMs } from '../system/proc-stat.ts';
import { openSqlite, type Sqlite } from './sqlite.ts';
import { PEOPLE, TeamTexts, nameOf, type Query } from './team-texts.ts';

const ROOMS = 60;
const BATCH = 5_000;
const REPLY_PERCENT = 15;
const PAGE = 50;
const RUN_WITHIN_MS = 30 * 60_000;
/** A node ends its thread for preparing searches after ten seconds. That would lower its processor time. */
const THREAD_ENDS_MS = 11_000;
const [LIKE, FTS5] = ['`LIKE`', 'FTS5'];

export interface SearchOptions {
  /** The chat has the rules of the first one, which must therefore be the oldest. */
  readonly releases: readonly Release[];
  readonly lines: number;
  /** Of each kind. */
  readonly queries: number;
  readonly seed: number;
  readonly say: (line: string) => void;
}

/** The processor milliseconds of one query, by contender. */
export interface SearchRun {
  readonly kind: string;
  readonly ms: Readonly<Record<string, number>>;
}

interface SearchedNode extends PlainConnection {
  readonly name: string;
  readonly pid: number;
}

export async function runSearch({
  releases,
  lines,
  queries,
  seed,
  say,
}: SearchOptions): Promise<SearchRun[]> {
  for (const release of releases) await assertBuilt(release);

  const cleanUps: (() => unknown)[] = [];
  try {
    const texts = new TeamTexts(seed);
    const source = await makeBenchFolder(1);
    cleanUps.unshift(() => source.remove());
    const textsFile = join(source.path, 'texts');
    const fill = fillWith(texts, lines, textsFile);
    await writeChat(source, limitHeapOfNodes(lines) * MIB, await versionsOf(releases[0]!), fill);

    const sqlite = await openSqlite(join(source.path, 'texts.db'), textsFile);
    cleanUps.unshift(() => sqlite.close());
    const nodes: SearchedNode[] = [];
    for (const release of releases) nodes.push(await startNode(release, source, cleanUps));
    await sleep(THREAD_ENDS_MS);

    // The first round lets the nodes compile their code, and does not count.
    const runs: SearchRun[] = [];
    for (let round = 0; round <= queries; round += 1)
      for (const [kind, draw] of Object.entries(texts.queries)) {
        const ms = await measure(draw(), round % 2 === 0 ? nodes : nodes.toReversed(), sqlite);
        if (round > 0) runs.push({ kind, ms });
        say(JSON.stringify({ round, kind, ms }));
      }
    return runs;
  } finally {
    for (const cleanUp of cleanUps) await cleanUp();
  }
}

/** Everybody is in every room. Each text also goes into the file for SQLite. */
const fillWith =
  (texts: TeamTexts, lines: number, textsFile: string): Fill =>
  async (apply, machine) => {
    const random = seededRandom(lines);
    const rooms = Array.from({ length: ROOMS }, (_, at) => `#room${at}`);
    for (let person = 0; person < PEOPLE; person += 1) {
      const entries = rooms.map((room) =>
        person === 0
          ? ({ kind: 'found', room, entry: 'open', shows: 'all' } as const)
          : ({ kind: 'join', room } as const),
      );
      const creation = { kind: 'create', name: nameOf(person), passwordHash: null } as const;
      apply([creation, ...entries].map((body) => command(body, person + 1)));
    }

    for (let made = 0; made < lines; made += BATCH) {
      const batch = Array.from({ length: Math.min(BATCH, lines - made) }, () => texts.text());
      appendFileSync(textsFile, `${batch.join('\n')}\n`);

      const { last } = machine.conversations();
      const commandFor = (text: string): Uint8Array => {
        const connection = texts.author(made / lines) + 1;
        if (made > 0 && random.below(100) < REPLY_PERCENT)
          return command({ kind: 'reply', message: messageId(last - random.below(BATCH)), text }, connection);
        return command({ kind: 'send', to: rooms[random.below(ROOMS)]!, text, wallTimeMs: 0 }, connection);
      };
      apply(batch.map(commandFor));
      await nextTurn();
    }
  };

async function startNode(
  release: Release,
  source: BenchFolder,
  cleanUps: (() => unknown)[],
): Promise<SearchedNode> {
  const folder = await makeBenchFolder(1);
  cleanUps.unshift(() => folder.remove());
  cpSync(join(source.path, 'data'), join(folder.path, 'data'), { recursive: true });

  const node = folder.config.nodes[0]!;
  const cluster = new LocalCluster({
    config: folder.config,
    onLine: () => undefined,
    onExit: () => undefined,
  });
  const { pid, exited } = cluster.start(node, release.program, await flagsOf(release.program));
  cleanUps.unshift(
    () => cluster.kill(),
    () => exited,
  );

  const signal = AbortSignal.timeout(RUN_WITHIN_MS);
  await cluster.untilReady(signal);
  await untilPrepared(node, signal);
  const connection = connectTo(node);
  cleanUps.unshift(connection.close);
  await connection.ask(`0|${nameOf(0)}123`);
  return { name: release.name, pid, ...connection };
}

/** Throws if the contenders disagree. */
async function measure(
  { typed, parts }: Query,
  nodes: readonly SearchedNode[],
  sqlite: Sqlite,
): Promise<SearchRun['ms']> {
  const ms: Record<string, number> = {};
  const timed = async <Result>(name: string, pid: number, run: () => Promise<Result>): Promise<Result> => {
    const before = threadTimeMs(pid);
    const result = await run();
    ms[name] = threadTimeMs(pid) - before;
    return result;
  };

  const results: (readonly string[])[] = [];
  for (const node of nodes) results.push(await timed(node.name, node.pid, () => firstResults(node, typed)));
  if (new Set(results.map(String)).size > 1) throw new Error(`the releases find other messages for ${typed}`);

  const count = await timed(LIKE, sqlite.pid, () => sqlite.countByScan(parts.length === 0 ? [typed] : parts));
  if (parts.length === 0) return ms;

  // Only Conclave ignores accents, so it may find more.
  await timed(FTS5, sqlite.pid, () => sqlite.newestByIndex(parts, PAGE));
  if (results[0]!.length < Math.min(count, PAGE)) throw new Error(`SQLite finds more messages for ${typed}`);
  return ms;
}

/** Searches as the chat page does, up to a full page or the end. */
async function firstResults({ ask }: PlainConnection, typed: string): Promise<readonly string[]> {
  const found: string[] = [];
  for (let cursor: string | undefined = ''; cursor !== undefined && found.length < PAGE;) {
    const answer = await ask(`preview|find|${typed}||${cursor}`);
    found.push(...answer.slice(0, -1));
    cursor = /\|more\|([\d-]+)$/.exec(answer.at(-1) ?? '')?.[1];
  }
  return found.slice(0, PAGE);
}

/** A row for each kind of query, with medians. The ratios are those of the last release. */
export function searchReport(runs: readonly SearchRun[], releases: readonly Release[]): string {
  const contenders = [...releases.map(({ name }) => name), LIKE, FTS5];
  const last = releases.at(-1)!.name;

  const rows = [...new Set(runs.map(({ kind }) => kind))].map((kind) => {
    const times = runs.filter((run) => run.kind === kind).map(({ ms }) => ms);
    const medianOf = (name: string): number => median(times.map((ms) => ms[name] ?? Number.NaN));
    const ratiosTo = (name: string): number[] => times.map((ms) => ms[last]! / (ms[name] ?? Number.NaN));
    const ratios = [median(ratiosTo(LIKE)), Math.max(...ratiosTo(LIKE)), median(ratiosTo(FTS5))];
    return [kind, ...[...contenders.map(medianOf), ...ratios].map(figure)];
  });
  return markdownTable(['processor ms', ...contenders, `÷ ${LIKE}`, 'worst', `÷ ${FTS5}`], rows);
}
