import { expect, it, onTestFinished } from 'vitest';
import { SwitchBackup } from '../../../src/node/switch/switch-backup.ts';
import { ReservedPorts } from '../../support/reserved-ports.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

/** The backup of a node that does not respond. */
async function backupOfSilentNode(snapshotBytes: number): Promise<SwitchBackup> {
  const ports = new ReservedPorts();
  onTestFinished(() => ports.release());
  const [port] = await ports.take(1);

  return new SwitchBackup({
    nodeFolder: temporaryFolder(),
    address: () => `127.0.0.1:${port}`,
    secretFile: null,
    snapshotBytes: () => snapshotBytes,
  });
}

it('the backup before the switch is not begun if the chat exceeds the memory', async () => {
  const backup = await backupOfSilentNode(Number.MAX_SAFE_INTEGER);
  expect(await backup.save()).toMatchObject({ kind: 'failed', failure: 'memory' });
});

it('a failed backup before the switch gives its reason, and leaves nothing behind', async () => {
  const backup = await backupOfSilentNode(0);
  expect(await backup.save()).toEqual({
    kind: 'failed',
    failure: 'other',
    why: expect.stringContaining('refuses connections'),
  });
  expect(backup.isStored).toBe(false);
});
