import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate as aTurn } from 'node:timers/promises';
import pino from 'pino';
import { beforeEach, expect, it } from 'vitest';
import { sendAdminRequest } from '../../src/cli/api/admin-request.ts';
import {
  FOLDER_HOST,
  credentialsFor,
  folderKeyFile,
  readFolderKey,
  secretReaderKey,
} from '../../src/secrets/cluster-keys.ts';
import { resolveConfig } from '../../src/config/load-config.ts';
import { TEMP_SUFFIX } from '../../src/disk/durable-files.ts';
import { NodeDisk } from '../../src/disk/node-disk.ts';
import { THIS_RELEASE } from '../../src/node/release.ts';
import { startNode } from '../../src/node/start-node.ts';
import { nodeId } from '../../src/base/ordered-log.ts';
import { writeIdentity } from '../../src/raft/storage/folder-identity.ts';
import { portsForTest } from '../support/ports-for-test.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { until } from '../support/until.ts';

const n1 = nodeId('n1');
let folder: string;

beforeEach(() => {
  folder = temporaryFolder();
});

/** Starts a single-node cluster in this process, always on the same data folder. */
async function start() {
  const anyPort = '127.0.0.1:0';
  const [peerPort] = await portsForTest(1);
  const nodes = [{ id: n1, client: anyPort, http: anyPort, peer: `127.0.0.1:${peerPort}` }];
  const config = resolveConfig(
    JSON.stringify({ nodes, dataDir: folder }),
    join(folder, 'cluster.config.json'),
  );
  return startNode({ config, nodeId: n1, logger: pino({ level: 'silent' }), release: THIS_RELEASE });
}

it('startNode rejects on a disk write error during startup, and throws nothing afterwards', async () => {
  const node = await start();
  const folderSecret = readFolderKey(folderKeyFile(join(folder, n1)))!;
  const credentials = credentialsFor([secretReaderKey(folderSecret, n1, FOLDER_HOST)], 'refused');
  await until('the node has taken a snapshot', async () => {
    await sendAdminRequest(
      `127.0.0.1:${node.addresses.http.port}`,
      { method: 'POST', path: '/snapshot' },
      credentials,
    );
    return node.status().snapshot !== null;
  });
  await node.stop();

  const disk = new NodeDisk(join(folder, 'n1'));
  // Drop the checksum, which `writeIdentity` computes again.
  const { check: _, ...identity } = JSON.parse(readFileSync(join(folder, 'n1/identity.json'), 'utf8'));
  // Force a write of the voters to identity.json, and block that write with a folder at its temporary path.
  writeIdentity(disk, { ...identity, voters: [] });
  await disk.close();
  mkdirSync(join(folder, `n1/identity.json${TEMP_SUFFIX}/in-the-way`), { recursive: true });

  const thrown: unknown[] = [];
  const recordError = (error: unknown): void => void thrown.push(error);
  process.on('uncaughtExceptionMonitor', recordError);
  try {
    await expect(start()).rejects.toThrow('cannot write');
    // Give a late exception ten turns of the event loop to appear.
    for (let turns = 0; turns < 10; turns += 1) await aTurn();
  } finally {
    process.off('uncaughtExceptionMonitor', recordError);
  }
  expect(thrown).toEqual([]);
});
