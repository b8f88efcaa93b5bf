import { setTimeout as sleep } from 'node:timers/promises';
import type { ClientNode } from '../../src/client/client-types.ts';
import { formatAddress } from '../../src/config/address.ts';
import type { ClusterConfig } from '../../src/config/cluster-config.ts';
import { PauseNotes } from '../pauses/pause-notes.ts';
import { PauseWatch, type PauseRow } from '../pauses/pause-watch.ts';
import { ClusterSystem } from '../system/cluster-system.ts';
import { processorTimeUs } from '../system/proc-stat.ts';
import { Page } from './simulated-page.ts';
import { BackgroundSender } from './background-sender.ts';

export interface LoginsOptions {
  readonly people: number;
  readonly rooms: number;
  readonly lines: number;
  /** Accounts have no passwords, so hashing does not spread the logins out. */
  readonly open: boolean;
  /** All log in at the first node, as if only its address were published. */
  readonly oneNode?: boolean;
  /** The file `bin/conclave.js` of another release. */
  readonly program?: string;
  readonly say: (line: string) => void;
}

/** The latency of other users' messages during one stage. */
export interface LoginsStage {
  readonly name: string;
  readonly messageMs: readonly number[];
  readonly nodes: readonly NodeWork[];
}

/** What one node did during a stage. */
export interface NodeWork {
  readonly processorMs: number;
  readonly hashes: number;
}

export interface LoginsResult {
  readonly stages: readonly LoginsStage[];
  readonly pauses: readonly PauseRow[];
  /**
   * For each page, the time until its login was answered (`loginMs`) and until it had its conversations
   * (`allMs`).
   */
  readonly loginMs: readonly number[];
  readonly allMs: readonly number[];
  readonly heldBack: number;
  /** For each page, the time to reload after all connections broke at once. */
  readonly backMs: readonly number[];
}

const QUIET_MS = 5_000;
/** Each user joins this many rooms. */
const ROOMS_OF_EACH = 10;
const SETUP_CONNECTIONS = 6;

/**
 * Many users log in at once and load their conversations, while one user chats on each node. Then all their
 * connections break at once.
 */
export async function runLogins({
  people,
  rooms,
  lines,
  open,
  oneNode = false,
  say,
  ...other
}: LoginsOptions): Promise<LoginsResult> {
  const notes = new PauseNotes();
  const system = await ClusterSystem.start({ ...other, peers: 'encrypted' });
  const watch = new PauseWatch(system, notes, 'made');
  const pages: Page[] = [];
  const senders: BackgroundSender[] = [];
  try {
    const { nodes } = system.config;
    const passwordOf = (name: string): string => (open ? '' : `the password of ${name}`);
    const names = Array.from({ length: people }, (_, at) => `p${at}`);
    await makePeople(oneNode ? nodes.slice(1) : nodes, names, rooms, passwordOf);
    await fillRooms(system, rooms, lines);
    say(`${people} people in ${rooms} rooms with ${lines} lines each`);
    for (const [at, { client }] of nodes.entries())
      senders.push(await BackgroundSender.at(client, `talker${at}`));
    const stages: LoginsStage[] = [];
    const stage = async (name: string, action: () => Promise<unknown>): Promise<void> => {
      watch.begin(name);
      for (const sender of senders) sender.take();
      const before = await workOf(system);
      await action();
      const messageMs = senders.flatMap((sender) => sender.take());
      const work = (await workOf(system)).map(({ processorMs, hashes }, at) => ({
        processorMs: processorMs - (before[at]?.processorMs ?? 0),
        hashes: hashes - (before[at]?.hashes ?? 0),
      }));
      stages.push({ name, messageMs, nodes: work });
      say(name);
    };
    await stage('nothing else', () => sleep(QUIET_MS));
    for (const [at, name] of names.entries()) {
      // Not the node that created the account, which has seen the password.
      pages.push(new Page(nodeAt(nodes, oneNode ? 0 : at + 1), name, passwordOf(name)));
    }
    let times: Awaited<ReturnType<Page['signIn']>>[] = [];
    await stage('all log in', async () => (times = await Promise.all(pages.map((page) => page.signIn()))));
    await stage('nothing else again', () => sleep(QUIET_MS));
    let backMs: readonly number[] = [];
    await stage(
      'all come back',
      async () => (backMs = await Promise.all(pages.map((page) => page.reconnect()))),
    );
    const pauses = await watch.end();
    return {
      stages,
      pauses,
      loginMs: times.map(({ loginMs }) => loginMs),
      allMs: times.map(({ allMs }) => allMs),
      heldBack: pages.reduce((sum, page) => sum + page.heldBack, 0),
      backMs,
    };
  } finally {
    for (const page of pages) await page.close();
    await Promise.all(senders.map((sender) => sender.end().catch(() => undefined)));
    await watch.end();
    await system.stop();
    notes.remove();
  }
}

/** Each node's CPU time and password hashes since its start. */
function workOf({ config, pids }: ClusterSystem): Promise<readonly NodeWork[]> {
  const ofNode = async ({ http }: ClusterConfig['nodes'][number], at: number): Promise<NodeWork> => {
    const metrics = await (await fetch(`http://${formatAddress(http)}/metrics`)).text();
    const counts = [...metrics.matchAll(/^conclave_password_hashes_total\S* (\d+)$/gm)];
    return {
      processorMs: processorTimeUs(pids[at] ?? 0) / 1_000,
      hashes: counts.reduce((sum, [, count]) => sum + Number(count), 0),
    };
  };
  return Promise.all(config.nodes.map(ofNode));
}

/** Creates the rooms and the accounts. Each account is created on one node and joins some rooms. */
async function makePeople(
  nodes: ClusterConfig['nodes'],
  names: readonly string[],
  rooms: number,
  passwordOf: (name: string) => string,
): Promise<void> {
  const owner = new Page(nodeAt(nodes, 0), 'owner', '');
  await owner.signUp();
  for (let room = 0; room < rooms; room += 1) await owner.ask(`create|#r${room}`);
  await owner.close();
  const waiting = [...names.entries()];
  const make = async (): Promise<void> => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
      const [at, name] = next;
      const page = new Page(nodeAt(nodes, at), name, passwordOf(name));
      await page.signUp();
      for (let n = 0; n < Math.min(rooms, ROOMS_OF_EACH); n += 1)
        await page.ask(`join|#r${(at + n) % rooms}`);
      await page.close();
    }
  };
  await Promise.all(Array.from({ length: SETUP_CONNECTIONS }, make));
}

async function fillRooms(system: ClusterSystem, rooms: number, lines: number): Promise<void> {
  const owner = new Page(nodeAt(system.config.nodes, 0), 'owner', '');
  await owner.signIn();
  for (let line = 0; line < lines; line += 1) {
    const text = `${line % 10 === 0 ? '@all ' : ''}This is line ${line}, of some length, as people write.`;
    await Promise.all(Array.from({ length: rooms }, (_, room) => owner.ask(`3|#r${room}|${text}`)));
  }
  await owner.close();
}

function nodeAt(nodes: ClusterConfig['nodes'], at: number): ClientNode {
  const node = nodes[at % nodes.length];
  if (node === undefined) throw new Error('a cluster has nodes');
  return { id: node.id, ...node.client };
}
