/*
 * Hosts in network namespaces, on one switch without a route to anywhere else. They can use the manual's
 * addresses and ports unchanged. Unlike a process on loopback, a host can go silent: nothing is refused.
 */

import { execFileSync, spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { Agent, type ClientRequestArgs } from 'node:http';
import type { Server, Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { connect as connectTls, type ConnectionOptions } from 'node:tls';
import { fileURLToPath } from 'node:url';
import { within } from './until.ts';

const SOCKET_HELPER = fileURLToPath(new URL('namespace-sockets.js', import.meta.url));

export const hasNamespaces = (): boolean => spawnSync('unshare', ['--net', 'ip', 'link']).status === 0;

/** One network namespace, and the programs that run in it. */
export class Host {
  /** What its programs have printed. */
  output = '';
  readonly #helper: ChildProcess;
  readonly #programs = new Set<ChildProcess>();
  #lastRequestId = 0;

  private constructor(helper: ChildProcess) {
    this.#helper = helper;
  }

  static async create(): Promise<Host> {
    const helper = spawn('unshare', ['--net', process.execPath, SOCKET_HELPER], {
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    });
    await within('the namespace exists', once(helper, 'message'));
    return new Host(helper);
  }

  /** Identifies the namespace to `ip` and `nsenter`. */
  get pid(): number {
    return this.#helper.pid!;
  }

  /** Runs a program to its end, and returns its output. Throws if it fails. */
  run(...command: readonly string[]): string {
    return execFileSync('nsenter', ['--net', `--target=${this.pid}`, ...command], { encoding: 'utf8' });
  }

  ip(command: string): string {
    return this.run('ip', ...command.split(' '));
  }

  /** Starts a program in its own process group, so that `kill` reaches its children. */
  start(command: readonly string[], env = process.env): ChildProcess {
    const program = spawn('nsenter', ['--net', `--target=${this.pid}`, ...command], { env, detached: true });
    for (const stream of [program.stdout, program.stderr]) stream.on('data', (part) => (this.output += part));
    this.#programs.add(program);
    return program.once('exit', () => this.#programs.delete(program));
  }

  /** Signals a program and its children, unless it has ended. */
  signal(program: ChildProcess, signal: NodeJS.Signals): void {
    if (this.#programs.has(program)) process.kill(-program.pid!, signal);
  }

  async kill(program: ChildProcess, signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    if (!this.#programs.has(program)) return;
    this.signal(program, signal);
    await once(program, 'exit');
  }

  /** Drops the incoming packets that match these options of iptables. Returns a function that ends this. */
  drop(match: string): () => void {
    const rule = `INPUT ${match} --jump DROP`.split(' ');
    this.run('iptables', '--append', ...rule);
    return () => void this.run('iptables', '--delete', ...rule);
  }

  /** Returns a server that listens on this host, but runs in the test's process. */
  listen(port: number): Promise<Server> {
    return this.#open({ kind: 'listen', host: '0.0.0.0', port });
  }

  /** Returns a connection that starts at this host, but is used in the test's process. */
  connect(host: string, port: number): Promise<Socket> {
    return this.#open({ kind: 'connect', host, port });
  }

  /** Returns an HTTP agent whose connections start at this host. With `tls`, it encrypts all of them. */
  agent({ keepAlive, tls }: { readonly keepAlive?: boolean; readonly tls?: ConnectionOptions }): Agent {
    const createConnection = (
      { host, port }: ClientRequestArgs,
      done: (error: unknown, socket?: Duplex) => void,
    ): void => {
      this.#open<Socket>({ kind: 'connect', host, port })
        .then(async (socket) => {
          if (tls === undefined) return socket;

          // Node's HTTP client refuses a socket with unread bytes, such as a part of the handshake.
          const secured = connectTls({ ...tls, socket });
          await once(secured, 'secureConnect');
          return secured;
        })
        .then((socket) => done(null, socket), done);
    };
    return Object.assign(new Agent({ keepAlive }), { createConnection });
  }

  async remove(): Promise<void> {
    await Promise.all([...this.#programs].map((program) => this.kill(program)));
    this.#helper.kill();
  }

  #open<Handle>(request: object): Promise<Handle> {
    const id = ++this.#lastRequestId;
    return new Promise((resolve, reject) => {
      const onReply = (reply: { readonly id: number; readonly error?: string }, handle: unknown): void => {
        if (reply.id !== id) return;
        this.#helper.off('message', onReply);
        if (reply.error === undefined) resolve(handle as Handle);
        else reject(new Error(reply.error));
      };
      this.#helper.on('message', onReply).send({ id, ...request });
    });
  }
}

export class PrivateNetwork {
  readonly #switch: Host;
  readonly #hosts: Host[] = [];

  private constructor(switchHost: Host) {
    this.#switch = switchHost;
    switchHost.ip('link add switch up type bridge');
  }

  static async create(): Promise<PrivateNetwork> {
    return new PrivateNetwork(await Host.create());
  }

  /** Adds a host with this IPv4 address on `eth0`. */
  async add(address: string): Promise<Host> {
    const host = await Host.create();
    this.#hosts.push(host);

    // A host that replaces another has the same hardware address, like a machine that has rebooted.
    const mac = [2, 0, ...address.split('.')].map((byte) => Number(byte).toString(16)).join(':');
    this.#switch.ip(`link add port${host.pid} up type veth peer name eth0 address ${mac} netns ${host.pid}`);
    this.#switch.ip(`link set port${host.pid} master switch`);
    host.ip(`address add ${address}/24 dev eth0`);
    host.ip('link set eth0 up');
    host.ip('link set lo up');
    return host;
  }

  /** Drops all packets from and to the host. Returns a function that ends this. */
  silence(host: Host): () => void {
    this.#switch.ip(`link set port${host.pid} nomaster`);
    return () => void this.#switch.ip(`link set port${host.pid} master switch`);
  }

  async remove(): Promise<void> {
    await Promise.all([...this.#hosts, this.#switch].map((host) => host.remove()));
  }
}
