/* Connects the alarms of any number of nodes through stand-ins for their ports, on a fake timer. */

import * as fc from 'fast-check';
import { afterEach, expect, it, vi } from 'vitest';
import { VERSION_WITH } from '../../../src/chat/version-table.ts';
import { startAlarms } from '../../../src/node/alarms/start-alarms.ts';
import type { NodeParts } from '../../../src/node/route-sources.ts';
import type { StatusSource } from '../../../src/status/node-status.ts';
import { inspectedChat } from '../../chat/inspected-chat.ts';

afterEach(() => void vi.useRealTimers());

/** How a node is, or how it fails to answer the others. */
const conditions = ['well', 'full disk', 'not ready', 'refuses', 'hangs', 'answers nonsense'] as const;

const cluster = fc.record({
  nodes: fc.array(fc.constantFrom(...conditions), { minLength: 1, maxLength: 4 }),
  leader: fc.nat(3),
  isCurrent: fc.constantFrom(true, true, true, false),
  version: fc.constantFrom(...[0, 0, 0, -1].map((it) => VERSION_WITH.alarms + it)),
});

it("only an up-to-date leader submits alarms, one for each member's own fault or silence", async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'setTimeout', 'clearTimeout'] });

  await fc.assert(
    fc.asyncProperty(cluster, async ({ nodes, leader, isCurrent, version }) => {
      const { machine } = inspectedChat({}, version).chat;
      const members = nodes.map((condition, at) => ({
        id: `n${at}`,
        condition,
        queryHandlers: new Map<string, () => string>(),
      }));

      async function query(peer: string, path: string): Promise<string> {
        const { condition, queryHandlers } = members.find(({ id }) => id === peer)!;
        if (condition === 'refuses') throw new Error('connection refused');
        if (condition === 'hangs') await new Promise(() => {});
        return condition === 'answers nonsense' ? '{"down":1}' : queryHandlers.get(path)!();
      }

      const submitted = new Set<string>();
      const watches = members.map(({ id: self, condition, queryHandlers }) => {
        const submit = (body: Record<string, string>): void =>
          void submitted.add(`${self}: ${body['fault']} ${body['node']} ${body['verdict']}`);
        const replication = {
          node: { leader: () => `n${leader}`, status: () => ({ members }) },
          service: { nodeCommands: { submit } },
          machine,
          isCurrent,
        };
        const source = {
          status: () => ({ disk: null, nightlyBackup: null, diskFull: condition === 'full disk' }),
          ready: () => ({ ready: condition !== 'not ready', why: 'recovering' }),
        };
        const parts = { self, replication, files: { peerServer: { queryHandlers }, peers: { query } } };
        return startAlarms(parts as unknown as NodeParts, source as unknown as StatusSource);
      });

      await vi.advanceTimersByTimeAsync(8_000);
      for (const watch of watches) await watch.close();

      // The leader does not ask itself through its port.
      const isWatching = leader < nodes.length && isCurrent && version >= VERSION_WITH.alarms;
      const faults = members.flatMap(({ id, condition }, at) => {
        if (condition === 'full disk') return `disk ${id}`;
        return condition === 'not ready' || (condition !== 'well' && at !== leader) ? `down ${id}` : [];
      });
      expect([...submitted]).toEqual(isWatching ? faults.map((it) => `n${leader}: ${it} faulty`) : []);

      await vi.advanceTimersByTimeAsync(10_000);
      expect(vi.getTimerCount()).toBe(0);
    }),
  );
});
