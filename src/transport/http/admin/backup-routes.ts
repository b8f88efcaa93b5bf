/* The operators' routes for backups. */

import type { FastifyInstance } from 'fastify';
import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import type { SnapshotFile } from '../../../raft/storage/stores.ts';
import { withKeepAlive } from '../timeouts.ts';
import { admits } from './admin-guard.ts';
import { send } from './admin-replies.ts';
import type { AdminSource } from './admin-source.ts';
import { backupAuditEntry } from './audit-notes.ts';
import { writeAuditEntry } from './write-audit-entry.ts';

const CHUNK_BYTES = 256 * 1_024;
/** How long the client may stop reading a backup, for example because of a slow disk. */
const BACKUP_IDLE_TIMEOUT_MS = 120_000;
/** A pause after each chunk, so that chat traffic has priority. It limits a backup to 16 MB/s. */
const PAUSE_MS = 16;

/**
 * `GET /backup` streams a snapshot of the whole chat. It contains every message, so only operators may fetch
 * it. `openBackup` returns either the open file or a string that says why there is none.
 *
 * The download counts as a backup once it has been read to its end. A client that has more to store asks with
 * `?confirm=later`, and sends `POST /backup/confirm` when it is done. The header `conclave-confirm` tells it
 * that this node waits for that.
 *
 * The header `conclave-warning` reports a lost audit entry, in the ASCII that a header allows.
 */
export function addBackupRoute(app: FastifyInstance, source: AdminSource): void {
  // A HEAD request would cause the whole snapshot to be written.
  app.get('/backup', { ...admits('operators'), exposeHeadRoute: false }, async (request, reply) => {
    source.logRequest(request.operator, 'GET /backup');

    const confirmsLater = (request.query as Readonly<Record<string, unknown>>)['confirm'] === 'later';
    const onRead = (): void => {
      if (!confirmsLater) source.recordBackup();
    };

    // Writing the snapshot and the audit entry may take longer than the connection's idle timeout.
    const file = await withKeepAlive(reply, async () => {
      const opened = await source.openBackup(onRead);
      if (typeof opened === 'string') return opened;

      const warning = await writeAuditEntry(source, backupAuditEntry(request.operator));
      if (warning !== null) reply.header('conclave-warning', warning.replaceAll(/[^ -~]/g, '?'));
      return opened;
    });
    if (typeof file === 'string') return send(reply, { code: 'refused', message: file });

    request.raw.socket.setTimeout(BACKUP_IDLE_TIMEOUT_MS);
    if (confirmsLater) reply.header('conclave-confirm', 'later');
    reply.header('content-type', 'application/octet-stream').header('content-length', file.stored.bytes);
    return reply.send(Readable.from(chunksOf(file), { objectMode: false }));
  });

  app.post('/backup/confirm', admits('operators'), (request, reply) => {
    source.logRequest(request.operator, 'POST /backup/confirm');
    source.recordBackup();
    send(reply, { code: 'done', message: 'The backup was recorded.' });
  });
}

/**
 * Streams a snapshot file at a limited rate, then closes it. A damaged file ends the response early, so that
 * the client notices.
 */
async function* chunksOf(file: SnapshotFile): AsyncGenerator<Uint8Array> {
  const { bytes } = file.stored;
  try {
    for (let offset = 0; offset < bytes; offset += CHUNK_BYTES) {
      yield await readChunk(file, offset, Math.min(CHUNK_BYTES, bytes - offset));
      await sleep(PAUSE_MS);
    }
  } finally {
    file.close();
  }
}

function readChunk(file: SnapshotFile, offset: number, bytes: number): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    file.read(offset, bytes, (error, chunk) => {
      if (chunk === null) reject(error ?? new Error('nothing was read'));
      else resolve(chunk);
    });
  });
}
