/*
 * Replaces `src/node/start-thread.ts`. The work of a node's helper threads runs in its own thread here,
 * because the clock could not wait for another one.
 */

import { EventEmitter } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import { searchTextsOf } from '../../../src/chat/state/messages/search-texts.ts';
import { inspectBytes } from '../../../src/uploads/file-look.ts';
import { uncounted } from './turns.ts';

const WORK: Readonly<Record<string, (bytes: Uint8Array) => unknown>> = {
  'uploads/file-look': inspectBytes,
  'node/history/search-thread': searchTextsOf,
};

export function startThread(entry: string): EventEmitter {
  const work = WORK[entry];
  if (work === undefined) throw new Error(`the thread ${entry} has no stand-in`);

  const thread = new EventEmitter();
  const answer = async (bytes: Uint8Array): Promise<void> => {
    await setImmediate();
    thread.emit('message', await uncounted(() => work(bytes)));
  };
  return Object.assign(thread, { postMessage: answer, unref() {}, async terminate() {} });
}
