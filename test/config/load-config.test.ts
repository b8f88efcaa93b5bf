/*
 * Tests how a valid configuration file is found, decoded and completed with defaults. `validConfigJson()` has
 * three nodes. `resolveConfig(text, path)` parses a text as if it had been read from that path.
 */

import { mkdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { nodeDataDir } from '../../src/config/cluster-config.ts';
import { configFilePath, loadConfig, resolveConfig } from '../../src/config/load-config.ts';
import { nodeId } from '../../src/base/ordered-log.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { validConfigJson } from './valid-config.ts';

let folder: string;

beforeEach(() => {
  folder = temporaryFolder();
});

describe('loading a configuration', () => {
  it('parses addresses into host and port, including IPv6', () => {
    const file = validConfigJson();
    file.nodes = [{ id: 'n1', peer: '[::1]:7001', client: 'chat.example:0', http: '[fe80::1]:0' }];
    expect(resolveConfig(JSON.stringify(file), '/x/c.json').nodes).toEqual([
      {
        id: 'n1',
        peer: { host: '::1', port: 7001 },
        client: { host: 'chat.example', port: 0 },
        http: { host: 'fe80::1', port: 0 },
      },
    ]);
  });

  it('resolves a relative dataDir against the file, with one subfolder for each node', () => {
    const config = resolveConfig(JSON.stringify(validConfigJson()), '/x/y/c.json');
    expect(config.dataDir).toBe('/x/y/data');
    expect(nodeDataDir(config, nodeId('n2'))).toBe('/x/y/data/n2');
  });

  it('keeps an absolute data folder', () => {
    const config = resolveConfig(
      JSON.stringify({ ...validConfigJson(), dataDir: '/var/lib/conclave' }),
      '/x/c.json',
    );
    expect(config.dataDir).toBe('/var/lib/conclave');
  });

  it('fills in defaults, also in a group that is partly set', () => {
    const config = resolveConfig(
      JSON.stringify({ ...validConfigJson(), timings: { tickMs: 5 } }),
      '/x/c.json',
    );
    expect(config.timings).toMatchObject({
      tickMs: 5,
      heartbeatMs: 50,
      electionTimeoutMs: 300,
      unframedAfterMs: 40,
    });
    expect(config.limits).toMatchObject({ mailboxMessages: 10_000, lineBytes: 8_192 });
    expect(config).toMatchObject({
      openAccounts: 'loopback',
      log: { level: 'info' },
      storage: { segmentBytes: 16_777_216 },
    });
  });

  it.each([1, 2, 3, 4, 5, 6, 7])('accepts %i nodes', (count) => {
    const nodes = Array.from({ length: count }, (_, index) => ({
      id: `n${index + 1}`,
      peer: `192.0.2.${index + 1}:7001`,
      client: `192.0.2.${index + 1}:6666`,
      http: `192.0.2.${index + 1}:8001`,
    }));
    expect(resolveConfig(JSON.stringify({ nodes }), '/x/c.json').nodes).toHaveLength(count);
  });

  it('accepts a byte order mark', () => {
    expect(resolveConfig(`\uFEFF${JSON.stringify(validConfigJson())}`, '/x/c.json').nodes).toHaveLength(3);
  });

  it('accepts comments, CRLF line endings and trailing commas', () => {
    const nodesWithTrailingComma = JSON.stringify(validConfigJson().nodes).replace(/]$/, ',]');
    const text = [
      '{ // ours',
      '  "dataDir": "./data", /* beside this */',
      `  "nodes": ${nodesWithTrailingComma},`,
      '}',
      '',
    ];
    const { dataDir, nodes } = resolveConfig(text.join('\r\n'), '/x/c.json');
    expect([dataDir, nodes.length]).toEqual(['/x/data', 3]);
  });

  it.each<[string, (text: string) => Buffer]>([
    ['UTF-16, as PowerShell writes it', (text) => Buffer.from(`\uFEFF${text}`, 'utf16le')],
    ['UTF-16 with the high byte first', (text) => Buffer.from(`\uFEFF${text}`, 'utf16le').swap16()],
    ['UTF-8 with a BOM', (text) => Buffer.from(`\uFEFF${text}`)],
  ])('reads a file encoded as %s', (_, encode) => {
    const file = join(folder, 'c.json');
    writeFileSync(file, encode(JSON.stringify({ ...validConfigJson(), dataDir: './Büro' })));
    expect(loadConfig(file).dataDir).toBe(join(folder, 'Büro'));
  });

  const loadSavedAs = (encoding: BufferEncoding, text: string) => {
    writeFileSync(join(folder, 'c.json'), text, encoding);
    return loadConfig(join(folder, 'c.json'));
  };
  const textWith = (keys: object): string => JSON.stringify({ ...validConfigJson(), ...keys });

  it('reads a file with a comment in Windows-1252', () => {
    expect(loadSavedAs('latin1', `// Büro\n${textWith({})}`).nodes).toHaveLength(3);
  });

  it.each<[string, BufferEncoding, string]>([
    ['UTF-16 without a byte order mark', 'utf16le', textWith({})],
    ['a data folder in Windows-1252', 'latin1', textWith({ dataDir: './Büro' })],
    ['such a folder below the home folder', 'latin1', textWith({ dataDir: '~/Büro' })],
    ['a secret file in Windows-1252', 'latin1', textWith({ secretFile: 'Schlüssel' })],
    ['a value in Windows-1252', 'latin1', textWith({ signUp: 'geöffnet' })],
    ['a misplaced value in Windows-1252', 'latin1', textWith({ dataDir: ['Büro'] })],
    ['a key in Windows-1252', 'latin1', textWith({ größe: 1 })],
    ["Windows-1252's curly quotes", 'latin1', '{\x93nodes\x94: []}'],
  ])('names the encoding, and shows no garbled letters, for %s', (_, encoding, text) => {
    expect(() => loadSavedAs(encoding, text)).toThrow(/^[^\ufffd]*is not UTF-8[^\ufffd]*$/);
  });

  it('keeps a data folder that exists under a garbled name', () => {
    mkdirSync(join(folder, 'B\ufffdro'));
    expect(loadSavedAs('latin1', textWith({ dataDir: 'Büro' })).dataDir).toBe(join(folder, 'B\ufffdro'));
  });

  it('accepts the same port on different hosts', () => {
    const file = validConfigJson();
    for (const [index, node] of file.nodes.entries()) node['client'] = `192.0.2.${index + 1}:6666`;
    expect(resolveConfig(JSON.stringify(file), '/x/c.json').nodes).toHaveLength(3);
  });
});

describe('configFilePath', () => {
  it('prefers an explicit path, resolved against the current folder', () => {
    expect(configFilePath('../other.json', folder, { CONCLAVE_CONFIG: 'x.json' })).toBe(
      join(tmpdir(), 'other.json'),
    );
  });

  it('prefers CONCLAVE_CONFIG to cluster.config.json, unless the variable is empty', () => {
    writeFileSync(join(folder, 'cluster.config.json'), '{}');
    expect(configFilePath(undefined, folder, { CONCLAVE_CONFIG: 'x.json' })).toBe(join(folder, 'x.json'));
    expect(configFilePath(undefined, folder, { CONCLAVE_CONFIG: '' })).toBe(
      join(folder, 'cluster.config.json'),
    );
  });

  it('uses cluster.config.json in the current folder if it exists', () => {
    const file = join(folder, 'cluster.config.json');
    writeFileSync(file, JSON.stringify(validConfigJson()));
    expect(configFilePath(undefined, folder)).toBe(file);
  });

  it('falls back to the bundled configuration of three local nodes', () => {
    const config = loadConfig(configFilePath(undefined, folder));
    expect(config.nodes.map((node) => [node.id, node.client.port])).toEqual([
      ['n1', 6666],
      ['n2', 6667],
      ['n3', 6668],
    ]);
  });
});
