/*
 * `missingIssuer` finds a gap in the certificate chain of a PEM file. The `fault` is `certain` if an
 * intermediate certificate is missing, and only `possible` if the issuer may be a private authority that
 * clients trust. The fixture chained.pem holds a leaf, its intermediate and their root, in that order.
 */

import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { Certificate, missingIssuer } from '../../src/secrets/certificate.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const fixture = (name: string): string =>
  fileURLToPath(new URL(`../support/certificates/${name}`, import.meta.url));
const [leaf = '', intermediate = '', root = ''] =
  readFileSync(fixture('chained.pem'), 'utf8').match(/-----BEGIN[^]+?-----END CERTIFICATE-----\n/g) ?? [];
const fromPrivateAuthority = readFileSync(fixture('first.pem'), 'utf8');

describe('missingIssuer', () => {
  it.each([
    ['has the whole chain', leaf + intermediate + root],
    ['leaves out the root, which clients know', leaf + intermediate],
    ['has the chain in another order', leaf + root + intermediate],
    ['has a certificate that is its own authority', root],
  ])('returns null for a file that %s', (_, pem) => {
    expect(missingIssuer(pem)).toBeNull();
  });

  it('reports a certain fault if the intermediate certificate is missing', () => {
    expect(missingIssuer(leaf)).toEqual({ name: 'Test Intermediate', fault: 'certain' });
    expect(missingIssuer(leaf + root)).toEqual({ name: 'Test Intermediate', fault: 'certain' });
  });

  it('reports a possible fault for a certificate from a private authority', () => {
    expect(missingIssuer(fromPrivateAuthority)).toMatchObject({ fault: 'possible' });
  });
});

describe('Certificate warnings', () => {
  /**
   * Loads a certificate with the key fixture `key`. Returns the reported problem and the chain warning, each
   * null if absent.
   */
  async function problemAndWarning(
    pem: string,
    key: string,
    hosts: readonly string[] = [],
  ): Promise<readonly (string | null)[]> {
    const folder = temporaryFolder();
    const files = { certFile: join(folder, 'cert.pem'), keyFile: join(folder, 'key.pem') };
    writeFileSync(files.certFile, pem);
    copyFileSync(fixture(key), files.keyFile);
    let problem: string | null = null;
    const certificate = new Certificate(
      files,
      {
        changed: () => undefined,
        onProblem: (message) => (problem = message),
      },
      Date.now,
      hosts,
    );
    await certificate.close();
    return [problem, certificate.chainWarning];
  }

  it('reports a problem if the certificate is not valid for the host', async () => {
    expect((await problemAndWarning(fromPrivateAuthority, 'first.key.pem', ['127.0.0.1']))[0]).toBeNull();
    for (const host of ['192.0.2.14', 'oslo.example.com'])
      expect((await problemAndWarning(fromPrivateAuthority, 'first.key.pem', [host]))[0]).toContain(
        `is not valid for ${host}`,
      );
  });

  it('reports a problem for a missing intermediate, and only a warning for a private authority', async () => {
    expect(await problemAndWarning(leaf, 'chained.key.pem')).toEqual([
      expect.stringContaining('fullchain.pem'),
      null,
    ]);
    expect(await problemAndWarning(leaf + intermediate, 'chained.key.pem')).toEqual([null, null]);
    expect(await problemAndWarning(fromPrivateAuthority, 'first.key.pem')).toEqual([
      null,
      expect.stringContaining('the certificate of your own authority'),
    ]);
  });
});
