/*
 * Restores the ages of the uploads that a node finds on its disk when it starts. `FileKeeper` deletes a file
 * that no message refers to after a day, and at first counts that day from the start of the process. A file's
 * modification time gives its true age, but the date may be wrong after a boot. So the times wait here until
 * the node trusts its date.
 */

import { isInFuture, type FileClock } from './file-clock.ts';
import type { FileFolder, HeldFile } from './file-folder.ts';
import { KEEP_UNREFERENCED_MS, type FileKeeper } from './file-keeper.ts';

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

  /** Call this when the file is written again, which makes its old time meaningless. */
  forget(id: string): void {
    this.#modifiedAtMs.delete(id);
  }

  /**
   * Tells the keeper at once when each file arrived. Resolves when wrong dates are corrected on the disk.
   * @param dateMs the present date, which the node now trusts.
   */
  async restoreAges(dateMs: number): Promise<void> {
    const monotonicMs = this.#clock.monotonicMs();
    const misdated: string[] = [];
    for (const [id, modifiedAtMs] of this.#modifiedAtMs) {
      const ageMs = dateMs - modifiedAtMs;
      if (!isInFuture(modifiedAtMs, dateMs)) this.#keeper.backdate(id, monotonicMs - ageMs);
      else if (!this.#keeper.isReferenced(id)) misdated.push(id);
    }
    this.#modifiedAtMs.clear();

    // A file from the future may have been uploaded just now, so it gets a whole day. The new date keeps the
    // next restart from granting another.
    const folder = this.#folder;
    for (const id of misdated) await folder.writeQueue.run(() => folder.setDate(folder.pathOf(id), dateMs));
  }
}
