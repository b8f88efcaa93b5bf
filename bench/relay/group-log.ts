import * as fs from 'node:fs';

const FILE_BYTES = 64 * 1024 * 1024;
const ZEROS = Buffer.alloc(1024 * 1024);

/** A log with group commit. Data that arrives during a sync is written with the next one. */
export interface GroupLog {
  /** The bytes end with the message of this number. */
  append(bytes: Uint8Array, lastMessage: number): void;
  /** Called with the number of the last message that is on disk. */
  onDurable: (lastMessage: number) => void;
}

/** Uses a preallocated file as a ring, so that a sync writes no metadata. */
export function openGroupLog(path: string): GroupLog {
  const file = fs.openSync(path, 'w+');
  for (let at = 0; at < FILE_BYTES; at += ZEROS.length) fs.writeSync(file, ZEROS, 0, ZEROS.length, at);
  fs.fsyncSync(file);
  let waiting: Uint8Array[] = [];
  let waitingUpTo = 0;
  let position = 0;
  let state: 'idle' | 'syncing' = 'idle';

  const log: GroupLog = {
    append(bytes, lastMessage) {
      waiting.push(bytes);
      waitingUpTo = lastMessage;
      if (state === 'idle') writeGroup();
    },
    onDurable: () => undefined,
  };

  const writeGroup = (): void => {
    state = 'syncing';
    const group = waiting.length === 1 && waiting[0] !== undefined ? waiting[0] : Buffer.concat(waiting);
    const upTo = waitingUpTo;
    waiting = [];
    if (position + group.length > FILE_BYTES) position = 0;
    // Writing to the page cache takes microseconds. Only the sync is worth a thread.
    fs.writeSync(file, group, 0, group.length, position);
    position += group.length;
    fs.fdatasync(file, (error) => {
      if (error !== null) throw error;
      state = 'idle';
      if (waiting.length > 0) writeGroup();
      log.onDurable(upTo);
    });
  };
  return log;
}
