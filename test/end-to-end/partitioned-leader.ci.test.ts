import { once } from 'node:events';
import { afterEach, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { formatAddress } from '../../src/config/address.ts';
import { conclave } from '../support/conclave.ts';
import { IS_DEEP } from '../support/test-depth.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

let cluster: RealCluster;

afterEach(() => cluster.remove());

/** Opens a WebSocket as a browser does, and collects the messages after the greeting. */
async function webClient(id: string): Promise<{ readonly socket: WebSocket; readonly received: string[] }> {
  const http = formatAddress(cluster.node(id).http);
  const socket = new WebSocket(`ws://${http}/pipe`, { origin: `http://${http}` });
  const received: string[] = [];
  socket.on('message', (data: Buffer) => received.push(data.toString('utf8')));
  await once(socket, 'open');
  await until('the greeting has arrived', () => received.length > 0);
  received.length = 0;
  return { socket, received };
}

describe('a leader whose network is turned off', () => {
  it.each(IS_DEEP ? (['plain', 'encrypted'] as const) : (['encrypted'] as const))(
    'is replaced, and answers no client until the network is back (%s peers)',
    async (peers) => {
      cluster = await RealCluster.prepare();
      if (peers === 'encrypted') {
        const result = await conclave.attempt(cluster, 'secret', 'new');
        expect([result.code, result.stderr]).toEqual([0, '']);
      }
      cluster.startAll();
      await cluster.untilReady();
      const oldLeader = await cluster.leader();
      const term = (await cluster.status(oldLeader))?.term ?? 0;
      const tcpClient = await cluster.connect(oldLeader);
      const web = await webClient(oldLeader);

      cluster.process(oldLeader).send({ kind: 'network', state: 'off' });
      const newLeader = await until('another node leads', async () => {
        const statuses = await Promise.all(cluster.others(oldLeader).map((id) => cluster.status(id)));
        return statuses.find((status) => status?.role === 'leader' && status.term > term)?.node;
      });
      await until(
        `${oldLeader} has noticed that it is alone`,
        async () => (await cluster.status(oldLeader))?.leader === null,
      );

      const answers: string[] = [];
      const replied = tcpClient.ask('2').then((answer) => answers.push(answer));
      web.socket.send('2\n');
      // A round trip to the new leader gives the old one enough time to reply, if it could.
      await (await cluster.connect(newLeader)).ask('1|ann');
      expect([...answers, ...web.received]).toEqual([]);
      // New connections get no reply either, even over WebSocket.
      const late = new WebSocket(`ws://${formatAddress(cluster.node(oldLeader).http)}/pipe`);
      let lateReceived = '';
      late.on('message', (data: Buffer) => {
        lateReceived += data.toString('utf8');
      });
      late.on('error', () => undefined);

      cluster.process(oldLeader).send({ kind: 'network', state: 'on' });
      await replied;
      await until(
        `${oldLeader} follows ${newLeader}`,
        async () => (await cluster.status(oldLeader))?.leader === newLeader,
      );
      await until('both WebSockets have received data', () => web.received.length > 0 && lateReceived !== '');
      late.close();
      web.socket.close();
    },
  );
});
