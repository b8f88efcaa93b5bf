/* A running node without a secret halts once its log shows that the cluster is more than a trial. */

import { expect, it, onTestFinished, vi } from 'vitest';
import type { ClusterConfig } from '../../src/config/cluster-config.ts';
import { resolveConfig } from '../../src/config/load-config.ts';
import { Halt, type Replication } from '../../src/node/replication.ts';
import { watchTrial } from '../../src/node/trial-watch.ts';

const NODE = { id: 'n1', peer: '127.0.0.1:7001', client: '127.0.0.1:6666', http: '127.0.0.1:8001' };
const TRIAL = resolveConfig(JSON.stringify({ nodes: [NODE] }), '/x/cluster.config.json');
const WITH_URL = { ...TRIAL, shared: { publicUrl: 'https://chat.example.com' } };
const REMOTE = { id: 'n2', peer: '192.0.2.2:7001' };

it.each<[string, boolean, ClusterConfig, readonly object[], boolean]>([
  ['a trial', false, TRIAL, [], true],
  ['a stored URL', true, WITH_URL, [], true],
  [
    'a stored URL, while a secret in the file awaits the restart',
    false,
    { ...WITH_URL, isSecretInFile: true },
    [],
    true,
  ],
  ['a remote member', true, TRIAL, [REMOTE], true],
  ['a remote member in a log that is behind', false, TRIAL, [REMOTE], false],
])('with %s, the node halts: %s', (_, halts, config, members, isCurrent) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const halt = new Halt();
  const replication = { isCurrent, node: { status: () => ({ members }) } } as unknown as Replication;

  const watch = watchTrial(config, replication, halt);
  vi.runOnlyPendingTimers();
  void watch.close();

  expect(halt.halted).toBe(halts);
});
