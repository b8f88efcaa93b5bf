/*
 * `preflight` checks a node's ports and data folder before it starts. Each error must name the setting to
 * fix. `dataDirSource` says what chose the data folder: the file, the option --data, or the working directory
 * (`folder`).
 */

import { readdirSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { preflight, withConfigKey } from '../../../src/cli/node/preflight.ts';
import { formatAddress } from '../../../src/config/address.ts';
import type { ClusterConfig } from '../../../src/config/cluster-config.ts';
import { ConfigError } from '../../../src/config/config-error.ts';
import { resolveConfig } from '../../../src/config/load-config.ts';
import { ListenError } from '../../../src/transport/listen-error.ts';
import { portsForTest } from '../../support/ports-for-test.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

let folder: string;
let server: Server | undefined;

beforeEach(() => {
  folder = temporaryFolder();
});

afterEach(async () => {
  await new Promise<void>((resolve) => (server === undefined ? resolve() : server.close(() => resolve())));
  server = undefined;
});

async function configWithFreePorts(
  dataDir: string,
): Promise<{ config: ClusterConfig; ports: readonly number[] }> {
  const ports = await portsForTest(3);
  const [peer, client, http] = ports.map((port) => `127.0.0.1:${port}`);
  const text = JSON.stringify({ dataDir, nodes: [{ id: 'n1', peer, client, http }] });
  return { config: resolveConfig(text, join(folder, 'c.json')), ports };
}

const failureOf = (config: ClusterConfig): Promise<unknown> =>
  preflight(config, config.nodes).then(
    () => 'no failure',
    (error: unknown) => error,
  );

describe('preflight checks before a node starts', () => {
  it('pass if the ports are free and the data folder can be created, without creating it', async () => {
    const { config } = await configWithFreePorts('./new/data');
    expect(await failureOf(config)).toBe('no failure');
    expect(readdirSync(folder)).toEqual([]);
  });

  it('name the command-line option of a busy port if the node is not in the configuration', async () => {
    const { config } = await configWithFreePorts('./data');
    const [node] = config.nodes;
    const cause = Object.assign(new Error(), { code: 'EADDRINUSE' });
    const failure = new ListenError(formatAddress(node!.client), cause);
    // The copy is not an element of `config.nodes`, so it counts as a node that is joining.
    expect(withConfigKey(failure, config, { ...node! })).toMatchObject({
      name: 'CliError',
      message: `--client ${formatAddress(node!.client)} is already in use, perhaps by another Conclave node. Stop that program, or choose another port.`,
    });
  });

  it.each([
    [0, 'peer'],
    [1, 'client'],
    [2, 'http'],
  ])('name the configuration file and key of a busy port', async (portIndex, key) => {
    const { config, ports } = await configWithFreePorts('./data');
    const port = ports[portIndex] ?? 0;
    server = createServer((socket) => socket.destroy());
    await new Promise<void>((resolve) => server?.listen(port, '127.0.0.1', resolve));
    const failure = await failureOf(config);
    expect(failure).toBeInstanceOf(ConfigError);
    expect((failure as Error).message).toBe(
      `nodes[0].${key} in ${join(folder, 'c.json')}: 127.0.0.1:${port} is already in use, perhaps by another Conclave node. Stop that program, or choose another port.`,
    );
  });

  it('name the configuration key of an address that belongs to another machine', async () => {
    const text = JSON.stringify({
      secretFile: 'secret.json',
      nodes: [{ id: 'n1', peer: '192.0.2.1:7001', client: '127.0.0.1:0', http: '127.0.0.1:0' }],
    });
    expect(await failureOf(resolveConfig(text, join(folder, 'c.json')))).toMatchObject({
      key: 'nodes[0].peer',
      message: expect.stringContaining('192.0.2.1:7001 is not an address of this machine.') as string,
    });
  });

  it('name the configuration file and key if the data folder is a regular file', async () => {
    writeFileSync(join(folder, 'data'), '');
    const { config } = await configWithFreePorts('./data');
    expect(await failureOf(config)).toMatchObject({
      message: `dataDir in ${join(folder, 'c.json')}: ${join(folder, 'data')} is not a folder. Choose another location for the data.`,
    });
  });

  it('reject a data folder inside node_modules, and name the key or option that chose it', async () => {
    const { config } = await configWithFreePorts('./node_modules/conclave/data');
    const why = `${config.dataDir} is inside a node_modules folder, where the next install may delete it. Move the data to another folder.`;
    expect(await failureOf(config)).toMatchObject({ message: `dataDir in ${config.file}: ${why}` });
    expect(await failureOf({ ...config, dataDirSource: 'option' })).toMatchObject({
      message: `--data: ${why}`,
    });
    expect(await failureOf({ ...config, dataDirSource: 'folder' })).toMatchObject({
      message: `${why} To choose a folder, pass --data FOLDER.`,
    });
  });
});

describe('withConfigKey', () => {
  it("adds the configuration key to a listen error only if the address is the node's own", async () => {
    const { config, ports } = await configWithFreePorts('./data');
    const [node] = config.nodes;
    // `ports` has the peer, client and HTTP port, in this order.
    const ownPortError = new ListenError(
      `127.0.0.1:${ports[1]}`,
      Object.assign(new Error('busy'), { code: 'EADDRINUSE' }),
    );
    const otherPortError = new ListenError('127.0.0.1:1', Object.assign(new Error('no'), { code: 'EACCES' }));

    expect(withConfigKey(ownPortError, config, node!)).toMatchObject({
      code: 'CONFIG',
      key: 'nodes[0].client',
    });
    expect(withConfigKey(otherPortError, config, node!)).toBe(otherPortError);

    // The next install would overwrite changes in the package, so the advice is to copy the file.
    const installed = { ...config, file: '/x/node_modules/conclave/cluster.config.json' };
    expect(withConfigKey(ownPortError, installed, node!)).toMatchObject({
      code: 'CLI',
      message: expect.stringContaining('(cp /x/node_modules/conclave/cluster.config.json .)'),
    });

    // An error without a key must still be understandable.
    expect(otherPortError.message).toBe(
      '127.0.0.1:1 may not be used by this user; ports below 1024 need special rights.',
    );
  });
});
