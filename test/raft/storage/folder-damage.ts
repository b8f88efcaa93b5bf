/* Ways to damage the folder that `memberFolder()` creates, and the names of its segments. */

import { newestMark, readHeader } from '../../../src/raft/storage/segments.ts';
import type { FolderFixture } from './folder-fixture.ts';

export const FIRST_SEGMENT = 'log-0000000001.seg';
export const SECOND_SEGMENT = 'log-0000000002.seg';
export const LAST_SEGMENT = 'log-0000000004.seg';

/** The offset at which the segment's durable records end, according to its newest mark. */
export const endOf = (fixture: FolderFixture, name: string): number => {
  const bytes = fixture.disk.readFile(name);
  const found = readHeader(bytes);
  if (found.kind !== 'header') throw new Error(`${name} has no header`);
  return newestMark(bytes, found.header.identity)?.position ?? 4096;
};

/** Damages a closed data folder. */
export type Damage = (fixture: FolderFixture) => void;

export const cutLastBatch: Damage = (fixture) =>
  fixture.disk.overwrite(LAST_SEGMENT, endOf(fixture, LAST_SEGMENT) - 1500, new Uint8Array(1500));
export const flipBitMidLog: Damage = (fixture) => fixture.flip(SECOND_SEGMENT, 4300);
export const deleteLog: Damage = (fixture) => {
  for (const name of fixture.disk.list()) if (name.endsWith('.seg')) fixture.disk.destroy(name);
};
/** Makes the folder foreign: another node opens it next. */
export const openAsOtherNode: Damage = (fixture) => {
  fixture.nodeId = 'n2';
};
