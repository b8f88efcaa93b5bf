/* The settings of a real node with the default configuration, computed by the node's own functions. */

import { resolveConfig } from '../../../src/config/load-config.ts';
import { passwordsAtOnce, pipeOptions, raftSettings } from '../../../src/node/settings/settings.ts';
import { validConfigJson } from '../../config/valid-config.ts';
import type { NodeSettings } from './settings.ts';

const CONFIG = resolveConfig(JSON.stringify(validConfigJson()), '/cluster.config.json');
/** A usual limit of Node's heap. It is fixed here, so that a run is the same on every machine. */
const HEAP_BYTES = 4 * 2 ** 30;

export const REAL_SETTINGS: NodeSettings = {
  raft: raftSettings(CONFIG),
  segmentBytes: CONFIG.storage.segmentBytes,
  // The default of `openRaftFolder`, which a node does not change.
  keptCommands: 'of-short-log',
  pipe: {
    ...pipeOptions(CONFIG, CONFIG.limits.connections, HEAP_BYTES),
    // The node's value depends on an environment variable. This is the one without it.
    passwordsAtOnce: passwordsAtOnce(),
  },
};
