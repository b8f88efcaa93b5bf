/*
 * Fetches recordings from stand-ins for nodes, which answer `/status` too late or not at all.
 *
 * `fetchRecordings` learns the members from a node's `/status`, and then gets each one's `/recording`. The
 * option `--ask` names the node to start with. `missing` has a sentence for each problem.
 */

import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { fetchRecordings } from '../../../src/cli/replay/recordings.ts';
import { nodeOf } from '../../../src/raft/driver/node-core.ts';
import { startMemoryCluster } from '../../raft/driver/support/memory-cluster.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

let folder: string;
let servers: Server[];

beforeEach(() => {
  folder = temporaryFolder();
  servers = [];
});

afterEach(() => {
  for (const server of servers) server.close().closeAllConnections();
});

/** Starts an HTTP server, and returns its address. */
async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  servers.push(server);
  await once(server, 'listening');
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Writes a configuration in which n1 has this HTTP address. Its other addresses are never used. */
function configFor(http: string): string {
  const file = join(folder, 'cluster.config.json');
  writeFileSync(
    file,
    JSON.stringify({ nodes: [{ id: 'n1', peer: '127.0.0.1:1', client: '127.0.0.1:2', http }] }),
  );
  return file;
}

/** Real recordings of n1 and n2. */
const recordings = startMemoryCluster(2).nodes.map(({ node }) => node.recording);

/** A node that serves one of `recordings`, and never answers another request. */
function onlyRecording(index: number): RequestListener {
  return ({ url }, response) => {
    if (url === '/recording') response.end(recordings[index]);
  };
}

const neverAnswers: RequestListener = () => undefined;

/** The nodes whose recordings were fetched, and the problems. */
async function fetched(http: string, ask?: string) {
  const result = await fetchRecordings({ config: configFor(http), ...(ask === undefined ? {} : { ask }) });
  return { nodes: result.recordings.map(({ server }) => nodeOf(server)), missing: result.missing };
}

describe('fetchRecordings', () => {
  it('uses the configured address of a node that does not answer /status in time', async () => {
    expect(await fetched(await serve(onlyRecording(0)))).toEqual({
      nodes: ['n1'],
      missing: ['No node listed the members in time, so others may be missing.'],
    });
  });

  it('finds the other members once the slow node of --ask answers', async () => {
    const n2 = await serve(onlyRecording(1));

    // n1 answers nothing until it is asked for its recording.
    let isAwake = false;
    const n1: string = await serve(({ url }, response) => {
      const members = [
        { id: 'n1', http: n1 },
        { id: 'n2', http: n2 },
      ];
      isAwake ||= url === '/recording';
      if (isAwake) response.end(url === '/status' ? JSON.stringify({ node: 'n1', members }) : recordings[0]);
    });

    expect(await fetched(n1, n1)).toEqual({ nodes: ['n1', 'n2'], missing: [] });
  });

  it('reports a node as down if its port is closed', async () => {
    const http = await serve(neverAnswers);
    await once(servers[0]!.close(), 'close');

    expect((await fetched(http)).missing).toEqual(['No recording of n1: it is down.']);
  });

  it('does not report a paused node as down', async () => {
    expect((await fetched(await serve(neverAnswers))).missing).toEqual([
      'No recording of n1: it did not answer in time, and may be slow, paused or cut off.',
    ]);
  });
});
