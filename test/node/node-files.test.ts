/*
 * An import of another chat's history asks for a fixed ID for each file, so that it can be resumed. If the
 * import was undone and its file deleted, that ID must not be used again.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { describe, expect, it } from 'vitest';
import { nodeId } from '../../src/base/ordered-log.ts';
import type { ChatViews } from '../../src/chat/views/chat-views.ts';
import { NodeFiles } from '../../src/node/node-files.ts';
import type { NodeSnapshot } from '../../src/raft/driver/node-status.ts';

describe('NodeFiles', () => {
  it('gives an import a new, stable ID for a file that was deleted', async () => {
    const folderPath = mkdtempSync(join(tmpdir(), 'conclave-node-files-'));
    const logger = pino({ level: 'silent' });
    const files = new NodeFiles({ self: nodeId('n1'), folderPath, logger, credentials: () => [] });
    const removed: string[] = [];
    // A stub of the chat state, which reports each ID in `removed` once as deleted.
    const takeChanges = () => ({ kind: 'some', added: [], removed: removed.splice(0) });
    await files.begin({
      views: { files: () => ({ uploadKey: 'key', find: () => null, takeChanges }) } as unknown as ChatViews,
      snapshot: () => ({ members: [] }) as unknown as NodeSnapshot,
      isCurrent: () => true,
      site: () => null,
    });
    const requestedId = 'a'.repeat(32);
    // An upload ticket is a signed permission to upload. Its first 32 characters are the file's ID.
    const issuedFileId = (): string => files.importUploadTicket(requestedId, 1)?.slice(0, 32) ?? '';
    try {
      expect(issuedFileId()).toBe(requestedId);
      const used: string[] = [];
      // Undo the import twice. Each time the next ID is new, and the same on every request.
      for (let undoCount = 0; undoCount < 2; undoCount++) {
        used.push(issuedFileId());
        removed.push(issuedFileId());
        expect(used).not.toContain(issuedFileId());
        expect(issuedFileId()).toBe(issuedFileId());
      }
    } finally {
      await files.close();
      rmSync(folderPath, { recursive: true });
    }
  });
});
