/*
 * Preloaded into the nodes, because a node would replace an expired certificate by its peers' within seconds.
 * While the folder `BLOCKED_EXCHANGES` has a file such as `n1.blocked`, that node exchanges no certificates.
 */

import { existsSync } from 'node:fs';
import http from 'node:http';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';

const [, , command, self = ''] = process.argv;
const folder = process.env['BLOCKED_EXCHANGES'];

// A node's threads and child processes inherit the variables.
if (command === 'node' && folder !== undefined) {
  const request = http.request;
  const isBlocked = (/** @type {string} */ node) => existsSync(join(folder, `${node}.blocked`));

  http.request = (/** @type {any} */ options, /** @type {any[]} */ ...rest) => {
    if (options.path !== '/certificate' || ![self, options.headers['conclave-node']].some(isBlocked))
      return request(options, ...rest);

    options.createConnection().destroy();
    throw new Error('the test blocks this exchange');
  };
  syncBuiltinESMExports();
}
