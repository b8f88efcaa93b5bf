import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { writeSecretFile } from '../../src/secrets/secret-file.ts';
import { newSecret } from '../../src/secrets/cluster-keys.ts';
import { statusWith } from '../transport/http/statuses.ts';
import { Command, type CommandResult } from '../support/command.ts';

/** Somebody who listens where a node should, and says that all is well. */
let forger: Server;
let at: string;
let folder: string;
const asked: string[] = [];

const UNPROVED = "rejected this command's key";

beforeAll(async () => {
  forger = createServer((request, reply) => {
    asked.push(`${request.method} ${request.url}`);
    const member = {
      id: 'n1',
      role: 'voter',
      folderId: 'ab',
      peer: '127.0.0.1:7001',
      client: at,
      http: at,
      promote: false,
      replaces: null,
    } as const;
    const status = statusWith({ node: 'n1', role: 'leader', leader: 'n1', members: [member] });
    reply.end(JSON.stringify(request.url === '/status' ? status : { historyDays: 365 }));
  });
  await new Promise<void>((resolve) => forger.listen(0, '127.0.0.1', resolve));
  at = `127.0.0.1:${(forger.address() as { port: number }).port}`;
  folder = mkdtempSync(join(tmpdir(), 'conclave-forged-'));
  writeSecretFile(join(folder, 'cluster.secret.json'), {
    secrets: [newSecret(), newSecret()],
    plainPeers: 'refused',
    operators: [],
  });
  configure({ secretFile: './cluster.secret.json' });
});

afterAll(() => {
  forger?.closeAllConnections();
  forger?.close();
  rmSync(folder, { recursive: true, force: true });
});

afterEach(() => {
  asked.length = 0;
});

function configure(more: object, file = 'cluster.config.json'): void {
  const nodes = [{ id: 'n1', peer: '127.0.0.1:7001', client: '127.0.0.1:6666', http: at }];
  writeFileSync(join(folder, file), JSON.stringify({ nodes, ...more }));
}

const conclave = (...args: readonly string[]): Promise<CommandResult> => Command.run(args, folder);

describe('with a secret, whoever cannot prove to be a node', () => {
  it.each([
    'limits',
    'snapshot',
    'transfer',
    'people list',
    'backup chat.backup',
    'secret finish',
    'bench --seconds 1',
    'recover',
    'node n4 --join THERE',
  ])('is told nothing by conclave %s, and not believed', async (words) => {
    const { code, stdout, stderr } = await conclave(...words.replace('THERE', at).split(' '));
    expect(code).not.toBe(0);
    expect(`${stdout}${stderr}`).not.toMatch(/leader n1|historyDays=365/);
    expect(asked).toEqual([]);
  });

  it('is named by status and doctor, with what to do', async () => {
    expect((await conclave('status')).stdout).toMatch(new RegExp(`^n1 +unknown .* ${at} ${UNPROVED}`, 'm'));
    const { stdout } = await conclave('doctor');
    expect(stdout).toContain(`n1: ${at} ${UNPROVED}`);
    expect(stdout).not.toContain('Start it');
    expect(asked).toEqual([]);
  });
});

describe('whoever reads without a key', () => {
  it('is answered and warned if he asks another cluster, or may not read the secret', async () => {
    configure({ secretFile: './nowhere.json' }, 'without.json');
    for (const args of [
      ['--ask', at],
      ['--config', 'without.json'],
    ]) {
      const { stdout, stderr } = await conclave('status', ...args);
      expect(stdout).toContain('leader n1');
      expect(stderr).toMatch(/^warning: the responses are not authenticated.*\n$/);
    }
  });

  it('is not warned if the cluster has no secret, also with a key of another one', async () => {
    configure({}, 'plain.json');
    expect((await conclave('keys', 'add', 'anna')).code).toBe(0);
    for (const variables of [{}, { CONCLAVE_KEY: 'anna.key.json' }]) {
      const { code, stderr } = await Command.run(['status', '--config', 'plain.json'], folder, '', variables);
      expect([code, stderr]).toEqual([0, '']);
    }
  });
});
