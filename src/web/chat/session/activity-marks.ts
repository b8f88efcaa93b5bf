import { mergeReadEntries, type Activity } from '../model/activity.ts';
import { keyOf } from '../model/conversation.ts';
import type { BrowserStorage } from './device-storage.ts';

/** What the user has read of Activity, and which threads are muted. */
export type Marks = Pick<Activity, 'done' | 'muted'>;

/** Prefix of the storage key. The account name follows. */
const KEY = 'conclave.activity.';
/** The cluster keeps this many opened entries, and as many muted threads. */
export const MAX_MARKS = 200;

const idsIn = (list = ''): readonly number[] => list.split(',').filter(Boolean).map(Number);

/** Stores the marks in the cluster from version 6 of the rules on, and in the browser before that. */
export class MarkStorage {
  readonly #storage: BrowserStorage;
  readonly #send: (line: string) => unknown;
  /** The marks last received from or sent to the cluster; null if the cluster does not store marks. */
  #clusterMarks: Marks | null = null;

  constructor(storage: BrowserStorage, send: (line: string) => unknown) {
    this.#storage = storage;
    this.#send = send;
  }

  /** Whether the cluster stores the marks, so that all devices share them. */
  get isShared(): boolean {
    return this.#clusterMarks !== null;
  }

  /** Records the cluster's marks from the text of an `!activity-marks` notice. */
  onNotice(text: string): void {
    const [upTo, also, muted] = text.split('|');
    this.#clusterMarks = { done: { upTo: Number(upTo), also: idsIn(also) }, muted: idsIn(muted) };
  }

  /** The cluster's marks, together with those that the browser stored before an upgrade. `done` is null if there are none yet. */
  load(account: string): { readonly done: Marks['done'] | null; readonly muted: Marks['muted'] } {
    const inBrowser = this.#readFromBrowser(account);
    const inCluster = this.#clusterMarks;
    // Empty marks in the cluster mean that none have been stored yet.
    const done =
      inCluster === null || inCluster.done.upTo + inCluster.done.also.length === 0 ? null : inCluster.done;
    return {
      done: inBrowser === null ? done : mergeReadEntries(inBrowser.done, done ?? inBrowser.done),
      muted: [...new Set([...(inCluster?.muted ?? []), ...(inBrowser?.muted ?? [])])],
    };
  }

  /** Sends the changes to the cluster, or writes the marks to the browser's storage if the cluster does not store them. */
  save(account: string, marks: Marks): void {
    const { done, muted } = marks;
    const before = this.#clusterMarks;
    if (before === null) return this.#writeToBrowser(account, JSON.stringify({ ...done, muted }));
    this.#clusterMarks = { done, muted };
    this.forget(account);
    if (done.upTo > before.done.upTo) this.#send(`activity-read|${done.upTo}`);
    for (const id of done.also.toSorted((a, b) => a - b).slice(-MAX_MARKS))
      if (!before.done.also.includes(id)) this.#send(`activity-read|${id}|only`);
    for (const id of muted) if (!before.muted.includes(id)) this.#send(`mute|${id}|yes`);
    for (const id of before.muted) if (!muted.includes(id)) this.#send(`mute|${id}|no`);
  }

  forget(account: string): void {
    this.#storage.removeItem(KEY + keyOf(account));
  }

  #writeToBrowser(account: string, json: string): void {
    try {
      this.#storage.setItem(KEY + keyOf(account), json);
    } catch {
      // The browser's storage is full, so some entries are unread again after a reload.
    }
  }

  #readFromBrowser(account: string): Marks | null {
    try {
      const json = this.#storage.getItem(KEY + keyOf(account)) ?? '{}';
      const { upTo, also, muted = [] } = JSON.parse(json) as Partial<Marks['done'] & Marks>;
      const isValid = typeof upTo === 'number' && Array.isArray(also) && Array.isArray(muted);
      return isValid ? { done: { upTo, also }, muted } : null;
    } catch {
      return null;
    }
  }
}

/** Whether a key of the browser's storage holds marks. */
export const isMarksKey = (key: string | null): boolean => key?.startsWith(KEY) === true;
