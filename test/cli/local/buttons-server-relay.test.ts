/* The buttons server relays the event streams of the nodes to the cluster page, which may read slowly. */

import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Duplex } from 'node:stream';
import { expect, it, onTestFinished } from 'vitest';
import { buildButtonsApp } from '../../../src/cli/local/buttons-server.ts';
import { LinkTokens } from '../../../src/cli/local/node-controls.ts';
import { until } from '../../support/until.ts';

it('resumes the event stream after a slow reader has received a long event that is not ASCII', async () => {
  const node = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void node.close());
  await once(node, 'listening');

  const unused = (): Promise<never> => Promise.reject(new Error('unused'));
  const app = buildButtonsApp({
    controls: { nodes: [], onChange: () => () => undefined, act: unused },
    tokens: new LinkTokens(() => 'unused'),
    streams: () => [{ id: 'n1', http: `127.0.0.1:${(node.address() as AddressInfo).port}` }],
    replay: unused,
    findSite: unused,
    onLinkUsed: () => undefined,
  });
  onTestFinished(() => app.close());
  await app.ready();

  // The page's connection acts like a full socket: it takes strings, and finishes no write at once.
  let received = '';
  const page = new Duplex({
    decodeStrings: false,
    read: () => undefined,
    write: (chunk: Buffer | string, _encoding, done) => {
      received += chunk.toString();
      setImmediate(done);
    },
  });
  onTestFinished(() => void page.destroy());
  app.server.emit('connection', page);
  page.push('GET /events HTTP/1.1\r\nHost: localhost\r\n\r\n');
  const [, events] = (await once(node, 'request')) as [unknown, ServerResponse];

  // The text exceeds Node's high-water mark of 64 KiB in bytes (90,000), but not in characters.
  const text = '語'.repeat(30_000);
  events.write(`data: "${text}"\n\n`);
  await until('the long event arrives', () => received.includes(text));

  events.write('data: "next"\n\n');
  await until('the next event arrives', () => received.includes('"next"'));
  expect(received.match(/^data: ".*/gm)).toEqual([`data: "${text}"`, 'data: "next"']);
});
