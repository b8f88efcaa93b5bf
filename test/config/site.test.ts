import { describe, expect, it } from 'vitest';
import { nodeId } from '../../src/base/ordered-log.ts';
import { entryOf, resolveConfig } from '../../src/config/load-config.ts';
import { memberAddresses, reachableNodes } from '../../src/node/members.ts';
import { publicUrls } from '../../src/transport/http/http-gate.ts';
import { KnownNodes } from '../../src/transport/pipe/redirect.ts';

const entry = (number: number) => {
  const host = `192.0.2.1${number}`;
  return { id: `n${number}`, peer: `${host}:7001`, client: `${host}:6666`, http: `${host}:8001` };
};
const FILE = { nodes: [1, 2, 3].map(entry), secretFile: 's.json', site: { name: 'chat.example.com' } };
const load = (changes: object = {}) => resolveConfig(JSON.stringify({ ...FILE, ...changes }), '/c.json');

describe('a site', () => {
  const config = load();
  // The file does not list n4 yet.
  const members = [...config.nodes.map(memberAddresses), { ...entry(4), id: nodeId('n4') }];

  it('is the URL of every member', () => {
    expect([...publicUrls(config, members).values()]).toEqual(members.map(() => 'https://chat.example.com'));
  });

  it('is the only address that TLS clients are told', () => {
    const listener = { reach: 'network', framing: 'lines', by: 'tls' } as const;
    expect(new KnownNodes(reachableNodes(members, config)).noticeFor(listener)).toMatch(
      /\|chat\.example\.com chat\.example\.com:6696\n?$/,
    );
  });

  it("leaves a node's own ports as they are, and puts none of its own into a node's entry", () => {
    const own = { ...entry(1), https: '192.0.2.11:8443' };
    const [node] = load({ nodes: [own] }).nodes;
    expect(node).toMatchObject({ https: { port: 8443 }, redirect: { port: 80, listensEverywhere: true } });
    expect(entryOf(node!)).toEqual(own);
  });

  it.each([
    [{ secretFile: null }, 'needs a secret'],
    [{ tls: { certFile: 'a', keyFile: 'b' } }, 'cannot be used with site'],
    [{ site: { name: '192.0.2.10' } }, 'must be a host name'],
    [{ site: { name: 'chat.example.com', address: '192.0.2.10/24' } }, 'must be an IP address'],
    [{ site: undefined, nodes: [{ ...entry(1), redirect: '192.0.2.11:80' }] }, 'needs the key site'],
  ])('is refused with %j', (changes, why) => {
    expect(() => load(changes)).toThrow(why);
  });
});
