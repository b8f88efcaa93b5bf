/* `conclave join HOST`, typed on the only machine of a chat. */

import { describe, expect, it } from 'vitest';
import { requireClusterOf } from '../../../src/cli/setup/host-cluster.ts';
import { resolveConfig } from '../../../src/config/load-config.ts';
import { PLAIN } from '../../../src/secrets/cluster-keys.ts';
import { up } from '../diagnose/node-answers.ts';

function joinTo(host: string): Promise<unknown> {
  // With port 0, no host is asked for its status.
  const nodes = [{ id: 'n1', peer: '127.0.0.1:7001', client: '127.0.0.1:6666', http: '127.0.0.1:0' }];
  const config = resolveConfig(JSON.stringify({ nodes }), '/etc/conclave/cluster.config.json');
  const cluster = { answers: [up('n1', { role: 'leader' })], members: [], credentials: PLAIN };
  return requireClusterOf(host, config, cluster, 'n1');
}

describe('join on the machine that has the chat', () => {
  it.each(['127.0.0.1', 'localhost'])('points to the new machine if HOST is %s', async (host) => {
    await expect(joinTo(host)).rejects.toThrow(/is this machine\. Run the command on the new machine\.$/);
  });

  it('prints the counts, and does not assume that another HOST has the chat', async () => {
    await expect(joinTo('198.51.100.1')).rejects.toThrow(
      '(5 accounts and 9 messages), and no node responds on 198.51.100.1. If your chat is here, run join on the new machine',
    );
  });
});
