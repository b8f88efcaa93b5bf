import { createServer } from 'node:net';
import { expect, it } from 'vitest';
import { explain } from '../../src/cli/output.ts';
import { askHttp } from '../../src/cli/ask-node.ts';
import { holderKey, newSecret, waysBy } from '../../src/keys/cluster-keys.ts';

it('a node that does not take a key is one sentence, and no stack trace', async () => {
  const node = createServer((socket) => socket.on('error', () => undefined).end());
  await new Promise<void>((resolve) => node.listen(0, '127.0.0.1', resolve));
  const at = `127.0.0.1:${(node.address() as { port: number }).port}`;
  const ways = waysBy([holderKey(newSecret(), 'root', 'oslo')], 'refused');
  const error = await askHttp(at, '/people', { timeoutMs: 10_000, ways }).catch(
    (failure: unknown) => failure,
  );
  node.close();
  expect(explain(error)).toEqual({
    sentence: expect.stringMatching(`^${at} rejected this command's key\\. The key was revoked, .*\\.$`),
    exitCode: 1,
  });
});
