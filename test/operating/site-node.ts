/* One node on a machine, which the test can start, stop and kill. Its code is the product's own. */

import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import pino from 'pino';
import { nodeId } from '../../src/base/ordered-log.ts';
import { removeDrafts } from '../../src/cli/node/folder-draft.ts';
import { configToRun, preflight } from '../../src/cli/node/preflight.ts';
import { untilStarted } from '../../src/cli/node/until-started.ts';
import { explainError } from '../../src/cli/output.ts';
import { filesFolder } from '../../src/node/node-files.ts';
import { THIS_RELEASE } from '../../src/node/release.ts';
import { startNode, type RunningNode } from '../../src/node/start-node.ts';
import { ApplyTurn } from '../../src/raft/driver/applier.ts';
import type { NodeStatus } from '../../src/status/node-status.ts';
import { HostedProcess, currentProcess, runAs } from './host/hosted-process.ts';
import type { Promises } from './ledger.ts';
import type { Machine, Unit } from './machine.ts';

export interface Ports {
  readonly peer: number;
  readonly client: number;
  readonly http: number;
}

export class SiteNode implements Unit {
  readonly machine: Machine;
  readonly ports: Ports;
  id: string;
  /** How often it has started. */
  starts = 0;
  journal = '';
  /** What its data folder is known to contain; see `World.recordStored`. */
  stored: Promises = { acknowledged: [], deleted: [] };
  /** Called when `systemctl restart` is about to stop the running node, which waits for it. */
  beforeRestart: () => unknown = () => undefined;
  #process: HostedProcess | null = null;
  /** Null while the node is down or starting. */
  #node: RunningNode | null = null;
  #status: NodeStatus | null = null;

  constructor(id: string, machine: Machine, ports: Ports) {
    this.id = id;
    this.machine = machine;
    this.ports = ports;
    machine.units.push(this);
  }

  /** Whether another node runs, or ever ran, on its machine. */
  get sharesMachine(): boolean {
    return this.machine.units.length > 1;
  }

  get dataFolder(): string {
    return join(this.machine.dataDir, this.id);
  }

  /** The path of this node's copy of an uploaded file. */
  copyOf(fileId: string): string {
    return join(filesFolder(this.dataFolder), fileId);
  }

  get isActive(): boolean {
    return this.#process !== null;
  }

  get isRunning(): boolean {
    return this.#node !== null;
  }

  /** The node's status; null if it is not running. */
  status(): NodeStatus | null {
    const node = this.#node;
    if (node === null) return null;

    // A status is expensive, and cannot change until the test's code waits for something.
    if (this.#status === null) queueMicrotask(() => (this.#status = null));
    return (this.#status ??= runAs(this.#process!, () => node.status()));
  }

  /** Starts the node, unless it runs. Resolves with whether its ports are open. */
  async start(): Promise<boolean> {
    if (this.#process !== null) return true;
    const started = new HostedProcess(this.machine.host, this.id);
    this.#process = started;

    const exit = (error: unknown): false => {
      if (started.hasEnded) return false;
      this.journal = `conclave: ${explainError(error).sentence}`;
      this.kill();
      return false;
    };
    const killed = new Promise<false>((resolve) => started.atEnd(() => resolve(false)));
    const node = await Promise.race([runAs(started, () => this.#startNode()).catch(exit), killed]);
    if (node === false) return false;

    this.#node = node;
    this.starts += 1;
    void node.failed.then(exit);
    return true;
  }

  /** Does what `conclave node` does, without its signal handlers and its log. */
  async #startNode(): Promise<RunningNode> {
    // The files of a killed predecessor, such as its lock, are closed before the next timer fires.
    await sleep(1);

    const config = configToRun({ config: this.machine.configFile }, this.machine.root, this.id);
    const ownEntries = config.nodes.filter(({ id }) => id === this.id);
    await preflight(config, ownEntries);

    const logger = pino({ level: 'silent' }, { write: () => undefined });
    return startNode({ config, nodeId: nodeId(this.id), logger, release: THIS_RELEASE });
  }

  /**
   * Makes the running process apply no entries, as while it loads a large snapshot. It still stores and
   * commits them. Returns a function that ends this. Only one node can be stalled at a time.
   */
  stallApplying(): () => void {
    const stalled = this.#process;
    const apply = Reflect.get(ApplyTurn.prototype, 'applyCommitted');
    ApplyTurn.prototype.applyCommitted = function () {
      if (currentProcess() !== stalled) apply.call(this);
    };
    return () => void (ApplyTurn.prototype.applyCommitted = apply);
  }

  /** Stops the node as SIGTERM does. */
  async stop(): Promise<void> {
    const [stopping, node] = [this.#process, this.#node];
    if (stopping === null) return;

    this.#node = null;
    const killed = new Promise<void>((resolve) => stopping.atEnd(resolve));
    await Promise.race([runAs(stopping, () => node?.stop()), killed]);
    if (this.#process === stopping) this.kill();
  }

  kill(): void {
    this.#process?.end();
    this.#process = null;
    this.#node = null;
  }

  /** Kills the node, and deletes its data. If it has its machine to itself, all other files go too. */
  wipe(): void {
    this.kill();

    const { root } = this.machine;
    rmSync(this.sharesMachine ? this.dataFolder : root, { recursive: true, force: true, maxRetries: 5 });
    mkdirSync(root, { recursive: true });

    // After a refused restore, the node would not start empty. Its message says to remove these.
    removeDrafts(this.dataFolder);
  }

  /** As with the shipped unit, this returns when the node is ready. */
  async activate(verb: string): Promise<boolean> {
    if (verb === 'restart') {
      if (this.isRunning) await this.beforeRestart();
      await this.stop();
    }

    const node = (await this.start()) ? this.#node : null;
    if (node !== null) await untilStarted(node);
    return this.isRunning;
  }
}
