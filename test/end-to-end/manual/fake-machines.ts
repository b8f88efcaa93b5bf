/*
 * Fake machines for running the manual's procedures without root. Each is a folder with its own host name.
 * Small scripts stand in for systemd and ssh.
 */

import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { checkReady } from '../../../src/cli/api/query-node.ts';
import type { NodeConfig } from '../../../src/config/cluster-config.ts';
import { loadConfig } from '../../../src/config/load-config.ts';
import { BIN, Command } from '../../support/command.ts';
import { LineClient } from '../../support/line-client.ts';
import { ReservedPorts } from '../../support/reserved-ports.ts';
import { until, within } from '../../support/until.ts';

/**
 * The programs on each machine's PATH. `ROOT` is the machine's folder, and `SITE` the folder of all machines.
 */
const SCRIPTS: Readonly<Record<string, string>> = {
  // Like deploy/conclave. The data folder is relative, so that a copied configuration names each machine's
  // own.
  conclave: `
    if [ "$1" = init ]; then
      shift
      cd "$ROOT/etc/conclave" || exit
      set -- init --data ../../var/lib/conclave "$@"
    fi
    exec node "$PROGRAM" "$@"`,
  // It avoids `fetch` and the machine's `NODE_OPTIONS`, which take longer to load than Node.js itself.
  systemctl: `NODE_OPTIONS= exec node -e '
    const body = JSON.stringify([process.env.TEST_HOST, ...process.argv.slice(1)]);
    require("node:http").request(process.env.SYSTEMD_URL, { method: "POST", agent: false }, (reply) => {
      reply.pipe(process.stderr);
      process.exitCode = reply.statusCode === 200 ? 0 : 1;
    }).end(body)' -- "$@"`,
  'systemd-notify': 'touch "$NOTIFY_SOCKET"',
  // Called as `ssh -o OPTION -- HOST COMMAND`.
  ssh: `
    [ -d "$SITE/$4" ] || exit 255
    exec sh -c "$(printf %s "$5" | sed "s|$ROOT|$SITE/$4|g")"`,
  // Called as `scp -p FILE FILE HOST:FOLDER`.
  scp: 'cp -p "$2" "$3" "$SITE/${4%%:*}${4#*:"$ROOT"}"',
};

interface Result {
  readonly code: number;
  /** Standard output, followed by standard error. */
  readonly output: string;
}

/** A machine on which Conclave is installed, but not yet configured. */
export class Machine {
  /** The node that the machine is meant for. */
  readonly id: string;
  readonly host: string;
  readonly root: string;
  readonly configFile: string;
  readonly #program: string;
  readonly #variables: Readonly<Record<string, string>>;
  readonly #units = new Map<string, Command>();

  constructor(id: string, host: string, site: string, systemdUrl: string, program: string) {
    this.#program = program;
    this.id = id;
    this.host = host;
    this.root = join(site, host);
    this.configFile = join(this.root, 'etc/conclave/cluster.config.json');
    for (const folder of ['etc/conclave', 'var/lib/conclave'])
      mkdirSync(join(this.root, folder), { recursive: true });
    this.#variables = {
      PATH: [join(site, 'bin'), dirname(process.execPath), process.env['PATH']].join(':'),
      NODE_OPTIONS: `--import=${new URL('own-host.js', import.meta.url).href}`,
      CONCLAVE_CONFIG: this.configFile,
      CONCLAVE_COMMAND: 'conclave',
      CONCLAVE_UNIT: 'conclave@',
      PROGRAM: program,
      ROOT: this.root,
      SITE: site,
      SYSTEMD_URL: systemdUrl,
      TEST_HOST: host,
    };
  }

  /** Runs a shell command that may fail. */
  attempt(command: string): Promise<Result> {
    const options = { cwd: this.root, env: { ...process.env, ...this.#variables } };
    const ended = new Promise<Result>((resolve) =>
      execFile('sh', ['-c', command], options, (error, stdout, stderr) =>
        resolve({ code: error === null ? 0 : Number(error.code ?? 1), output: stdout + stderr }),
      ),
    );
    return within(`${command} has ended`, ended);
  }

  /** Runs a shell command, and resolves with its output. Rejects unless the exit code is `expected`. */
  async run(command: string, expected = 0): Promise<string> {
    const { code, output } = await this.attempt(command);
    if (code !== expected) throw new Error(`${command} on ${this.host} ended with ${code}:\n${output}`);
    return output;
  }

  /** Replaces the text of the configuration. */
  edit(change: (text: string) => string): void {
    writeFileSync(this.configFile, change(readFileSync(this.configFile, 'utf8')));
  }

  connect(): Promise<LineClient> {
    return LineClient.connect({ host: '127.0.0.1', port: this.#node().client.port });
  }

  /** Whether its node's /readyz succeeds. */
  isReady(): Promise<boolean> {
    return checkReady({ host: '127.0.0.1', port: this.#node().http.port });
  }

  /** What its node printed in its last run, or undefined while it runs. */
  get exitLog(): string | undefined {
    const unit = this.#units.get(this.id);
    return unit?.isOver === true ? unit.stdout + unit.stderr : undefined;
  }

  /** Its node, as the machine's own configuration lists it. */
  #node(): NodeConfig {
    return loadConfig(this.configFile).nodes.find(({ client }) => client.host === this.host)!;
  }

  /** Does what systemd does with deploy/conclave@.service. Rejects where `systemctl` fails. */
  async systemctl(args: readonly string[]): Promise<void> {
    // No test runs for a night.
    if (args.join(' ') === 'enable --now conclave-backup.timer') return;

    const [, verb, id = ''] = /^(.+) conclave@(\w+)$/.exec(args.join(' ')) ?? [];
    const unit = this.#units.get(id);
    const isActive = unit?.isOver === false;
    if (verb === 'start' || verb === 'enable --now') return isActive ? undefined : this.#start(id);
    if (verb === 'is-active' && isActive) return;
    if (verb !== 'stop' && verb !== 'disable --now') throw new Error(`systemctl ${args.join(' ')} failed`);
    unit?.signal('SIGTERM');
    await unit?.ended;
  }

  async #start(id: string): Promise<void> {
    const ready = join(this.root, `${id}.ready`);
    rmSync(ready, { force: true });
    const unit = new Command(['node', id], this.root, this.#program, {
      ...this.#variables,
      NOTIFY_SOCKET: ready,
    });
    this.#units.set(id, unit);
    await until(`${id} has started`, () => {
      if (unit.isOver) throw new Error(`${id} has ended:\n${unit.stdout}${unit.stderr}`);
      return existsSync(ready);
    });
  }

  /** Kills its nodes, and deletes all its files. */
  async destroy(): Promise<void> {
    for (const unit of this.#units.values()) {
      unit.kill();
      await unit.ended;
    }
    rmSync(this.root, { recursive: true, force: true, maxRetries: 5 });
  }
}

/** All machines of one test. */
export class Site {
  readonly folder = mkdtempSync(join(tmpdir(), 'conclave-manual-'));
  /** Stands for /mnt/backups on every machine. */
  readonly backups = join(this.folder, 'backups');
  readonly #machines: Machine[] = [];
  readonly #ports = new ReservedPorts();
  /** Serves `systemctl`, so that all nodes are children of this process. */
  readonly #systemd = createServer((request, reply) => {
    request
      .toArray()
      .then((chunks) => {
        const [host, ...args] = JSON.parse(chunks.join('')) as readonly string[];
        return this.#machines.find((it) => it.host === host)!.systemctl(args);
      })
      .then(
        () => reply.end(),
        (error: Error) => reply.writeHead(500).end(error.message),
      );
  });

  static async open(): Promise<Site> {
    const site = new Site();
    for (const folder of ['bin', 'backups']) mkdirSync(join(site.folder, folder));
    for (const [name, script] of Object.entries(SCRIPTS))
      writeFileSync(join(site.folder, 'bin', name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    await once(site.#systemd.listen(0, '127.0.0.1'), 'listening');
    return site;
  }

  /** `program` is the entry point of the Conclave that is installed on it. */
  addMachine(id: string, program: string = BIN): Machine {
    const url = `http://127.0.0.1:${(this.#systemd.address() as AddressInfo).port}/`;
    const machine = new Machine(id, `m${this.#machines.length + 1}.localhost`, this.folder, url, program);
    this.#machines.push(machine);
    return machine;
  }

  /** Replaces the fixed ports that `conclave init` has written with free ones, and adds settings. */
  async useFreePorts(machine: Machine, settings: object = {}): Promise<void> {
    const ports = (await this.#ports.take(12)).values();
    machine.edit((text) => {
      const written = JSON.parse(text.replace(/:\d+"/g, () => `:${ports.next().value}"`)) as object;
      return JSON.stringify({ ...written, storage: { segmentBytes: 1_048_576 }, ...settings }, null, 2);
    });
  }

  async close(): Promise<void> {
    this.#systemd.close().closeAllConnections();
    await Promise.all(this.#machines.map((machine) => machine.destroy()));
    this.#ports.release();
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 5 });
  }
}
