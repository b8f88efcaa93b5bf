import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { queryNode } from '../../src/cli/api/query-node.ts';
import { formatAddress } from '../../src/config/address.ts';
import type { NodeConfig } from '../../src/config/cluster-config.ts';
import { sampleTexts } from '../history/make-chat.ts';
import { median } from '../load/summary.ts';
import { PauseNotes } from '../pauses/pause-notes.ts';
import { figure, markdownTable } from '../report/table.ts';
import { ClusterSystem } from '../system/cluster-system.ts';
import { processorTimeUs } from '../system/proc-stat.ts';
import { kill } from '../system/restart-follower.ts';
import { inTurns, type Release } from './release.ts';

const ROOMS = 50;
const IN_FLIGHT = 500;
const PREPARED_WITHIN_MS = 600_000;

export interface SearchOptions {
  readonly releases: readonly Release[];
  readonly lines: number;
  readonly rounds: number;
  readonly say: (line: string) => void;
}

/** Milliseconds of processor time, one figure a round. */
export interface SearchResult {
  readonly release: string;
  /** A search through all lines for a word that none has. */
  readonly searchMs: number[];
  /** The longest turn of a start, from listening until the snapshot is loaded. */
  readonly loadingTurnMs: number[];
}

/**
 * Gives one node of each release the same lines. Then they search, and restart on their snapshots, by turns.
 */
export async function runSearch(options: SearchOptions): Promise<readonly SearchResult[]> {
  const { releases, lines, rounds, say } = options;
  const notes = new PauseNotes();
  const running: { readonly system: ClusterSystem; readonly result: SearchResult }[] = [];
  try {
    for (const { name, program } of releases) {
      const system = await ClusterSystem.start({ nodes: 1, program });
      running.push({ system, result: { release: name, searchMs: [], loadingTurnMs: [] } });
      await fill(nodeOf(system), lines);
      say(`${name} stores ${await system.stored()} lines`);
    }
    for (const { system } of running) await untilPrepared(nodeOf(system));
    for (const { system, result } of inTurns(running, rounds)) result.searchMs.push(await search(system));
    for (const { system } of running) {
      const post = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{}' };
      await fetch(`http://${formatAddress(nodeOf(system).http)}/snapshot`, post);
    }
    for (const { system, result } of inTurns(running, rounds)) {
      await kill(system, nodeOf(system));
      const node = system.cluster.start(nodeOf(system));
      await node.started;
      const listensAt = Date.now();
      await system.leader();
      const turns = notes.read().filter((it) => it.pid === node.pid && it.endedAt - it.pauseMs > listensAt);
      result.loadingTurnMs.push(Math.max(0, ...turns.map(({ workedMs }) => workedMs)));
    }
    return running.map(({ result }) => result);
  } finally {
    for (const { system } of running) await system.stop();
    notes.remove();
  }
}

const nodeOf = ({ config }: ClusterSystem): NodeConfig => config.nodes[0] as NodeConfig;

/**
 * `ask` sends commands at once, and resolves with the last line of the last reply. It throws if one is
 * refused.
 */
function open({ client }: NodeConfig) {
  const socket = connect(client.port, client.host);
  const heard = createInterface({ input: socket })[Symbol.asyncIterator]();
  const ask = async (...commands: readonly string[]): Promise<string> => {
    socket.write(commands.map((it) => `#q|${it}\n`).join(''));
    for (let left = commands.length; ;) {
      const { done, value } = await heard.next();
      if (done === true) throw new Error('the node closed the connection');
      if (!/^#q\|[a-z]/.test(value)) continue;
      if (!value.startsWith('#q|ok|')) throw new Error(value);
      if (--left === 0) return value;
    }
  };
  return { ask, close: () => socket.destroy() };
}

async function fill(node: NodeConfig, lines: number): Promise<void> {
  const { ask, close } = open(node);
  const texts = sampleTexts();
  try {
    await ask('1|ann', ...Array.from({ length: ROOMS }, (_, room) => `create|#room${room}`));
    for (let sent = 0; sent < lines; sent += IN_FLIGHT) {
      const line = (at: number): string => `3|#room${at % ROOMS}|${texts[at % texts.length]}`;
      await ask(...Array.from({ length: IN_FLIGHT }, (_, at) => line(sent + at)));
    }
  } finally {
    close();
  }
}

/** Releases with a history file prepare their searches in the background. */
async function untilPrepared({ id, http }: NodeConfig): Promise<void> {
  for (const endMs = performance.now() + PREPARED_WITHIN_MS; performance.now() < endMs; await sleep(500)) {
    const answer = await queryNode(id, http);
    if (answer.kind === 'up' && (answer.status.history?.unpreparedBytes ?? 0) === 0) return;
  }
  throw new Error('the searches were not prepared in time');
}

async function search(system: ClusterSystem): Promise<number> {
  const { ask, close } = open(nodeOf(system));
  const [pid = 0] = system.pids;
  try {
    await ask('0|ann123');
    const beforeUs = processorTimeUs(pid);
    for (let below: string | undefined = ''; below !== undefined;)
      below = /\|more\|(\d+)$/.exec(await ask(`search|xylophone||${below}`))?.[1];
    return (processorTimeUs(pid) - beforeUs) / 1_000;
  } finally {
    close();
  }
}

export const searchReport = (results: readonly SearchResult[]): string =>
  markdownTable(
    ['release', 'search, median ms', 'longest turn while loading, median ms', '… worst ms'],
    results.map(({ release, searchMs, loadingTurnMs }) => [
      release,
      ...[median(searchMs), median(loadingTurnMs), Math.max(...loadingTurnMs)].map((it) => figure(it)),
    ]),
  );
