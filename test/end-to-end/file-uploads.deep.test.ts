/*
 * Uploads files to a real cluster. Sending a file takes three steps: `upload|BYTES` returns an upload ticket,
 * an HTTP POST with that ticket stores the bytes, and `file|ROOM|ID|CAPTION` posts the message. `delete|ID`
 * deletes a message. The tests share one cluster, and run in order.
 */

import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createClient } from '../../src/client/index.ts';
import { newSecret } from '../../src/secrets/cluster-keys.ts';
import { conclave } from '../support/conclave.ts';
import { newFileSigner, type FileSigner } from '../support/file-signer.ts';
import type { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

/** The smallest PNG: one pixel. */
const PIXEL = Buffer.from(
  'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==',
  'base64',
);

/** In bytes per second. */
const MEGABIT_PER_SECOND = 125_000;

interface Uploaded {
  readonly id: string;
  readonly path: string;
}

describe('uploaded files', () => {
  let cluster: RealCluster;
  let sign: FileSigner;

  const site = (node: string): string => {
    const { host, port } = cluster.node(node).http;
    return `http://${host}:${port}`;
  };
  const login = async (node: string): Promise<LineClient> => {
    const client = await cluster.connect(node);
    // Retries, because the password check may time out on a busy machine.
    await until('ann is logged in', async () =>
      (await client.ask('0|ann123|secret words')).endsWith('is now logged in'),
    );
    return client;
  };
  /** Gets an upload ticket through `client`, and posts the bytes to the node. A stream needs its `length`. */
  const upload = async (
    client: LineClient,
    node: string,
    name: string,
    body: Buffer<ArrayBuffer> | ReadableStream,
    length = 'length' in body ? body.length : 0,
  ): Promise<Response> => {
    const reply = await until('the node issues an upload ticket', async () => {
      const line = await client.ask(`upload|${length}`);
      return line.includes('ticket=') ? line : undefined;
    });
    const uploadTicket = /ticket=([\w.-]+)/.exec(reply)?.[1] ?? '';
    return fetch(`${site(node)}/files?name=${encodeURIComponent(name)}&ticket=${uploadTicket}`, {
      method: 'POST',
      body,
      // `fetch` requires this for a streamed body.
      ...({ duplex: 'half' } as object),
    });
  };
  /** Returns the file's bytes, or undefined if the node does not serve it. */
  const download = async (node: string, path: string): Promise<Buffer | undefined> => {
    const response = await fetch(site(node) + sign(path));
    return response.ok ? Buffer.from(await response.arrayBuffer()) : undefined;
  };

  beforeAll(async () => {
    cluster = await RealCluster.launch({ secret: newSecret() });
    const ann = await cluster.connect('n1');
    await until('the account exists', async () =>
      /^Success|already exists/.test(await ann.ask('1|ann|secret words')),
    );
    await until('ann is logged in', async () =>
      (await ann.ask('0|ann123|secret words')).endsWith('is now logged in'),
    );
    await until('the room exists', async () =>
      /you created|already a room/.test(await ann.ask('create|#hall')),
    );
    sign = await newFileSigner(await cluster.connect('n1'), 'ann123|secret words');
  });
  afterAll(() => cluster.remove());

  it('are served by every node, and deleted with their message', async () => {
    const ann = await login('n1');
    const name = 'صورة 🐱.png';
    const response = await upload(ann, 'n1', name, PIXEL);
    const file = (await response.json()) as Uploaded;
    expect(file).toMatchObject({ name, type: 'image/png', bytes: PIXEL.length, width: 1, height: 1 });
    // A file is not served until a message refers to it.
    expect(await download('n1', file.path)).toBeUndefined();

    expect(await ann.ask(`file|#hall|${file.id}|look`)).toBe('[sent to #hall]');
    for (const node of cluster.ids)
      expect(await until(`${node} serves the file`, () => download(node, file.path))).toEqual(PIXEL);
    const historyLine = (await ann.askAll('history|#hall')).find((line) => line.includes('look')) ?? '';
    expect(historyLine).toContain(`look ${name} (${PIXEL.length} bytes) ${site('n1')}${file.path}`);
    expect(await ann.ask(`file|#hall|${file.id}|again`)).toContain('was sent already');

    // A line of the history starts with the message's ID.
    await ann.ask(`delete|${/^\[(\d+)/.exec(historyLine)?.[1]}`);
    for (const node of cluster.ids) {
      await until(
        `${node} no longer serves the file`,
        async () => (await download(node, file.path)) === undefined,
      );
      await until(`${node} has deleted the file`, async () =>
        readdirSync(join(cluster.dataDir(node), 'files')).every((fileName) => !fileName.startsWith(file.id)),
      );
    }
  });

  it('cannot be uploaded again with the same upload ticket after deletion', async () => {
    const ann = await login('n1');
    const uploadTicket = /ticket=([\w.-]+)/.exec(await ann.ask('upload|7'))?.[1] ?? '';
    const post = (node: string, body: string): Promise<Response> =>
      fetch(`${site(node)}/files?name=invoice.txt&ticket=${uploadTicket}`, { method: 'POST', body });
    const file = (await (await post('n1', 'invoice')).json()) as Uploaded;
    await ann.ask(`file|#hall|${file.id}|`);
    for (const node of cluster.ids) await until(`${node} serves the file`, () => download(node, file.path));

    // A line of the history starts with the message's ID.
    const historyLine = (await ann.askAll('history|#hall')).find((line) => line.includes(file.id)) ?? '';
    await ann.ask(`delete|${/^\[(\d+)/.exec(historyLine)?.[1]}`);

    for (const node of cluster.ids) {
      await until(
        `${node} no longer serves the file`,
        async () => (await download(node, file.path)) === undefined,
      );
      expect(await (await post(node, 'forgery')).json()).toMatchObject({ code: 'sent-already' });
    }
    expect(await ann.ask(`file|#hall|${file.id}|`)).toContain('uploaded no file');
  });

  it('do not hang a node if a malformed image makes the size parser loop forever', async () => {
    const ann = await login('n1');
    // An ICNS icon whose first entry has the length 0.
    const icon = Buffer.from('69636e730000001049434e2300000000', 'hex');
    const file = await (await upload(ann, 'n1', 'a.icns', icon)).json();
    expect(file).toMatchObject({ type: 'image/icns', width: null });
    // The node still reads the size of the next picture.
    expect(await (await upload(ann, 'n1', 'a.png', PIXEL)).json()).toMatchObject({ width: 1 });
  });

  it('can be sent and read with the client library', async () => {
    const nodes = cluster.clientNodes('n2');
    const ann = createClient({ nodes, as: 'device', ownMessages: true });
    await ann.login('ann', 'secret words');
    const path = join(cluster.folder, 'notes.txt');
    writeFileSync(path, 'first\nsecond');
    const { id } = await ann.sendFile('#hall', path, { caption: 'as promised' });

    for await (const line of ann.messages()) {
      if (line.id !== id) continue;
      expect(line.file).toMatchObject({
        name: 'notes.txt',
        bytes: 12,
        caption: 'as promised',
        isGone: false,
      });
      expect(Buffer.from(await ann.readFile(line.file!)).toString()).toBe('first\nsecond');
      break;
    }

    await expect(ann.sendFile('#hall', join(cluster.folder, 'none'))).rejects.toThrow('cannot be read');
    await ann.close();
  });

  it('are included in backups and restored from them', async () => {
    const ann = await login('n1');
    const bytes = randomBytes(100_000);
    const { id } = (await (await upload(ann, 'n1', 'kept.bin', bytes)).json()) as Uploaded;
    await ann.ask(`file|#hall|${id}|`);

    // The second file is notes.txt from the previous test.
    const saved = await conclave.attempt(cluster, 'backup', 'a.backup');
    expect(saved).toMatchObject({ code: 0, stderr: '' });
    expect(saved.stdout).toMatch(/^Saved 2 files to \.\/a\.backup\.files/m);

    const restored = await conclave.exits(0, cluster, 'restore', 'a.backup', '--data', 'restored');
    expect(restored.stdout).toContain('It includes 2 files.');
    const file = readFileSync(join(cluster.folder, 'restored/n1/files', id));
    expect(file.equals(bytes)).toBe(true);
  });

  it('can arrive at 1 Mbit/s, which exceeds the timeout of other requests', async () => {
    const ann = await login('n2');
    const bytes = randomBytes(2_000_000);
    const slowBody = new ReadableStream({
      // A tenth of a megabit arrives every 100 ms, so the upload takes 16 seconds.
      async pull(controller) {
        const start = sent;
        sent += MEGABIT_PER_SECOND / 10;
        await sleep(100);
        controller.enqueue(bytes.subarray(start, sent));
        if (sent >= bytes.length) controller.close();
      },
    });
    let sent = 0;
    const response = await upload(ann, 'n2', 'slow.bin', slowBody, bytes.length);
    expect(await response.json()).toMatchObject({ bytes: bytes.length });
  });

  it('survive the death of the receiving node right after the upload is confirmed', async () => {
    const ann = await login('n3');
    const bytes = randomBytes(3_000_000);
    const file = (await (await upload(ann, 'n3', 'film.bin', bytes)).json()) as Uploaded;
    await cluster.kill('n3');

    const elsewhere = await login('n1');
    // Retries, because the killed node may have been the leader.
    const reply = await until('there is a leader', async () => {
      const response = await elsewhere.ask(`file|#hall|${file.id}|`);
      return response.includes('nothing was done') ? undefined : response;
    });
    expect(reply).toBe('[sent to #hall]');
    for (const node of ['n1', 'n2'])
      expect((await until(`${node} serves the file`, () => download(node, file.path)))?.equals(bytes)).toBe(
        true,
      );
  });
});
