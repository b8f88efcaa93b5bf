import { X509Certificate, createPrivateKey } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { createSecureContext, rootCertificates, type SecureContext } from 'node:tls';
import { decodeText } from '../base/text-encoding.ts';
import { HOUR_MS } from '../base/units.ts';
import { unlessFailed } from '../base/unless-failed.ts';
import type { CertificateFiles } from '../config/cluster-config.ts';
import { ConfigError } from '../config/config-error.ts';
import { WatchedFiles } from '../disk/durable-files.ts';
import { CERTIFICATE_STILL_IN_USE } from '../base/released-phrases.ts';

/** Automatic renewal happens weeks before expiry, so a warning at this point means that it failed. */
export const EXPIRY_WARNING_MS = 7 * 24 * HOUR_MS;

interface CertificateListener {
  /** A new certificate is now in use. */
  changed(): void;
  /** Reports a problem for the operator, or null if there is none any more. Called repeatedly. */
  onProblem(message: string | null): void;
}

/**
 * The TLS certificate that a node presents to clients. It is reloaded when its files change. Invalid files
 * leave the previous one in use. Every hour it is checked for problems: a host name that it does not cover,
 * expiry, and an incomplete chain (see `missingIssuer`).
 */
export class Certificate {
  #files: CertificateFiles;
  readonly #listener: CertificateListener;
  #watcher: WatchedFiles;
  readonly #checkTimer: NodeJS.Timeout;
  readonly #hosts: readonly string[];
  readonly #wallTimeMs: () => number;
  #inUse: LoadedCertificate;

  /**
   * @param hosts the names that clients connect to, which the certificate must cover.
   * @throws {ConfigError} that names the file.
   */
  constructor(
    files: CertificateFiles,
    listener: CertificateListener,
    wallTimeMs: () => number,
    hosts: readonly string[] = [],
  ) {
    this.#wallTimeMs = wallTimeMs;
    this.#hosts = hosts;
    const { certFile, keyFile } = files;
    const bytes = [readOrThrow(certFile), readOrThrow(keyFile)] as const;

    this.#files = files;
    this.#listener = listener;
    this.#inUse = load(files, ...bytes);

    this.#watcher = this.#watch(bytes);
    this.#checkTimer = setInterval(() => this.#reportProblems(), HOUR_MS).unref();
    this.#reportProblems();
  }

  /** Switches to other files. Their certificate is used as soon as they are valid. */
  switchFiles(files: CertificateFiles): void {
    void this.#watcher.close();
    this.#listener.onProblem(null);
    this.#files = files;
    // With no known contents, the first poll loads the files.
    this.#watcher = this.#watch([]);
  }

  #watch(known: readonly Buffer[]): WatchedFiles {
    const { certFile, keyFile } = this.#files;
    return new WatchedFiles([certFile, keyFile], known, {
      changed: ([cert = Buffer.alloc(0), key = Buffer.alloc(0)]) => this.#reload(cert, key),
      failed: ({ message }) => this.#listener.onProblem(`${message}; the ${CERTIFICATE_STILL_IN_USE}`),
    });
  }

  /** Read this for each connection, because it changes on reload. */
  get context(): SecureContext {
    return this.#inUse.context;
  }

  /** The expiry time. */
  get expiresAt(): Date {
    return this.#inUse.expiresAt;
  }

  /**
   * A warning if the chain lacks an issuer that may be a private authority, so that only clients which trust
   * it accept the certificate. Otherwise null. A chain that is certainly incomplete is reported to the
   * listener instead.
   */
  get chainWarning(): string | null {
    const { missing } = this.#inUse;
    return missing?.fault === 'possible' ? missingChainMessage(this.#files.certFile, missing) : null;
  }

  async close(): Promise<void> {
    clearInterval(this.#checkTimer);
    await this.#watcher.close();
  }

  #reload(cert: Buffer, key: Buffer): void {
    try {
      this.#inUse = load(this.#files, cert, key);
    } catch (error) {
      // The certificate and the key may be replaced a moment apart.
      return this.#listener.onProblem(`${(error as Error).message} The ${CERTIFICATE_STILL_IN_USE}.`);
    }

    this.#listener.changed();
    this.#reportProblems();
  }

  #reportProblems(): void {
    this.#listener.onProblem(this.#worstProblem());
  }

  /** The message about the most urgent problem of the certificate in use; null if it has none. */
  #worstProblem(): string | null {
    const { expiresAt, missing } = this.#inUse;
    const leftMs = expiresAt.getTime() - this.#wallTimeMs();
    const day = expiresAt.toISOString().slice(0, 10);
    const { certFile } = this.#files;

    const uncovered = this.#hosts.find((host) => !this.#inUse.covers(host));
    if (uncovered !== undefined)
      return `the certificate ${certFile} is not valid for ${uncovered}, so clients reject it. Install this machine's certificate, or use one of its names in clientTls and ircTls`;

    if (leftMs <= 0) return `the certificate ${certFile} expired on ${day}, so clients reject it. Renew it`;
    if (leftMs <= EXPIRY_WARNING_MS) return `the certificate ${certFile} expires on ${day}. Renew it`;

    return missing?.fault === 'certain' ? missingChainMessage(certFile, missing) : null;
  }
}

/** @param label identifies the certificate, such as by its file. */
export const missingChainMessage = (label: string, { name }: MissingIssuer): string =>
  `the certificate ${label} lacks that of its issuer, ${JSON.stringify(name)}, so some clients will reject it. Use the file with the full chain (fullchain.pem with certbot), or append the certificate of your own authority`;

interface LoadedCertificate {
  readonly certificate: X509Certificate;
  readonly context: SecureContext;
  readonly expiresAt: Date;
  readonly covers: (host: string) => boolean;
  /** The issuer that the chain lacks, if any. */
  readonly missing: MissingIssuer | null;
}

/** Returns the certificate. @throws {ConfigError} if a node could not start with these files. */
export const checkCertificate = (files: CertificateFiles): X509Certificate =>
  load(files, readOrThrow(files.certFile), readOrThrow(files.keyFile)).certificate;

function load(
  { certFile, keyFile }: CertificateFiles,
  certBytes: Buffer,
  keyBytes: Buffer,
): LoadedCertificate {
  const [cert, key] = [decodeText(certBytes), decodeText(keyBytes)];
  const certificate = parse(certFile, 'is not a PEM certificate', () => new X509Certificate(cert));
  const privateKey = parse(keyFile, 'is not an unencrypted PEM private key', () => createPrivateKey(key));
  if (!certificate.checkPrivateKey(privateKey))
    throw new ConfigError({ file: keyFile, key: null, what: `is not the private key of ${certFile}.` });

  const context = parse(certFile, 'cannot be used', () => createSecureContext({ cert, key }));
  const covers = (host: string): boolean =>
    (isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host)) !== undefined;

  return {
    certificate,
    context,
    covers,
    expiresAt: new Date(certificate.validTo),
    missing: missingIssuer(cert),
  };
}

/** Replaces OpenSSL's error message, which is unhelpful and may quote the file. */
function parse<Parsed>(file: string, problem: string, run: () => Parsed): Parsed {
  try {
    return run();
  } catch {
    throw new ConfigError({ file, key: null, what: `${problem}.` });
  }
}

function readOrThrow(file: string): Buffer {
  try {
    return readFileSync(file);
  } catch (cause) {
    const code = (cause as NodeJS.ErrnoException).code ?? 'unknown error';
    const what =
      code === 'ENOENT' ? 'no such file. Check tls in the configuration.' : `cannot be read (${code}).`;
    throw new ConfigError({ file, key: null, what }, { cause });
  }
}

const PEM_CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/** The usual locations of the system's trusted certificate authorities. */
const SYSTEM_FILES = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/cert.pem',
];

/** An issuer whose certificate is missing from the chain. */
interface MissingIssuer {
  readonly name: string;
  /**
   * `certain`: clients reject the chain. `possible`: the issuer may be a private authority that the
   * operator's clients trust.
   */
  readonly fault: 'certain' | 'possible';
}

/**
 * Returns the issuer that is missing between the file's chain and a trusted root, or null if none is. A
 * private root cannot be distinguished from an intermediate authority. Public authorities are recognized by
 * their "CA Issuers" URL.
 */
export function missingIssuer(pem: string): MissingIssuer | null {
  const [leaf, ...others] = certificatesIn(pem);
  if (leaf === undefined) return null;

  const chain = [leaf];
  // Follow the issuers until a self-signed root is reached.
  for (let last = leaf; !isIssuedBy(last, last);) {
    const issuer = others.find((other) => !chain.includes(other) && isIssuedBy(last, other));
    if (issuer === undefined) {
      const isPublic = last.infoAccess?.includes('CA Issuers') === true;
      // The file lacks the issuer of `last`. That is normal if the issuer is a root, and there are two signs
      // of that. Either `last` is an intermediate authority that is not public, so its issuer is presumably a
      // private root. Or the issuer is among the authorities that this machine trusts.
      const isPrivateIntermediate = chain.length > 1 && !isPublic;
      if (isPrivateIntermediate || hasTrustedIssuer(last)) return null;
      return { name: issuerName(last.issuer), fault: isPublic ? 'certain' : 'possible' };
    }

    chain.push(issuer);
    last = issuer;
  }
  return null;
}

const isIssuedBy = (one: X509Certificate, issuer: X509Certificate): boolean =>
  one.checkIssued(issuer) && one.verify(issuer.publicKey);

function hasTrustedIssuer(certificate: X509Certificate): boolean {
  const files = [process.env['NODE_EXTRA_CA_CERTS'] ?? '', ...SYSTEM_FILES];
  const hasIssuerIn = (pem: string): boolean =>
    certificatesIn(pem).some((authority) => isIssuedBy(certificate, authority));
  return hasIssuerIn(rootCertificates.join('\n')) || files.some((file) => hasIssuerIn(readTextOrEmpty(file)));
}

function certificatesIn(pem: string): readonly X509Certificate[] {
  return (pem.match(PEM_CERTIFICATE) ?? []).flatMap((text) => {
    try {
      return [new X509Certificate(text)];
    } catch {
      // This version of OpenSSL cannot parse it, so clients cannot use it in a chain either.
      return [];
    }
  });
}

function readTextOrEmpty(file: string): string {
  return unlessFailed(() => readFileSync(file, 'latin1')) ?? '';
}

/** Returns the issuer's common name (`R11` for `CN=R11`), or its full name if it has none. */
const issuerName = (issuer: string): string =>
  /^CN=(.+)$/m.exec(issuer)?.[1] ?? issuer.replaceAll('\n', ', ');
