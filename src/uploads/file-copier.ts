/*
 * Transfers uploaded files between nodes, for `FileStore`, whose options are declared here too. A file is
 * *referenced* once a chat message in the Raft log refers to it, and *unsent* until then. An *arrival* is an
 * upload in progress.
 */

import { createReadStream } from 'node:fs';
import type { Readable } from 'node:stream';
import type { NodeId } from '../base/ordered-log.ts';
import type { FileClock } from './file-clock.ts';
import type { FileFolder } from './file-folder.ts';
import type { FetchFailure, FileKeeper, FileMember } from './file-keeper.ts';
import {
  FileFolderError,
  type FileInfo,
  type FilePeers,
  type FileSource,
  type ReferencedFile,
  type ReferencedFiles,
  type Upload,
} from './upload.ts';
import type { Arrival } from './arrivals.ts';

export interface FileStoreOptions {
  readonly self: NodeId;
  readonly folder: FileFolder;
  readonly peers: FilePeers;
  readonly clock: FileClock;
  /** Returns the files that messages refer to. Null until the node has a replica. */
  readonly referencedFiles: () => ReferencedFiles | null;
  readonly members: () => readonly FileMember[];
  /** Whether this node has applied everything that the log held when it started. */
  readonly isCurrent: () => boolean;
  /** Detects a file's type from its first bytes. It takes bounded time, and no content makes it throw. */
  readonly inspect: (path: string) => Promise<FileInfo>;
  /** Logs a warning for the operator. */
  readonly warn: (message: string) => void;
  /** Called with the reason why a missing file could not be fetched, and whether that lies with this node. */
  readonly onFetchFailed?: (why: string, fault: 'local' | 'remote') => void;
  /**
   * The interval of background checks, 250 ms by default. With a longer one, call `FileStore.tickIfDue`
   * whenever the process wakes.
   */
  readonly checkEveryMs?: number;
}

/** Access to the files that this node is receiving. */
interface IncomingFiles {
  /** Returns the upload with this ID, if a client is sending it to this node now. */
  arrivalOf(id: string): Arrival | undefined;
  /** Stores a file that another node is sending. `metadata` returns null until the metadata has arrived. */
  receiveCopy(id: string, body: Readable, metadata: () => Upload | null): Promise<void>;
}

/**
 * Replicates uploaded files, by sending them to other nodes and fetching them from there. `FileKeeper`
 * decides what to copy, and receives the results.
 */
export class FileCopier {
  readonly #options: FileStoreOptions;
  readonly #keeper: FileKeeper;
  readonly #incoming: IncomingFiles;
  /** The repairs in progress, by file ID. */
  readonly #repairs = new Map<string, Promise<void>>();

  constructor(options: FileStoreOptions, keeper: FileKeeper, incoming: IncomingFiles) {
    this.#options = options;
    this.#keeper = keeper;
    this.#incoming = incoming;
  }

  /**
   * Sends a file to another node. An upload in progress is streamed as it arrives. A complete file is skipped
   * if that node has it already.
   */
  async sendTo(id: string, to: NodeId): Promise<void> {
    const { peers, folder } = this.#options;
    try {
      const arrival = this.#keeper.has(id) ? undefined : this.#incoming.arrivalOf(id);
      if (arrival !== undefined) await peers.send(to, id, arrival.read());
      else {
        const checksum = await folder.storedChecksum(id);
        if (!(await peers.holdsUnsent(to, id, checksum))) await peers.send(to, id, fromDisk(folder, id));
      }
      this.#keeper.onCopied(id, to);
    } catch {
      // `FileKeeper` retries until its deadline. The peer links already log why a node is unreachable.
      this.#keeper.onCopyFailed(id, to, this.#options.clock.monotonicMs());
    }
  }

  /** Fetches a missing file from that node, and reports the outcome to the keeper. */
  async fetch(id: string, from: NodeId): Promise<void> {
    const { folder, warn, onFetchFailed } = this.#options;
    let failure: FetchFailure = 'failed';
    const onResponse = (): void => void (failure = 'interrupted');

    try {
      await folder.checkFreeSpace(this.#findReferenced(id)?.bytes ?? 0);
      if (await this.#fetchFrom(from, id, onResponse))
        this.#keeper.onFetched(id, this.#options.clock.monotonicMs());
      else this.#keeper.onFetchFailed(id, 'absent', this.#options.clock.monotonicMs());
    } catch (error) {
      // Only a problem with this node's own disk deserves a warning. `damaged` (wrong checksum) and `taken`
      // (another file has this ID) are problems of the received file.
      const isLocalFault =
        error instanceof FileFolderError && error.code !== 'damaged' && error.code !== 'taken';
      if (isLocalFault)
        warn(`${error.message}, so some files are missing here. To see how many: npx --no conclave status`);
      const why = error instanceof Error ? error.message : String(error);
      if (isLocalFault) onFetchFailed?.(why, 'local');
      else onFetchFailed?.(`fetching from ${from} failed: ${why}`, 'remote');

      if (isDamage(error)) failure = 'damaged';
      this.#keeper.onFetchFailed(id, isLocalFault ? 'no-room' : failure, this.#options.clock.monotonicMs());
    }
  }

  /** Returns false if the other node lacks the file. Otherwise calls `onResponse` before the transfer. */
  async #fetchFrom(from: NodeId, id: string, onResponse?: () => void): Promise<boolean> {
    const response = await this.#options.peers.fetch(from, id);
    if (response === null) return false;

    onResponse?.();
    const { upload, body } = response;
    try {
      const referenced = this.#findReferenced(id);
      if (referenced !== null && referenced.checksum !== upload.checksum)
        throw new FileFolderError('damaged', 'its copy is a different file');
      await this.#incoming.receiveCopy(id, body, () => upload);
      return true;
    } finally {
      // Closes the stream if it was not read to its end.
      body.destroy();
    }
  }

  /**
   * Fetches an upload that no message refers to yet from whichever node has it. The client uploaded it there
   * before it reconnected to this node. Returns whether a majority is known to lack it.
   */
  async fetchUnsent(id: string): Promise<boolean> {
    const { members, self, peers } = this.#options;
    // This node is the first that lacks the file. An unreachable node does not count, because it may have it.
    let lacking = 1;
    for (const { id: from } of members()) {
      if (from === self || this.#keeper.has(id)) continue;
      try {
        if (await peers.holdsUnsent(from, id, null)) await this.#fetchFrom(from, id);
        else lacking += 1;
      } catch {
        // Try the next node.
      }
    }
    return 2 * lacking > members().length;
  }

  /** Replaces a corrupt file with another node's copy. It counts as missing until then. */
  repair(file: ReferencedFile): Promise<void> {
    // The folder may be listed again, and the damage noticed again, before a large file has arrived.
    return this.#repairs.getOrInsertComputed(file.id, () =>
      this.#repair(file).finally(() => this.#repairs.delete(file.id)),
    );
  }

  async #repair({ id, name }: ReferencedFile): Promise<void> {
    const { members, self, warn, folder } = this.#options;
    this.#keeper.markDamaged(id, this.#options.clock.monotonicMs());

    const withoutCopy: NodeId[] = [];
    for (const { id: from } of members()) {
      // It may have been deleted meanwhile.
      if (from === self || this.#findReferenced(id) === null) continue;
      try {
        if (await this.#fetchFrom(from, id))
          return warn(
            `the file ${name} was corrupt on this node's disk, and was replaced with the copy from ${from}`,
          );
        withoutCopy.push(from);
      } catch (error) {
        if (isDamage(error)) withoutCopy.push(from);
      }
    }

    // The copy may have been put back, or its message deleted, while the other nodes were asked.
    if (this.#keeper.hasUsable(id) || this.#findReferenced(id) === null) return;

    this.#keeper.onNoIntactCopy(id, withoutCopy);
    warn(
      `the file ${name} is corrupt on this node's disk, and no reachable node has a copy. Replace ${folder.pathOf(id)} from a backup`,
    );
  }

  #findReferenced(id: string): ReferencedFile | null {
    return this.#options.referencedFiles()?.find(id) ?? null;
  }
}

const isDamage = (error: unknown): boolean => error instanceof FileFolderError && error.code === 'damaged';

async function* fromDisk(folder: FileFolder, id: string): FileSource {
  const upload = await folder.readMetadata(id);
  if (upload === null) throw new Error('the file is gone');
  for await (const chunk of createReadStream(folder.pathOf(id))) yield chunk as Uint8Array;
  return upload;
}
