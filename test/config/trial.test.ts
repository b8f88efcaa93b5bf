/* Without a secret, a cluster is a trial, and `whySecretIsNeeded` names what makes it more than that. */

import { describe, expect, it } from 'vitest';
import { resolveConfig } from '../../src/config/load-config.ts';
import { overridesOf } from '../../src/config/shared-settings.ts';
import { SecretNeededError, whySecretIsNeeded } from '../../src/config/trial.ts';

const URL = 'https://chat.example.com';
const node = (n: number) => ({
  id: `n${n}`,
  peer: `127.0.0.1:700${n}`,
  client: `127.0.0.1:666${n}`,
  http: `127.0.0.1:800${n}`,
});

/** Two nodes on loopback. `second` changes n2. */
const configWith = (second: object = {}, keys: object = {}) =>
  resolveConfig(JSON.stringify({ nodes: [node(1), { ...node(2), ...second }], ...keys }), '/x/c.json');

const SECRET = { secretFile: 'secret.json' };
const TLS = { tls: { certFile: 'c.pem', keyFile: 'k.pem' } };

describe('a cluster without a secret', () => {
  it.each(['127.0.0.2', 'localhost', 'LOCALHOST', '[::1]', '[::ffff:127.0.0.1]'])('may use %s', (host) => {
    expect(whySecretIsNeeded(configWith({ client: `${host}:9` }))).toBeNull();
  });

  it.each(['client', 'http', 'clientTls', 'https', 'ircTls'])('needs one for %s beyond loopback', (key) => {
    for (const host of ['0.0.0.0', '[::]', '192.0.2.1', 'chat.example.com', '127.0.0.1.example.com']) {
      const second = { [key]: `${host}:9` };
      expect(whySecretIsNeeded(configWith(second, TLS))).toBe(
        `the ${key} address of n2 (${host}:9) is not on loopback`,
      );
      expect(whySecretIsNeeded(configWith(second, { ...TLS, ...SECRET }))).toBeNull();
    }
  });

  it('needs one for a publicUrl in the file or in the log', () => {
    expect(whySecretIsNeeded(configWith({ publicUrl: URL }))).toBe('n2 has a publicUrl in /x/c.json');
    for (const name of ['publicUrl', 'n9.publicUrl'])
      expect(whySecretIsNeeded(configWith(), { shared: { [name]: URL } })).toContain(`${name}=${URL}`);
  });

  it('needs one for a remote member, unless the file has moved it to loopback', () => {
    const members = (id: string) => [{ id, peer: '192.0.2.1:7001', client: '', http: '' }];
    expect(whySecretIsNeeded(configWith(), { members: members('n3') })).toContain('peer address of n3');
    expect(whySecretIsNeeded(configWith(), { members: members('n2') })).toBeNull();
  });
});

it("a restore drops the backup's URLs only for a cluster that stays a trial", () => {
  const stored = { publicUrl: URL, 'n1.publicUrl': URL, teamName: 'Acme' };
  expect(overridesOf(configWith(), stored)).toEqual({ publicUrl: null, 'n1.publicUrl': null });
  expect(overridesOf(configWith({}, SECRET), stored)).toEqual({});
  expect(overridesOf(configWith({ http: '0.0.0.0:9' }), stored)).toEqual({});
});

it.each([
  [{ origin: 'joined' }, 'set secretFile in /x/c.json'],
  [{ dataDirSource: 'folder' }, 'Copy /x/c.json to the current folder'],
  [{ fault: 'secretfile is unknown.' }, 'Correct the configuration first: secretfile is unknown.'],
] as const)('the refusal to start has the extra step for %j', (keys, step) => {
  expect(new SecretNeededError({ ...configWith(), ...keys }, 'of this').message).toContain(step);
});
