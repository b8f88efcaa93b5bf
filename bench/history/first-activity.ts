/* Measures the first Activity after a start, which needs an index that the node has to build. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeConfig } from '../../src/config/cluster-config.ts';
import { connectTo, type PlainConnection } from './plain-connection.ts';

/** The pause after which a page asks again. */
const RETRY_MS = 200;

export interface ActivityBench {
  readonly node: NodeConfig;
  /** Kills the node, starts it, and resolves when it is ready. */
  readonly restart: () => Promise<void>;
  readonly untilIndexed: () => Promise<void>;
  readonly measure: (name: string, step: () => Promise<unknown>) => Promise<void>;
}

/** Starts the node twice. A page connects once after the background build, and once without delay. */
export async function measureFirstActivity({
  node,
  restart,
  untilIndexed,
  measure,
}: ActivityBench): Promise<void> {
  await restart();
  await measure('indexing Activity in the background', untilIndexed);
  await asAnn(node, (page) => measure('first Activity after that', () => loadActivity(page)));

  await restart();
  await asAnn(node, (page) =>
    measure('first Activity at once after a start', async () => {
      // The user sends a message just after the page has asked for Activity, so it waits for that reply.
      await measure('a message meanwhile', async () => {
        await page.ask('activity|watch|nowait');
        await page.ask('3|#room1|is anybody there?');
      });
      await loadActivity(page);
    }),
  );
}

async function asAnn(node: NodeConfig, use: (page: PlainConnection) => Promise<void>): Promise<void> {
  const page = connectTo(node);
  try {
    await page.ask('0|ann123');
    await use(page);
  } finally {
    page.close();
  }
}

/** Asks for the newest entries as a page does. Throws unless one of them is a mention. */
async function loadActivity({ ask }: PlainConnection): Promise<void> {
  for (;;) {
    const answer = await ask('activity|watch|nowait');
    if (answer.some((line) => line.includes('@ann'))) return;
    if (answer.at(-1) !== '#q|ok|indexing') throw new Error(`Activity has no mention: ${answer.at(-1)}`);
    await sleep(RETRY_MS);
  }
}
