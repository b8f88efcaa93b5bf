/*
 * One machine: a folder with a configuration, a secret and data, and the node that runs there. It also has
 * the stand-ins for systemd and ssh. The node and the commands are the product's own.
 */

import { spawnSync } from 'node:child_process';
import { mkdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import pino from 'pino';
import { nodeId } from '../../src/base/ordered-log.ts';
import { configToRun, preflight } from '../../src/cli/node/preflight.ts';
import { untilStarted } from '../../src/cli/node/until-started.ts';
import { explainError } from '../../src/cli/output.ts';
import { filesFolder } from '../../src/node/node-files.ts';
import { THIS_RELEASE } from '../../src/node/release.ts';
import { startNode, type RunningNode } from '../../src/node/start-node.ts';
import { SECRET_FILE_NAME } from '../../src/secrets/secret-file.ts';
import type { NodeStatus } from '../../src/status/node-status.ts';
import { HostedProcess, runAs } from './host/hosted-process.ts';
import { programsByHost, type ProgramResult, type Programs } from './host/programs.ts';

export const UNIT_TEMPLATE = 'conclave@';

/** The exit codes of `systemctl is-active` for a stopped unit, and of `ssh` without a connection. */
const INACTIVE = 3;
const NO_CONNECTION = 255;

export class Machine implements Programs {
  readonly host: string;
  readonly root: string;
  readonly configFile: string;
  readonly secretFile: string;
  /** The ID of its node. */
  id: string;
  /** How often its node has started. */
  starts = 0;
  /** The last line of its node's journal. */
  journal = '';
  canUseSsh = true;
  /** Called when `systemctl restart` is about to stop the running node, which waits for it. */
  beforeRestart: () => unknown = () => undefined;
  #process: HostedProcess | null = null;
  /** Null while the node is down or starting. */
  #node: RunningNode | null = null;
  #status: NodeStatus | null = null;

  constructor(id: string, host: string, siteFolder: string) {
    this.id = id;
    this.host = host;
    this.root = join(siteFolder, host);
    this.configFile = join(this.root, 'cluster.config.json');
    this.secretFile = join(this.root, SECRET_FILE_NAME);

    mkdirSync(this.root);
    programsByHost.set(host, this);
  }

  get dataFolder(): string {
    return join(this.root, 'data', this.id);
  }

  /** The path of this machine's copy of an uploaded file. */
  copyOf(fileId: string): string {
    return join(filesFolder(this.dataFolder), fileId);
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
    const started = new HostedProcess(this.host);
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

    const config = configToRun({ config: this.configFile }, this.root, this.id);
    const ownEntries = config.nodes.filter(({ id }) => id === this.id);
    await preflight(config, ownEntries);

    const logger = pino({ level: 'silent' }, { write: () => undefined });
    return startNode({ config, nodeId: nodeId(this.id), logger, release: THIS_RELEASE });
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

  /** Kills the node, and deletes all files. */
  wipe(): void {
    this.kill();
    rmSync(this.root, { recursive: true, force: true, maxRetries: 5 });
    mkdirSync(this.root);
  }

  /** Handles `enable --now` and `restart`. As with the shipped unit, they return when the node is ready. */
  async systemctl(args: readonly string[]): Promise<number> {
    if (args[0] === 'restart') {
      if (this.isRunning) await this.beforeRestart();
      await this.stop();
    }

    this.id = args.at(-1)!.slice(UNIT_TEMPLATE.length);
    const node = (await this.start()) ? this.#node : null;
    if (node !== null) await untilStarted(node);
    return this.isRunning ? 0 : 1;
  }

  runNow(program: string, args: readonly string[], input: string): ProgramResult | null {
    if (program === 'journalctl') return { status: 0, stdout: this.journal };
    if (program === 'ssh') return this.#ssh(args.at(-2)!, args.at(-1)!, input);
    if (program !== 'systemctl') return null;

    if (args[0] === 'disable') this.kill();
    const isInactive = args[0] === 'is-active' && this.#process === null;
    return { status: isInactive ? INACTIVE : 0, stdout: '' };
  }

  /** Runs the command in a real shell. A path of this machine stands for the same path of the other one. */
  #ssh(host: string, command: string, input: string): ProgramResult {
    if (!this.canUseSsh || !programsByHost.has(host)) return { status: NO_CONNECTION, stdout: '' };

    const remoteCommand = command.replaceAll(this.root, join(dirname(this.root), host));
    const { status, stdout } = spawnSync('sh', ['-c', remoteCommand], { input, encoding: 'utf8' });
    return { status: status ?? NO_CONNECTION, stdout };
  }
}
