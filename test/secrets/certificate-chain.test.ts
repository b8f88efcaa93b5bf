import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, describe, expect, it } from 'vitest';
import { Certificate, missingIssuer } from '../../src/secrets/certificate.ts';

const fixture = (name: string): string =>
  fileURLToPath(new URL(`../support/certificates/${name}`, import.meta.url));
const [leaf = '', intermediate = '', root = ''] =
  readFileSync(fixture('chained.pem'), 'utf8').match(/-----BEGIN[^]+?-----END CERTIFICATE-----\n/g) ?? [];
const ofOwnAuthority = readFileSync(fixture('first.pem'), 'utf8');

describe('a certificate file', () => {
  it.each([
    ['has the whole chain', leaf + intermediate + root],
    ['leaves out the root, which clients know', leaf + intermediate],
    ['has the chain in another order', leaf + root + intermediate],
    ['has a certificate that is its own authority', root],
  ])('that %s lacks nothing', (_, pem) => {
    expect(missingIssuer(pem)).toBeNull();
  });

  it('without the intermediate certificate is refused by clients', () => {
    expect(missingIssuer(leaf)).toEqual({ name: 'Test Intermediate', fault: 'certain' });
    expect(missingIssuer(leaf + root)).toEqual({ name: 'Test Intermediate', fault: 'certain' });
  });

  it("of an operator's own authority may be right", () => {
    expect(missingIssuer(ofOwnAuthority)).toMatchObject({ fault: 'possible' });
  });
});

describe('what a node says of its certificate', () => {
  let folder = '';
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  /** The alarm and the doubt about a certificate, with the key of this fixture. */
  async function saidOf(
    pem: string,
    key: string,
    hosts: readonly string[] = [],
  ): Promise<readonly (string | null)[]> {
    folder = mkdtempSync(join(tmpdir(), 'conclave-chain-'));
    const files = { certFile: join(folder, 'cert.pem'), keyFile: join(folder, 'key.pem') };
    writeFileSync(files.certFile, pem);
    copyFileSync(fixture(key), files.keyFile);
    let alarm: string | null = null;
    const certificate = new Certificate(
      files,
      {
        changed: () => undefined,
        onProblem: (sentence) => (alarm = sentence),
      },
      hosts,
    );
    await certificate.close();
    return [alarm, certificate.chainWarning];
  }

  it('is an alarm if it belongs to another machine', async () => {
    expect((await saidOf(ofOwnAuthority, 'first.key.pem', ['127.0.0.1']))[0]).toBeNull();
    for (const host of ['192.0.2.14', 'oslo.example.com'])
      expect((await saidOf(ofOwnAuthority, 'first.key.pem', [host]))[0]).toContain(
        `is not valid for ${host}`,
      );
  });

  it('is an alarm if clients are sure to refuse it, and a doubt if that depends on them', async () => {
    expect(await saidOf(leaf, 'chained.key.pem')).toEqual([expect.stringContaining('fullchain.pem'), null]);
    expect(await saidOf(leaf + intermediate, 'chained.key.pem')).toEqual([null, null]);
    expect(await saidOf(ofOwnAuthority, 'first.key.pem')).toEqual([
      null,
      expect.stringContaining('the certificate of your own authority'),
    ]);
  });
});
