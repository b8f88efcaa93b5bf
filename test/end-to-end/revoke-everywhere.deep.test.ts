import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { newSecret } from '../../src/secrets/cluster-keys.ts';
import { Command } from '../support/command.ts';
import { conclave } from '../support/conclave.ts';
import { RealCluster } from '../support/real-cluster.ts';

describe('conclave keys revoke --everywhere', () => {
  it('fails while a node cannot be checked, succeeds when repeated, and refuses an unknown name', async () => {
    const cluster = await RealCluster.launch({ secret: newSecret() });
    onTestFinished(() => cluster.remove());
    await conclave(cluster, 'keys', 'add', 'anna');

    await cluster.kill('n3');
    const unfinished = await conclave.attempt(cluster, 'keys', 'revoke', 'anna', '--everywhere');
    expect(unfinished).toMatchObject({ code: 1, stderr: expect.stringContaining('n3 cannot be checked') });

    cluster.start('n3');
    await cluster.untilNodeReady('n3');
    await conclave.quietly(cluster, 'keys', 'revoke', 'anna', '--everywhere');

    const key = { CONCLAVE_KEY: join(cluster.folder, 'anna.key.json') };
    const withKey = await Command.run(['transfer'], join(cluster.folder, 'data'), '', key);
    expect(withKey.stderr).toContain("rejected this command's key");
    expect((await conclave.exits(2, cluster, 'keys', 'revoke', 'ana', '--everywhere')).stderr).toContain(
      'ana has no key',
    );
  });
});
