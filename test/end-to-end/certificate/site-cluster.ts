/* Real nodes with a `site`, and Pebble as their authority. */

import { once } from 'node:events';
import { connect as connectTcp, createServer, type AddressInfo } from 'node:net';
import { pipeline } from 'node:stream';
import { connect } from 'node:tls';
import { onTestFinished } from 'vitest';
import { requestHttp } from '../../../src/cli/api/query-node.ts';
import { formatAddress, type Address } from '../../../src/config/address.ts';
import type { SiteCertificateStatus } from '../../../src/status/site-certificate-status.ts';
import { PEBBLE_HTTPS_CA, Pebble } from '../../support/pebble.ts';
import { RealCluster } from '../../support/real-cluster.ts';
import { until } from '../../support/until.ts';

export const NAME = 'chat.example.test';

/** Starts the nodes, and prepares Pebble without starting it. All of it ends with the test. */
export async function launchSite(nodes: number, lifetimeSeconds?: number) {
  const variables = { NODE_EXTRA_CA_CERTS: PEBBLE_HTTPS_CA, HTTPS_PROXY: '', https_proxy: '' };
  const cluster = await RealCluster.launch({ nodes, site: NAME, variables });
  onTestFinished(() => cluster.remove());

  // This stands in for port 80 of the floating address. Without a holder, it closes each connection.
  const address: { holder: string | null } = { holder: 'n1' };
  const port80 = createServer((socket) => {
    const target = address.holder === null ? undefined : cluster.node(address.holder).redirect;
    if (target === undefined) socket.destroy();
    else pipeline(socket, connectTcp(target), socket, () => undefined);
  });
  await once(port80.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void port80.close());

  const challengePort = (port80.address() as AddressInfo).port;
  const pebble = await Pebble.prepare({ challengePort, ...(lifetimeSeconds && { lifetimeSeconds }) });
  onTestFinished(() => pebble.remove());

  const statusOf = async (id: string) => (await cluster.status(id, cluster.credentials))?.siteCertificate;
  const post = async (id: string, body: Readonly<Record<string, unknown>>) => {
    const request = { method: 'POST', body, credentials: cluster.credentials, timeoutMs: 60_000 } as const;
    const reply = await requestHttp(formatAddress(cluster.node(id).http), '/certificate', request);
    return reply.json() as { readonly code: string; readonly message: string };
  };

  return {
    cluster,
    pebble,
    address,
    statusOf,
    post,
    alarmsOf: async (id: string) => (await cluster.status(id, cluster.credentials))?.alarms.join('\n'),
    /** Sets the source. A busy machine may fail to reach a majority in time, which invites a retry. */
    choose: (
      id: string,
      body: Readonly<Record<string, unknown>> = { source: 'acme', directory: pebble.directory },
    ) =>
      until('the source is set', async () => {
        const { code, message } = await post(id, body);
        if (code !== 'done' && !/majority/.test(message)) throw new Error(message);
        return code === 'done';
      }),

    /** Waits until the nodes have the same valid certificate, and returns its fingerprint. */
    untilShared: (ids: readonly string[], otherThan?: string) =>
      until('the nodes share a certificate', async () => {
        const all = await Promise.all(ids.map(statusOf));
        const fingerprint = all[0]?.fingerprint;
        const isShared = all.every((it) => it?.isValid === true && it.fingerprint === fingerprint);
        return isShared && fingerprint !== otherThan && fingerprint;
      }),
    untilFailed: (id: string) =>
      until(`${id} reports a failed order`, async () => {
        const order: SiteCertificateStatus['order'] | undefined = (await statusOf(id))?.order;
        return order?.state === 'failed' && order;
      }),
  };
}

/** Resolves with the fingerprint of a port's certificate, after checking it as a client does. */
export async function servedAt(address: Address | undefined, ca: string): Promise<string> {
  const socket = connect({ host: '127.0.0.1', port: address?.port, servername: NAME, ca });
  try {
    await once(socket, 'secureConnect');
    return socket.getPeerCertificate().fingerprint256;
  } finally {
    socket.destroy();
  }
}
