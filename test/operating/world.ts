/* Everything that one run consists of, and how it runs a command. */

import { withCheckedOutput } from '../../src/cli/checked-output.ts';
import { run } from '../../src/cli/main.ts';
import { BackupShelf } from './backup-shelf.ts';
import { check, checkNone } from './claims.ts';
import { watchSyncs } from './host/disks.ts';
import { HostedProcess, runAs } from './host/hosted-process.ts';
import { Ledger } from './ledger.ts';
import type { Ports, SiteNode } from './site-node.ts';
import { Site } from './site.ts';
import { User } from './user.ts';

/** How a command has ended. */
export interface Outcome {
  /** Null if it was killed. */
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Longer than a command takes to give up when files or nodes make no progress. */
const ENDLESS_MS = 180_000;

export class World {
  readonly site: Site;
  readonly ledger = new Ledger();
  readonly user: User;
  readonly shelf: BackupShelf;
  /** What has happened, for the report of a failure. */
  readonly transcript: string[] = [];
  /** The situations that the run has reached. */
  readonly reached = new Set<string>();
  readonly #commands = new Set<HostedProcess>();

  constructor(folder: string, ports: readonly Ports[]) {
    this.site = new Site(folder, ports);
    this.user = new User(this.site, this.ledger);
    this.shelf = new BackupShelf(this.site.backups, this.ledger);
  }

  note(line: string): void {
    this.transcript.push(line.replaceAll(`${this.site.folder}/`, ''));
  }

  /**
   * Runs `conclave` on this node's machine, and checks what holds for every command.
   * @param prepare gets the command's process before it starts.
   */
  async conclave(
    node: SiteNode,
    args: readonly string[],
    prepare: (command: HostedProcess) => void = () => undefined,
  ): Promise<Outcome> {
    const command = new HostedProcess(node.machine.host);
    const unsynced = watchSyncs(command);
    prepare(command);

    this.note(`${node.machine.host}$ conclave ${args.join(' ')}`);
    const config = args[0] === 'export' ? [] : ['--config', node.machine.configFile];
    const code = await this.#untilEnd(command, [...args, ...config]);
    const { stdout, stderr } = command;
    this.note(`${stdout}${stderr}[${code === null ? 'killed' : `exit code ${code}`}]`.replace(/^/gm, '    '));

    check(code !== 'endless', 'the command never ends');
    check(!stderr.includes('unexpected error'), 'the command prints a stack trace instead of a message');
    check(code !== 0 || !command.hasLostOutput, 'the command succeeded, but its output was not written');

    // After this warning, a power cut may bring back the previous note, which lists the lost files too.
    const mayKeepOlderNote = stderr.includes('some files of the older backup were not removed');
    const atRisk = unsynced
      .list()
      .filter((it) => !(mayKeepOlderNote && /^the name .*\.missing\.json$/.test(it)));
    if (code === 0) checkNone(atRisk, 'the command succeeded, but a power cut could still lose');
    for (const option of args.filter((word) => word.startsWith('--')))
      this.reached.add(`${args[0]} ${option}`);
    return { code, stdout, stderr };
  }

  /** Resolves with the command's exit code, or with null if it is killed. */
  async #untilEnd(command: HostedProcess, args: readonly string[]): Promise<number | null | 'endless'> {
    let timer: NodeJS.Timeout | undefined;
    this.#commands.add(command);
    try {
      return await new Promise((resolve, reject) => {
        timer = setTimeout(() => resolve('endless'), ENDLESS_MS);
        command.atEnd(() => resolve(null));
        runAs(command, () => withCheckedOutput(() => run(['node', 'conclave', ...args]))).then(
          resolve,
          reject,
        );
      });
    } finally {
      clearTimeout(timer);
      command.end();
      this.#commands.delete(command);
    }
  }

  /** Records that the test has destroyed copies of files. A file without an intact copy is then lost. */
  acceptLosses(): void {
    for (const file of this.ledger.files) file.isLost = this.site.holdersOf(file).length === 0;
  }

  /** Records which members have all that was promised so far. Any other one keeps its earlier record. */
  recordStored(): void {
    const { leader, connected } = this.site;
    for (const member of connected)
      if (leader !== null && member.status()!.appliedIndex >= leader.commitIndex)
        member.stored = this.ledger.promises;
  }

  /** Kills all commands and nodes. */
  end(): void {
    this.site.heal();
    for (const command of this.#commands) command.end();
    for (const node of this.site.nodes) node.kill();
  }
}
