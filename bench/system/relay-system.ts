import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { classifyByPrefix, type SenderConnection } from '../../src/cli/local/chat-load.ts';
import { NODE_FLAGS, NODE_VARIABLES, OPTIMIZE_EARLY } from '../../src/cli/node/node-flags.ts';
import { reservePorts } from './ports.ts';
import type { LoadSource, System } from './system.ts';

const PROGRAM = fileURLToPath(new URL('../relay/relay-node.js', import.meta.url));
const START_WITHIN_MS = 30_000;
const LINE_LENGTH = 112;
const classifyReply = classifyByPrefix([['OK ', 'acknowledged']]);

/** Whether the relay only replicates lines, or also runs a minimal chat. */
type RelayContent = 'lines' | 'chat';

/**
 * The bare relay: the ceiling for any replicated line server in Node on this machine. With a bare chat, the
 * ceiling for any replicated chat.
 */
export class RelaySystem implements System {
  readonly name: string;
  readonly #folder: string;
  readonly #children: readonly ChildProcess[];
  readonly #port: number;

  private constructor(
    content: RelayContent,
    folder: string,
    children: readonly ChildProcess[],
    port: number,
  ) {
    this.name = content === 'lines' ? 'relay' : 'bare chat';
    this.#folder = folder;
    this.#children = children;
    this.#port = port;
  }

  static async start(content: RelayContent = 'lines', signal?: AbortSignal): Promise<RelaySystem> {
    const folder = mkdtempSync(join(tmpdir(), 'conclave-relay-'));
    const [leader = 0, ...followers] = await reservePorts(3);
    const start = (name: string, args: readonly (string | number)[]): ChildProcess => {
      const own = join(folder, name);
      mkdirSync(own);
      const [role = '', port = '', ...rest] = args.map(String);
      const flags = content === 'lines' ? [] : [...NODE_FLAGS, OPTIMIZE_EARLY];
      return spawn(process.execPath, [...flags, PROGRAM, role, content, port, own, ...rest], {
        stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
        env: { ...NODE_VARIABLES, ...process.env },
      });
    };
    const children = followers.map((port, index) => start(`f${index}`, ['follower', port]));
    const relay = new RelaySystem(content, folder, children, leader);
    try {
      for (const port of followers) (await untilOpen(port, signal)).destroy();
      children.unshift(start('leader', ['leader', leader, ...followers]));
      (await untilOpen(leader, signal)).destroy();
      return relay;
    } catch (error) {
      await relay.stop();
      throw error;
    }
  }

  get pids(): readonly number[] {
    return this.#running.map(({ pid }) => pid ?? 0);
  }

  get #running(): readonly ChildProcess[] {
    return this.#children.filter(({ exitCode, signalCode }) => exitCode === null && signalCode === null);
  }

  load(): Promise<LoadSource> {
    return Promise.resolve({ open: (index) => this.#open(index) });
  }

  stored(): Promise<null> {
    return Promise.resolve(null);
  }

  async stop(): Promise<void> {
    const ended = this.#running.map((child) => once(child, 'exit'));
    for (const child of this.#running) child.kill('SIGKILL');
    await Promise.all(ended);
    rmSync(this.#folder, { recursive: true, force: true, maxRetries: 5 });
  }

  async #open(index: number): Promise<SenderConnection> {
    const socket = await untilOpen(this.#port);
    let serial = 0;
    const nextLine = (): string => {
      serial += 1;
      const head = `3|b00000000m${serial % 256}|b00000000t${index} ${serial} `;
      return `${head}${PADDING.slice(head.length)}\n`;
    };
    return { socket, classify: classifyReply, nextLine, listener: null };
  }
}

const PADDING = 'the quick brown fox jumps over the lazy dog and '.repeat(3).slice(0, LINE_LENGTH);

function untilOpen(port: number, signal?: AbortSignal): Promise<Socket> {
  const untilMs = performance.now() + START_WITHIN_MS;
  const attempt = async (): Promise<Socket> => {
    const socket = connect({ port, host: '127.0.0.1', noDelay: true });
    try {
      await once(socket, 'connect');
      return socket;
    } catch (error) {
      if (performance.now() > untilMs) throw error;
      await sleep(20, undefined, { signal });
      return attempt();
    }
  };
  return attempt();
}
