/* The folder of the backups, and the model of what each should contain. */

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { readBackup } from '../../src/node/backups/saved-chat.ts';
import { contentOf, damageFile, hasContent, picked } from './claims.ts';
import { POST_NAME, type Ledger, type UploadedFile } from './ledger.ts';
import type { BackupDamage } from './plan.ts';

/** What a backup contained when it was published. */
interface Published {
  readonly snapshot: Buffer;
  /** The names of its posts. */
  readonly posts: readonly string[];
  readonly files: readonly UploadedFile[];
}

/** A backup as it is on the disk now. Each of its files is in one of the three lists. */
export interface BackupState {
  readonly posts: readonly string[];
  readonly isSnapshotIntact: boolean;
  readonly intact: readonly UploadedFile[];
  /** Not intact, but the backup's note says that no node had them. */
  readonly excused: readonly UploadedFile[];
  readonly faulty: readonly UploadedFile[];
}

export class BackupShelf {
  readonly #folder: string;
  readonly #ledger: Ledger;
  readonly #published = new Map<string, Published>();

  constructor(folder: string, ledger: Ledger) {
    this.#folder = folder;
    this.#ledger = ledger;
  }

  pathOf(name: string): string {
    return join(this.#folder, name);
  }

  get names(): readonly string[] {
    return [...this.#published.keys()];
  }

  has(name: string): boolean {
    return this.#published.has(name);
  }

  /** Records the snapshot that a command has just published under this name. */
  async record(name: string): Promise<void> {
    const path = this.pathOf(name);
    const views = (await readBackup(path)).machine.exportViews();

    const lines = views.rooms().flatMap(({ index }) => [...views.textsIn(index)]);
    const posts = lines.flatMap(({ text, metadata }) => POST_NAME.exec(metadata?.file?.name ?? text) ?? []);
    this.#published.set(name, { snapshot: contentOf(path)!, posts, files: this.#ledger.filesAmong(posts) });
  }

  /** Compares a backup with what was published and uploaded, without the product's help. */
  inspect(name: string): BackupState {
    const path = this.pathOf(name);
    const { snapshot, posts, files } = this.#published.get(name)!;
    const noted = notedIds(`${path}.missing.json`);

    const intact = files.filter(({ id, content }) => hasContent(join(`${path}.files`, id), content));
    const others = files.filter((file) => !intact.includes(file));
    return {
      posts,
      isSnapshotIntact: hasContent(path, snapshot),
      intact,
      excused: others.filter(({ id }) => noted.includes(id)),
      faulty: others.filter(({ id }) => !noted.includes(id)),
    };
  }

  /** The paths of everything that belongs to a backup. */
  partsOf(name: string): readonly string[] {
    const path = this.pathOf(name);
    const files = this.#published.get(name)!.files.map(({ id }) => join(`${path}.files`, id));
    return [path, `${path}.missing.json`, ...files];
  }

  damage(name: string, { part, file, damage }: BackupDamage): void {
    const [snapshot = '', note = '', ...files] = this.partsOf(name);
    if (part === 'folder') return rmSync(`${snapshot}.files`, { recursive: true, force: true });

    // A change of one byte could leave the note valid, and what it then excuses is a matter of chance.
    if (part === 'note') return damageFile(note, damage === 'changed' ? 'cut-off' : damage);
    damageFile(part === 'file' ? (picked(files, file) ?? snapshot) : snapshot, damage);
  }
}

/** The IDs in a note about missing files. A damaged note has none. */
function notedIds(path: string): readonly string[] {
  try {
    const { onNoNode } = JSON.parse(String(contentOf(path))) as { onNoNode: readonly { id: string }[] };
    return onNoNode.map(({ id }) => id);
  } catch {
    return [];
  }
}
