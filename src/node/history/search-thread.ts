/*
 * The worker thread that prepares messages for searching. It receives a slab (a block of messages), and posts
 * back the form of their texts that searches scan.
 */

import { parentPort } from 'node:worker_threads';
import { searchTextsOf } from '../../chat/state/messages/search-texts.ts';

parentPort?.on('message', (slab: Uint8Array) => {
  const searchTexts = searchTextsOf(slab);
  parentPort?.postMessage(searchTexts, [searchTexts.buffer]);
});
