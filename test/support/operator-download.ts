import { PassThrough } from 'node:stream';
import { requestHttp } from '../../src/cli/api/query-node.ts';
import { formatAddress } from '../../src/config/address.ts';
import type { RealCluster } from './real-cluster.ts';

/** Downloads a file with the operator's key, which opens those of every conversation. */
export async function downloadAsOperator(cluster: RealCluster, node: string, path: string): Promise<Buffer> {
  const chunks: Buffer[] = [];
  const { status } = await requestHttp(formatAddress(cluster.node(node).http), path, {
    credentials: cluster.credentials,
    timeoutMs: 60_000,
    openDestination: () => new PassThrough().on('data', (chunk: Buffer) => chunks.push(chunk)),
  });
  if (status !== 200) throw new Error(`${path} got the status ${status}`);
  return Buffer.concat(chunks);
}
