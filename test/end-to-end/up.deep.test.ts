/* Tests `conclave up`, which runs all nodes of the configuration as its child processes. */

import { mkdirSync, rmSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { formatAddress } from '../../src/config/address.ts';
import { BIN, Command } from '../support/command.ts';
import { conclave } from '../support/conclave.ts';
import { ExtraNode } from '../support/extra-node.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

/** Provides only the configuration, folder and addresses. `conclave up` starts the processes. */
let cluster: RealCluster;
let commands: Command[] = [];
let server: Server | undefined;

/** Kills the commands that the tests started, and waits until their nodes have exited. */
async function endCommands(): Promise<void> {
  const pids = commands.flatMap((command) => nodePids(command));
  for (const command of commands) command.kill();
  await Promise.all(commands.map((command) => command.ended));
  for (const pid of pids) await until(`process ${pid} is gone`, () => !isAlive(pid));
  commands = [];
}

function startCommand(args: readonly string[], folder = cluster.folder): Command {
  const command = new Command(args, folder);
  commands.push(command);
  return command;
}

async function up(): Promise<Command> {
  const command = startCommand(['up']);
  await command.untilPrinted(/Ctrl-C stops all nodes\./);
  return command;
}

/** Returns the node PIDs from the startup banner, in the order of the nodes. */
function nodePids({ stdout }: Command): readonly number[] {
  return [...stdout.matchAll(/kill -9 (\d+)/g)].map(([, pid]) => Number(pid));
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}

async function expectNoneLeft(pids: readonly number[]): Promise<void> {
  for (const pid of pids) await until(`node process ${pid} has stopped`, () => !isAlive(pid));
}

// The tests share one folder, and each continues from the previous one.
describe('conclave up', () => {
  let first: Command;

  beforeAll(async () => {
    cluster = await RealCluster.prepare();
    first = await up();
  });

  afterAll(async () => {
    await endCommands();
    await cluster.remove();
  });

  it('prints the leader, the addresses, the chat and kill commands, and the data folder', async () => {
    const { stdout } = first;
    expect(stdout).toMatch(/Conclave is up: leader n[123], term \d+, can lose 1 more node\./);
    expect(stdout).toContain(`${BIN} chat`);
    expect(stdout).toContain(`nc localhost ${cluster.node('n1').client.port}`);
    for (const id of cluster.ids) {
      const { client, http } = cluster.node(id);
      expect(stdout).toMatch(
        new RegExp(
          `${id}  clients ${formatAddress(client)}  http ${formatAddress(http)}  kill it: kill -9 \\d+`,
        ),
      );
    }
    expect(stdout).toContain(
      'Data is stored in ./data. To start clean, stop the nodes and run mv ./data ./data.before-$(date +%F-%H%M%S).',
    );
    const pids = await Promise.all(cluster.ids.map(async (id) => (await cluster.status(id))?.pid));
    expect(nodePids(first)).toEqual(pids);
  });

  it('does not restart a killed node, and prints a command that does', async () => {
    const [, n2Pid = 0] = nodePids(first);
    process.kill(n2Pid, 'SIGKILL');
    const [, line = ''] = await first.untilPrinted(
      /n2 \| to restart it: cd \S+ && \S+\/(conclave\.js node n2.*)/,
    );
    expect(first.stdout).toContain(`n2 | process ${n2Pid} was killed by SIGKILL`);
    expect(await cluster.status('n2')).toBeUndefined();

    const [, ...args] = line.split(' ');
    const node = startCommand(args);
    await until('n2 is back and follows', async () => {
      if (node.isOver) throw new Error(node.stderr);
      return (await cluster.status('n2'))?.leader;
    });
    expect((await cluster.status('n2'))?.pid).toBe(node.pid);
    expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);
    node.signal('SIGTERM');
    expect(await node.ended).toEqual({ code: 0, signal: null });
  });

  it('stops all nodes and exits with 0 on Ctrl-C', async () => {
    const ann = await cluster.connect('n1');
    await ann.ask('1|ann');
    first.signal('SIGINT');
    expect(await first.ended).toEqual({ code: 0, signal: null });
    expect(nodePids(first).filter(isAlive)).toEqual([]);
  });

  it('reuses the data from another folder with --config, and adapts the printed commands', async () => {
    const elsewhere = join(cluster.folder, 'else where');
    mkdirSync(elsewhere);
    const command = startCommand(['up', '--config', cluster.config.file], elsewhere);
    await command.untilPrinted(/Ctrl-C stops all nodes\./);
    expect(command.stdout).toMatch(/conclave\.js status --config \S+/);
    expect(command.stdout).toContain(`Data is stored in ${join(cluster.folder, 'data')}.`);
    const again = await cluster.connect('n3');
    expect(await again.ask('2')).toBe('Showing all accounts: ann');
    command.signal('SIGTERM');
    expect(await command.ended).toEqual({ code: 0, signal: null });
  });

  it('starts with an outdated configuration, and names the node that was replaced', async () => {
    const before = await up();
    const n4 = await ExtraNode.prepare(cluster, 'n4');
    n4.start('--join', formatAddress(cluster.node('n1').http), '--replace', 'n3', ...n4.addresses);
    await until('n4 has replaced n3', async () => {
      const { members = [] } = (await n4.status()) ?? {};
      return members.length === 3 && members.every(({ id, role }) => id !== 'n3' && role === 'voter');
    });
    before.signal('SIGINT');
    await before.ended;
    await n4.kill();

    const after = await up();
    expect(after.stdout).toMatch(/Conclave is up: leader n[12], term \d+, cannot lose another node\./);
    expect(after.stdout).toContain('n3  is no longer in the cluster');
    const status = await conclave.exits(0, cluster, 'status');
    expect(status.stdout).toMatch(/^degraded: leader n[12], term \d+, cannot lose another node$/m);
    after.signal('SIGINT');
    await after.ended;
  });

  it('leaves no node running when it is killed', async () => {
    const command = await up();
    const pids = nodePids(command);
    expect(pids.length).toBeGreaterThan(1);
    expect(pids.filter(isAlive)).toEqual(pids);
    command.kill();
    await command.ended;
    await expectNoneLeft(pids);
  });
});

describe('conclave up in a fresh folder', () => {
  afterEach(async () => {
    await endCommands();
    await new Promise((resolve) => {
      if (server === undefined) resolve(null);
      else server.close(resolve);
    });
    server = undefined;
    await cluster.remove();
  });

  it('leaves no node running when it is killed, the data is deleted, and nodes get SIGTERM', async () => {
    cluster = await RealCluster.prepare();
    const command = await up();
    const pids = nodePids(command);
    command.kill();
    // Retries, because the nodes are still writing to the folder.
    await until('the data folder is deleted', () => {
      try {
        rmSync(join(cluster.folder, 'data'), { recursive: true, force: true });
        return true;
      } catch {
        return false;
      }
    });
    for (const pid of pids.filter(isAlive)) process.kill(pid, 'SIGTERM');
    await command.ended;
    await expectNoneLeft(pids);
  });

  it('exits with 2 if a port is in use, and names the file and the key in one line', async () => {
    cluster = await RealCluster.prepare();
    const { host, port } = cluster.node('n2').client;
    const portBlocker = createServer();
    server = portBlocker;
    await new Promise<void>((resolve) => portBlocker.listen({ host, port }, () => resolve()));
    const { stdout, stderr } = await conclave.exits(2, cluster, 'up');
    expect(stdout).toBe('');
    expect(stderr.split('\n')).toHaveLength(2);
    expect(stderr).toContain(cluster.config.file);
    expect(stderr).toContain('nodes[1].client');
    expect(stderr).toContain(`${formatAddress({ host, port })} is already in use`);
  });
});
