import { DrivenClient, clientOptions } from './driven-client.ts';
import { FakeCluster } from './fake-cluster.ts';

/** An idle client that has created the account ann123. */
export function loggedIn(limits: Parameters<typeof clientOptions>[0] = {}): DrivenClient {
  const client = new DrivenClient(new FakeCluster(), clientOptions(limits));
  client.command('1|ann');
  exchange(client);
  return client;
}

/** Delivers data in both directions until none is left. */
export function exchange(client: DrivenClient): void {
  while (client.wire !== null && (client.wire.toNode !== '' || client.wire.connection.output !== '')) {
    client.deliverToNode();
    client.deliverToClient();
  }
}

export const last = <T>(list: readonly T[]): T => list.at(-1)!;
