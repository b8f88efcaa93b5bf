/*
 * Tests `conclave backup`, `recover` and `restore` on real nodes. The tests share one cluster and one backup
 * file, and run in order.
 */

import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { MemberStatus } from '../../src/status/node-status.ts';
import { Command, type CommandResult } from '../support/command.ts';
import { conclave } from '../support/conclave.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { statusWith } from '../transport/http/stub-status.ts';

/** The ID of a client that registers with `hello` before the backup, and numbers its requests (`#1|…`). */
const CLIENT_ID = 'Zk3nq8w1RtY5uIoP7aSdF2';
const BACKUP = 'chat.backup';
/** The nodes whose disks are lost permanently. */
const LOST_NODES = ['n1', 'n2'] as const;

let cluster: RealCluster;

/**
 * Creates three accounts (ann, wayne and mason) and two messages: one to wayne, and the line that records the
 * creation of #lobby.
 */
beforeAll(async () => {
  cluster = await RealCluster.launch();
  const ann = await cluster.connect('n1');
  await ann.ask('1|ann');
  await ann.ask('1|wayne');
  await ann.ask('0|ann123');
  await until(
    'the cluster supports rooms',
    async () => (await ann.ask('create|#lobby')) === '[you created #lobby]',
  );
  await ann.ask('3|wayne|before the backup');
  const client = await cluster.connect('n2');
  await client.ask(`hello|${CLIENT_ID}|1`);
  await client.ask('#1|1|mason');
});

afterAll(async () => {
  await cluster?.remove();
});

/** Checks that the accounts and messages are back, and that the old cluster's client IDs have expired. */
async function expectRestoredChat(target: RealCluster, id: string, accounts: string): Promise<void> {
  const connection = await target.connect(id);
  await until(`${id} has all accounts`, async () => (await connection.ask('2')) === accounts);
  await connection.ask('0|wayne123');
  expect((await connection.askAll('4|wayne123')).join()).toContain('before the backup');

  // Message IDs jump ahead, to nine digits or more. Devices may have seen IDs after the backup, and would
  // hide a new message that reused one.
  expect(await connection.ask('#a|3|wayne|after it')).toMatch(/^#a\|\+\|id=[1-9]\d{8,};/);

  const client = await target.connect(id);
  expect(await client.ask(`hello|${CLIENT_ID}|2`)).toMatch(/^!hello\|expired\|/);
  expect(await client.ask('#2|1|eve')).toMatch(/^#2\|expired\|/);
}

it("conclave backup saves a running cluster's chat, and --verify reports the contents", async () => {
  const saved = await conclave.attempt(cluster, 'backup', BACKUP);
  expect(saved).toMatchObject({ code: 0, stderr: '' });
  const file = join(cluster.folder, BACKUP);
  expect(statSync(file).mode & 0o077).toBe(0); // Only the owner has access.
  // No partial file is left.
  expect(readdirSync(cluster.folder).filter((name) => name.startsWith(BACKUP))).toEqual([BACKUP]);

  const checked = await conclave.exits(0, cluster, 'backup', '--verify', BACKUP);
  // The final 2 is the first digit of the year.
  expect(checked.stdout).toMatch(
    /^chat\.backup is complete\. It contains 3 accounts and 2 messages, as of 2/,
  );
});

it('a node keeps the time of its last backup across a restart', async () => {
  const backupTimes = async (): Promise<readonly unknown[]> =>
    Promise.all(cluster.ids.map(async (id) => (await cluster.status(id))?.backupAt));
  const before = await backupTimes();
  // Only the node that sent the backup has a time.
  expect(before.filter((at) => typeof at === 'string')).toHaveLength(1);
  const id = cluster.ids[before.findIndex((at) => typeof at === 'string')] ?? '';

  expect(await cluster.kill(id, 'SIGTERM')).toEqual({ code: 0, signal: null });
  cluster.start(id);
  await cluster.untilNodeReady(id);
  expect(await backupTimes()).toEqual(before);
});

describe('conclave backup when a node fails', () => {
  /**
   * Runs a backup against three fake nodes: n3 is the leader, and n1 reports a full disk. Only `servingNode`
   * sends the backup. `dyingNode` drops the connection midway, and the others refuse.
   */
  async function saveFromCluster(
    servingNode: string,
    dyingNode?: string,
  ): Promise<CommandResult & { readonly asked: readonly string[] }> {
    const bytes = readFileSync(join(cluster.folder, BACKUP));
    // The fake nodes belong to the backup's cluster, and have committed nothing that it lacks.
    const { clusterId } = await until('n1 responds', () => cluster.status('n1'));
    const asked: string[] = [];
    const servers = ['n1', 'n2', 'n3'].map((node) => {
      const server = createServer((request, reply) => {
        if (request.url === '/status') {
          const role = node === 'n3' ? 'leader' : 'follower';
          return reply.end(
            JSON.stringify(
              statusWith({ node, clusterId, commitIndex: 1, role, diskFull: node === 'n1', members }),
            ),
          );
        }
        if (request.url === '/backup/confirm') return reply.end(JSON.stringify({ code: 'done' }));

        asked.push(node);
        if (node === servingNode) return reply.end(bytes);
        if (node === dyingNode) return reply.write(bytes.subarray(0, 10), () => reply.destroy());
        return reply.writeHead(409).end(JSON.stringify({ message: 'Nothing was saved: the disk is full.' }));
      });
      return { node, server };
    });

    const members: MemberStatus[] = [];
    try {
      for (const { node, server } of servers) {
        await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
        const at = `127.0.0.1:${(server.address() as AddressInfo).port}`;
        const addresses = { peer: '127.0.0.1:1', client: '127.0.0.1:1', http: at };
        members.push({ id: node, role: 'voter', folderId: '', ...addresses, promote: false, replaces: null });
      }

      // The command uses only the HTTP addresses. The other ports merely have to differ.
      const config = join(cluster.folder, 'refusing.json');
      writeFileSync(
        config,
        JSON.stringify({
          nodes: members.map(({ id, http }, at) => ({
            id,
            http,
            peer: `127.0.0.1:${at + 1}`,
            client: `127.0.0.1:${at + 11}`,
          })),
        }),
      );
      const saved = await conclave.attempt(cluster, 'backup', 'other.backup', '--config', config);
      return { ...saved, asked };
    } finally {
      for (const { server } of servers) server.close();
    }
  }

  it('tries followers with free disk space first, then the leader', async () => {
    const saved = await saveFromCluster('n3');
    expect(saved).toMatchObject({ code: 0, asked: ['n2', 'n3'] });
    expect(saved.stderr).toMatch(/^warning: 127\.0\.0\.1:\d+ refused the backup: the disk is full\.\n$/);
  });

  it('warns about a node that dies during the transfer, and tries the next one', async () => {
    const saved = await saveFromCluster('n3', 'n2');
    expect(saved).toMatchObject({ code: 0, asked: ['n2', 'n3'] });
    expect(saved.stderr).toMatch(/^warning: 127\.0\.0\.1:\d+ /);
  });

  it("lists each node's reason if all of them refuse", async () => {
    const saved = await saveFromCluster('nobody');
    expect(saved).toMatchObject({ code: 2, stdout: '', asked: ['n2', 'n3', 'n1'] });
    expect(saved.stderr.match(/refused the backup: the disk is full\./g)).toHaveLength(3);
  });
});

it('conclave backup reports an unwritable file instead of blaming a node', async () => {
  // A backup first deletes what an interrupted one left, such as NAME.part. That fails for a folder.
  mkdirSync(join(cluster.folder, 'taken.part'));
  const saved = await conclave.attempt(cluster, 'backup', 'taken');
  expect(saved).toMatchObject({ code: 2, stdout: '' });
  expect(saved.stderr).toMatch(/nothing was saved: \S*taken cannot be written \(EISDIR\)\.\n$/);
});

it('conclave backup rejects a damaged backup, and replaces it with a new one', async () => {
  // Flips one bit in the middle of a copy.
  const bytes = readFileSync(join(cluster.folder, BACKUP));
  const offset = bytes.length >> 1;
  bytes[offset] = (bytes[offset] ?? 0) ^ 1;
  writeFileSync(join(cluster.folder, 'rotten'), bytes);

  const verified = await conclave.attempt(cluster, 'backup', '--verify', 'rotten');
  expect(verified).toMatchObject({ code: 2, stdout: '' });
  expect(verified.stderr).toMatch(
    /rotten is not a backup, or is damaged: it.* does not match its checksum\./,
  );

  await conclave.quietly(cluster, 'backup', 'rotten');
  await conclave(cluster, 'backup', '--verify', 'rotten');
});

it('conclave recover and restore refuse to run on a working cluster', async () => {
  const recovered = await conclave.exits(2, cluster, 'recover', '--yes');
  expect(recovered.stderr).toMatch(/no recovery is needed: the cluster works, and n\d is its leader/);
  const restored = await conclave.exits(2, cluster, 'restore', BACKUP);
  expect(restored.stderr).toMatch(/n1 is still running/);
});

describe('recovery after two of three nodes have lost their data', () => {
  beforeAll(async () => {
    // A fourth account, `late`, is in no backup. Only a recovery from n3's data can bring it back.
    const client = await cluster.connect('n2');
    await client.ask(`hello|${CLIENT_ID}|2`);
    await client.ask('#2|1|late');
    await cluster.hashesAtOneIndex();

    await cluster.killAll();
    for (const id of LOST_NODES) rmSync(cluster.dataDir(id), { recursive: true });
    // The manual's case of nodes that were restarted with empty folders. The folders are then moved aside,
    // because on real machines `conclave recover` would not see them.
    cluster.startAll();
    await cluster.untilLogged('n3', 'an operator: n1 and n2 came back');
    await cluster.killAll();
    for (const id of LOST_NODES) renameSync(cluster.dataDir(id), join(cluster.folder, id));
  });

  it('conclave recover reports the remaining data, and changes nothing without --yes', async () => {
    const asked = await conclave.exits(1, cluster, 'recover');
    expect(asked.stdout).toMatch(/^n3 has 4 accounts and 2 messages, as of 2/);
    expect(asked.stdout).toMatch(
      /All messages sent before .* are there, if the clocks were right\. Later ones may be missing\./,
    );
    expect(asked.stdout).toContain('conclave.js recover n3 --yes');
    expect(readdirSync(cluster.config.dataDir)).toEqual(['n3']);
  });

  it('conclave restore refuses to overwrite the remaining data', async () => {
    const restored = await conclave.exits(2, cluster, 'restore', BACKUP);
    expect(restored.stderr).toContain('this machine already has cluster data');
    expect(readdirSync(cluster.config.dataDir)).toEqual(['n3']);
  });

  it('conclave recover --yes creates a cluster that all nodes join, and keeps the old data', async () => {
    const recovered = await conclave.attempt(cluster, 'recover', '--yes');
    expect(recovered).toMatchObject({ code: 0, stderr: '' });
    expect(recovered.stdout).toMatch(/Access rights are as of the data of n3\..* bans, .* factor-added /s);
    expect(readdirSync(cluster.config.dataDir)).toEqual(['n3', 'n3.old-1']);

    // Puts back the folders that the setup moved aside, if it did.
    for (const id of LOST_NODES)
      if (existsSync(join(cluster.folder, id))) renameSync(join(cluster.folder, id), cluster.dataDir(id));
    cluster.startAll();
    for (const id of cluster.ids) await cluster.untilVoting(id);

    await expectRestoredChat(cluster, 'n1', 'Showing all accounts: ann,wayne,mason,late');

    // The new cluster tolerates the loss of a node.
    await cluster.kill('n3');
    const connection = await cluster.connect('n2');
    await until('the other nodes accept a write', async () =>
      (await connection.ask('1|new')).startsWith('Success'),
    );
  });
});

it('conclave restore creates a five-node cluster from the backup of a three-node cluster', async () => {
  const five = await RealCluster.prepare({ nodes: 5 });
  try {
    const args = ['restore', join(cluster.folder, BACKUP), '--config', five.config.file];
    const restored = await Command.runProgram(args, five.folder);
    expect(restored).toMatchObject({ code: 0, stderr: '' });
    expect(existsSync(five.dataDir('n1'))).toBe(true);
    five.startAll();
    for (const id of five.ids) await five.untilVoting(id);
    await expectRestoredChat(five, 'n4', 'Showing all accounts: ann,wayne,mason');
    const members = (await five.status('n1'))?.members ?? [];
    expect(members.map(({ id, role }) => `${id} ${role}`)).toEqual(five.ids.map((id) => `${id} voter`));
  } finally {
    await five.remove();
  }
});
