/*
 * Moves a chat with files to other nodes. `join` runs with stand-ins for `systemctl` and `ssh`, and the test
 * starts the node in place of systemd. `ExtraNode` is a node with ports of its own, which is not a member at
 * first.
 *
 * `upload|BYTES` returns an upload ticket, and `file|ROOM|ID|CAPTION` posts the uploaded file.
 */

import { randomBytes } from 'node:crypto';
import { copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { requestHttp } from '../../src/cli/api/query-node.ts';
import { formatAddress } from '../../src/config/address.ts';
import { loadConfig } from '../../src/config/load-config.ts';
import { newSecret } from '../../src/secrets/cluster-keys.ts';
import { SECRET_FILE_NAME } from '../../src/secrets/secret-file.ts';
import { BIN, Command } from '../support/command.ts';
import { conclave } from '../support/conclave.ts';
import { ExtraNode } from '../support/extra-node.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until, within } from '../support/until.ts';

/** Starts a cluster, and posts files. `files` has their contents by ID. `filesOf` is a node's folder. */
async function chatWithFiles({
  fileCount,
  ...options
}: {
  fileCount: number;
  nodes: number;
  secret?: string;
}) {
  const cluster = await RealCluster.launch({ ...options, openAccounts: 'everywhere' });
  onTestFinished(() => cluster.remove());
  await cluster.untilNewestRules();
  const ann = await cluster.connect('n1');
  await ann.ask('1|ann');
  await ann.ask('create|#hall');

  const files = new Map<string, Buffer>();
  while (files.size < fileCount) {
    const body = randomBytes(100_000);
    const ticket = await until('the node issues an upload ticket', async () =>
      /ticket=([\w.-]+)/.exec(await ann.ask(`upload|${body.length}`))?.at(1),
    );
    const url = `http://${formatAddress(cluster.node('n1').http)}/files?name=a.bin&ticket=${ticket}`;
    const { id } = (await (await fetch(url, { method: 'POST', body })).json()) as { id: string };
    expect(await ann.ask(`file|#hall|${id}|`)).toBe('[sent to #hall]');
    files.set(id, body);
  }

  const filesOf = (node: string): string => join(cluster.folder, 'data', node, 'files');
  return { cluster, files, filesOf };
}

/** Prepares another machine, with its own configuration and data. `start` runs `conclave` there. */
function newMachine(cluster: RealCluster, configFile: string) {
  const folder = join(cluster.folder, 'machine');
  const config = join(folder, 'cluster.config.json');
  mkdirSync(folder);
  copyFileSync(configFile, config);

  // `ssh` always fails. `systemctl` succeeds, and reports the node as active once it has a data folder.
  const script = (name: string, line: string): void =>
    writeFileSync(join(folder, name), `#!/bin/sh\n${line}\n`, { mode: 0o755 });
  script('ssh', 'exit 1');
  script('systemctl', '[ "$1" != is-active ] || [ -d data ]');

  const start = (...args: readonly string[]): Command => {
    const variables = { CONCLAVE_UNIT: 'conclave@', PATH: `${folder}:${process.env['PATH']}` };
    const command = new Command([...args, '--config', config], folder, BIN, variables);
    onTestFinished(async () => {
      command.kill();
      await command.ended;
    });
    return command;
  };
  return { folder, config, start };
}

// Only Linux has further loopback addresses by default.
describe.runIf(process.platform === 'linux')('conclave join --replace', () => {
  it('moves the chat and the files of the only node', async () => {
    const { cluster, files } = await chatWithFiles({ nodes: 1, fileCount: 3, secret: newSecret() });
    const machine = newMachine(cluster, cluster.config.file);
    copyFileSync(cluster.config.secretFile!, join(machine.folder, SECRET_FILE_NAME));

    const joining = machine.start('join', '127.0.0.1', '--replace', 'n1', '--address', '127.0.0.3');
    await joining.untilPrinted(/systemctl enable/);
    machine.start('node', 'n2');
    expect(await within('join ended', joining.ended), joining.stderr).toMatchObject({ code: 0 });

    expect(joining.stdout).toContain('n2 is a voter, and n1 has been removed');
    for (const [id, body] of files)
      expect(readFileSync(join(machine.folder, 'data/n2/files', id)).equals(body)).toBe(true);
    expect(loadConfig(machine.config).nodes.map(({ id }) => id)).toEqual(['n2']);
  });
});

describe('a node that has founded a cluster of its own', () => {
  it('is refused by every command', async () => {
    const { cluster } = await chatWithFiles({ nodes: 1, fileCount: 0 });

    // n2 starts alone in its configuration, so it founds a cluster.
    const n2 = await ExtraNode.prepare(cluster, 'n2');
    const [peer, client, http] = [n2.peer, n2.client, n2.http].map(formatAddress);
    const alone = join(cluster.folder, 'alone.json');
    writeFileSync(alone, JSON.stringify({ nodes: [{ id: 'n2', peer, client, http }] }));
    const machine = newMachine(cluster, alone);
    const node = machine.start('node', 'n2');
    await n2.untilMember('voter');

    const failureOf = async (command: Command): Promise<string> => {
      expect((await within('the command ended', command.ended)).code).toBe(2);
      return command.stderr;
    };

    const joining = machine.start('join', '127.0.0.1', '--replace', 'n1', '--address', '127.0.0.1');
    expect(await failureOf(joining)).toContain('has a cluster of its own');
    for (const verb of [['add'], ['replace', 'n1']])
      expect((await conclave.exits(2, cluster, 'members', ...verb, 'n2', ...n2.addresses)).stderr).toContain(
        'n2 belongs to another cluster',
      );

    // `node --join` refuses as well, and the first cluster still has only n1.
    node.kill();
    await node.ended;
    const rejoining = machine.start('node', 'n2', '--join', formatAddress(cluster.node('n1').http));
    expect(await failureOf(rejoining)).toContain('belongs to another cluster');
    expect((await cluster.status('n1'))?.members).toHaveLength(1);
  });
});

describe('removing a node with files', () => {
  it('waits for the copies, also after an election, but not for a lost or damaged file', async () => {
    const { cluster, files, filesOf } = await chatWithFiles({ nodes: 1, fileCount: 4 });
    const [lost = '', damaged = '', ...intact] = files.keys();
    rmSync(join(filesOf('n1'), lost));
    writeFileSync(join(filesOf('n1'), damaged), randomBytes(100_000));

    // A file in place of its folder keeps n2 from storing anything.
    const n2 = await ExtraNode.prepare(cluster, 'n2');
    onTestFinished(() => n2.kill());
    mkdirSync(join(cluster.folder, 'data/n2'), { mode: 0o700 });
    writeFileSync(filesOf('n2'), '');
    n2.start('--join', formatAddress(cluster.node('n1').http), '--replace', 'n1', ...n2.addresses);
    await n2.untilMember('voter');

    // The reason has the form "n2 lacks COUNT, and reports: PROBLEM".
    await until('n2 leads, and reports why n1 stays', async () => {
      await conclave.attempt(cluster, 'transfer', 'n2').catch(() => undefined);
      return (await n2.status())?.postponedRemovals?.some(({ why }) => why.includes('and reports'));
    });

    const refusal = await until('the route refuses with the count', async () => {
      const response = await requestHttp(formatAddress(n2.http), '/members/n1', {
        method: 'DELETE',
        timeoutMs: 60_000,
        credentials: cluster.credentials,
      });
      const reply = { status: response.status, ...(response.json() as { message: string }) };
      return /\d files must first be copied/.test(reply.message) && reply;
    });
    expect(refusal).toMatchObject({ status: 409, notYet: true });

    // The command waits for the copies, which succeed once n2 can create its folder.
    const replacing = new Command(['members', 'replace', 'n1', 'n2', ...n2.addresses], cluster.folder);
    onTestFinished(() => replacing.kill());
    await replacing.untilPrinted(/Copying files before n1 is removed/);
    rmSync(filesOf('n2'));
    expect(await within('replace ended', replacing.ended), replacing.stderr).toMatchObject({ code: 0 });
    for (const id of intact) expect(readFileSync(join(filesOf('n2'), id)).equals(files.get(id)!)).toBe(true);
  });

  it('removes a dead node, and warns if it may have the last copy of a file', async () => {
    const { cluster, files, filesOf } = await chatWithFiles({ nodes: 3, fileCount: 1 });
    const [id = ''] = files.keys();
    for (const node of cluster.ids)
      await until(`${node} has the file`, async () => {
        const status = (await cluster.status(node))?.files;
        return status?.count === 1 && status.missing === 0;
      });

    // n1 and n2 lose the file, so only the dead n3 may still have it.
    await cluster.kill('n3');
    for (const node of ['n1', 'n2']) rmSync(join(filesOf(node), id));
    await cluster.leader();

    const removed = await conclave.attempt(cluster, 'members', 'remove', 'n3');
    expect([removed.code, removed.stderr]).toEqual([0, '']);
    expect(removed.stdout).toContain('n3 is unreachable, and may hold the last copy of 1 file');
  });
});

describe('a cluster of seven nodes', () => {
  it('refuses an eighth one by route and by command, and accepts a replacement', async () => {
    const { cluster } = await chatWithFiles({ nodes: 1, fileCount: 0 });
    // Members that never start count too.
    const post = async (path: string, id: string): Promise<string> => {
      const node = await ExtraNode.prepare(cluster, id);
      const [peer, client, http] = [node.peer, node.client, node.http].map(formatAddress);
      const response = await requestHttp(formatAddress(cluster.node('n1').http), path, {
        method: 'POST',
        body: { id, peer, client, http },
        timeoutMs: 60_000,
        credentials: cluster.credentials,
      });
      return JSON.stringify(response.json());
    };
    for (let number = 2; number <= 7; number += 1)
      expect(await post('/members', `n${number}`)).toContain('"done"');

    expect(await post('/members', 'n8')).toContain('at most 7 nodes');
    const n8 = await ExtraNode.prepare(cluster, 'n8');
    expect((await conclave.exits(2, cluster, 'members', 'add', 'n8', ...n8.addresses)).stderr).toContain(
      'at most 7 nodes',
    );
    await conclave(cluster, 'members', 'replace', 'n7', 'n8', ...n8.addresses);
  });
});
