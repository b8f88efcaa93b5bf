import { createServer, type Server } from 'node:net';
import { findFreePorts } from '../../src/cli/node/preflight.ts';

/** Another address of this machine, where no node listens: whoever listens there has reserved the port. */
const ASIDE = '127.0.0.2';

/**
 * Ports of 127.0.0.1 that no other cluster of a test takes, not even while the node that they belong to is down. They are free again after
 * `release`, or when this process ends.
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
        // A system without that address, such as macOS, has nothing to reserve a port with.
        .once('error', (error) => resolve('code' in error && error.code !== 'EADDRINUSE'))
        .listen({ host: ASIDE, port }, () => {
          this.#holders.push(holder);
          resolve(true);
        });
    });
  }
}
