import { X509Certificate, createPrivateKey } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { DAY_MS } from '../../src/base/units.ts';
import { checkSiteCertificate } from '../../src/secrets/site-certificate.ts';
import { issueCertificate } from '../support/issue-certificate.ts';

const NAME = 'chat.example.test';
const wish = { name: NAME, startsAtMs: 10 * DAY_MS, endsAtMs: 100 * DAY_MS };
const { cert, key, pem } = issueCertificate(wish);
const other = issueCertificate({ ...wish, name: '*.example.test' });

const check = (text: string, name = NAME, day = 20) => checkSiteCertificate(text, name, day * DAY_MS);
const keyAs = (options: object): string =>
  createPrivateKey(key).export({ type: 'sec1', format: 'pem', ...options });

describe('checkSiteCertificate', () => {
  it.each([
    ['a byte order mark and CRLF', `\uFEFF${pem.replaceAll('\n', '\r\n')}`],
    ['the key first, after other text', `Bag Attributes\n${key}subject=x\n${cert}`],
    ['no line break between the files', cert.trim() + key],
    ['everything twice', pem + pem],
    ['a key in the older format', cert + keyAs({})],
  ])('accepts %s', (_, text) => {
    expect(check(text)).toMatchObject({
      pem,
      doubt: null,
      fingerprint: new X509Certificate(cert).fingerprint256,
    });
  });

  it("puts the site's own certificate first in a reversed chain", () => {
    const read = (file: string) =>
      readFileSync(new URL(`../support/certificates/${file}`, import.meta.url), 'utf8');
    const chain = read('chained.pem');
    const reversed = chain
      .split(/(?=-----BEGIN)/)
      .toReversed()
      .join('');
    const checked = checkSiteCertificate(reversed + read('chained.key.pem'), 'localhost', Date.UTC(2100, 0));
    expect(new X509Certificate(checked.pem).fingerprint256).toBe(new X509Certificate(chain).fingerprint256);
  });

  it('accepts a wildcard for one label only', () => {
    expect(check(other.pem).isForName).toBe(true);
    expect(() => check(other.pem, `www.${NAME}`)).toThrow(`is not valid for www.${NAME}`);
  });

  it.each([
    ['Found no certificate', () => check(key)],
    ['Found no private key', () => check(cert)],
    ['does not belong', () => check(cert + other.key)],
    ['has a passphrase', () => check(cert + keyAs({ cipher: 'aes-128-cbc', passphrase: 'secret' }))],
    ['damaged or incomplete', () => check(pem + other.cert.slice(0, 200))],
    ['exceed 64 kB', () => check(pem.repeat(200))],
    ['expired at 1970-04-11', () => check(pem, NAME, 100)],
    ['is not valid until 1970-01-11', () => check(pem, NAME, 9)],
  ])('refuses with "%s"', (sentence, run) => {
    expect(run).toThrow(sentence);
  });

  it('refuses a chain that lacks a public issuer, and only doubts one that lacks a private one', () => {
    const ofPublic = issueCertificate({ ...wish, issuer: 'public' });
    const ofPrivate = issueCertificate({ ...wish, issuer: 'private' });
    expect(() => check(ofPublic.pem)).toThrow('lacks that of its issuer');
    expect(check(ofPrivate.pem).doubt).toContain('lacks that of its issuer');
  });
});
