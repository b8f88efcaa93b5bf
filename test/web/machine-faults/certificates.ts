/* The certificates for the chat's name, from an authority that the office and the machines trust. */

import { X509Certificate, hash } from 'node:crypto';
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DAY_MS } from '../../../src/base/units.ts';
import { issueCertificate } from '../../support/issue-certificate.ts';

export const HOST_NAME = 'chat.example.com';

export interface CertificateFiles {
  readonly certFile: string;
  readonly keyFile: string;
}

const AUTHORITY_NAME = 'Test Authority';

export class Certificates {
  /** Outlasts the test. */
  readonly valid: CertificateFiles;
  readonly #dates = { startsAtMs: Date.now() - DAY_MS, endsAtMs: Date.now() + 90 * DAY_MS };
  readonly #authority = issueCertificate({ name: AUTHORITY_NAME, ...this.#dates, isAuthority: true });
  readonly #folder = mkdtempSync(join(tmpdir(), 'conclave-certificates-'));

  constructor() {
    this.valid = this.issue(this.#dates.endsAtMs);

    // keepalived's checks run as the user `nobody`.
    writeFileSync(this.authorityFile, this.#authority.cert);
    chmodSync(this.authorityFile, 0o644);
    chmodSync(this.#folder, 0o755);
  }

  /** Identifies the key of `valid` to Chromium, which has no option for trusting an authority. */
  get validKeyHash(): string {
    const { publicKey } = new X509Certificate(readFileSync(this.valid.certFile));
    return hash('sha256', publicKey.export({ type: 'spki', format: 'der' }), 'base64');
  }

  get authorityFile(): string {
    return join(this.#folder, 'authority.pem');
  }

  /** The options of a TLS client that verifies the certificate. */
  get clientOptions() {
    return { servername: HOST_NAME, ca: this.#authority.cert };
  }

  issue(endsAtMs: number): CertificateFiles {
    const issuer = { name: AUTHORITY_NAME, key: this.#authority.key };
    const { cert, key } = issueCertificate({ name: HOST_NAME, ...this.#dates, endsAtMs, issuer });

    const folder = mkdtempSync(join(this.#folder, 'issued-'));
    const [certFile, keyFile] = [join(folder, 'fullchain.pem'), join(folder, 'privkey.pem')];
    writeFileSync(certFile, cert + this.#authority.cert);
    writeFileSync(keyFile, key);
    return { certFile, keyFile };
  }

  remove(): void {
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
