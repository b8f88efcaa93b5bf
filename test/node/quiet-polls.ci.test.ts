/* A node polls its files and settings less often than its other services while they have nothing to do. */

import { join } from 'node:path';
import pino from 'pino';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { nodeId } from '../../src/base/ordered-log.ts';
import { resolveConfig } from '../../src/config/load-config.ts';
import { NodeFiles } from '../../src/node/node-files.ts';
import { THIS_RELEASE } from '../../src/node/release.ts';
import { SharedSettings } from '../../src/node/settings/shared-settings.ts';
import { startNode, type RunningNode } from '../../src/node/start-node.ts';
import { NodeCommands } from '../../src/transport/pipe/submissions.ts';
import { FileKeeper } from '../../src/uploads/file-keeper.ts';
import { ReservedPorts } from '../support/reserved-ports.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { until } from '../support/until.ts';

/** More polls than a node makes in a second. */
const MANY_POLLS = 12;

const reserved = new ReservedPorts();
const folder = temporaryFolder();
let node: RunningNode;

beforeAll(async () => {
  const anyPort = '127.0.0.1:0';
  const [peerPort] = await reserved.take(1);
  const nodes = [{ id: 'n1', client: anyPort, http: anyPort, peer: `127.0.0.1:${peerPort}` }];
  const config = resolveConfig(JSON.stringify({ nodes }), join(folder, 'cluster.config.json'));
  const logger = pino({ level: 'silent' });
  node = await startNode({ config, nodeId: nodeId('n1'), logger, release: THIS_RELEASE });
});
afterEach(() => vi.restoreAllMocks());
afterAll(async () => {
  await node.stop();
  reserved.release();
});

/** Returns a function that counts the polls from now on. The node's commands are part of every poll. */
function countPolls(): () => { readonly all: number; readonly files: number; readonly settings: number } {
  const all = vi.spyOn(NodeCommands.prototype, 'poll');
  const files = vi.spyOn(NodeFiles.prototype, 'poll');
  const settings = vi.spyOn(SharedSettings.prototype, 'poll');
  return () => ({
    all: all.mock.calls.length,
    files: files.mock.calls.length,
    settings: settings.mock.calls.length,
  });
}

describe('a node that applies no entries', () => {
  it('leaves its files and settings out of some polls, but not out of all', async () => {
    const polls = countPolls();
    await until('a poll has left both out', () => {
      const { all, files, settings } = polls();
      return files < all && settings < all;
    });

    const before = polls();
    await until('a later poll has included both', () => {
      const { files, settings } = polls();
      return files > before.files && settings > before.settings;
    });
  });

  it('polls its files every time while one is being copied or fetched', async () => {
    vi.spyOn(FileKeeper.prototype, 'isBusy', 'get').mockReturnValue(true);
    const polls = countPolls();

    await until('the node has polled many times', () => polls().all >= MANY_POLLS);
    expect(polls().files).toBe(polls().all);
  });
});
