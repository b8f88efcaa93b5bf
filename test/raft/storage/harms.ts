/* Ways to damage the folder that `memberFolder()` creates, and the names of its segments. */

import { newestMark, readHeader } from '../../../src/raft/storage/segments.ts';
import type { FolderLab } from './folder-lab.ts';

export const FIRST = 'log-0000000001.seg';
export const SECOND = 'log-0000000002.seg';
export const LAST = 'log-0000000004.seg';

/** The offset at which the segment's durable records end, according to its newest mark. */
export const endOf = (fixture: FolderLab, name: string): number => {
  const bytes = fixture.disk.readFile(name);
  const found = readHeader(bytes);
  if (found.kind !== 'header') throw new Error(`${name} has no header`);
  return newestMark(bytes, found.header.identity)?.position ?? 4096;
};

/** Damages a closed data folder. */
export type Harm = (fixture: FolderLab) => void;

export const cutLastBatch: Harm = (fixture) =>
  fixture.disk.overwrite(LAST, endOf(fixture, LAST) - 1500, new Uint8Array(1500));
export const flipInTheMiddle: Harm = (fixture) => fixture.flip(SECOND, 4300);
export const loseTheLog: Harm = (fixture) => {
  for (const name of fixture.disk.list()) if (name.endsWith('.seg')) fixture.disk.destroy(name);
};
/** Makes the folder foreign: another node opens it next. */
export const becomeAnother: Harm = (fixture) => {
  fixture.nodeId = 'n2';
};
