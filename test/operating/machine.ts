/*
 * One machine: a folder with a configuration, a secret and data, which all its nodes share. It also has the
 * stand-ins for systemd and ssh.
 */

import { spawnSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { SECRET_FILE_NAME } from '../../src/secrets/secret-file.ts';
import { check } from './claims.ts';
import { areSeparated } from './host/partition.ts';
import { programsByHost, type ProgramResult, type Programs } from './host/programs.ts';

export const UNIT_TEMPLATE = 'conclave@';

/** The exit codes of `systemctl is-active` for a stopped unit, and of `ssh` without a connection. */
const INACTIVE = 3;
const NO_CONNECTION = 255;

/** A node, as systemd sees it. */
export interface Unit {
  id: string;
  /** The last line of its journal. */
  readonly journal: string;
  /** Whether it is starting or running. */
  readonly isActive: boolean;
  /** Handles `enable --now` and `restart`, and resolves with whether the node is ready. */
  activate(verb: string): Promise<boolean>;
  kill(): void;
}

export class Machine implements Programs {
  readonly host: string;
  readonly root: string;
  readonly configFile: string;
  readonly secretFile: string;
  readonly dataDir: string;
  /** All nodes that were ever set up here. */
  readonly units: Unit[] = [];
  canUseSsh = true;

  constructor(host: string, siteFolder: string) {
    this.host = host;
    this.root = join(siteFolder, host);
    this.configFile = join(this.root, 'cluster.config.json');
    this.secretFile = join(this.root, SECRET_FILE_NAME);
    this.dataDir = join(this.root, 'data');

    mkdirSync(this.root);
    programsByHost.set(host, this);
  }

  /** Whether a command on this machine has a route to that host. */
  reaches(host: string): boolean {
    return !areSeparated({ host: this.host, nodeId: null }, { host, nodeId: null });
  }

  canLogInTo(host: string): boolean {
    return this.canUseSsh && programsByHost.has(host) && this.reaches(host);
  }

  async systemctl(args: readonly string[]): Promise<number> {
    // `join` chooses the ID of a new machine's node.
    if (args[0] === 'enable') this.units.at(-1)!.id = args.at(-1)!.slice(UNIT_TEMPLATE.length);

    const unit = this.#unitIn(args);
    check(unit !== undefined, `${args.at(-1)} is no node of ${this.host}`);
    return (await unit.activate(args[0]!)) ? 0 : 1;
  }

  runNow(program: string, args: readonly string[], input: string): ProgramResult | null {
    if (program === 'ssh') return this.#ssh(args.at(-2)!, args.at(-1)!, input);

    const unit = this.#unitIn(args);
    if (program === 'journalctl') return { status: 0, stdout: unit?.journal ?? '' };
    if (program !== 'systemctl') return null;

    if (args[0] === 'disable') unit?.kill();
    const isInactive = args[0] === 'is-active' && unit?.isActive !== true;
    return { status: isInactive ? INACTIVE : 0, stdout: '' };
  }

  #unitIn(args: readonly string[]): Unit | undefined {
    return this.units.findLast(({ id }) => args.some((word) => word.endsWith(`${UNIT_TEMPLATE}${id}`)));
  }

  /** Runs the command in a real shell. A path of this machine stands for the same path of the other one. */
  #ssh(host: string, command: string, input: string): ProgramResult {
    if (!this.canLogInTo(host)) return { status: NO_CONNECTION, stdout: '' };

    const remoteCommand = command.replaceAll(this.root, join(dirname(this.root), host));
    const { status, stdout } = spawnSync('sh', ['-c', remoteCommand], { input, encoding: 'utf8' });
    return { status: status ?? NO_CONNECTION, stdout };
  }
}
