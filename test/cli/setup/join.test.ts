/*
 * `conclave join` sets up a new machine for an existing cluster. `planNode` chooses the new node's ID and
 * addresses, and `withNode` adds it to the text of the configuration file, optionally in place of another
 * node.
 */

import { fileURLToPath } from 'node:url';
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { ClusterAnswers } from '../../../src/cli/api/query-cluster.ts';
import { requireReachable } from '../../../src/cli/setup/host-cluster.ts';
import { planNode, type JoinOptions } from '../../../src/cli/setup/join.ts';
import { entryOf } from '../../../src/config/load-config.ts';
import { nextId, copyNodeTo, withNode } from '../../../src/cli/setup/new-node.ts';
import type { ClusterConfig, NodeConfig } from '../../../src/config/cluster-config.ts';
import { resolveConfig } from '../../../src/config/load-config.ts';
import { statusWith } from '../../transport/http/stub-status.ts';

const FILE = '/etc/conclave/cluster.config.json';
const pem = (name: string): string =>
  fileURLToPath(new URL(`../../support/certificates/${name}.pem`, import.meta.url));
/** A certificate for localhost and 127.0.0.1. */
const TLS = { certFile: pem('first'), keyFile: pem('first.key') };

const entryAt = (id: string, host: string) => ({
  id,
  peer: `${host}:7001`,
  client: `${host}:6666`,
  http: `${host}:8001`,
});

/** Three nodes at 198.51.100.1 to 198.51.100.3. */
function configWith(extraFields: (host: string) => object = () => ({}), tls?: object): ClusterConfig {
  const nodes = [1, 2, 3].map((n) => ({
    ...entryAt(`n${n}`, `198.51.100.${n}`),
    ...extraFields(`198.51.100.${n}`),
  }));
  return resolveConfig(JSON.stringify({ dataDir: '/var/lib/conclave', nodes, tls }), FILE);
}
/** A configuration with TLS. `address` overrides the TLS address of n3. */
const withTls = (tls: object = TLS, address?: string): ClusterConfig =>
  configWith(
    (host) => ({ clientTls: host === '198.51.100.3' && address !== undefined ? address : `${host}:6696` }),
    tls,
  );

/** The nodes' answers, with n3 down. */
const clusterOf = ({ nodes }: ClusterConfig): ClusterAnswers => ({
  answers: nodes.map(({ id }) =>
    id === 'n3'
      ? { kind: 'down', node: id, why: '' }
      : { kind: 'up', node: id, status: statusWith({ node: id }) },
  ),
  members: nodes.map(({ id }) => ({
    id,
    role: 'voter',
    folderId: '',
    peer: '',
    client: '',
    http: '',
    promote: false,
    replaces: null,
  })),
  credentials: [],
});

/** The configuration entry that a machine at 127.0.0.1 gets with these command-line options. */
const plan = async (options: JoinOptions, config = configWith()) =>
  entryOf(await planNode('127.0.0.1', config, clusterOf(config), options));

afterEach(() => void vi.useRealTimers());

describe('requireReachable', () => {
  const singleNode = (entry: object): ClusterConfig =>
    resolveConfig(JSON.stringify({ dataDir: '/var/lib/conclave', nodes: [entry] }), FILE);

  it.each([
    entryAt('n1', '127.0.0.1'),
    entryAt('n1', 'localhost'),
    { ...entryAt('n1', '198.51.100.1'), http: '[::1]:8001' },
  ])("refuses another machine's node at $peer and $http", (entry) => {
    expect(() => requireReachable('198.51.100.1', singleNode(entry))).toThrow(
      `${FILE} gives every node a loopback address`,
    );
  });

  it('accepts loopback addresses on this machine, and an IRC port on loopback elsewhere', () => {
    const withIrc = { ...entryAt('n1', '198.51.100.1'), irc: '127.0.0.1:6667' };
    expect(() => requireReachable('127.0.0.1', singleNode(entryAt('n1', '127.0.0.1')))).not.toThrow();
    expect(() => requireReachable('198.51.100.1', singleNode(withIrc))).not.toThrow();
  });
});

describe('planNode for a joining machine', () => {
  it('chooses the next ID, and the address from which the machine reaches the cluster', async () => {
    expect(await plan({ replace: 'n3' })).toEqual(entryAt('n4', '127.0.0.1'));
    expect(await plan({ id: 'east', address: '2001:db8::4' })).toEqual(entryAt('east', '[2001:db8::4]'));
    // The next ID is above the highest number in use, and above the number of distinct IDs.
    expect([nextId(['n1', 'n7', 'n1']), nextId(['a', 'b', 'c', 'a'])]).toEqual(['n8', 'n4']);
  });

  it('reuses the ID of the replaced node if the address is the same', async () => {
    expect(await plan({ replace: 'n3', address: '198.51.100.3' })).toEqual(entryAt('n3', '198.51.100.3'));
  });

  it('keeps loopback addresses and the URL of a proxy, but not the URL of the old machine', async () => {
    const shared = { irc: '127.0.0.1:6667', publicUrl: 'https://chat.example.com' };
    const options = { replace: 'n3', address: '198.51.100.4' };
    const behindProxy = configWith(() => shared);
    expect(await plan(options, behindProxy)).toEqual({ ...entryAt('n4', '198.51.100.4'), ...shared });

    const withOwnUrls = configWith((host) => ({ publicUrl: `http://${host}:8001` }));
    expect(await plan(options, withOwnUrls)).toMatchObject({ publicUrl: 'http://198.51.100.4:8001' });
  });

  it('resumes a replacement that keeps the ID, although its node already runs', async () => {
    const options = { replace: 'n2', address: '198.51.100.2' };
    await expect(plan(options)).rejects.toThrow('To continue an interrupted join here, add --id n2.');
    expect(await plan({ ...options, id: 'n2' })).toEqual(entryAt('n2', '198.51.100.2'));
  });

  it.each([
    [{ replace: 'n9' }, 'unknown node n9 (nodes: n1, n2, n3).'],
    [{ replace: 'n2', address: '198.51.100.2' }, 'this machine already runs n2'],
    [{ replace: 'n3', address: '198.51.100.2' }, 'this machine already runs n2'],
    [
      { replace: 'n1', address: '198.51.100.3' },
      'this machine has the address of n3, so it cannot replace n1',
    ],
    [{ id: 'n2' }, 'another node has this id'],
    [{ id: 'n5', address: '198.51.100.3' }, 'lists this machine as n3'],
    [{ id: 'N 5' }, 'invalid node id'],
    [{ address: '198.51.100.4:7001' }, 'without a port'],
  ])('rejects the options %j', async (options, message) => {
    await expect(plan(options)).rejects.toThrow(message);
  });
});

describe('the certificate of a joining machine', () => {
  it('supplies the host name for the TLS ports', async () => {
    expect(await plan({ replace: 'n3' }, withTls())).toMatchObject({
      peer: '127.0.0.1:7001',
      clientTls: 'localhost:6696',
    });
    expect(await plan({ tlsName: '127.0.0.1' }, withTls())).toMatchObject({ clientTls: '127.0.0.1:6696' });
  });

  // Each row has the case, the options of a join that replaces n3, the configuration, and part of the error.
  // The certificate is for localhost and 127.0.0.1, and the configuration lists n3 at 198.51.100.3.
  it.each([
    // At a new address, any name in the certificate that leads to this machine would do.
    [
      'covers no address of the machine',
      { address: '198.51.100.4' },
      withTls(),
      'is for localhost and 127.0.0.1, not for this machine (198.51.100.4)',
    ],
    // The same search applies at n3's address, if its TLS port names no host.
    [
      'covers no address of a machine that listens on all addresses',
      { address: '198.51.100.3' },
      withTls(TLS, '0.0.0.0:6000'),
      'not for this machine',
    ],
    // Otherwise, the certificate must cover the host that the configuration lists for n3.
    [
      'lacks the name of the old machine at the same address',
      { address: '198.51.100.3' },
      withTls(),
      'not for 198.51.100.3',
    ],
    [
      'lacks the name given with --tls-name',
      { tlsName: 'chat4.example.com' },
      withTls(),
      'not for chat4.example.com',
    ],
    ['is missing', {}, withTls({ ...TLS, certFile: pem('none') }), 'needs its own certificate first'],
    [
      'does not match the private key',
      {},
      withTls({ ...TLS, keyFile: pem('second.key') }),
      'is not the private key',
    ],
  ])('is refused if it %s', async (_case, options, config, message) => {
    await expect(plan({ replace: 'n3', ...options }, config)).rejects.toThrow(message);
  });

  it('is refused if it has expired', async () => {
    vi.useFakeTimers({ toFake: ['Date'], now: Date.UTC(2200, 0) });
    await expect(plan({}, withTls())).rejects.toThrow('has expired');
  });
});

describe('the configuration after a join', () => {
  const entries = [1, 2, 3].map((n) => JSON.stringify(entryAt(`n${n}`, `198.51.100.${n}`)));
  const text = `// ours\n{\n  "dataDir": "/srv", // large\n  "nodes": [\n    ${entries.join(',\n    ')},\n  ],\n}\n`;
  const n4 = copyNodeTo(resolveConfig(text, FILE).nodes[0] as NodeConfig, 'n4', '198.51.100.4');
  const idsIn = (json: string): string =>
    resolveConfig(json, FILE)
      .nodes.map(({ id }) => id)
      .join();

  it.each([
    ['n2', 'n1,n4,n3'],
    ['n3', 'n1,n2,n4'],
    [undefined, 'n1,n2,n3,n4'],
  ])('adds the new node once and keeps comments (replaced node: %s)', (replacedId, ids) => {
    const changed = withNode(text, n4, replacedId);
    expect(idsIn(changed)).toBe(ids);
    expect(changed).toMatch(/^\/\/ ours\n[^]*\/\/ large\n/);
    expect(withNode(changed, n4, replacedId)).toBe(changed);
  });

  it.each([
    ['n1', 'n2,n3,n4'],
    ['n3', 'n1,n2,n4'],
  ])('drops %s if the operator has already added the new node', (replacedId, ids) => {
    const withN4 = withNode(text, n4, undefined);
    expect(idsIn(withNode(withN4, n4, replacedId))).toBe(ids);
  });
});
