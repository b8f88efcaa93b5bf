import { setTimeout as sleep } from 'node:timers/promises';
import { queryNode } from '../../src/cli/api/query-node.ts';
import type { ClusterSystem } from '../system/cluster-system.ts';
import type { Pause, PauseNotes } from './pause-notes.ts';

const POLL_EVERY_MS = 1_000;

/** What was seen of one node in one stage. */
export interface PauseRow {
  readonly stage: string;
  readonly node: string;
  /** The longest stall of its event loop, or null if none reached 10 ms. */
  readonly longest: Pause | null;
  /** The longest that its main thread ran within one pause. The name is a key of the `--json` output. */
  readonly mostWorkedMs: number;
  /** Snapshots that it took or received. */
  readonly snapshots: number;
  readonly snapshotBytes: number;
}

interface SeenSnapshot {
  readonly stage: string;
  readonly node: string;
  readonly bytes: number;
}

/** Collects the stalls of the nodes' event loops for each stage, and polls their snapshots every second. */
export class PauseWatch {
  readonly #system: ClusterSystem;
  readonly #notes: PauseNotes;
  /** By pid, the node's ID and when it began to serve. Pauses during startup do not count. */
  readonly #serving = new Map<number, { readonly node: string; readonly since: number }>();
  readonly #stages: { readonly name: string; readonly beganAt: number }[] = [];
  readonly #snapshots: SeenSnapshot[] = [];
  readonly #lastSnapshot = new Map<string, number>();
  readonly #end = new AbortController();
  readonly #watching: Promise<void>;

  constructor(system: ClusterSystem, notes: PauseNotes, stage: string) {
    this.#system = system;
    this.#notes = notes;
    for (const { node, pid } of system.cluster.processes) this.serves(node, pid);
    this.begin(stage);
    this.#watching = this.#watch();
  }

  /** Counts this process's pauses from now on. */
  serves(node: string, pid: number): void {
    this.#serving.set(pid, { node, since: Date.now() });
  }

  begin(name: string): void {
    this.#stages.push({ name, beganAt: Date.now() });
  }

  /** Resolves once each node has taken a snapshot in this stage. */
  async untilAllTookOne(): Promise<void> {
    const stage = this.#stages.at(-1)?.name;
    const took = () => new Set(this.#snapshots.filter((it) => it.stage === stage).map(({ node }) => node));
    while (took().size < this.#system.config.nodes.length) await sleep(POLL_EVERY_MS);
  }

  async end(): Promise<readonly PauseRow[]> {
    this.#end.abort();
    await this.#watching;
    const pauses = this.#notes.read();
    return this.#stages.flatMap(({ name, beganAt }, index) => {
      const endedAt = this.#stages[index + 1]?.beganAt ?? Date.now();
      const seen = pauses.filter((pause) => pause.endedAt >= beganAt && pause.endedAt < endedAt);
      return this.#system.config.nodes.map(({ id }) => this.#row(name, id, seen));
    });
  }

  #row(stage: string, node: string, pauses: readonly Pause[]): PauseRow {
    const own = pauses.flatMap((pause) => {
      const process = this.#serving.get(pause.pid);
      return process?.node === node && pause.endedAt > process.since ? [clipPause(process.since, pause)] : [];
    });
    const snapshots = this.#snapshots.filter((it) => it.stage === stage && it.node === node);
    return {
      stage,
      node,
      longest: own.toSorted((a, b) => b.pauseMs - a.pauseMs)[0] ?? null,
      mostWorkedMs: Math.max(0, ...own.map(({ workedMs }) => workedMs)),
      snapshots: snapshots.length,
      snapshotBytes: Math.max(0, ...snapshots.map(({ bytes }) => bytes)),
    };
  }

  async #watch(): Promise<void> {
    while (!this.#end.signal.aborted) {
      await this.#pollSnapshots();
      await sleep(POLL_EVERY_MS, undefined, { signal: this.#end.signal }).catch(() => undefined);
    }
  }

  async #pollSnapshots(): Promise<void> {
    const stage = this.#stages.at(-1)?.name ?? '';
    const answers = await Promise.all(this.#system.config.nodes.map(({ id, http }) => queryNode(id, http)));
    for (const answer of answers) {
      if (answer.kind !== 'up') continue;
      const { node, snapshot } = answer.status;
      if (snapshot === null || snapshot.index === this.#lastSnapshot.get(node)) continue;
      this.#lastSnapshot.set(node, snapshot.index);
      this.#snapshots.push({ stage, node, bytes: snapshot.bytes });
    }
  }
}

/** Clips a pause to the part after `since`, and caps its working and waiting times to match. */
function clipPause(since: number, pause: Pause): Pause {
  const pauseMs = Math.min(pause.pauseMs, pause.endedAt - since);
  return {
    ...pause,
    pauseMs,
    workedMs: Math.min(pause.workedMs, pauseMs),
    waitedMs: Math.min(pause.waitedMs, pauseMs),
  };
}
