/* A recurring command is submitted only if the node tells its scheduler of the command's occasion. */

import { join } from 'node:path';
import pino from 'pino';
import { expect, it, onTestFinished, vi } from 'vitest';
import { nodeId } from '../../src/base/ordered-log.ts';
import { resolveConfig } from '../../src/config/load-config.ts';
import { THIS_RELEASE } from '../../src/node/release.ts';
import { startNode, type RunningNode } from '../../src/node/start-node.ts';
import { RecurringCommands } from '../../src/transport/pipe/recurring-commands.ts';
import { portsForTest } from '../support/ports-for-test.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

/** Starts a single-node cluster in this process. */
async function startIn(folder: string): Promise<RunningNode> {
  const anyPort = '127.0.0.1:0';
  const [peerPort] = await portsForTest(1);
  const nodes = [{ id: 'n1', client: anyPort, http: anyPort, peer: `127.0.0.1:${peerPort}` }];
  const config = resolveConfig(JSON.stringify({ nodes }), join(folder, 'cluster.config.json'));
  return startNode({
    config,
    nodeId: nodeId('n1'),
    logger: pino({ level: 'silent' }),
    release: THIS_RELEASE,
  });
}

it('a node without connections checks the recurring commands of every occasion', async () => {
  const submitDue = vi.spyOn(RecurringCommands.prototype, 'submitDue');
  onTestFinished(() => submitDue.mockRestore());
  const folder = temporaryFolder();

  const node = await startIn(folder);
  try {
    const occasions = (): ReadonlySet<string> => new Set(submitDue.mock.calls.map(([occasion]) => occasion));
    await expect
      .poll(occasions, { timeout: 30_000 })
      .toEqual(new Set(['every-tick', 'every-second', 'with-upkeep']));
  } finally {
    await node.stop();
  }
});
