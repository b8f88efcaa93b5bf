import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { joinCluster } from '../../../src/cli/node/join-cluster.ts';
import { joinedFilePath, loadJoined } from '../../../src/config/load-config.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { statusWith } from '../../transport/http/statuses.ts';
import { memberOf } from '../admin/some-members.ts';

let member: Server;
let at: string;
let asked: string[];
let dataDir: string;
let status: Parameters<typeof statusWith>[0];

/** n1, which follows n2 and lets nobody change anything from elsewhere. */
beforeEach(async () => {
  asked = [];
  status = { leader: 'n2', members: [memberOf(1), memberOf(2)] };
  dataDir = mkdtempSync(join(tmpdir(), 'conclave-join-'));
  member = createServer((request, reply) => {
    asked.push(`${request.method} ${request.url}`);
    const answers: Record<string, object> = {
      '/status': statusWith(status),
      '/settings': {},
    };
    const answer = answers[request.url ?? ''];
    reply.statusCode = answer === undefined ? 403 : 200;
    reply.end(JSON.stringify(answer ?? { code: 'not-allowed', message: 'only from there' }));
  });
  await new Promise<void>((resolve) => member.listen(0, '127.0.0.1', resolve));
  at = `127.0.0.1:${(member.address() as { port: number }).port}`;
});

afterEach(() => {
  member.closeAllConnections();
  member.close();
  rmSync(dataDir, { recursive: true });
});

describe('a node that joins', () => {
  it('is not taken in if it could not be started here', async () => {
    const mayStart = (): Promise<void> => Promise.reject(new Error('the port is in use'));
    const local = {
      dataDir: '/nowhere',
      configured: undefined,
      reads: { lowest: 1, highest: 1 },
      checkCanStart: mayStart,
    };
    await expect(joinCluster(nodeId('n4'), { join: at }, local)).rejects.toThrow('the port is in use');
    expect(asked).toEqual(['GET /status', 'GET /settings']);
  });

  it('is not taken in by a cluster whose chat it could not hold, and is told what to do', async () => {
    const mayStart = (): Promise<void> => Promise.resolve();
    const reads = { lowest: 1, highest: 5 };
    const local = {
      dataDir,
      configured: undefined,
      reads,
      checkCanStart: mayStart,
      heapBytes: 1_000 * 2 ** 20,
    };
    const room = { usedBytes: 0, limitBytes: 900 * 2 ** 20 };
    const addresses = { peer: '192.0.2.14:7001', client: '192.0.2.14:6666', http: '192.0.2.14:8001' };
    const join = () => joinCluster(nodeId('n4'), { join: at, ...addresses }, local);
    status = { ...status, room, versions: { writes: 5, behaviour: 5, highestReadable: 5 } };
    await expect(join()).rejects.toThrow(
      'n4 has too little memory to join: the chat may use 900 MB, but this process can hold only 450 MB. ' +
        'Give the process more memory, for example with NODE_OPTIONS=--max-old-space-size=2000, or lower the limit first: npx --no conclave limits memoryMB=450',
    );
    // Nobody can lower the limit of an earlier cluster.
    status = { ...status, versions: { writes: 4, behaviour: 4, highestReadable: 4 } };
    await expect(join()).resolves.toBeDefined();
  });

  it.each([
    [{}, 'add n4'],
    [{ replace: 'n1' }, 'replace n1 n4'],
  ])(
    'says what to type on the leader’s machine, so that it reaches this cluster from any folder',
    async (options, verb) => {
      const addresses = { peer: '192.0.2.14:7001', client: '192.0.2.14:6666', http: '192.0.2.14:8001' };
      const mayStart = (): Promise<void> => Promise.resolve();
      const local = {
        dataDir,
        configured: undefined,
        reads: { lowest: 1, highest: 1 },
        checkCanStart: mayStart,
      };
      const { sentences } = await joinCluster(nodeId('n4'), { join: at, ...addresses, ...options }, local);
      expect(sentences[0]).toBe(
        `Nodes can be added only from the leader's machine (n2). Run this there, in the node's folder: npx --no conclave members ${verb} --peer 192.0.2.14:7001 --client 192.0.2.14:6666 --http 192.0.2.14:8001 --ask 127.0.0.1:8002`,
      );
    },
  );

  it('has the TLS ports that its configuration gives it, wherever it is told to listen otherwise', async () => {
    const at7 = (port: number) => ({ host: '192.0.2.14', port });
    const own = { id: nodeId('n4'), peer: at7(7001), client: at7(6666), http: at7(8001) };
    const configured = {
      ...own,
      clientTls: at7(6697),
      https: at7(8443),
      publicUrl: 'https://chat.example.com',
    };
    const mayStart = (): Promise<void> => Promise.resolve();
    const local = { dataDir, configured, reads: { lowest: 1, highest: 1 }, checkCanStart: mayStart };
    for (const options of [{}, { client: '192.0.2.14:6667' }]) {
      const { config } = await joinCluster(nodeId('n4'), { join: at, ...options }, local);
      expect(config.nodes.at(-1)).toMatchObject({ clientTls: at7(6697), https: at7(8443) });
      expect(config.nodes.at(-1)?.publicUrl).toBe(configured.publicUrl);
    }
  });

  it('takes an unreadable file of an earlier time for none, says so, and writes it anew', async () => {
    const file = joinedFilePath(dataDir, nodeId('n4'));
    mkdirSync(join(dataDir, 'n4'));
    writeFileSync(file, '');
    expect(() => loadJoined(dataDir, nodeId('n4'))).toThrow('start this node with --join ADDRESS again');
    const addresses = { peer: '192.0.2.14:7001', client: '192.0.2.14:6666', http: '192.0.2.14:8001' };
    const mayStart = (): Promise<void> => Promise.resolve();
    const local = {
      dataDir,
      configured: undefined,
      reads: { lowest: 1, highest: 1 },
      checkCanStart: mayStart,
    };
    const { sentences, config } = await joinCluster(nodeId('n4'), { join: at, ...addresses }, local);
    expect(sentences[0]).toBe(`${file} was unreadable and has been rewritten.`);
    expect(loadJoined(dataDir, nodeId('n4'))).toEqual(config);
  });
});
