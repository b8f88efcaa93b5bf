/* Audit entries for backups and limits are stored as invitations, so a full list of those refuses them. */

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { sendAdminRequest } from '../../src/cli/api/admin-request.ts';
import { operatorCredentials } from '../../src/cli/api/credentials.ts';
import { formatAddress } from '../../src/config/address.ts';
import { conclave } from '../support/conclave.ts';
import { RealCluster } from '../support/real-cluster.ts';

const COMMANDS = ['backup chat.backup', 'backup --nightly nightly', 'limits accounts=50000'];
const WARNING = 'the audit log has no entry for this';

let cluster: RealCluster;

async function outputOf(command: string): Promise<string> {
  const { stdout, stderr } = await conclave.exits(0, cluster, ...command.split(' '));
  return stdout + stderr;
}

beforeAll(async () => {
  cluster = await RealCluster.launch({ nodes: 1 });
  mkdirSync(join(cluster.folder, 'nightly'));
});

afterAll(() => cluster?.remove());

describe('a stored audit entry', () => {
  it.each(COMMANDS)('causes no warning from conclave %s', async (command) => {
    expect(await outputOf(command)).not.toContain('audit');
  });
});

describe('a refused audit entry', () => {
  beforeAll(async () => {
    const http = formatAddress(cluster.node('n1').http);
    const credentials = operatorCredentials({ config: cluster.config.file });
    const invite = () => sendAdminRequest(http, { method: 'POST', path: '/invitations' }, credentials);
    for (let count = 0; count < 1_000; count += 10) await Promise.all(Array.from({ length: 10 }, invite));
  });

  it.each(COMMANDS)('is reported by conclave %s, and in the log', async (command) => {
    const earlierLines = cluster.linesOf('n1').length;
    expect(await outputOf(command)).toMatch(new RegExp(`${WARNING}.*invitations`));
    await cluster.untilLogged('n1', WARNING, earlierLines);
  });
});
