import { createServer, type Server } from 'node:net';
import { findFreePorts } from '../../src/cli/node/preflight.ts';

/**
 * A loopback address that no node uses. Listening on a port there marks the same port of 127.0.0.1 as
 * reserved.
 */
const RESERVATION_HOST = '127.0.0.2';

/**
 * Reserves ports of 127.0.0.1, so that no other test's cluster takes one while its node is down. They are
 * free again after `release`, or when this process exits.
 */
export class ReservedPorts {
  readonly #holders: Server[] = [];

  async take(count: number): Promise<readonly number[]> {
    const taken: number[] = [];
    while (taken.length < count) {
      for (const port of await findFreePorts(count - taken.length))
        if (await this.#reserve(port)) taken.push(port);
    }
    return taken;
  }

  release(): void {
    for (const holder of this.#holders.splice(0)) holder.close();
  }

  #reserve(port: number): Promise<boolean> {
    return new Promise((resolve) => {
      const holder = createServer().unref();
      holder
        // Systems without that address, such as macOS, use the port without a reservation.
        .once('error', (error) => resolve('code' in error && error.code !== 'EADDRINUSE'))
        .listen({ host: RESERVATION_HOST, port }, () => {
          this.#holders.push(holder);
          resolve(true);
        });
    });
  }
}
