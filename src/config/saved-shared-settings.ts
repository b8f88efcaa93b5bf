/* The copy of the cluster's shared settings that a node keeps in its data folder, for its next start. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { unlessFailed } from '../base/unless-failed.ts';
import { NOTES_FOLDER } from '../disk/disk.ts';

const SavedSettings = z.record(z.string(), z.unknown());

export const savedSharedFile = (nodeFolder: string): string =>
  join(nodeFolder, NOTES_FOLDER, 'shared-settings.json');

/** Returns the values by name, without checking them; null if there is no readable copy. */
export function readSavedShared(nodeFolder: string): Readonly<Record<string, unknown>> | null {
  return unlessFailed(() =>
    SavedSettings.parse(JSON.parse(readFileSync(savedSharedFile(nodeFolder), 'utf8'))),
  );
}
