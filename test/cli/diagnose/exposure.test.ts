import { describe, expect, it } from 'vitest';
import { checkExposure, plainUrlBesideTls } from '../../../src/cli/diagnose/exposure.ts';
import { comparedSettings, resolveConfig } from '../../../src/config/load-config.ts';

/** The findings for a single node on loopback, whose entry in the configuration has these changes. */
function findings(changes: object, registration = 'invited'): readonly string[] {
  const node = { id: 'n1', peer: '127.0.0.1:1', client: '127.0.0.1:2', http: '127.0.0.1:3', ...changes };
  const hasTls = Object.keys(changes).some((key) => key.endsWith('Tls'));
  const tls = hasTls ? { certFile: 'cert', keyFile: 'key' } : {};
  const config = resolveConfig(JSON.stringify({ nodes: [node], tls }), '/c.json');
  const exposure = {
    members: [],
    config,
    settings: [{ of: 'n1', settings: comparedSettings(config) }],
    registration,
  };
  return [...plainUrlBesideTls(exposure), ...checkExposure(exposure)];
}

describe('conclave doctor', () => {
  it.each([{ http: '0.0.0.0:3' }, { client: '[2001:db8::1]:2' }, { publicUrl: 'https://chat.example.com' }])(
    'mentions sign-up with %j only while it is open',
    (changes) => {
      expect(findings(changes, 'open')).toEqual([expect.stringContaining('users registration invited')]);
      expect(findings(changes)).toEqual([]);
    },
  );

  it('does not mention open sign-up on loopback', () => {
    expect(findings({ publicUrl: 'http://localhost:9000', client: '[::1]:2' }, 'open')).toEqual([]);
  });

  it('names the accounts without a password while other machines can log in to them', () => {
    const findingsWith = (openAccounts: string, host: string, withoutPassword: readonly string[]) =>
      checkExposure({
        members: [{ id: 'n1', http: `${host}:3`, client: `${host}:2` }],
        config: null,
        settings: [{ of: 'n1', settings: { shared: { openAccounts } } }],
        withoutPassword,
      });

    expect(findingsWith('everywhere', '192.0.2.11', ['ann', 'ben'])).toEqual([
      expect.stringMatching(/^Anybody who reaches 192\.0\.2\.11:3 .* ann and ben\. .*openAccounts=nowhere/),
    ]);
    expect(findingsWith('everywhere', '192.0.2.11', [])).toEqual([]);
    expect(findingsWith('everywhere', '127.0.0.1', ['ann'])).toEqual([]);
    expect(findingsWith('loopback', '192.0.2.11', ['ann'])).toEqual([]);
  });

  it.each([{ clientTls: 'chat:4' }, { clientTls: 'chat:4', https: 'chat:5', publicUrl: 'http://chat' }])(
    'reports a URL that refuses other machines with %j',
    (changes) => {
      expect(findings(changes)).toEqual([expect.stringMatching(/^n1: .* is not HTTPS/)]);
    },
  );

  it('reports both missing ports of a node that has TLS only for IRC', () => {
    expect(findings({ ircTls: 'chat:4' })).toEqual([
      expect.stringMatching(/^n1: .* is not HTTPS/),
      expect.stringMatching(/^n1: .* no clientTls/),
    ]);
  });

  it.each([{ https: 'chat:5' }, { publicUrl: 'https://chat' }])('accepts TLS clients with %j', (changes) => {
    expect(findings({ clientTls: 'chat:4', ...changes })).toEqual([]);
  });
});
