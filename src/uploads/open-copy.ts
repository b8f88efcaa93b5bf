import { createReadStream } from 'node:fs';
import type { OpenFile } from './copy-verifier.ts';
import type { FileFolder } from './file-folder.ts';
import type { ReferencedFile } from './upload.ts';

/** Opens this node's copy of a file, with its metadata. Null if it is absent, or has the wrong size. */
export async function openCopy(
  folder: FileFolder,
  id: string,
  findReferenced: () => ReferencedFile | null,
): Promise<OpenFile | null> {
  const held = await folder.statFile(id);
  if (held === null) return null;

  // If the metadata file is lost, use the message's data. It lacks the dimensions and the uploader.
  const referenced = findReferenced();
  const upload =
    (await folder.readMetadata(id)) ??
    (referenced && { ...referenced, width: null, height: null, account: 0 });

  if (upload === null || upload.bytes !== held.bytes) return null;
  return { upload, body: createReadStream(folder.pathOf(id)) };
}
