import { once } from 'node:events';
import type { AddressInfo, Server } from 'node:net';
import { formatAddress, type Address } from '../config/address.ts';
import { ListenError } from './listen-error.ts';

/**
 * Makes the server listen, and returns the actual port, because `port` may be 0.
 * @param shownAs the address as it is configured, if its host was resolved.
 * @throws {ListenError} that names the address.
 */
export async function listen(server: Server, { host, port }: Address, shownAs?: Address): Promise<number> {
  try {
    await once(server.listen({ host, port }), 'listening');
  } catch (cause) {
    throw new ListenError(formatAddress(shownAs ?? { host, port }), cause);
  }

  // A failed `accept` only affects that connection, and must not end the node.
  server.on('error', () => undefined);
  return (server.address() as AddressInfo).port;
}
