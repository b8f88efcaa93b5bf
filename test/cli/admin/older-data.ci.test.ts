/* Tests the commands that read stored data without a node, on data from below the floor of the rules. */

import { copyFileSync, cpSync, existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { FLOOR } from '../../../src/chat/version-table.ts';
import { backupCommand } from '../../../src/cli/admin/backup.ts';
import { recoverCommand } from '../../../src/cli/admin/recover.ts';
import { restoreCommand } from '../../../src/cli/admin/restore.ts';
import { exportCommand } from '../../../src/cli/import-export/export-command.ts';
import { loadConfig } from '../../../src/config/load-config.ts';
import { createClusterFrom, readNodeFolder } from '../../../src/node/backups/saved-chat.ts';
import { raiseForViews } from '../../../src/node/backups/saved-views.ts';
import { isSnapshotFileName } from '../../../src/raft/storage/snapshot-file.ts';
import { unpackData } from '../../releases/stored-release.ts';
import { portsForTest } from '../../support/ports-for-test.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

let printed = '';

beforeEach(() => {
  printed = '';
  for (const stream of [process.stdout, process.stderr])
    vi.spyOn(stream, 'write').mockImplementation((text) => Boolean((printed += String(text))));
});
afterEach(() => vi.restoreAllMocks());

/** Unpacks a release's data, and configures its three nodes on ports where nothing listens. */
async function unpack(release: string): Promise<{ folder: string; config: string }> {
  const folder = temporaryFolder();
  unpackData(release, folder);

  const addresses = (await portsForTest(9)).map((port) => `127.0.0.1:${port}`);
  const nodes = ['n1', 'n2', 'n3'].map((id) => {
    const [peer, client, http] = addresses.splice(0, 3);
    return { id, peer, client, http };
  });
  const config = join(folder, 'cluster.config.json');
  writeFileSync(config, JSON.stringify({ dataDir: './data', nodes }));
  return { folder, config };
}

async function summaryOf(path: string): Promise<object> {
  const { machine, applier } = (await readNodeFolder(path))!;
  const { accounts, messages } = machine.counts();
  return { rules: machine.rulesVersion, versions: applier.versions, accounts, messages };
}

// One release each without rooms, without files, without shared settings, and with all of them.
describe.each(['0.1.0', '0.3.0', '0.5.0', '1.1.0'])('the data of %s', (release) => {
  it('keeps its version through recover and restore, and can be verified and exported', async () => {
    const { folder, config } = await unpack(release);
    const n1 = join(folder, 'data/n1');
    const stored = await summaryOf(n1);

    await recoverCommand('n1', { config, yes: true });
    expect(await summaryOf(n1), printed).toEqual(stored);

    // A backup is a snapshot, with the uploaded files next to it.
    const backup = join(folder, 'backup');
    copyFileSync(join(n1, readdirSync(n1).find(isSnapshotFileName)!), backup);
    if (existsSync(join(n1, 'files'))) cpSync(join(n1, 'files'), `${backup}.files`, { recursive: true });
    expect(await backupCommand(backup, { verify: true }), printed).toBe(0);
    expect(await exportCommand(backup, join(folder, 'export.zip')), printed).toBe(0);

    const data = join(folder, 'restored');
    expect(await restoreCommand(backup, { config, data }), printed).toBe(0);
    expect(await summaryOf(join(data, 'n1'))).toEqual(stored);
  });
});

it('raises an older chat for its views, and then refuses to write it', async () => {
  const { folder, config } = await unpack('0.1.0');
  const chat = (await readNodeFolder(join(folder, 'data/n1')))!;

  expect(raiseForViews(chat).files().count).toBe(0);
  expect([chat.machine.rulesVersion, chat.applier.versions.behaviour]).toEqual([FLOOR, 1]);

  const path = join(folder, 'new');
  await expect(createClusterFrom(chat, loadConfig(config), nodeId('n1'), path)).rejects.toThrow('raised');
  expect(existsSync(path)).toBe(false);
});
