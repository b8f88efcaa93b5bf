import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { newSecret } from '../../src/secrets/cluster-keys.ts';
import { Command } from '../support/command.ts';
import { RealCluster } from '../support/real-cluster.ts';

describe('conclave keys revoke --everywhere', () => {
  it('fails while a node cannot be checked, succeeds when repeated, and refuses an unknown name', async () => {
    const cluster = await RealCluster.launch({ secret: newSecret() });
    onTestFinished(() => cluster.remove());
    const keys = (...args: readonly string[]) =>
      Command.run(['keys', ...args, '--config', cluster.config.file], cluster.folder);
    await keys('add', 'anna');

    await cluster.kill('n3');
    const unfinished = await keys('revoke', 'anna', '--everywhere');
    expect(unfinished).toMatchObject({ code: 1, stderr: expect.stringContaining('n3 cannot be checked') });

    cluster.start('n3');
    await cluster.untilNodeReady('n3');
    expect(await keys('revoke', 'anna', '--everywhere')).toMatchObject({ code: 0, stderr: '' });

    const key = { CONCLAVE_KEY: join(cluster.folder, 'anna.key.json') };
    const withKey = await Command.run(['transfer'], join(cluster.folder, 'data'), '', key);
    expect(withKey.stderr).toContain("rejected this command's key");
    expect((await keys('revoke', 'ana', '--everywhere')).stderr).toContain('ana has no key');
  });
});
