/* Test machines with a real systemd: containers that boot the host's own system, on a private network. */

import { spawn, spawnSync, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { until, within } from '../../support/until.ts';

const PATH = '/usr/sbin:/usr/bin:/sbin:/bin';
const PROGRAMS = ['systemd-nspawn', 'dropbear', 'ssh', 'ip', 'nsenter', 'openssl', 'apt-get', 'dpkg-deb'];

const shell = (script: string) =>
  spawnSync('sh', ['-c', script], { encoding: 'utf8', env: { PATH }, timeout: 60_000 });
const cgroupRoot = (): string =>
  shell('findmnt --noheadings --first-only --types cgroup2 --output TARGET').stdout.trim();

/** Whether the machines will have this program. */
export const hasProgram = (name: string): boolean => shell(`command -v ${name}`).status === 0;

/** Why the containers cannot run on this host; null if they can. */
export function whyNoMachines(): string | null {
  if (process.getuid?.() !== 0) return 'it needs root';
  const missing = PROGRAMS.filter((name) => !hasProgram(name));
  if (missing.length > 0) return `it needs ${missing.join(', ')}`;
  const overlay =
    'mount -t tmpfs none /mnt && cd /mnt && mkdir a b c && mount -t overlay none -o lowerdir=/,upperdir=a,workdir=b c';
  if (shell(`unshare --mount --net sh -c '${overlay}'`).status !== 0)
    return 'it needs namespaces and overlayfs';
  const group = `"${cgroupRoot()}/deb${randomBytes(3).toString('hex')}"`;
  const canKill =
    cgroupRoot() !== '' &&
    shell(`mkdir ${group} || exit; trap 'rmdir ${group}' EXIT; test -e ${group}/cgroup.kill`).status === 0;
  return canKill ? null : 'it needs writable control groups of version 2 (Linux 5.14)';
}

/** A child process with its output. */
export class Child {
  stdout = '';
  /** Standard output and standard error, in the order of their arrival. */
  output = '';
  readonly #process: ChildProcessWithoutNullStreams;
  readonly #ended: Promise<number | null>;
  readonly #name: string;

  constructor(program: string, args: readonly string[], env: NodeJS.ProcessEnv, cwd = '/') {
    this.#name = `${program} ${args.at(-1)}`;
    // In its own process group, so that `kill` reaches its children.
    this.#process = spawn(program, args, { env, cwd, detached: true });
    const { stdin, stdout, stderr } = this.#process;
    stdin.on('error', () => undefined);
    stdout.setEncoding('utf8').on('data', (text: string) => (this.stdout += text));
    for (const stream of [stdout, stderr.setEncoding('utf8')])
      stream.on('data', (text: string) => (this.output += text));
    this.#process.on('error', ({ message }) => (this.output += message));
    this.#ended = new Promise((resolve) => this.#process.once('close', resolve));
  }

  untilPrinted(text: string): Promise<true> {
    return until(`${this.#name} prints "${text}"`, () => {
      if (this.stdout.includes(text)) return true;
      if (this.#process.exitCode !== null) throw new Error(`${this.#name} has ended:\n${this.output}`);
      return undefined;
    });
  }

  /** Closes its standard input, and resolves with its exit code. Kills it if it does not end. */
  async finish(): Promise<number | null> {
    this.#process.stdin.end();
    try {
      return await within(`${this.#name} ends`, this.#ended);
    } catch (cause) {
      const { pid, exitCode, signalCode } = this.#process;
      if (pid !== undefined && exitCode === null && signalCode === null) process.kill(-pid, 'SIGKILL');
      throw new Error(`${this.#name} does not end:\n${this.output}`, { cause });
    }
  }

  /** Like `finish`, but resolves with its standard output, and rejects unless the exit code is 0. */
  async succeed(): Promise<string> {
    const code = await this.finish();
    if (code !== 0) throw new Error(`${this.#name} ended with ${code}:\n${this.output}`);
    return this.stdout.trim();
  }
}

const startScript = (name: string, ...args: readonly string[]): Child =>
  new Child('sh', [fileURLToPath(new URL(name, import.meta.url)), ...args], { PATH });

export class Machine {
  /** Also the name of its network namespace. */
  readonly name: string;
  readonly address: string;
  readonly #group: string;
  readonly #container: Child;

  constructor(name: string, network: string, address: string, shared: string) {
    this.name = name;
    this.address = address;
    this.#group = `${cgroupRoot()}/${name}`;
    this.#container = startScript('machine.sh', name, network, address, shared);
  }

  /** Starts a shell script as root. It stops at the first command that fails. */
  start(script: string): Child {
    const init = this.#init();
    if (init === undefined) throw new Error(`${this.address} is not running:\n${this.#container.output}`);
    const env = { PATH, HOME: '/root', DEBIAN_FRONTEND: 'noninteractive' };
    return new Child('nsenter', ['--all', `--target=${init}`, 'bash', '-ec', script], env);
  }

  run(script: string): Promise<string> {
    return this.start(script).succeed();
  }

  /** Runs a script that may fail. */
  async attempt(script: string): Promise<{ readonly code: number | null; readonly output: string }> {
    const child = this.start(script);
    return { code: await child.finish(), output: child.output };
  }

  /** Drops the incoming packets that match these options of iptables. Returns a function that ends this. */
  drop(match: string): () => void {
    return this.#filter(`${match} --jump DROP`);
  }

  /** Like `drop`, but the sender learns of it at once. */
  reject(match: string): () => void {
    return this.#filter(`${match} --jump REJECT`);
  }

  #filter(rule: string): () => void {
    const change = (verb: string): void => {
      const { status, stderr } = shell(`ip netns exec ${this.name} iptables ${verb} INPUT ${rule}`);
      if (status !== 0) throw new Error(stderr);
    };
    change('--append');
    return () => change('--delete');
  }

  async untilBooted(previousInit?: string): Promise<void> {
    await until(`${this.address} has booted`, async () => {
      if (this.#container.output.includes('the container has ended')) throw new Error(this.#container.output);
      if ([undefined, previousInit].includes(this.#init())) return false;
      // The state is "degraded" if some of the host's units cannot work in a container.
      return /^(running|degraded)$/m.test((await this.attempt('systemctl is-system-running')).output);
    });
  }

  async reboot(): Promise<void> {
    const init = this.#init();
    // The shutdown may kill the command.
    await this.attempt('systemctl reboot');
    await this.untilBooted(init);
  }

  /** Kills all processes of the container, and removes it. */
  async remove(): Promise<void> {
    await this.#container.succeed();
  }

  /** The process ID of its systemd, as seen from outside. */
  #init(): string | undefined {
    try {
      const pids = readFileSync(`${this.#group}/payload/init.scope/cgroup.procs`, 'utf8').split('\n');
      // Children of systemd start in the same control group.
      return pids.find(
        (pid) => pid !== '' && /^NSpid:.*\t1$/m.test(readFileSync(`/proc/${pid}/status`, 'utf8')),
      );
    } catch {
      return undefined;
    }
  }
}

/** Lets root log in from the other machines, also after a reboot. */
const SET_UP_SSH = `
  mkdir -p -m 700 /root/.ssh /etc/dropbear
  install -m 600 /srv/shared/id_ed25519 /root/.ssh/
  cp /srv/shared/id_ed25519.pub /root/.ssh/authorized_keys
  echo 'StrictHostKeyChecking accept-new' > /root/.ssh/config
  rm -f /etc/dropbear/*_host_key
  dropbearkey -t ed25519 -f /etc/dropbear/dropbear_ed25519_host_key
  printf '[Service]\\nType=forking\\nExecStart=dropbear -s\\n[Install]\\nWantedBy=multi-user.target\\n' > /etc/systemd/system/logins.service
  systemctl enable --now logins`;

/**
 * Machines at 192.0.2.11, 192.0.2.12, and so on. Nothing outside reaches them, so any number of labs can run
 * at once.
 */
export class Lab {
  readonly #name = `deb${randomBytes(3).toString('hex')}`;
  readonly #network = startScript('network.sh', this.#name);
  readonly machines: Machine[] = [];

  /** @param shared a folder that the machines see at /srv/shared. */
  async boot(count: number, shared: string): Promise<void> {
    await this.#network.untilPrinted('ready');
    for (let number = 1; number <= count; number += 1)
      this.machines.push(
        new Machine(`${this.#name}m${number}`, this.#name, `192.0.2.${10 + number}`, shared),
      );
    await Promise.all(this.machines.map((machine) => machine.untilBooted()));
  }

  /** Lets root log in on every machine from the others. @param shared the folder that `boot` got. */
  async allowSshLogins(shared: string): Promise<void> {
    const script = `rm -f id_ed25519 id_ed25519.pub; ssh-keygen -q -t ed25519 -N '' -f id_ed25519`;
    await new Child('sh', ['-ec', script], { PATH }, shared).succeed();
    await Promise.all(this.machines.map((machine) => machine.run(SET_UP_SSH)));
  }

  /** Prints the last lines that Conclave has logged on each machine that still runs. */
  async printJournals(): Promise<void> {
    for (const machine of this.machines) {
      const { output } = await machine
        .attempt('journalctl -n 40 -u "conclave*"')
        .catch(() => ({ output: '' }));
      process.stderr.write(`Journal of ${machine.address}:\n${output}\n`);
    }
  }

  async remove(): Promise<void> {
    const results = await Promise.allSettled(this.machines.map((machine) => machine.remove()));
    await this.#network.succeed();
    for (const result of results) if (result.status === 'rejected') throw result.reason;
  }
}
