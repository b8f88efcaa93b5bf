/*
 * The CLI must not trust a server, or send it commands, unless the server proves that it has the cluster's
 * secret.
 */

import { writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { writeSecretFile } from '../../src/secrets/secret-file.ts';
import { newSecret } from '../../src/secrets/cluster-keys.ts';
import { statusWith } from '../transport/http/stub-status.ts';
import { Command } from '../support/command.ts';
import { conclave } from '../support/conclave.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

/** An HTTP server at a node's address. It reports a healthy cluster, but does not have the secret. */
let impostor: Server;
let impostorAddress: string;
const folder = temporaryFolder();
const receivedRequests: string[] = [];

const KEY_REJECTED = "rejected this command's key";

beforeAll(async () => {
  impostor = createServer((request, reply) => {
    receivedRequests.push(`${request.method} ${request.url}`);
    const member = {
      id: 'n1',
      role: 'voter',
      folderId: 'ab',
      peer: '127.0.0.1:7001',
      client: impostorAddress,
      http: impostorAddress,
      promote: false,
      replaces: null,
    } as const;
    const status = statusWith({ node: 'n1', role: 'leader', leader: 'n1', members: [member] });
    reply.end(JSON.stringify(request.url === '/status' ? status : { historyDays: 365 }));
  });
  await new Promise<void>((resolve) => impostor.listen(0, '127.0.0.1', resolve));
  impostorAddress = `127.0.0.1:${(impostor.address() as { port: number }).port}`;
  writeSecretFile(join(folder, 'cluster.secret.json'), {
    secrets: [newSecret(), newSecret()],
    plainPeers: 'refused',
    operators: [],
  });
  configure({ secretFile: './cluster.secret.json' });
});

afterAll(() => {
  impostor?.closeAllConnections();
  impostor?.close();
});

afterEach(() => {
  receivedRequests.length = 0;
});

/** Writes a configuration whose only node has the impostor's HTTP address. */
function configure(extraSettings: object, file = 'cluster.config.json'): void {
  const nodes = [{ id: 'n1', peer: '127.0.0.1:7001', client: '127.0.0.1:6666', http: impostorAddress }];
  writeFileSync(join(folder, file), JSON.stringify({ nodes, ...extraSettings }));
}

describe("a server that poses as a node without the cluster's secret", () => {
  it.each([
    'limits',
    'snapshot',
    'transfer',
    'users list',
    'backup chat.backup',
    'secret finish',
    'bench --seconds 1',
    'recover',
    'node n4 --join THERE',
  ])('gets no request from conclave %s, and is not trusted', async (commandLine) => {
    const { code, stdout, stderr } = await conclave.attempt(
      { folder },
      ...commandLine.replace('THERE', impostorAddress).split(' '),
    );
    expect(code).not.toBe(0);
    // The command does not repeat what the impostor would claim.
    expect(`${stdout}${stderr}`).not.toMatch(/leader n1|historyDays=365/);
    expect(receivedRequests).toEqual([]);
  });

  it('is reported by status and doctor as rejecting the key', async () => {
    expect(await conclave.report({ folder }, 'status')).toMatch(
      new RegExp(`^n1 +unknown .* ${impostorAddress} ${KEY_REJECTED}`, 'm'),
    );
    const stdout = await conclave.report({ folder }, 'doctor');
    expect(stdout).toContain(`n1: ${impostorAddress} ${KEY_REJECTED}`);
    // The node is not down, so doctor must not suggest starting it.
    expect(stdout).not.toContain('Start it');
    expect(receivedRequests).toEqual([]);
  });
});

describe('conclave status without a key', () => {
  it('warns of unauthenticated responses with --ask, or if the secret file is missing', async () => {
    configure({ secretFile: './nowhere.json' }, 'without.json');
    for (const args of [
      ['--ask', impostorAddress],
      ['--config', 'without.json'],
    ]) {
      const { stdout, stderr } = await conclave.exits(0, { folder }, 'status', ...args);
      expect(stdout).toContain('leader n1');
      expect(stderr).toMatch(/^warning: the responses are not authenticated.*\n$/);
    }
  });

  it("does not warn if the cluster has no secret, even with another cluster's key", async () => {
    configure({}, 'plain.json');
    await conclave({ folder }, 'keys', 'add', 'anna');
    for (const variables of [{}, { CONCLAVE_KEY: 'anna.key.json' }]) {
      const { code, stderr } = await Command.run(['status', '--config', 'plain.json'], folder, '', variables);
      expect([code, stderr]).toEqual([0, '']);
    }
  });
});
