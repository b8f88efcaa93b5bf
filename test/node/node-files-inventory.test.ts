/* The inventories that the leader, n1, gets from n2 over the peer port, with real folders. */

import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { pino } from 'pino';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { nodeId, type NodeId } from '../../src/base/ordered-log.ts';
import type { ChatViews } from '../../src/chat/views/chat-views.ts';
import { NodeFiles, filesFolder } from '../../src/node/node-files.ts';
import type { NodeSnapshot } from '../../src/raft/driver/node-status.ts';
import type { Inventory } from '../../src/uploads/file-inventory.ts';
import { until } from '../support/until.ts';
import { TestFileClock } from '../uploads/test-file-clock.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const ID = 'a'.repeat(32);
const [N1, N2] = [nodeId('n1'), nodeId('n2')];

/** Starts two nodes with these copies of the chat's only file, whose right content is `content`. */
async function nodesWith(onN1: string, onN2: string, content = 'good') {
  const checksum = createHash('sha256').update(content).digest('hex');
  const file = { id: ID, name: 'a.txt', type: 'text/plain', bytes: content.length, checksum };
  const referenced = { find: () => file, all: () => [file], takeChanges: () => ({ kind: 'everything' }) };
  const members: { id: NodeId; role: 'voter'; peer: string }[] = [];

  const start = async (self: NodeId, copy: string) => {
    const folderPath = temporaryFolder();
    const path = join(filesFolder(folderPath), ID);
    mkdirSync(filesFolder(folderPath));
    writeFileSync(path, copy);

    const logger = pino({ enabled: false });
    const files = new NodeFiles({
      self,
      folderPath,
      logger,
      clock: new TestFileClock(),
      credentials: () => [{ kind: 'plain' }],
    });
    const server = createServer(files.peerServer.serve).listen(0, '127.0.0.1');
    onTestFinished(async () => {
      server.close();
      await files.close();
    });
    await once(server, 'listening');
    members.push({ id: self, role: 'voter', peer: `127.0.0.1:${(server.address() as AddressInfo).port}` });

    await files.begin({
      views: { files: () => referenced } as unknown as ChatViews,
      raftStatus: () => ({ clusterId: 'cluster', members }) as unknown as NodeSnapshot,
      // This keeps the scrubber from finding the damage first.
      isCurrent: () => false,
      site: () => null,
    });
    files.poll();
    return { files, path };
  };
  const [n1, n2] = [await start(N1, onN1), await start(N2, onN2)];

  const inventory = (): Promise<Inventory> => n1.files.inventoryOf(N2, 'checksums');
  const untilVerified = (): Promise<unknown> =>
    until('n2 has a verified copy', async () => {
      const { held, unverified } = await inventory();
      return held.has(ID) && unverified?.size === 0;
    });
  return { n1, n2, members, inventory, untilVerified };
}

describe("a member's inventory", () => {
  it.each(['good', ''])('reads the intact copy "%s" only once', async (content) => {
    const { n2, untilVerified } = await nodesWith(content, content, content);
    const open = vi.spyOn(n2.files.store, 'open');

    await untilVerified();
    await untilVerified();
    expect(open).toHaveBeenCalledTimes(1);
  });

  it('counts a damaged copy of the right size only after its repair', async () => {
    const { n2, untilVerified } = await nodesWith('good', 'evil');
    await untilVerified();
    expect(readFileSync(n2.path, 'utf8')).toBe('good');
  });

  it('names a file that is damaged everywhere', async () => {
    const { inventory } = await nodesWith('evil', 'evil');
    await until('n2 has tried to repair it', async () => (await inventory()).beyondRepair.includes(ID));
    expect((await inventory()).held.size).toBe(0);
  });

  it('says why a copy cannot be verified, and tries again', async () => {
    const { n2, inventory, untilVerified } = await nodesWith('good', 'good');
    const open = vi.spyOn(n2.files.store, 'open').mockRejectedValue(new Error('EACCES'));
    await until('n2 reports the error', async () => (await inventory()).problem?.includes('EACCES'));
    expect((await inventory()).unverified).toEqual(new Map([[ID, 4]]));

    open.mockRestore();
    await untilVerified();
  });
});

describe('a request for files', () => {
  it('is refused by a successor that has the address of the node that was asked', async () => {
    const { n1, members } = await nodesWith('good', 'good');
    const old = nodeId('old');
    members.push({ ...members[1]!, id: old });

    await expect(n1.files.inventoryOf(old, 'sizes')).rejects.toThrow('421');
    await expect(n1.files.peers.fetch(old, ID)).rejects.toThrow('421');
  });

  it('fails for an unreadable file, which must not count as lost', async () => {
    const { n1, n2 } = await nodesWith('good', 'good');
    // A link to itself makes every access fail, even for root.
    rmSync(n2.path);
    symlinkSync(ID, n2.path);

    await expect(n1.files.peers.fetch(N2, ID)).rejects.toThrow('500');
  });
});
