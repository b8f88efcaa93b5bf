import type * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { preflight } from '../../../src/cli/node/preflight.ts';
import { resolveConfig } from '../../../src/config/load-config.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

// Tests may run as root, which can access any folder, so the permission error is mocked.
vi.mock('node:fs', async (importOriginal) => ({
  ...(await importOriginal<typeof fs>()),
  accessSync: () => {
    throw Object.assign(new Error('no'), { code: 'EACCES' });
  },
}));

const folder = temporaryFolder();

describe('preflight with an inaccessible data folder', () => {
  it('fails with an error that names the configuration file and key', async () => {
    const node = { id: 'n1', peer: '127.0.0.1:7001', client: '127.0.0.1:0', http: '127.0.0.1:0' };
    const config = resolveConfig(JSON.stringify({ dataDir: '.', nodes: [node] }), join(folder, 'c.json'));
    await expect(preflight(config, config.nodes)).rejects.toMatchObject({
      message: `dataDir in ${join(folder, 'c.json')}: this user cannot read and write the folder ${folder} (EACCES). Change its permissions, or choose another folder.`,
    });
  });
});
