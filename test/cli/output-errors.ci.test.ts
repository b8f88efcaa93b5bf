/* Expected failures of a command are printed as a short message, not as a stack trace. */

import { spawnSync } from 'node:child_process';
import { createServer } from 'node:net';
import { expect, it } from 'vitest';
import { explainError } from '../../src/cli/output.ts';
import { requestHttp } from '../../src/cli/api/query-node.ts';
import { secretReaderKey, newSecret, credentialsFor } from '../../src/secrets/cluster-keys.ts';
import { BIN } from '../support/command.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

it('explains a rejected operator key in a message, with exit code 1', async () => {
  const node = createServer((socket) => socket.on('error', () => undefined).end());
  await new Promise<void>((resolve) => node.listen(0, '127.0.0.1', resolve));
  const address = `127.0.0.1:${(node.address() as { port: number }).port}`;
  const credentials = credentialsFor([secretReaderKey(newSecret(), 'root', 'oslo')], 'refused');
  const error = await requestHttp(address, '/people', { timeoutMs: 10_000, credentials }).catch(
    (failure: unknown) => failure,
  );
  node.close();
  expect(explainError(error)).toEqual({
    sentence: expect.stringMatching(`^${address} rejected this command's key\\. The key was revoked, .*\\.$`),
    exitCode: 1,
  });
});

it.runIf(process.platform === 'linux')(
  'reports a deleted working folder without a stack trace, with exit code 2',
  () => {
    const script = 'cd "$1" && rmdir "$1" && exec "$2" "$3" status';
    const folder = temporaryFolder();
    const { status, stderr } = spawnSync('sh', ['-c', script, 'sh', folder, process.execPath, BIN], {
      encoding: 'utf8',
      timeout: 60_000,
    });
    expect([status, stderr]).toEqual([
      2,
      'conclave: the current folder has been deleted. Change to another one.\n',
    ]);
  },
);
