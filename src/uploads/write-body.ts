/* Writes the body of a client's upload to its temporary file. */

import { whenAborted } from '../base/arguments.ts';
import { unlessStopped } from '../base/unless-stopped.ts';
import type { Arrival } from './arrivals.ts';
import type { FileFolder, IncomingFile } from './file-folder.ts';
import type { Throttle } from './throttle.ts';
import { TOO_MANY_UNSENT, type UnsentUploads } from './unsent-uploads.ts';
import { FileFolderError, UploadError, type IncomingUpload } from './upload.ts';

/** The parts of the file store that pace and limit an upload. */
interface BodyLimits {
  readonly folder: FileFolder;
  readonly throttle: Throttle;
  readonly unsent: UnsentUploads;
}

/**
 * Writes a client's bytes to the file, checks the limits after each piece, and slows the client down to the
 * node's pace. The pause grows with the time for which the disk was busy (`takeBusyMs`).
 */
export async function writeBody(
  file: IncomingFile,
  arrival: Arrival,
  { account, body, maxBytes, clientLeft }: IncomingUpload,
  { folder, throttle, unsent }: BodyLimits,
): Promise<void> {
  const pieces = body[Symbol.asyncIterator]();
  // An abort must also end an upload whose client has stalled.
  const unlessAborted = unlessStopped(arrival.stopped);
  const next = (): Promise<IteratorResult<Uint8Array>> => unlessAborted(pieces.next());

  // An aborted upload must free its piece and file at once. A client that has left sends nothing more, so a
  // pause would only keep its file open.
  const pausing = new AbortController();
  arrival.stopped.catch(() => pausing.abort());
  const stopWatching = whenAborted(clientLeft, () => pausing.abort());
  if (clientLeft?.aborted === true) pausing.abort();

  try {
    for (let piece = await next(); piece.done !== true; piece = await next()) {
      const { byteLength } = piece.value;
      if (file.bytes + byteLength > maxBytes)
        throw new UploadError('too-large', 'the file is larger than its upload allows');
      await file.write(piece.value);
      unsent.add(arrival, account, file.bytes);
      if (!unsent.accepts(account, file.bytes, arrival)) throw new UploadError('too-many', TOO_MANY_UNSENT);
      arrival.wakeReaders();

      await unlessAborted(throttle.pace(byteLength, folder.writeQueue.takeBusyMs(), pausing.signal));
    }
  } catch (error) {
    if (error instanceof UploadError || error instanceof FileFolderError) throw error;
    throw new UploadError('broken-off', 'the upload was interrupted', { cause: error });
  } finally {
    stopWatching();
  }

  if (arrival.isAborted) await arrival.stopped;
}
