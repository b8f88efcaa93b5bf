/* Uploads one file to a fake node, which responds with `statuses` in order, and then repeats the last. */

import { createReadStream } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { Readable } from 'node:stream';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { uploadFile, type UploadContext } from '../../../src/cli/import-export/import-uploads.ts';
import { OversizedDownloadError } from '../../../src/cli/import-export/linked-files.ts';
import type { ArchiveFile } from '../../../src/import-export/archive.ts';
import { PLAIN } from '../../../src/secrets/cluster-keys.ts';

let server: Server;
let statuses: (number | 'disconnect')[];

beforeEach(async () => {
  statuses = [200];
  server = createServer(({ url }, response) => {
    const status = statuses.length > 1 ? statuses.shift()! : statuses[0]!;
    const id = new URL(url!, 'http://node').searchParams.get('ticket');
    if (status === 'disconnect') response.destroy();
    else
      response
        .writeHead(status)
        .end(JSON.stringify({ id, message: `Nothing was uploaded: cause ${status}.` }));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
});
afterEach(() => {
  server.closeAllConnections();
  server.close();
});

/** The file never ends, so that every response arrives in the middle of its upload. */
async function openEndless(): Promise<Readable> {
  const body = new Readable({ read: () => undefined });
  body.push('a cat');
  return body;
}

const failingWith = (error: Error) => async () =>
  new Readable({
    read() {
      this.destroy(error);
    },
  });

const upload = (changes: Partial<UploadContext> = {}, from: ArchiveFile['from'] = 'archive') =>
  uploadFile({ id: 'F1', name: 'cat.png', bytes: 5, from, at: 'cat.png' }, 'first', {
    nodeCount: 1,
    maxSenderBytes: 5,
    retryForMs: Infinity,
    retryDelayMs: 0,
    open: openEndless,
    requestTicket: async (id) => ({
      ticket: id,
      node: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    }),
    leaveNode: () => undefined,
    credentials: PLAIN,
    ...changes,
  });

describe("uploading an import's file", () => {
  it("stops at once, with the cause, if the only node's disk is full", async () => {
    statuses = [507, 200];
    await expect(upload()).rejects.toThrow(/cat\.png.*127\.0\.0\.1:\d+: cause 507.*Free up disk space/);
  });

  it('moves on to another node if one of three is full', async () => {
    statuses = [507];
    const leaveNode = () => void (statuses = [200]);
    expect(await upload({ nodeCount: 3, leaveNode })).toMatchObject({ id: 'first' });
  });

  it.each([400, 401, 403, 408, 429, 500, 503, 'disconnect'] as const)(
    'retries after %s, and stops if that lasts',
    async (status) => {
      statuses = [status, status, status, status, 200];
      expect(await upload()).toMatchObject({ id: 'first' });

      statuses = [status];
      await expect(upload({ retryForMs: 0 })).rejects.toThrow('the cluster cannot store it');
    },
  );

  it('stops at a file above the allowance of its sender, and names the limit', async () => {
    await expect(upload({ maxSenderBytes: 4 })).rejects.toThrow(/cat\.png.*limits filesOfSenderMB=1"/);
  });

  it('takes another ID if its own is in use', async () => {
    statuses = [409, 200];
    expect(await upload()).toMatchObject({ id: expect.stringMatching(/^[0-9a-f]{32}$/) });
  });

  it('stops if the system cannot read the file', async () => {
    await expect(upload({ open: async () => createReadStream(tmpdir()) })).rejects.toThrow(
      'cannot be read (EISDIR',
    );
  });

  it('stops if its download keeps breaking off', async () => {
    await expect(upload({ open: failingWith(new Error('aborted')) }, 'web')).rejects.toThrow(
      /aborted.*--no-files/,
    );
  });

  it('skips a file that is too large or damaged, and names the cause', async () => {
    statuses = [413];
    const skips = [
      await upload(),
      await upload({ open: failingWith(new OversizedDownloadError('too long')) }, 'web'),
      await upload({ open: failingWith(new Error('invalid block')) }),
    ];

    const causes = ['cause 413', 'fileMB', 'invalid block'];
    expect(skips).toEqual(
      causes.map((it) => ({ cause: expect.stringContaining(it), remedy: expect.any(String) })),
    );
  });
});
