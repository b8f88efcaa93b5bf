/* The thread that prepares search texts: gets the bytes of a slab, and posts its texts back. */

import { parentPort } from 'node:worker_threads';
import { searchTextsOf } from '../chat/state/search-texts.ts';

parentPort?.on('message', (slab: Uint8Array) => parentPort?.postMessage(searchTextsOf(slab), []));
