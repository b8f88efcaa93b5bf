import { isInFuture, type FileClock } from './file-clock.ts';
import type { FileFolder, HeldFile } from './file-folder.ts';
import { KEEP_UNREFERENCED_MS, type FileKeeper } from './file-keeper.ts';

/** The files that an earlier process has left, until their modification times can be turned into ages. */
export class EarlierFiles {
  readonly #folder: FileFolder;
  readonly #keeper: FileKeeper;
  readonly #clock: FileClock;
  readonly #modifiedAtMs = new Map<string, number>();

  constructor(folder: FileFolder, keeper: FileKeeper, clock: FileClock) {
    this.#folder = folder;
    this.#keeper = keeper;
    this.#clock = clock;
  }

  /** Records the folder's first listing. Returns the IDs of the files that are from the last day. */
  add(files: readonly HeldFile[]): readonly string[] {
    for (const { id, modifiedAtMs } of files) this.#modifiedAtMs.set(id, modifiedAtMs);

    const dateMs = this.#clock.dateMs();
    const isRecent = ({ modifiedAtMs }: HeldFile): boolean =>
      !isInFuture(modifiedAtMs, dateMs) && dateMs - modifiedAtMs <= KEEP_UNREFERENCED_MS;
    return files.filter(isRecent).map(({ id }) => id);
  }

  /** This process has written the file again. */
  forget(id: string): void {
    this.#modifiedAtMs.delete(id);
  }

  /** Gives the keeper the files' ages at once. Resolves when wrong dates are corrected on the disk. */
  async restoreAges(settledMs: number): Promise<void> {
    const nowMs = this.#clock.monotonicMs();
    const misdated: string[] = [];
    for (const [id, modifiedAtMs] of this.#modifiedAtMs) {
      if (!isInFuture(modifiedAtMs, settledMs)) this.#keeper.backdate(id, nowMs - (settledMs - modifiedAtMs));
      else if (!this.#keeper.isReferenced(id)) misdated.push(id);
    }
    this.#modifiedAtMs.clear();

    // A file from the future may have been uploaded just now, so it gets a whole day. The new date keeps the
    // next restart from granting another.
    const folder = this.#folder;
    for (const id of misdated)
      await folder.writeQueue.run(() => folder.setDate(folder.pathOf(id), settledMs));
  }
}
