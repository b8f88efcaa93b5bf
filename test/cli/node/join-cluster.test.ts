/*
 * `joinCluster` implements `conclave node ID --join ADDRESS`. Its last argument describes the joining
 * machine: `reads` is the range of data formats that it supports, and `configured` its entry in a
 * configuration file, if any. The result's `sentences` are printed for the operator. In a status, `room` is
 * the chat's memory use and limit.
 */

import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { joinCluster } from '../../../src/cli/node/join-cluster.ts';
import { joinedFilePath, loadJoined } from '../../../src/config/load-config.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { statusWith } from '../../transport/http/stub-status.ts';
import { memberOf } from '../admin/member-fixtures.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

let member: Server;
let memberAddress: string;
let requests: string[];
let dataDir: string;
let status: Parameters<typeof statusWith>[0];

/** Starts a fake member, n1, that follows n2. It serves its status and settings, and refuses all changes. */
beforeEach(async () => {
  requests = [];
  status = { leader: 'n2', members: [memberOf(1), memberOf(2)] };
  dataDir = temporaryFolder();
  member = createServer((request, reply) => {
    requests.push(`${request.method} ${request.url}`);
    const answers: Record<string, object> = {
      '/status': statusWith(status),
      '/settings': {},
    };
    const answer = answers[request.url ?? ''];
    reply.statusCode = answer === undefined ? 403 : 200;
    reply.end(JSON.stringify(answer ?? { code: 'not-allowed', message: 'only from there' }));
  });
  await new Promise<void>((resolve) => member.listen(0, '127.0.0.1', resolve));
  memberAddress = `127.0.0.1:${(member.address() as { port: number }).port}`;
});

afterEach(() => {
  member.closeAllConnections();
  member.close();
});

describe('joinCluster', () => {
  const startable = () => ({
    dataDir,
    configured: undefined,
    reads: { lowest: 1, highest: 12 },
    checkCanStart: () => Promise.resolve(),
  });

  it('refuses an eighth node, but not a replacement in a cluster of seven', async () => {
    status = { ...status, members: [1, 2, 3, 4, 5, 6, 7].map(memberOf) };
    await expect(joinCluster(nodeId('n8'), { join: memberAddress }, startable())).rejects.toThrow(
      'at most 7 nodes',
    );
    expect(requests).toEqual(['GET /status']);

    await joinCluster(nodeId('n8'), { join: memberAddress, replace: 'n7' }, startable());
    expect(requests).toContain('POST /members/n7/replace');
  });

  it('does not request membership if the node could not start on this machine', async () => {
    const checkCanStart = (): Promise<void> => Promise.reject(new Error('the port is in use'));
    const thisMachine = {
      dataDir: '/nowhere',
      configured: undefined,
      reads: { lowest: 1, highest: 12 },
      checkCanStart,
    };
    await expect(joinCluster(nodeId('n4'), { join: memberAddress }, thisMachine)).rejects.toThrow(
      'the port is in use',
    );
    expect(requests).toEqual(['GET /status', 'GET /settings']);
  });

  it("refuses to join if the cluster's memory limit exceeds the heap, and suggests fixes", async () => {
    const checkCanStart = (): Promise<void> => Promise.resolve();
    const reads = { lowest: 1, highest: 12 };
    const thisMachine = {
      dataDir,
      configured: undefined,
      reads,
      checkCanStart,
      heapBytes: 1_000 * 2 ** 20,
    };
    const room = { usedBytes: 0, limitBytes: 900 * 2 ** 20 };
    const addresses = { peer: '192.0.2.14:7001', client: '192.0.2.14:6666', http: '192.0.2.14:8001' };
    const join = () => joinCluster(nodeId('n4'), { join: memberAddress, ...addresses }, thisMachine);

    status = { ...status, room };
    // The chat may use 45 % of the heap of 1,000 MB. The advice aims for 35 %, and 900 / 0.35 is 2,572.
    await expect(join()).rejects.toThrow(
      'n4 has too little memory to join: the chat may use 900 MB, but this process can hold only 450 MB. ' +
        'Give the process more memory, for example with NODE_OPTIONS=--max-old-space-size=2572, or lower the limit first: npx --no conclave limits memoryMB=450',
    );
  });

  it('refuses to join through a member that is too old', async () => {
    status = { ...status, version: '1.1.0', versions: { writes: 11, behaviour: 11, highestReadable: 11 } };
    await expect(joinCluster(nodeId('n4'), { join: memberAddress }, startable())).rejects.toThrow(
      'n1 runs Conclave 1.1.0, which is too old',
    );
  });

  it.each([
    [{}, 'add n4'],
    [{ replace: 'n1' }, 'replace n1 n4'],
  ])('prints the command to run on the leader’s machine, including --ask', async (options, verb) => {
    const addresses = { peer: '192.0.2.14:7001', client: '192.0.2.14:6666', http: '192.0.2.14:8001' };
    const checkCanStart = (): Promise<void> => Promise.resolve();
    const thisMachine = {
      dataDir,
      configured: undefined,
      reads: { lowest: 1, highest: 12 },
      checkCanStart,
    };
    const { sentences } = await joinCluster(
      nodeId('n4'),
      { join: memberAddress, ...addresses, ...options },
      thisMachine,
    );
    // The HTTP port of the leader, n2, is 8002.
    expect(sentences[0]).toBe(
      `Only an operator can add a node. Run this on the leader's machine (n2), in the node's folder or with its --data: npx --no conclave members ${verb} --peer 192.0.2.14:7001 --client 192.0.2.14:6666 --http 192.0.2.14:8001 --ask 127.0.0.1:8002`,
    );
  });

  it('keeps the configured TLS ports and public URL, even if --client overrides an address', async () => {
    const address = (port: number) => ({ host: '192.0.2.14', port });
    const own = { id: nodeId('n4'), peer: address(7001), client: address(6666), http: address(8001) };
    const configured = {
      ...own,
      clientTls: address(6697),
      https: address(8443),
      publicUrl: 'https://chat.example.com',
    };
    const checkCanStart = (): Promise<void> => Promise.resolve();
    const thisMachine = { dataDir, configured, reads: { lowest: 1, highest: 12 }, checkCanStart };
    for (const options of [{}, { client: '192.0.2.14:6667' }]) {
      const { config } = await joinCluster(nodeId('n4'), { join: memberAddress, ...options }, thisMachine);
      expect(config.nodes.at(-1)).toMatchObject({ clientTls: address(6697), https: address(8443) });
      expect(config.nodes.at(-1)?.publicUrl).toBe(configured.publicUrl);
    }
  });

  it('rewrites an unreadable file from an earlier join, and reports it', async () => {
    const file = joinedFilePath(dataDir, nodeId('n4'));
    mkdirSync(join(dataDir, 'n4'));
    writeFileSync(file, '');
    expect(() => loadJoined(dataDir, nodeId('n4'))).toThrow('start this node with --join ADDRESS again');

    const addresses = { peer: '192.0.2.14:7001', client: '192.0.2.14:6666', http: '192.0.2.14:8001' };
    const checkCanStart = (): Promise<void> => Promise.resolve();
    const thisMachine = {
      dataDir,
      configured: undefined,
      reads: { lowest: 1, highest: 12 },
      checkCanStart,
    };
    const { sentences, config } = await joinCluster(
      nodeId('n4'),
      { join: memberAddress, ...addresses },
      thisMachine,
    );
    expect(sentences[0]).toBe(`${file} was unreadable and has been rewritten.`);
    expect(loadJoined(dataDir, nodeId('n4'))).toEqual(config);
  });
});
