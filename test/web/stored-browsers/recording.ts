/*
 * The recording of a release's page: what it has left in the browsers of two users, and the data folder of
 * the node that they used. The folder is needed because a browser's login and unsent commands belong to a
 * client that the node has registered.
 */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { packFolder, unpackFolder } from '../../releases/folder-archive.ts';
import { releaseOf } from '../../releases/stored-release.ts';

/** The releases whose page is recorded, oldest first. */
export const RECORDED_PAGES = ['1.0.0', '1.1.0', '1.2.0', '2.0.0'] as const;

/** The items of a browser's `localStorage`. */
export type StoredItems = readonly { readonly name: string; readonly value: string }[];

export interface Recording {
  /** When the browsers were closed. Logins expire, and timers fall due, some time after that. */
  readonly closedAtMs: number;
  /** Ann's browser, with the `TEXTS` and her preferences. */
  readonly ann: StoredItems;
  /** Whether she has left a reminder and a scheduled post unsent. */
  readonly hasTimers: boolean;
  /** Cleo's browser, with marks of Activity that the cluster could not store yet; null if it always could. */
  readonly cleo: StoredItems | null;
}

/** The password of both users. */
export const PASSWORD = 'plum-harbour-7';

/** What Ann has typed. */
export const TEXTS = {
  draft: 'a draft with a | and an 🦉\nin two lines',
  threadDraft: 'a draft in a thread',
  edit: 'my old message, with an unfinished edit',
  refused: 'refused by an archived room',
  unanswered: 'stored, but its reply was lost',
  unsent: 'unsent in a room',
  unsentDirect: 'unsent in a direct message',
  unsentReply: 'unsent in a thread',
  unsentFirst: 'unsent in a new group conversation',
  reminder: 'water the plants',
  post: 'an unsent scheduled post',
} as const;

const DESCRIPTION = 'browsers.json';

const fileOf = (version: string): string => join(releaseOf(version).folder, 'browser.br');

/** Stores a recording with the data below a cluster's folder, and returns the file's path. */
export function saveRecording(version: string, recording: Recording, folder: string): string {
  writeFileSync(join(folder, DESCRIPTION), JSON.stringify(recording, null, 2));

  const isKept = (path: string): boolean =>
    path === DESCRIPTION || (path.startsWith('data/') && !path.endsWith('/lock'));
  writeFileSync(fileOf(version), packFolder(folder, isKept));
  return fileOf(version);
}

/** Unpacks the node's data into a cluster's folder, and returns the recording. */
export function unpackRecording(version: string, folder: string): Recording {
  unpackFolder(readFileSync(fileOf(version)), folder);
  return JSON.parse(readFileSync(join(folder, DESCRIPTION), 'utf8')) as Recording;
}
