/*
 * Runs a built image without a container engine, in Linux namespaces on a private network. As in Docker, the
 * image gives the user, environment, folder and entry point, and a new volume copies the folder that it
 * covers. Each start gets another IP address, which the other containers find in a shared /etc/hosts.
 */

import { execFileSync, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { chmodSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { processStart } from '../../../src/disk/folder-lock.ts';
import { until } from '../../support/until.ts';
import { Child, hasProgram } from '../systemd/machines.ts';

const PATH = '/usr/sbin:/usr/bin:/sbin:/bin';
/** The containers share Node's compile cache in this folder, which saves a third of a node's start. */
const COMPILE_CACHE = '/dev/shm/compile-cache';
const pathOf = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

/** Why the image cannot be built and run on this host; null if it can. */
export function whyNoContainers(): string | null {
  if (process.getuid?.() !== 0) return 'it needs root';
  const missing = ['podman', 'ip', 'nsenter', 'setpriv'].filter((name) => !hasProgram(name));
  if (missing.length > 0) return `it needs ${missing.join(', ')}`;
  const { status } = spawnSync('unshare', ['--mount', '--net', '--pid', '--uts', '--fork', 'true']);
  return status === 0 ? null : 'it needs namespaces';
}

/** What `podman image inspect` prints, as far as it is used. */
export interface Image {
  readonly Config: {
    readonly User: string;
    readonly Env: readonly string[];
    readonly WorkingDir: string;
    readonly Entrypoint: readonly string[];
    readonly Cmd: readonly string[];
  };
  /** `Test` is `CMD`, followed by the command. */
  readonly Healthcheck?: { readonly Test: readonly string[] };
}

export interface ContainerOptions {
  readonly hostname?: string;
  readonly entrypoint?: readonly string[];
  readonly command?: readonly string[];
  /** Each is `NAME=VALUE`. */
  readonly environment?: readonly string[];
  /** Each is `SOURCE:TARGET` or `SOURCE:TARGET:ro`. The source is an absolute path, or a volume's name. */
  readonly volumes?: readonly string[];
}

/** Files of the host that replace standard input or output. */
export interface Redirection {
  readonly input?: string;
  readonly output?: string;
}

/** Starts a command through a shell, which opens the files and then replaces itself with the command. */
function startRedirected(command: readonly string[], { input, output }: Redirection): Child {
  const script = `exec "$@" ${input === undefined ? '' : '< "$IN"'} ${output === undefined ? '' : '> "$OUT"'}`;
  return new Child('sh', ['-c', script, '-', ...command], { PATH, IN: input, OUT: output });
}

export class Container {
  readonly options: ContainerOptions;
  readonly address: string;
  /** The command that runs the container. It has the output and the exit code of the first process. */
  readonly main: Child;
  /** The host's ID of the first process. */
  readonly #pid: number;
  /** When that process started; null if it had already ended. */
  readonly #started: string | null;
  /** The words to put before a command, from `Engine.#enterImage`. */
  readonly #enterImage: readonly string[];

  constructor(
    options: ContainerOptions,
    address: string,
    main: Child,
    pid: number,
    enterImage: readonly string[],
  ) {
    this.options = options;
    this.address = address;
    this.main = main;
    this.#pid = pid;
    this.#started = processStart(pid);
    this.#enterImage = enterImage;
  }

  /** Whether its first process exists, and not just another one with the same ID. */
  get isRunning(): boolean {
    return this.#started !== null && processStart(this.#pid) === this.#started;
  }

  /** Runs a further command in the container, like `docker exec`. */
  exec(command: readonly string[], redirection: Redirection = {}): Child {
    if (!this.isRunning) throw new Error(`the container has ended:\n${this.main.output}`);
    const enter = ['nsenter', `--target=${this.#pid}`, '--mount', '--pid', '--uts', '--net'];
    return startRedirected([...enter, ...this.#enterImage, ...command], redirection);
  }

  /** Whether its node's /readyz succeeds. That starts no Node.js, so it is cheap enough for polling. */
  async isReady(): Promise<boolean> {
    if (!this.isRunning) throw new Error(`the container has ended:\n${this.main.output}`);
    const script = `exec 3<> /dev/tcp/${this.address}/8001; printf 'GET /readyz HTTP/1.0\\r\\n\\r\\n' >&3
      read -r _ status _ <&3; [ "$status" = 200 ]`;
    const request = new Child('nsenter', [`--target=${this.#pid}`, '--net', 'bash', '-ec', script], { PATH });
    return (await request.finish()) === 0;
  }

  /** Signals its first process, and resolves with the exit code. */
  stop(signal: 'SIGTERM' | 'SIGKILL'): Promise<number | null> {
    if (this.isRunning) process.kill(this.#pid, signal);
    return this.main.finish();
  }
}

export class Engine {
  readonly image: Image;
  /** The image's files. */
  readonly root: string;
  readonly #folder: string;
  readonly #networkName = `box${randomBytes(3).toString('hex')}`;
  readonly #network: Child;
  readonly #containers: Container[] = [];
  readonly #addressByHost = new Map([['localhost', '127.0.0.1']]);
  #startCount = 0;

  /**
   * @param built the folder that build-image.sh has filled.
   * @param folder receives the volumes.
   */
  constructor(built: string, folder: string) {
    [this.image] = JSON.parse(readFileSync(join(built, 'image.json'), 'utf8')) as [Image];
    this.root = join(built, 'root');
    this.#folder = folder;

    mkdirSync(join(folder, 'volumes'), { recursive: true });
    mkdirSync(join(folder, 'compile-cache'));
    chmodSync(join(folder, 'compile-cache'), 0o777);

    // The image is read-only in a container, so its mount points must exist beforehand.
    for (const mountPoint of ['proc', 'dev']) mkdirSync(join(this.root, mountPoint), { recursive: true });
    writeFileSync(join(this.root, 'etc/hosts'), '');

    this.#network = new Child('sh', [pathOf('../systemd/network.sh'), this.#networkName], { PATH });
  }

  volumePath(name: string): string {
    return join(this.#folder, 'volumes', name);
  }

  removeVolume(name: string): void {
    rmSync(this.volumePath(name), { recursive: true });
  }

  /**
   * Starts a container with one chain of commands, each of which runs the next: `unshare` creates the
   * namespaces, container.sh sets up the network and the mounts, and `#enterImage` runs the entry point.
   */
  async start(options: ContainerOptions, redirection: Redirection = {}): Promise<Container> {
    await this.#network.untilPrinted('ready');
    const number = (this.#startCount += 1);
    const folder = join(this.#folder, `container-${number}`);
    mkdirSync(folder);

    const { hostname = randomBytes(6).toString('hex'), volumes = [] } = options;
    const address = `192.0.2.${number}`;
    const mounts = [
      `${this.#hostsFileWith(hostname, address)}:/etc/hosts:ro`,
      `${join(this.#folder, 'compile-cache')}:${COMPILE_CACHE}:rw`,
      ...volumes.map((it) => this.#mount(it)),
    ];

    // An entry point that is given replaces the image's default arguments too.
    const { Entrypoint, Cmd } = this.image.Config;
    const { entrypoint = Entrypoint, command = options.entrypoint === undefined ? Cmd : [] } = options;

    // If the test is killed, `--pdeathsig` kills `unshare`, and `--kill-child` then kills the container.
    const unshare = [
      'setpriv',
      '--pdeathsig=KILL',
      'unshare',
      '--mount',
      '--pid',
      '--uts',
      '--net',
      '--kill-child',
    ];
    const setUp = [
      'sh',
      pathOf('container.sh'),
      folder,
      this.root,
      hostname,
      this.#networkName,
      address,
      ...mounts,
    ];
    const enterImage = [...this.#enterImage(join(folder, 'root')), ...(options.environment ?? [])];
    const main = startRedirected(
      [...unshare, ...setUp, '--', ...enterImage, ...entrypoint, ...command],
      redirection,
    );

    // container.sh writes this file last. Any output before it exists is an error message.
    const pidFile = join(folder, 'pid');
    await until(`${hostname} has started`, () => existsSync(pidFile) || main.output !== '');
    if (!existsSync(pidFile)) throw new Error(main.output);

    const container = new Container(
      options,
      address,
      main,
      Number(readFileSync(pidFile, 'utf8')),
      enterImage,
    );
    this.#containers.push(container);
    return container;
  }

  /** The end of each running container's log. */
  logs(): string {
    const running = this.#containers.filter(({ isRunning }) => isRunning);
    return running.map(({ address, main }) => `${address}:\n${main.output.slice(-3_000)}`).join('\n');
  }

  async remove(): Promise<void> {
    await Promise.allSettled(this.#containers.map((container) => container.stop('SIGKILL')));
    await this.#network.succeed();
  }

  /** The start of a command that runs in the image's files, with its user, folder and environment. */
  #enterImage(root: string): readonly string[] {
    const { User, WorkingDir, Env } = this.image.Config;
    const [uid, gid] = User.split(':');
    const becomeUser = ['setpriv', `--reuid=${uid}`, `--regid=${gid}`, '--clear-groups', '--pdeathsig=keep'];
    const env = ['env', '--ignore-environment', `--chdir=${WorkingDir}`, ...Env];
    return ['chroot', root, ...becomeUser, ...env, `NODE_COMPILE_CACHE=${COMPILE_CACHE}`];
  }

  /** Updates the shared /etc/hosts, and returns its path. */
  #hostsFileWith(hostname: string, address: string): string {
    const file = join(this.#folder, 'hosts');

    // A one-off container of a service does not take the name from the one that runs.
    const isTaken = this.#containers.some((other) => other.options.hostname === hostname && other.isRunning);
    if (!isTaken) this.#addressByHost.set(hostname, address);

    // The file only grows or changes in place, so that a reader never finds it empty.
    const lines = [...this.#addressByHost].map(([host, ip]) => `${ip.padEnd(16)}${host}\n`);
    writeFileSync(file, lines.join(''), { flag: existsSync(file) ? 'r+' : 'w' });
    return file;
  }

  /** Creates a volume if it is new, and returns the argument for container.sh. */
  #mount(volume: string): string {
    const [source = '', target = '', mode = 'rw'] = volume.split(':');
    if (isAbsolute(source)) return `${source}:${target}:${mode}`;

    const path = this.volumePath(source);
    if (!existsSync(path)) execFileSync('cp', ['-a', join(this.root, target), path]);
    return `${path}:${target}:${mode}`;
  }
}
