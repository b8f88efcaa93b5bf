/*
 * Checks the exact error message for each kind of mistake in the configuration file. `validConfigJson()` is a
 * valid file with three nodes, n1 to n3. The key `strangers` in the messages holds the abuse limits.
 */

import { describe, expect, it } from 'vitest';
import { ConfigError } from '../../src/config/config-error.ts';
import { loadConfig, resolveConfig } from '../../src/config/load-config.ts';
import { validConfigJson } from './valid-config.ts';

type ValidFile = ReturnType<typeof validConfigJson>;

function errorMessageFor(file: unknown): string {
  return errorMessageForText(JSON.stringify(file));
}

function errorMessageForText(text: string): string {
  try {
    resolveConfig(text, '/x/cluster.config.json');
  } catch (error) {
    expect(error).toBeInstanceOf(ConfigError);
    return (error as ConfigError).message;
  }
  throw new Error('the configuration was accepted');
}

const syntaxError = (line: number, column: number, what: string): string =>
  `/x/cluster.config.json: is not valid JSON at line ${line}, column ${column}: ${what}.`;

function validFileWith(change: (file: ValidFile) => void): ValidFile {
  const file = validConfigJson();
  change(file);
  return file;
}

describe('the host of the IRC port without TLS', () => {
  const fileWith = (host: string) =>
    validFileWith(({ nodes }) => void Object.assign(nodes[0]!, { irc: `${host}:16667` }));

  it.each([
    '127.example.com',
    '127.0.0.1.example.com',
    '127.0.0.256',
    '127.0.0.0.1',
    'localhost.example.com',
  ])('cannot be the name %s', (host) => {
    expect(errorMessageFor(fileWith(host))).toContain('must be a loopback address');
  });

  it.each(['127.0.0.1', '127.8.9.10', '127.1', 'LocalHost', '[::1]'])('can be %s', (host) => {
    expect(() => resolveConfig(JSON.stringify(fileWith(host)), '/x/cluster.config.json')).not.toThrow();
  });
});

describe('configuration errors', () => {
  it.each<[string, unknown, string]>([
    [
      'a misspelt key of a group',
      { ...validConfigJson(), timings: { hartbeatMs: 50 } },
      'timings.hartbeatMs in /x/cluster.config.json: is not a known key; did you mean "heartbeatMs"?',
    ],
    [
      'a misspelt key of a node, which also makes the right one missing',
      validFileWith((file) => {
        file.nodes[1] = {
          id: 'n2',
          peer: '127.0.0.1:7002',
          clients: '127.0.0.1:6667',
          http: '127.0.0.1:8002',
        };
      }),
      'nodes[1].clients in /x/cluster.config.json: is not a known key; did you mean "client"?',
    ],
    [
      'a key outside its group',
      { ...validConfigJson(), tickMs: 10 },
      'tickMs in /x/cluster.config.json: is not a known key; did you mean "timings.tickMs"?',
    ],
    [
      'an unknown key that resembles no valid one',
      { ...validConfigJson(), quorum: 2 },
      'quorum in /x/cluster.config.json: is not a known key; valid keys here: $schema, dataDir, nodes, openAccounts, signUp, firstInvitationHash, timings, limits, strangers, log, storage, secretFile, tls, site.',
    ],
    [
      'a public address with a path',
      validFileWith((file) => {
        file.nodes[0] = { ...file.nodes[0], publicUrl: 'https://chat.example.com/chat' };
      }),
      'nodes[0].publicUrl in /x/cluster.config.json: must be http:// or https:// and a host, without a path: "https://chat.example.com", not "https://chat.example.com/chat".',
    ],
    ['no nodes', {}, 'nodes in /x/cluster.config.json: is missing; it must be a list of 1 to 7 nodes.'],
    [
      'an empty list of nodes',
      { nodes: [] },
      'nodes in /x/cluster.config.json: must be a list of 1 to 7 nodes, not [].',
    ],
    [
      'a node that is not an object',
      { nodes: ['n1'] },
      'nodes[0] in /x/cluster.config.json: must be an object with id, peer, client and http, not "n1".',
    ],
    [
      'an id with capitals',
      validFileWith((file) => (file.nodes[0]!['id'] = 'Node1')),
      'nodes[0].id in /x/cluster.config.json: must be 1 to 16 of the characters a-z, 0-9 and -, not "Node1".',
    ],
    [
      'an id that is used twice',
      validFileWith((file) => (file.nodes[2]!['id'] = 'n1')),
      'nodes[2].id in /x/cluster.config.json: "n1" is already the id of nodes[0]. Every node needs its own.',
    ],
    [
      'a port without a host',
      validFileWith((file) => (file.nodes[0]!['client'] = '6666')),
      'nodes[0].client in /x/cluster.config.json: must be host:port, such as "127.0.0.1:6666" or "[::1]:6666", not "6666".',
    ],
    [
      'a port that is too high',
      validFileWith((file) => (file.nodes[0]!['client'] = '127.0.0.1:66666')),
      'nodes[0].client in /x/cluster.config.json: must be host:port with a port of at most 65535, not "127.0.0.1:66666".',
    ],
    [
      'an address that is missing',
      validFileWith((file) => delete file.nodes[1]!['http']),
      'nodes[1].http in /x/cluster.config.json: is missing; it must be host:port, such as "127.0.0.1:6666" or "[::1]:6666".',
    ],
    [
      'a peer port of 0',
      validFileWith((file) => (file.nodes[0]!['peer'] = '127.0.0.1:0')),
      'nodes[0].peer in /x/cluster.config.json: must have a fixed port, not 0, so that the other nodes can connect.',
    ],
    [
      'a wildcard peer host',
      validFileWith((file) => (file.nodes[0]!['peer'] = '0.0.0.0:7001')),
      'nodes[0].peer in /x/cluster.config.json: must be a host that the other nodes can reach, not 0.0.0.0.',
    ],
    [
      'a port that is used twice on a host',
      validFileWith((file) => (file.nodes[2]!['client'] = 'localhost:8001')),
      'nodes[2].client in /x/cluster.config.json: localhost:8001 is already used by nodes[0].http. Choose another port.',
    ],
    [
      'a port that a wildcard address already uses',
      validFileWith((file) => (file.nodes[0]!['client'] = '0.0.0.0:6667')),
      'nodes[1].client in /x/cluster.config.json: 127.0.0.1:6667 is already used by nodes[0].client. Choose another port.',
    ],
    [
      'a number in quotes',
      { ...validConfigJson(), timings: { tickMs: '10' } },
      'timings.tickMs in /x/cluster.config.json: must be a whole number from 1 to 1000, without quotes, not "10".',
    ],
    [
      'a number out of range',
      { ...validConfigJson(), limits: { lineBytes: 1 } },
      'limits.lineBytes in /x/cluster.config.json: must be a whole number from 256 to 1048576, not 1.',
    ],
    [
      'a fraction instead of a whole number',
      { ...validConfigJson(), limits: { lineBytes: 256.5 } },
      'limits.lineBytes in /x/cluster.config.json: must be a whole number from 256 to 1048576, not 256.5.',
    ],
    [
      'a value outside its enum',
      { ...validConfigJson(), openAccounts: 'yes' },
      'openAccounts in /x/cluster.config.json: must be one of "loopback", "everywhere", "nowhere", not "yes".',
    ],
    [
      'heartbeats shorter than a tick',
      { ...validConfigJson(), timings: { heartbeatMs: 5 } },
      'timings.heartbeatMs in /x/cluster.config.json: must be at least one tick (timings.tickMs, 10), not 5.',
    ],
    [
      'an election timeout below three heartbeats',
      { ...validConfigJson(), timings: { electionTimeoutMs: 100 } },
      'timings.electionTimeoutMs in /x/cluster.config.json: must be at least three heartbeats (3 * timings.heartbeatMs, 150), not 100.',
    ],
    [
      'nodeSilenceMs below two election timeouts',
      { ...validConfigJson(), timings: { electionTimeoutMs: 2000 } },
      'timings.nodeSilenceMs in /x/cluster.config.json: must be at least two election timeouts (2 * timings.electionTimeoutMs, 4000), not 3000.',
    ],
    [
      'peerFrameBytes too small for appendBytes',
      { ...validConfigJson(), limits: { peerFrameBytes: 1_048_576, appendBytes: 1_048_576 } },
      'limits.peerFrameBytes in /x/cluster.config.json: must be at least 1114112, not 1048576. That is the larger of limits.appendBytes (1048576) and limits.lineBytes (8192), plus 65536 bytes of overhead.',
    ],
    ['an array at the top level', [], '/x/cluster.config.json: must be an object in braces, not [].'],
    [
      'a key with terminal escape codes',
      { ...validConfigJson(), '\u001b[2J\u001b]0;title\u0007': 1 },
      String.raw`\u{1b}[2J\u{1b}]0;title\u{7} in /x/cluster.config.json: is not a known key; valid keys here: $schema, dataDir, nodes, openAccounts, signUp, firstInvitationHash, timings, limits, strangers, log, storage, secretFile, tls, site.`,
    ],
    [
      'a very long key',
      { ...validConfigJson(), ['q'.repeat(100_000)]: 1 },
      `${'q'.repeat(64)}… in /x/cluster.config.json: is not a known key; valid keys here: $schema, dataDir, nodes, openAccounts, signUp, firstInvitationHash, timings, limits, strangers, log, storage, secretFile, tls, site.`,
    ],
    [
      'a value with terminal escape codes',
      { ...validConfigJson(), openAccounts: '\u009b2J' },
      String.raw`openAccounts in /x/cluster.config.json: must be one of "loopback", "everywhere", "nowhere", not "\u{9b}2J".`,
    ],
    [
      'a folder name with terminal escape codes',
      { ...validConfigJson(), dataDir: '/x/\u001b[2J' },
      String.raw`dataDir in /x/cluster.config.json: must be the path of a folder, without control characters, not "/x/\u001b[2J".`,
    ],
  ])('names the file and the key for %s', (_, file, message) => {
    expect(errorMessageFor(file)).toBe(message);
  });

  it.each([
    ['', '/x/cluster.config.json: is empty; it must be a JSON object.'],
    ['{\n  "a": 1\n  "b": 2 }', syntaxError(3, 3, 'a comma is missing before this')],
    ['{\r\n  "a": "x,\r\n  "b": 2 }', syntaxError(2, 8, 'a closing double quote is missing')],
    ['{ "a": 1,, }', syntaxError(1, 10, 'a key in double quotes is missing')],
    ['{ "nodes": [', syntaxError(1, 13, 'a closing bracket ] is missing')],
    ['{ "dataDir": "C:\\data" }', syntaxError(1, 14, 'a backslash must be written twice')],
    ['# nodes', syntaxError(1, 1, '# is not valid here; keys and strings need double quotes (")')],
    ['{ “a”: 1 }', syntaxError(1, 3, '“a” is not valid here; keys and strings need double quotes (")')],
    ['{\u00a0"a": 1 }', syntaxError(1, 2, 'this is the character U+00A0, not a plain space; retype it')],
    [
      '\u001b[2J',
      syntaxError(1, 1, String.raw`\u{1b} is not valid here; keys and strings need double quotes (")`),
    ],
    ['['.repeat(100_000), '/x/cluster.config.json: is not valid JSON: it is nested too deeply.'],
  ])('explains the JSON syntax error in %j', (text, message) => {
    expect(errorMessageForText(text)).toBe(message);
  });

  it('explains how to create a missing file', () => {
    expect(() => loadConfig('/nowhere/cluster.config.json')).toThrow(
      '/nowhere/cluster.config.json: no such file. Create it with "npx --no conclave init", or specify another with --config FILE or CONCLAVE_CONFIG.',
    );
  });

  it('rejects a path that is a folder', () => {
    expect(() => loadConfig('/')).toThrow('/: is a folder, not a configuration file.');
  });

  it('carries the code, file and key as properties of the error', () => {
    try {
      resolveConfig('{"nodes":[]}', '/x/c.json');
      expect.unreachable();
    } catch (error) {
      expect(error).toMatchObject({ code: 'CONFIG', file: '/x/c.json', key: 'nodes' });
    }
  });
});
