import { finished } from 'node:stream/promises';
import { withCheck, type OpenFile } from './copy-verifier.ts';
import type { HeldFile } from './file-folder.ts';
import type { ReferencedFile } from './upload.ts';

interface Store {
  open(id: string): Promise<OpenFile | null>;
  findReferenced(id: string): ReferencedFile | null;
  onIntact(id: string): void;
}

/**
 * Notices when an operator has overwritten a damaged copy with an intact one. It reads each damaged copy
 * once, and then only after it has changed.
 */
export class RestoredCopies {
  readonly #store: Store;
  /** The `changedAtMs` of each damaged copy at the last check, by file ID. */
  #checked: ReadonlyMap<string, number> = new Map();

  constructor(store: Store) {
    this.#store = store;
  }

  /** Call this after listing the folder, with all copies that count as damaged. */
  async check(damaged: readonly HeldFile[]): Promise<void> {
    const changed = damaged.filter(({ id, changedAtMs }) => this.#checked.get(id) !== changedAtMs);
    this.#checked = new Map(damaged.map(({ id, changedAtMs }) => [id, changedAtMs]));

    // A copy that cannot be read stays damaged.
    for (const { id } of changed) await this.#read(id).catch(() => undefined);
  }

  async #read(id: string): Promise<void> {
    const referenced = this.#store.findReferenced(id);
    if (referenced === null) return;

    const file = withCheck(await this.#store.open(id), referenced, (isIntact) => {
      if (isIntact) this.#store.onIntact(id);
    });
    if (file !== null) await finished(file.body.resume());
  }
}
