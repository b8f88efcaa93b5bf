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
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { statusWith } from '../transport/http/statuses.ts';
import { IS_DEEP } from '../support/random-runs.ts';

const PROGRAM = 'Zk3nq8w1RtY5uIoP7aSdF2';
const BACKUP = 'chat.backup';
/** Whose disks are lost for good. */
const LOST = ['n1', 'n2'] as const;

let raised: RealCluster;

const conclave = (cluster: RealCluster, ...args: string[]) =>
  Command.run([...args, '--config', cluster.config.file], cluster.folder);

beforeAll(async () => {
  raised = await RealCluster.raise();
  const ann = await raised.connect('n1');
  await ann.ask('1|ann');
  await ann.ask('1|wayne');
  await ann.ask('0|ann123');
  await until('rooms are in force', async () => (await ann.ask('create|#lobby')) === '[you created #lobby]');
  await ann.ask('3|wayne|before the backup');
  const program = await raised.connect('n2');
  await program.ask(`hello|${PROGRAM}|1`);
  await program.ask('#1|1|mason');
});

afterAll(async () => {
  await raised?.remove();
});

/** Everything of the backup is there, and whoever numbered his commands is told that he is not known. */
async function expectChat(cluster: RealCluster, id: string, accounts: string): Promise<void> {
  const guest = await cluster.connect(id);
  await until(`${id} has all accounts`, async () => (await guest.ask('2')) === accounts);
  await guest.ask('0|wayne123');
  expect((await guest.askAll('4|wayne123')).join()).toContain('before the backup');
  // Numbers that were given out since are known to devices, which would not show a new message under them.
  expect(await guest.ask('#a|3|wayne|after it')).toMatch(/^#a\|\+\|id=[1-9]\d{8,};/);
  const program = await cluster.connect(id);
  expect(await program.ask(`hello|${PROGRAM}|2`)).toMatch(/^!hello\|expired\|/);
  expect(await program.ask('#2|1|eve')).toMatch(/^#2\|expired\|/);
}

it('conclave backup saves the whole chat of a running cluster, and --verify says what is in it', async () => {
  const saved = await conclave(raised, 'backup', BACKUP);
  expect(saved).toMatchObject({ code: 0, stderr: '' });
  const file = join(raised.folder, BACKUP);
  expect(statSync(file).mode & 0o077).toBe(0);
  expect(readdirSync(raised.folder).filter((name) => name.startsWith(BACKUP))).toEqual([BACKUP]);
  const checked = await Command.run(['backup', '--verify', BACKUP], raised.folder);
  expect(checked.stdout).toMatch(
    /^chat\.backup is complete\. It contains 3 accounts and 2 messages, as of 2/,
  );
});

it('a node that was restarted still knows when it gave out a backup', async () => {
  const backupsOf = async (): Promise<readonly unknown[]> =>
    Promise.all(raised.ids.map(async (id) => (await raised.status(id))?.backupAt));
  const before = await backupsOf();
  expect(before.filter((at) => typeof at === 'string')).toHaveLength(1);
  const id = raised.ids[before.findIndex((at) => typeof at === 'string')] ?? '';
  expect(await raised.kill(id, 'SIGTERM')).toEqual({ code: 0, signal: null });
  raised.start(id);
  await raised.untilNodeReady(id);
  expect(await backupsOf()).toEqual(before);
});

describe('when a node cannot give a backup', () => {
  /** n1 and n2 follow, n3 leads. All but the named one refuse. */
  async function saveFromCluster(
    giver: string,
    dying?: string,
  ): Promise<CommandResult & { readonly asked: readonly string[] }> {
    const bytes = readFileSync(join(raised.folder, BACKUP));
    const asked: string[] = [];
    const servers = ['n1', 'n2', 'n3'].map((node) => {
      const server = createServer((request, reply) => {
        if (request.url === '/status') {
          const role = node === 'n3' ? 'leader' : 'follower';
          return reply.end(JSON.stringify(statusWith({ node, role, diskFull: node === 'n1', members })));
        }
        // As of an earlier release, which knows no files.
        if (request.url === '/files') return reply.writeHead(404).end();
        asked.push(node);
        if (node === giver) return reply.end(bytes);
        if (node === dying) return reply.write(bytes.subarray(0, 10), () => reply.destroy());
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
      const config = join(raised.folder, 'refusing.json');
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
      const saved = await Command.run(['backup', 'other.backup', '--config', config], raised.folder);
      return { ...saved, asked };
    } finally {
      for (const { server } of servers) server.close();
    }
  }

  it('the next one is asked: followers with room first, then the leader', async () => {
    const saved = await saveFromCluster('n3');
    expect(saved).toMatchObject({ code: 0, asked: ['n2', 'n3'] });
    expect(saved.stderr).toMatch(/^warning: 127\.0\.0\.1:\d+ refused the backup: the disk is full\.\n$/);
  });

  it('a node that dies during the transfer is blamed, not the file, and the next one is asked', async () => {
    const saved = await saveFromCluster('n3', 'n2');
    expect(saved).toMatchObject({ code: 0, asked: ['n2', 'n3'] });
    expect(saved.stderr).toMatch(/^warning: 127\.0\.0\.1:\d+ /);
  });

  it('and if none can, each is named with its reason', async () => {
    const saved = await saveFromCluster('nobody');
    expect(saved).toMatchObject({ code: 2, stdout: '', asked: ['n2', 'n3', 'n1'] });
    expect(saved.stderr.match(/refused the backup: the disk is full\./g)).toHaveLength(3);
  });
});

it('if the file cannot be written, no node is blamed for it', async () => {
  mkdirSync(join(raised.folder, 'taken.part'));
  const saved = await conclave(raised, 'backup', 'taken');
  expect(saved).toMatchObject({ code: 2, stdout: '' });
  expect(saved.stderr).toMatch(/nothing was saved: \S*taken cannot be written \(EISDIR\)\.\n$/);
});

it('a damaged backup is refused, and what is no backup is not written over', async () => {
  const bytes = readFileSync(join(raised.folder, BACKUP));
  const place = bytes.length >> 1;
  bytes[place] = (bytes[place] ?? 0) ^ 1;
  writeFileSync(join(raised.folder, 'rotten'), bytes);
  const rotten = await Command.run(['backup', '--verify', 'rotten'], raised.folder);
  expect(rotten).toMatchObject({ code: 2, stdout: '' });
  expect(rotten.stderr).toMatch(/rotten is not a backup, or is damaged: it.* does not match its checksum\./);
  const over = await conclave(raised, 'backup', 'rotten');
  expect(over).toMatchObject({ code: 2, stdout: '' });
  expect(readFileSync(join(raised.folder, 'rotten'))).toEqual(bytes);
});

it('a cluster that works is neither recovered nor restored over', async () => {
  const recovered = await conclave(raised, 'recover', '--yes');
  expect(recovered.stderr).toMatch(/no recovery is needed: the cluster works, and n\d is its leader/);
  const restored = await conclave(raised, 'restore', BACKUP);
  expect(restored.stderr).toMatch(/n1 is still running/);
});

describe('when two of three nodes have lost their data for good', () => {
  beforeAll(async () => {
    const program = await raised.connect('n2');
    await program.ask(`hello|${PROGRAM}|2`);
    await program.ask('#2|1|late');
    await raised.hashesAtOneIndex();
    await raised.killAll();
    for (const id of LOST) rmSync(raised.dataDir(id), { recursive: true });
    if (!IS_DEEP) return;
    // As the manual says: started anyway, with empty folders. On machines of their own these are not in the way of conclave recover.
    raised.startAll();
    await raised.untilSaid('n3', 'an operator: n1 and n2 came back');
    await raised.killAll();
    for (const id of LOST) renameSync(raised.dataDir(id), join(raised.folder, id));
  });

  it('conclave recover first says what there is and what may be missing, and changes nothing', async () => {
    const asked = await conclave(raised, 'recover');
    expect(asked.code).toBe(1);
    expect(asked.stdout).toMatch(/^n3 has 4 accounts and 2 messages, as of 2/);
    expect(asked.stdout).toMatch(/All messages sent before .* are there\. Later ones may be missing\./);
    expect(asked.stdout).toContain('conclave.js recover n3 --yes');
    expect(readdirSync(raised.config.dataDir)).toEqual(['n3']);
  });

  it('conclave restore does not touch what is left of a cluster', async () => {
    const restored = await conclave(raised, 'restore', BACKUP);
    expect(restored.stderr).toContain('this machine already has cluster data');
    expect(readdirSync(raised.config.dataDir)).toEqual(['n3']);
  });

  it('conclave recover --yes starts a new cluster with it, which all nodes join, and keeps the old data', async () => {
    const recovered = await conclave(raised, 'recover', '--yes');
    expect(recovered).toMatchObject({ code: 0, stderr: '' });
    expect(readdirSync(raised.config.dataDir)).toEqual(['n3', 'n3.old-1']);
    for (const id of LOST)
      if (existsSync(join(raised.folder, id))) renameSync(join(raised.folder, id), raised.dataDir(id));
    raised.startAll();
    for (const id of raised.ids) await raised.untilHealed(id);
    await expectChat(raised, 'n1', 'Showing all accounts: ann,wayne,mason,late');
    // Any one may go again.
    await raised.kill('n3');
    const guest = await raised.connect('n2');
    await until('the others go on', async () => (await guest.ask('1|new')).startsWith('Success'));
  });
});

it.runIf(IS_DEEP)(
  'conclave restore starts a new cluster of five nodes with the backup of one of three',
  async () => {
    const five = await RealCluster.prepare({ nodes: 5 });
    try {
      const restored = await conclave(five, 'restore', join(raised.folder, BACKUP));
      expect(restored).toMatchObject({ code: 0, stderr: '' });
      expect(existsSync(five.dataDir('n1'))).toBe(true);
      five.startAll();
      for (const id of five.ids) await five.untilHealed(id);
      await expectChat(five, 'n4', 'Showing all accounts: ann,wayne,mason');
      const members = (await five.status('n1'))?.members ?? [];
      expect(members.map(({ id, role }) => `${id} ${role}`)).toEqual(five.ids.map((id) => `${id} voter`));
    } finally {
      await five.remove();
    }
  },
);
