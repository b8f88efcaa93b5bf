/* Upload tickets on real nodes. The tests share one cluster. */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { newFileSigner } from '../support/file-signer.ts';
import type { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

describe('upload tickets on real nodes', () => {
  let cluster: RealCluster;

  beforeAll(async () => {
    cluster = await RealCluster.launch();
  }, 180_000);
  afterAll(() => cluster.remove());

  const site = (node: string): string =>
    `http://${cluster.node(node).http.host}:${cluster.node(node).http.port}`;
  const post = (node: string, ticket: string): Promise<Response> =>
    fetch(`${site(node)}/files?name=a.txt&ticket=${ticket}`, { method: 'POST', body: 'invoice' });
  const ticketFor = (client: LineClient): Promise<string> =>
    until('the node issues a ticket', async () => /ticket=([\w.-]+)/.exec(await client.ask('upload|7'))?.[1]);

  /** Creates an account at n1, with a room of the same name. */
  async function createUser(name: string): Promise<LineClient> {
    const client = await cluster.connect('n1');
    await client.ask(`1|${name}`);
    await client.ask(`create|#${name}`);
    return client;
  }

  it('are refused if their cluster time was changed or removed', async () => {
    const [id, account, untilMs, clusterMs, signature] = (await ticketFor(await createUser('eve'))).split(
      '.',
    );
    for (const changed of [[Number(clusterMs) + 1], []])
      expect((await post('n1', [id, account, untilMs, ...changed, signature].join('.'))).status).toBe(401);
  });

  it('permit an upload at one node and its message at another, once', async () => {
    const ann = await createUser('ann');
    const ticket = await ticketFor(ann);
    await cluster.hashesAtOneIndex();
    const { id, path } = (await (await post('n2', ticket)).json()) as { id: string; path: string };
    await ann.ask(`file|#ann|${id}|`);
    const sign = await newFileSigner(await cluster.connect('n1'), 'ann123');
    expect(await (await fetch(`${site('n3')}${sign(path)}`)).text()).toBe('invoice');
    const line = (await ann.askAll('history|#ann')).find((it) => it.includes(id)) ?? '';
    await ann.ask(`delete|${/^\[(\d+)/.exec(line)?.[1]}`);
    await cluster.hashesAtOneIndex();
    for (const node of cluster.ids) {
      expect((await fetch(`${site(node)}${sign(path)}`)).status).toBe(404);
      expect(await (await post(node, ticket)).json()).toMatchObject({ code: 'sent-already' });
    }
  });
});
