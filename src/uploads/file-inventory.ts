/*
 * Tells the leader which files this node can provide, before the leader removes a member. A file that is on
 * the disk but damaged does not count, because waiting for a copy of it would never end.
 */

import { stat } from 'node:fs/promises';
import { basename } from 'node:path';
import { CopyVerifier, withCheck, type OpenFile, type OnVerdict } from './copy-verifier.ts';
import type { FileFolder, HeldFile } from './file-folder.ts';
import type { FileStore } from './file-store.ts';
import type { ReferencedFile } from './upload.ts';

/** The files of one node. The maps hold sizes in bytes, by file ID. */
export interface Inventory {
  /** Complete files that are not known to be damaged. */
  readonly held: ReadonlyMap<string, number>;
  /** Files that the node is receiving, and how much of each has arrived. */
  readonly arriving: ReadonlyMap<string, number>;
  /**
   * The held files whose checksums are not verified yet, and how much of each is left to read. Undefined if
   * the node was not asked to verify them.
   */
  readonly unverified?: ReadonlyMap<string, number> | undefined;
  /** Files of which the node has seen that no member has an intact copy. */
  readonly beyondRepair: readonly string[];
  /** Why the node has recently failed to fetch or verify a file; null if it has not. */
  readonly problem: string | null;
}

/** What a node checks for its inventory. For `checksums`, it reads all its files in the background. */
export type InventoryCheck = 'sizes' | 'checksums';

interface Listing extends Pick<Inventory, 'arriving'> {
  readonly files: readonly HeldFile[];
}

/** Limits the share of the disk and the processor that verifying takes from the chat. */
const VERIFIED_BYTES_PER_SECOND = 50_000_000;
/** How long a failed fetch is reported. Longer than the longest pause between two attempts. */
const PROBLEM_LASTS_MS = 90_000;
/** Well below the 75 seconds after which `conclave members replace` gives up without progress. */
const REPEAT_REPAIR_AFTER_MS = 20_000;

/** Lists this node's files, and notices damaged ones while it verifies them or serves them to others. */
export class FileInventory {
  readonly #store: FileStore;
  readonly #folder: FileFolder;
  readonly #findReferenced: (id: string) => ReferencedFile | null;
  /** The last failure that was this node's own fault, and the last that was not. */
  readonly #problems = new Map<'local' | 'remote', { readonly why: string; readonly atMs: number }>();
  readonly #verifier = new CopyVerifier(
    // Only a file's message has the checksum to compare with.
    async (id, onVerdict) => (this.#findReferenced(id) === null ? null : this.open(id, onVerdict)),
    VERIFIED_BYTES_PER_SECOND,
  );
  #listing: Promise<Listing> | null = null;
  /** When the repairs were last repeated. */
  #repairedAtMs = 0;

  constructor(store: FileStore, folder: FileFolder, findReferenced: (id: string) => ReferencedFile | null) {
    this.#store = store;
    this.#folder = folder;
    this.#findReferenced = findReferenced;
  }

  /** Lists the folder. Calls that overlap share one listing. */
  async list(check: InventoryCheck = 'sizes'): Promise<Inventory> {
    this.#listing ??= this.#list().finally(() => {
      this.#listing = null;
    });
    const { files, arriving } = await this.#listing;

    const isUsable = ({ id }: HeldFile): boolean => !this.#store.isDamaged(id);
    const unverified =
      check === 'checksums' ? await this.#verifier.verify(files.filter(isUsable)) : undefined;

    // The files are filtered again, because verifying may just have found more damage.
    const held = new Map(files.filter(isUsable).map(({ id, bytes }) => [id, bytes]));
    const problem = this.#recentProblem('local') ?? this.#verifier.problem ?? this.#recentProblem('remote');
    return { held, arriving, unverified, beyondRepair: this.#store.beyondRepair, problem };
  }

  close(): void {
    this.#verifier.close();
  }

  /** Records why a missing file could not be fetched. */
  fetchFailed(why: string, fault: 'local' | 'remote'): void {
    this.#problems.set(fault, { why, atMs: performance.now() });
  }

  /** Like `FileStore.open`, and verifies the file of a message while it is read. */
  async open(id: string, onVerdict?: OnVerdict): Promise<OpenFile | null> {
    const file = await this.#store.open(id);
    const referenced = this.#findReferenced(id);
    if (file === null || referenced === null) return file;

    return withCheck(file, referenced, (isIntact) => {
      if (!isIntact) this.#store.reportDamage(id);
      onVerdict?.(isIntact);
    });
  }

  #recentProblem(fault: 'local' | 'remote'): string | null {
    const failure = this.#problems.get(fault);
    return failure !== undefined && performance.now() - failure.atMs < PROBLEM_LASTS_MS ? failure.why : null;
  }

  async #list(): Promise<Listing> {
    // A temporary file's name is the ID, followed by a dot and a suffix.
    const arriving = new Map<string, number>();
    for (const path of Array.from(this.#folder.unfinished)) {
      const [id = ''] = basename(path).split('.');
      arriving.set(id, (await stat(path).catch(() => null))?.size ?? 0);
    }

    // A repair can fail, as on a full disk. The removal may be waiting for that file, so try again.
    const files = await this.#store.rescan();
    if (performance.now() - this.#repairedAtMs >= REPEAT_REPAIR_AFTER_MS) {
      this.#repairedAtMs = performance.now();
      for (const { id } of files) if (this.#store.isDamaged(id)) this.#store.repair(id);
    }

    return { files, arriving };
  }
}
