/* A post for a room that its webhook lacks, on real nodes: the refusal, the notice, and `conclave doctor`. */

import { expect, it, onTestFinished } from 'vitest';
import { REFUSAL_NOTICE } from '../../src/chat/views/refusal-notices.ts';
import { formatAddress } from '../../src/config/address.ts';
import { conclave } from '../support/conclave.ts';
import { RealCluster } from '../support/real-cluster.ts';

const CODE = 'a-code-that-nobody-guesses';
const REPORT = 'A post of the webhook ci in #general was refused';

it('refuses a post for another room on every node, announces that once, and reports it in doctor', async () => {
  const cluster = await RealCluster.launch({ nodes: 3 });
  onTestFinished(() => cluster.remove());
  const ann = await cluster.connect('n1');
  for (const line of ['1|ann', '0|ann123', 'create|#general', 'create|#payroll', `hook|#general|ci|${CODE}`])
    await ann.askAll(line);

  const post = async (node: string, path: string, body: object): Promise<string> => {
    const response = await fetch(`http://${formatAddress(cluster.node(node).http)}${path}`, {
      method: 'POST',
      headers: { authorization: `Bearer ${CODE}`, 'content-type': 'application/json' },
      body: JSON.stringify(body),
    });
    return response.text();
  };
  const doctor = async (): Promise<string> => (await conclave.attempt(cluster, 'doctor')).stdout;

  expect(await post('n2', `/hooks/${CODE}`, { channel: '#general', text: 'all is well' })).toBe('ok');
  expect(await doctor()).not.toContain(REPORT);

  const answers = await Promise.all([
    post('n1', `/hooks/${CODE}`, { channel: '#payroll', text: 'salaries' }),
    post('n1', `/hooks/${CODE}`, { channel: 2027, text: 'salaries' }),
    post('n2', '/api/chat.postMessage', { channel: '#payroll', text: 'salaries' }),
    post('n3', '/api/v4/posts', { channel_id: 'payroll', message: 'salaries' }),
  ]);
  for (const answer of answers) expect(answer).toContain('Nothing was posted');

  await cluster.killAll();
  cluster.startAll();
  for (const node of cluster.ids) await cluster.untilVoting(node);
  expect(await doctor()).toContain(REPORT);

  const chat = await conclave(cluster, 'users', 'export', 'ann');
  expect(chat.split(REFUSAL_NOTICE)).toHaveLength(2);
  expect(chat).not.toContain('salaries');
});
