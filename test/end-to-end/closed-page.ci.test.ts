/*
 * Beside TLS ports, the previous release served its page unencrypted to everybody. `conclave restart` must
 * not close that page by surprise. A stand-in for `systemctl` restarts nothing.
 */

import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { PREVIOUS_RELEASE, unpackProgram } from '../releases/stored-release.ts';
import { BIN } from '../support/command.ts';
import { conclave } from '../support/conclave.ts';
import { PrivateNetwork, hasNamespaces, type Host } from '../support/private-network.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { until } from '../support/until.ts';

const [NODE, PROXY, USER] = ['192.0.2.11', '192.0.2.10', '192.0.2.50'];
const pem = (name: string): string =>
  fileURLToPath(new URL(`../support/certificates/${name}.pem`, import.meta.url));

describe.runIf(hasNamespaces())('conclave restart of a node with TLS ports', () => {
  const folder = temporaryFolder();
  const file = join(folder, 'cluster.config.json');
  let network: PrivateNetwork;
  let node: Host;
  let proxy: Host;
  let running: ReturnType<Host['start']>;

  async function run(...words: readonly string[]): Promise<string> {
    const env = { ...process.env, CONCLAVE_UNIT: 'conclave@', PATH: `${folder}/bin:${process.env['PATH']}` };
    const program = node.start([process.execPath, BIN, ...words, '--config', file], env);
    let output = '';
    for (const stream of [program.stdout, program.stderr]) stream?.on('data', (part) => (output += part));
    const [code] = await once(program, 'close');
    return `${code} ${output}`;
  }

  async function start(program: string): Promise<void> {
    running = node.start([process.execPath, program, 'node', 'n1', '--config', file]);
    await until('the node has its settings', async () => (await run('settings')).startsWith('0 '));
  }

  /** The node applies a setting shortly after the command has stored it. */
  async function set(name: string, value: string): Promise<void> {
    const logLines = (): number => node.output.split(`${name}","msg"`).length;
    const before = logLines();
    await run('settings', `${name}=${value}`);
    await until(`the node has applied ${name}`, () => logLines() > before);
  }

  function setHttps(https: string | undefined): void {
    const config = JSON.parse(readFileSync(file, 'utf8'));
    writeFileSync(file, JSON.stringify({ ...config, nodes: [{ ...config.nodes[0], https }] }));
  }

  beforeAll(async () => {
    await conclave({ folder }, 'init', '--cert', pem('first'), '--key', pem('first.key'), NODE);
    setHttps(undefined);
    mkdirSync(join(folder, 'bin'));
    writeFileSync(join(folder, 'bin/systemctl'), '#!/bin/sh\n', { mode: 0o755 });

    network = await PrivateNetwork.create();
    [node, proxy] = [await network.add(NODE), await network.add(PROXY)];
    await start(unpackProgram(PREVIOUS_RELEASE, join(folder, 'previous')));
  });

  afterAll(() => network?.remove());

  it('refuses the upgrade until the page has an HTTPS address', async () => {
    expect(await run('restart', 'n1')).toMatch(/^2 .*close its page.*https address.*\n.*systemctl restart/);

    setHttps(`${NODE}:8443`);
    expect(await run('restart', 'n1')).toMatch(/^0 /);
  });

  it('refuses the upgrade until the proxy is trusted', async () => {
    setHttps(undefined);
    await set('publicUrl', 'https://chat.example.com');
    const headers = { 'x-forwarded-for': USER };
    const socket = new WebSocket(`ws://${NODE}:8001/pipe`, { agent: proxy.agent({}), headers });
    await once(socket, 'open');
    socket.terminate();

    const step = `strangers.httpProxies=${PROXY}`;
    expect(await run('restart', 'n1')).toMatch(new RegExp(`^2 .*close its page.*settings ${step}`));
    await set('strangers.httpProxies', PROXY);
    expect(await run('restart', 'n1')).toMatch(/^0 /);
  });

  it('restarts a node of this release although its page is closed', async () => {
    await set('publicUrl', '');
    expect(await run('restart', 'n1')).toMatch(/^2 /);

    await node.kill(running, 'SIGTERM');
    await start(BIN);
    expect(await run('restart', 'n1')).toMatch(/^0 /);
    expect(await run('doctor')).toMatch(/^1 .*is not HTTPS/s);
  });
});
