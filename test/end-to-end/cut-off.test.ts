import { once } from 'node:events';
import { afterEach, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { formatAddress } from '../../src/config/address.ts';
import { Command } from '../support/command.ts';
import { IS_DEEP } from '../support/random-runs.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

let cluster: RealCluster;

afterEach(() => cluster.remove());

/** What a browser hears of a node. */
async function webClient(id: string): Promise<{ readonly socket: WebSocket; readonly heard: string[] }> {
  const http = formatAddress(cluster.node(id).http);
  const socket = new WebSocket(`ws://${http}/pipe`, { origin: `http://${http}` });
  const heard: string[] = [];
  socket.on('message', (data: Buffer) => heard.push(data.toString('utf8')));
  await once(socket, 'open');
  await until('the greeting is there', () => heard.length > 0);
  heard.length = 0;
  return { socket, heard };
}

describe('a leader that is cut off', () => {
  it.each(IS_DEEP ? (['plain', 'encrypted'] as const) : (['encrypted'] as const))(
    'hears neither nodes nor clients and reaches none, until it is connected again: %s peers',
    async (peers) => {
      cluster = await RealCluster.prepare();
      if (peers === 'encrypted') {
        const made = await Command.run(['secret', 'new', '--config', cluster.config.file], cluster.folder);
        expect([made.code, made.stderr]).toEqual([0, '']);
      }
      cluster.startAll();
      await cluster.untilReady();
      const old = await cluster.leader();
      const term = (await cluster.status(old))?.term ?? 0;
      const pipe = await cluster.connect(old);
      const web = await webClient(old);

      cluster.process(old).send({ kind: 'network', state: 'off' });
      const next = await until('another node leads', async () => {
        const statuses = await Promise.all(cluster.others(old).map((id) => cluster.status(id)));
        return statuses.find((status) => status?.role === 'leader' && status.term > term)?.node;
      });
      await until(
        `${old} has noticed that it is alone`,
        async () => (await cluster.status(old))?.leader === null,
      );
      const answers: string[] = [];
      const asked = pipe.ask('2').then((answer) => answers.push(answer));
      web.socket.send('2\n');
      // Time enough for an answer: the new leader gives one.
      await (await cluster.connect(next)).ask('1|ann');
      expect([...answers, ...web.heard]).toEqual([]);
      // Whoever comes now is not heard either, not even through a browser.
      const late = new WebSocket(`ws://${formatAddress(cluster.node(old).http)}/pipe`);
      let lateHeard = '';
      late.on('message', (data: Buffer) => {
        lateHeard += data.toString('utf8');
      });
      late.on('error', () => undefined);

      cluster.process(old).send({ kind: 'network', state: 'on' });
      await asked;
      await until(`${old} follows ${next}`, async () => (await cluster.status(old))?.leader === next);
      await until('the browsers are heard again', () => web.heard.length > 0 && lateHeard !== '');
      late.close();
      web.socket.close();
    },
  );
});
