import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { System } from '../system/system.ts';
import { openSender, type Codec } from './codec.ts';

export interface Program {
  readonly command: string;
  readonly debianPackage: string;
}

/** How to run and use three servers of another system. */
export interface ClusterPlan {
  readonly name: string;
  readonly program: Program;
  /** The arguments of the server with this index, which has a folder of its own. */
  arguments(index: number, folder: string): readonly string[];
  /** Returns the leader's client port. It throws until all servers are ready, and is then called again. */
  leaderPort(): Promise<number>;
  /** The number of stored texts. */
  count(leaderPort: number): Promise<number>;
  newCodec(): Codec;
  readonly compactions?: System['compactions'];
}

export const SERVER_INDEXES = [0, 1, 2] as const;

const READY_WITHIN_MS = 60_000;
const POLL_EVERY_MS = 100;
const MAX_OUTPUT_LENGTH = 4_000;

/** Returns the version of a program, or null if it is not installed. */
export function installedVersion({ command }: Program): string | null {
  try {
    return parseVersion(execFileSync(command, ['--version'], { encoding: 'utf8', timeout: 30_000 }));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw error;
  }
}

export const parseVersion = (output: string): string => /\d+\.\d+\.\d+/.exec(output)?.[0] ?? 'unknown';

/** Three servers of another system, in a temporary folder. */
export class Servers implements System {
  readonly name: string;
  readonly compactions: System['compactions'];
  readonly #plan: ClusterPlan;
  readonly #signal: AbortSignal;
  readonly #folder = mkdtempSync(join(tmpdir(), 'conclave-peer-'));
  readonly #children: { readonly child: ChildProcess; readonly closed: Promise<unknown> }[] = [];
  /** The end of what the servers printed, shown after a failure. */
  #output = '';

  private constructor(plan: ClusterPlan, signal: AbortSignal) {
    this.name = plan.name;
    this.compactions = plan.compactions;
    this.#plan = plan;
    this.#signal = signal;
  }

  static async start(plan: ClusterPlan, signal: AbortSignal): Promise<Servers> {
    const servers = new Servers(plan, signal);
    try {
      for (const index of SERVER_INDEXES) servers.#spawn(index);
      await servers.#leaderPort();
      return servers;
    } catch (error) {
      await servers.stop();
      throw error;
    }
  }

  get pids(): readonly number[] {
    return this.#children.flatMap(({ child }) =>
      child.exitCode === null && child.signalCode === null ? (child.pid ?? []) : [],
    );
  }

  /** The connections go to the leader. */
  async load(): ReturnType<System['load']> {
    const port = await this.#leaderPort();
    return { open: () => openSender(port, this.#plan.newCodec()) };
  }

  async stored(): Promise<number> {
    return this.#plan.count(await this.#leaderPort());
  }

  async stop(): Promise<void> {
    for (const { child } of this.#children) child.kill('SIGKILL');
    // A forked child of Redis shares its server's output, so this also waits until that child has ended.
    await Promise.all(this.#children.map(({ closed }) => closed));
    rmSync(this.#folder, { recursive: true, force: true, maxRetries: 5 });
  }

  #spawn(index: number): void {
    const folder = join(this.#folder, `n${index}`);
    mkdirSync(folder, { mode: 0o700 });
    const child = spawn(this.#plan.program.command, this.#plan.arguments(index, folder), {
      stdio: ['ignore', 'pipe', 'pipe'],
      // Variables such as ETCD_DATA_DIR must not change the configuration.
      env: { PATH: process.env['PATH'] },
    });
    const remember = (text: Buffer | Error): void => {
      this.#output = `${this.#output}${text.toString()}`.slice(-MAX_OUTPUT_LENGTH);
    };
    child.stdout.on('data', remember);
    child.stderr.on('data', remember);
    child.on('error', remember);
    this.#children.push({ child, closed: new Promise((resolve) => child.once('close', resolve)) });
  }

  async #leaderPort(): Promise<number> {
    const untilMs = performance.now() + READY_WITHIN_MS;
    for (;;) {
      if (this.pids.length < SERVER_INDEXES.length)
        throw new Error(`A server of ${this.name} has ended:\n${this.#output}`);
      try {
        return await this.#plan.leaderPort();
      } catch (error) {
        if (performance.now() > untilMs)
          throw new Error(`${this.name} is not ready (${String(error)}):\n${this.#output}`, { cause: error });
      }
      await sleep(POLL_EVERY_MS, undefined, { signal: this.#signal });
    }
  }
}
