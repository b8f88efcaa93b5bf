import { reservePorts } from '../system/ports.ts';
import { EtcdCodec } from './etcd-codec.ts';
import { SERVER_INDEXES, type ClusterPlan, type Program } from './servers.ts';

export const ETCD: Program = { command: 'etcd', debianPackage: 'etcd-server' };

interface MemberStatus {
  readonly header: { readonly member_id: string };
  readonly leader?: string;
}

/** With this as both ends, a range covers all keys. It is a zero byte in Base64. */
const ALL_KEYS = 'AA==';

/** Three members with the default timings and durability. */
export async function etcdPlan(): Promise<ClusterPlan> {
  const ports = await reservePorts(6);
  const clientPorts = ports.slice(0, 3);
  const clientUrl = (index: number): string => `http://127.0.0.1:${ports[index]}`;
  const peerUrl = (index: number): string => `http://127.0.0.1:${ports[3 + index]}`;
  const members = SERVER_INDEXES.map((index) => `n${index}=${peerUrl(index)}`);
  return {
    name: 'etcd',
    program: ETCD,
    arguments: (index, folder) =>
      [
        ['--name', `n${index}`],
        ['--data-dir', folder],
        ['--listen-client-urls', clientUrl(index)],
        ['--advertise-client-urls', clientUrl(index)],
        ['--listen-peer-urls', peerUrl(index)],
        ['--initial-advertise-peer-urls', peerUrl(index)],
        ['--initial-cluster', members.join(',')],
        ['--quota-backend-bytes', String(8 * 2 ** 30)],
        ['--logger', 'zap'],
        ['--log-level', 'error'],
      ].flat(),
    async leaderPort() {
      const statuses = await Promise.all(
        clientPorts.map((port) => post<MemberStatus>(port, 'maintenance/status', {})),
      );
      const leaderIndex = statuses.findIndex(({ header }) =>
        statuses.every(({ leader }) => leader === header.member_id),
      );
      const port = clientPorts[leaderIndex];
      if (port === undefined) throw new Error('the members do not follow one leader');
      return port;
    },
    async count(port) {
      const range = { key: ALL_KEYS, range_end: ALL_KEYS, count_only: true };
      const { count = '0' } = await post<{ readonly count?: string }>(port, 'kv/range', range);
      return Number(count);
    },
    newCodec: () => new EtcdCodec(),
  };
}

/** Calls etcd's JSON gateway. */
async function post<Reply>(port: number, path: string, body: object): Promise<Reply> {
  const response = await fetch(`http://127.0.0.1:${port}/v3/${path}`, {
    method: 'POST',
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(10_000),
  });
  if (!response.ok) throw new Error(`etcd answered ${response.status}: ${await response.text()}`);
  return (await response.json()) as Reply;
}
