/* The node of a library client dies when a transfer has its URL, so that no command is waiting there. */

import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { createClient } from '../../src/client/index.ts';
import { DEATHS, restart, takeDown } from '../support/deaths.ts';
import { RealCluster } from '../support/real-cluster.ts';

it.each(DEATHS.flatMap((death) => [true, false].map((beats) => ({ death, beats }))))(
  'sendFile posts once, and readFile returns every byte, if the node is $death (beats: $beats)',
  async ({ death, beats }) => {
    const cluster = await RealCluster.launch();
    onTestFinished(() => cluster.remove());
    const client = createClient({ nodes: cluster.clientNodes('n1'), as: 'device', beats });
    onTestFinished(async () => void (await client.close(0)));
    await client.createAccount('ann');
    await client.createRoom('#hall');
    const [path, bytes] = [join(cluster.folder, 'film.bin'), randomBytes(20_000_000)];
    writeFileSync(path, bytes);

    const realFetch = fetch;
    const spy = vi.spyOn(globalThis, 'fetch');
    onTestFinished(() => spy.mockRestore());
    let dead = '';
    const takeDownNodeOf = (url: unknown): Promise<void> => {
      dead = cluster.ids.find((id) => cluster.node(id).http.port === Number((url as URL).port))!;
      return takeDown(cluster, dead, death);
    };

    spy.mockImplementationOnce((url, init) => takeDownNodeOf(url).then(() => realFetch(url, init)));
    await client.sendFile('#hall', path);
    const files = (await client.history('#hall')).flatMap(({ file }) => file ?? []);
    expect(files).toHaveLength(1);
    await restart(cluster, dead);

    // This time, the response has begun.
    spy.mockImplementationOnce((url, init) =>
      realFetch(url, init).then((response) => takeDownNodeOf(url).then(() => response)),
    );
    expect(bytes.equals(await client.readFile(files[0]!))).toBe(true);
  },
);
