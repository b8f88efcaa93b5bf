/* Tests the banner that `conclave up` prints once the local cluster is running. */

import { expect, it } from 'vitest';
import { withoutColours } from '../../../src/cli/output.ts';
import { restartCommandLine, renderBanner } from '../../../src/cli/local/up.ts';
import { resolveConfig } from '../../../src/config/load-config.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { validConfigJson } from '../../config/valid-config.ts';

const config = resolveConfig(JSON.stringify(validConfigJson()), '/home/ann/five.json');
const nodes = config.nodes.map(({ id, peer, client, http }, index) => ({
  id,
  pid: 4711 + index,
  addresses: { peer, client, http },
}));

const clusterPage = 'http://localhost:41777/cluster#secret';

it('shows the leader, how to chat, how to kill each node, and the data folder', () => {
  const verdict = 'leader n2, term 1, can lose 1 more node';
  expect(
    `${renderBanner({ config, nodes, nonMembers: [], verdict, clusterPage, folder: '/home/ann' }, withoutColours)}\n`,
  ).toBe(
    `Conclave is up: leader n2, term 1, can lose 1 more node.

  chat           http://localhost:8001/
  cluster page   http://localhost:41777/cluster#secret

  terminal chat  cd /home/ann && npx --no conclave chat --config ./five.json
  netcat         nc localhost 6666
  status         cd /home/ann && npx --no conclave status --config ./five.json
  administrator  cd /home/ann && npx --no conclave users grant-admin NAME --config ./five.json

  n1  clients 127.0.0.1:6666  http 127.0.0.1:8001  kill it: kill -9 4711
  n2  clients 127.0.0.1:6667  http 127.0.0.1:8002  kill it: kill -9 4712
  n3  clients 127.0.0.1:6668  http 127.0.0.1:8003  kill it: kill -9 4713

  Data is stored in ./data. To start clean, stop the nodes and run mv ./data ./data.before-$(date +%F-%H%M%S).
  Ctrl-C stops all nodes.
`,
  );
});

it('lists non-members separately, with advice on removing or adding them', () => {
  const facts = { config, nodes: nodes.slice(0, 1), verdict: 'leader n1', clusterPage, folder: '/home/ann' };
  const nonMembers = [
    { id: nodeId('n2'), past: 'removed' },
    { id: nodeId('n3'), past: 'unknown' },
  ] as const;
  expect(renderBanner({ ...facts, nonMembers }, withoutColours)).toContain(
    `
  n1  clients 127.0.0.1:6666  http 127.0.0.1:8001  kill it: kill -9 4711
  n2  is no longer in the cluster: remove it from ./five.json
  n3  is not a member of the cluster: remove it from ./five.json, or add it: cd /home/ann && npx --no conclave members add n3 --peer 127.0.0.1:7003 --client 127.0.0.1:6668 --http 127.0.0.1:8003 --config ./five.json
`,
  );
});

it('includes --config in the restart command if the file is not the default one', () => {
  expect(restartCommandLine(config, 'n2', '/home/ann')).toBe(
    'cd /home/ann && npx --no conclave node n2 --config ./five.json',
  );
});
