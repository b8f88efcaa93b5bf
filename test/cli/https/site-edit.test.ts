import { describe, expect, it } from 'vitest';
import { withSite } from '../../../src/cli/https/site-edit.ts';
import { entryOf, resolveConfig } from '../../../src/config/load-config.ts';

const site = { name: 'chat.example.com', address: '192.0.2.10' };
const PLAIN_NODE = { id: 'n1', peer: '192.0.2.11:7001', client: '192.0.2.11:6666', http: '192.0.2.11:8001' };

const WITH_OWN_TLS = `{
  // Rack 4
  "nodes": [
    {
      "id": "n1", "peer": "192.0.2.11:7001", "client": "192.0.2.11:6666", "http": "192.0.2.11:8001",
      "https": "192.0.2.11:8443", "clientTls": "192.0.2.11:6696", "publicUrl": "https://old.example.com",
    },
  ],
  "tls": { "certFile": "cert.pem", "keyFile": "key.pem" },
  "secretFile": "secret.json",
  "log": { "level": "warn" }, // Too much otherwise
}`;

const load = (text: string) => resolveConfig(text, '/c.json');

describe('the edit of a configuration for HTTPS', () => {
  it.each(['\n', '\r\n'])("replaces the nodes' own TLS, and keeps all else (line ends %j)", (lineEnd) => {
    const text = withSite(WITH_OWN_TLS.replaceAll('\n', lineEnd), site);

    expect(load(text)).toMatchObject({ site, tls: null, log: { level: 'warn' } });
    expect(load(text).nodes.map(entryOf)).toEqual([PLAIN_NODE]);
    expect(text).toContain('// Rack 4');
    expect(text).toContain('// Too much otherwise');
  });

  it('changes nothing the second time, so that a resumed command restarts no node', () => {
    const text = withSite(WITH_OWN_TLS, site);
    expect(withSite(text, site)).toBe(text);
  });

  it("removes a site for a balancer, but not the nodes' own TLS", () => {
    expect(load(withSite(withSite(WITH_OWN_TLS, site), undefined)).nodes).toEqual(
      load(JSON.stringify({ nodes: [PLAIN_NODE] })).nodes,
    );
    expect(load(withSite(WITH_OWN_TLS, undefined)).nodes[0]?.clientTls?.port).toBe(6696);
  });
});

it('withSite refuses to rewrite a comment that could not be decoded', () => {
  expect(() => withSite(WITH_OWN_TLS.replace('Rack', 'B\ufffdro'), site)).toThrow(/line 2 .* is not UTF-8/);
});
