import type { NodeId } from '../../../src/base/ordered-log.ts';
import type { NodeHost } from './node-host.ts';

/** Requests a leadership transfer to `to`, or to the first follower that is up to date. */
export function handOver(host: NodeHost, to: NodeId | null = null): void {
  host.act((process) => process.administer({ kind: 'transfer', to }));
}
