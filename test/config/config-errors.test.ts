import { describe, expect, it } from 'vitest';
import { ConfigError } from '../../src/config/config-error.ts';
import { loadConfig, resolveConfig } from '../../src/config/load-config.ts';
import { soundFile } from './config-files.ts';

type Sound = ReturnType<typeof soundFile>;

function sentenceOf(file: unknown): string {
  return sentenceOfText(JSON.stringify(file));
}

function sentenceOfText(text: string): string {
  try {
    resolveConfig(text, '/x/cluster.config.json');
  } catch (error) {
    expect(error).toBeInstanceOf(ConfigError);
    return (error as ConfigError).message;
  }
  throw new Error('the configuration was taken');
}

const at = (line: number, column: number, what: string): string =>
  `/x/cluster.config.json: is not valid JSON at line ${line}, column ${column}: ${what}.`;

function bent(bend: (file: Sound) => void): Sound {
  const file = soundFile();
  bend(file);
  return file;
}

describe('a configuration that cannot be used gets one sentence with the file and the key', () => {
  it.each<[string, unknown, string]>([
    [
      'a misspelt key of a group',
      { ...soundFile(), timings: { hartbeatMs: 50 } },
      'timings.hartbeatMs in /x/cluster.config.json: is not a known key; did you mean "heartbeatMs"?',
    ],
    [
      'a misspelt key of a node, which also makes the right one missing',
      bent((file) => {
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
      'a key that stands outside of its group',
      { ...soundFile(), tickMs: 10 },
      'tickMs in /x/cluster.config.json: is not a known key; did you mean "timings.tickMs"?',
    ],
    [
      'a key that is like no other',
      { ...soundFile(), quorum: 2 },
      'quorum in /x/cluster.config.json: is not a known key; valid keys here: $schema, dataDir, nodes, openAccounts, timings, limits, strangers, log, storage, secretFile, tls.',
    ],
    [
      'a public address with a path',
      bent((file) => {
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
      'a node that is no object',
      { nodes: ['n1'] },
      'nodes[0] in /x/cluster.config.json: must be an object with id, peer, client and http, not "n1".',
    ],
    [
      'an id with capitals',
      bent((file) => (file.nodes[0]!['id'] = 'Node1')),
      'nodes[0].id in /x/cluster.config.json: must be 1 to 16 of the characters a-z, 0-9 and -, not "Node1".',
    ],
    [
      'an id that is used twice',
      bent((file) => (file.nodes[2]!['id'] = 'n1')),
      'nodes[2].id in /x/cluster.config.json: "n1" is already the id of nodes[0]. Every node needs its own.',
    ],
    [
      'a port alone',
      bent((file) => (file.nodes[0]!['client'] = '6666')),
      'nodes[0].client in /x/cluster.config.json: must be host:port, such as "127.0.0.1:6666" or "[::1]:6666", not "6666".',
    ],
    [
      'a port that is too high',
      bent((file) => (file.nodes[0]!['client'] = '127.0.0.1:66666')),
      'nodes[0].client in /x/cluster.config.json: must be host:port with a port of at most 65535, not "127.0.0.1:66666".',
    ],
    [
      'an address that is missing',
      bent((file) => delete file.nodes[1]!['http']),
      'nodes[1].http in /x/cluster.config.json: is missing; it must be host:port, such as "127.0.0.1:6666" or "[::1]:6666".',
    ],
    [
      'a peer port that nobody could know',
      bent((file) => (file.nodes[0]!['peer'] = '127.0.0.1:0')),
      'nodes[0].peer in /x/cluster.config.json: must have a fixed port, not 0, so that the other nodes can connect.',
    ],
    [
      'a peer host that nobody could dial',
      bent((file) => (file.nodes[0]!['peer'] = '0.0.0.0:7001')),
      'nodes[0].peer in /x/cluster.config.json: must be a host that the other nodes can reach, not 0.0.0.0.',
    ],
    [
      'a port that is used twice on a host',
      bent((file) => (file.nodes[2]!['client'] = 'localhost:8001')),
      'nodes[2].client in /x/cluster.config.json: localhost:8001 is already used by nodes[0].http. Choose another port.',
    ],
    [
      'a port that a wildcard takes on every host',
      bent((file) => (file.nodes[0]!['client'] = '0.0.0.0:6667')),
      'nodes[1].client in /x/cluster.config.json: 127.0.0.1:6667 is already used by nodes[0].client. Choose another port.',
    ],
    [
      'a number in quotes',
      { ...soundFile(), timings: { tickMs: '10' } },
      'timings.tickMs in /x/cluster.config.json: must be a whole number from 1 to 1000, without quotes, not "10".',
    ],
    [
      'a number out of range',
      { ...soundFile(), limits: { lineBytes: 1 } },
      'limits.lineBytes in /x/cluster.config.json: must be a whole number from 256 to 1048576, not 1.',
    ],
    [
      'half a number',
      { ...soundFile(), limits: { lineBytes: 256.5 } },
      'limits.lineBytes in /x/cluster.config.json: must be a whole number from 256 to 1048576, not 256.5.',
    ],
    [
      'a word that is none of the words',
      { ...soundFile(), openAccounts: 'yes' },
      'openAccounts in /x/cluster.config.json: must be one of "loopback", "everywhere", "nowhere", not "yes".',
    ],
    [
      'heartbeats shorter than a tick',
      { ...soundFile(), timings: { heartbeatMs: 5 } },
      'timings.heartbeatMs in /x/cluster.config.json: must be at least one tick (timings.tickMs, 10), not 5.',
    ],
    [
      'elections that would not wait for three heartbeats',
      { ...soundFile(), timings: { electionTimeoutMs: 100 } },
      'timings.electionTimeoutMs in /x/cluster.config.json: must be at least three heartbeats (3 * timings.heartbeatMs, 150), not 100.',
    ],
    [
      'a node held for dead during an election',
      { ...soundFile(), timings: { electionTimeoutMs: 2000 } },
      'timings.nodeSilenceMs in /x/cluster.config.json: must be at least two election timeouts (2 * timings.electionTimeoutMs, 4000), not 3000.',
    ],
    [
      'frames between nodes that could not hold what one node sends to another',
      { ...soundFile(), limits: { peerFrameBytes: 1_048_576, appendBytes: 1_048_576 } },
      'limits.peerFrameBytes in /x/cluster.config.json: must be at least 1114112, not 1048576. That is the larger of limits.appendBytes (1048576) and limits.lineBytes (8192), plus 65536 bytes of overhead.',
    ],
    ['a list', [], '/x/cluster.config.json: must be an object in braces, not [].'],
    [
      'a key that would clear the terminal',
      { ...soundFile(), '\u001b[2J\u001b]0;title\u0007': 1 },
      String.raw`\u{1b}[2J\u{1b}]0;title\u{7} in /x/cluster.config.json: is not a known key; valid keys here: $schema, dataDir, nodes, openAccounts, timings, limits, strangers, log, storage, secretFile, tls.`,
    ],
    [
      'a key that is longer than anybody reads',
      { ...soundFile(), ['q'.repeat(100_000)]: 1 },
      `${'q'.repeat(64)}… in /x/cluster.config.json: is not a known key; valid keys here: $schema, dataDir, nodes, openAccounts, timings, limits, strangers, log, storage, secretFile, tls.`,
    ],
    [
      'a value that would act on the terminal',
      { ...soundFile(), openAccounts: '\u009b2J' },
      String.raw`openAccounts in /x/cluster.config.json: must be one of "loopback", "everywhere", "nowhere", not "\u{9b}2J".`,
    ],
    [
      'a folder whose name would act on the terminal',
      { ...soundFile(), dataDir: '/x/\u001b[2J' },
      String.raw`dataDir in /x/cluster.config.json: must be the path of a folder, without control characters, not "/x/\u001b[2J".`,
    ],
  ])('%s', (_, file, sentence) => {
    expect(sentenceOf(file)).toBe(sentence);
  });

  it.each([
    ['', '/x/cluster.config.json: is empty; it must be a JSON object.'],
    ['{\n  "a": 1\n  "b": 2 }', at(3, 3, 'a comma is missing before this')],
    ['{\r\n  "a": "x,\r\n  "b": 2 }', at(2, 8, 'a closing double quote is missing')],
    ['{ "a": 1,, }', at(1, 10, 'a key in double quotes is missing')],
    ['{ "nodes": [', at(1, 13, 'a closing bracket ] is missing')],
    ['{ "dataDir": "C:\\data" }', at(1, 14, 'a backslash must be written twice')],
    ['# nodes', at(1, 1, '# is not valid here; keys and strings need double quotes (")')],
    ['{ “a”: 1 }', at(1, 3, '“a” is not valid here; keys and strings need double quotes (")')],
    ['{\u00a0"a": 1 }', at(1, 2, 'this is the character U+00A0, not a plain space; retype it')],
    ['\u001b[2J', at(1, 1, String.raw`\u{1b} is not valid here; keys and strings need double quotes (")`)],
    ['['.repeat(100_000), '/x/cluster.config.json: is not valid JSON: it is nested too deeply.'],
  ])('text that is not JSON: %j', (text, sentence) => {
    expect(sentenceOfText(text)).toBe(sentence);
  });

  it('a file that is not there', () => {
    expect(() => loadConfig('/nowhere/cluster.config.json')).toThrow(
      '/nowhere/cluster.config.json: no such file. Create it with "npx --no conclave init", or specify another with --config FILE or CONCLAVE_CONFIG.',
    );
  });

  it('a folder in the place of the file', () => {
    expect(() => loadConfig('/')).toThrow('/: is a folder, not a configuration file.');
  });

  it('keeps file, key and code for programs', () => {
    try {
      resolveConfig('{"nodes":[]}', '/x/c.json');
      expect.unreachable();
    } catch (error) {
      expect(error).toMatchObject({ code: 'CONFIG', file: '/x/c.json', key: 'nodes' });
    }
  });
});
