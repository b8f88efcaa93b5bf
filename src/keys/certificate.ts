import { X509Certificate, createPrivateKey } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { createSecureContext, rootCertificates, type SecureContext } from 'node:tls';
import type { CertificateFiles } from '../config/cluster-config.ts';
import { ConfigError } from '../config/config-error.ts';
import { WatchedFiles } from '../files/durable-files.ts';

const HOUR_MS = 3_600_000;
/** Programs that renew certificates do so weeks before. */
const WARNED_BEFORE_MS = 7 * 24 * HOUR_MS;

interface CertificateListener {
  /** Another certificate is in use from now on. */
  changed(): void;
  /** What an operator should look at; null if nothing is wrong any more. Told again and again. */
  trouble(sentence: string | null): void;
}

/** With what a node meets people who connect by TLS. The files are read again when they change; what cannot be used then changes nothing. */
export class Certificate {
  #files: CertificateFiles;
  readonly #listener: CertificateListener;
  #watched: WatchedFiles;
  readonly #hourly: NodeJS.Timeout;
  readonly #hosts: readonly string[];
  #inUse: Loaded;

  /**
   * @param hosts to which clients are sent, so that the certificate must cover them.
   * @throws {ConfigError} that names the file.
   */
  constructor(files: CertificateFiles, listener: CertificateListener, hosts: readonly string[] = []) {
    this.#hosts = hosts;
    const { certFile, keyFile } = files;
    const bytes = [read(certFile), read(keyFile)] as const;
    this.#files = files;
    this.#listener = listener;
    this.#inUse = load(files, ...bytes);
    this.#watched = this.#watch(bytes);
    this.#hourly = setInterval(() => this.#check(), HOUR_MS).unref();
    this.#check();
  }

  /** Takes the certificate from other files, as soon as they can be used. */
  lookAt(files: CertificateFiles): void {
    void this.#watched.close();
    this.#listener.trouble(null);
    this.#files = files;
    this.#watched = this.#watch([]);
  }

  #watch(known: readonly Buffer[]): WatchedFiles {
    const { certFile, keyFile } = this.#files;
    return new WatchedFiles([certFile, keyFile], known, {
      changed: ([cert = Buffer.alloc(0), key = Buffer.alloc(0)]) => this.#take(cert, key),
      failed: ({ message }) => this.#listener.trouble(`${message}; the previous certificate is still in use`),
    });
  }

  /** For each connection anew. */
  get context(): SecureContext {
    return this.#inUse.context;
  }

  /** After that moment clients refuse it. */
  get endsAt(): Date {
    return this.#inUse.endsAt;
  }

  /** Why clients may refuse it, as a sentence, if that depends on what they were told; null if there is no such reason. */
  get doubt(): string | null {
    const { missing } = this.#inUse;
    return missing?.fault === 'possible' ? withoutChain(this.#files.certFile, missing) : null;
  }

  async close(): Promise<void> {
    clearInterval(this.#hourly);
    await this.#watched.close();
  }

  #take(cert: Buffer, key: Buffer): void {
    try {
      this.#inUse = load(this.#files, cert, key);
    } catch (error) {
      // One of the two may have been replaced a moment before the other.
      return this.#listener.trouble(`${(error as Error).message} The previous certificate is still in use.`);
    }
    this.#listener.changed();
    this.#check();
  }

  #check(): void {
    const { endsAt, missing } = this.#inUse;
    const leftMs = endsAt.getTime() - Date.now();
    const day = endsAt.toISOString().slice(0, 10);
    const { certFile } = this.#files;
    const uncovered = this.#hosts.find((host) => !this.#inUse.covers(host));
    if (uncovered !== undefined)
      this.#listener.trouble(
        `the certificate ${certFile} is not valid for ${uncovered}, so clients reject it. Install this machine's certificate, or use one of its names in clientTls and ircTls`,
      );
    else if (leftMs > WARNED_BEFORE_MS)
      this.#listener.trouble(missing?.fault === 'certain' ? withoutChain(certFile, missing) : null);
    else if (leftMs > 0) this.#listener.trouble(`the certificate ${certFile} expires on ${day}. Renew it`);
    else
      this.#listener.trouble(`the certificate ${certFile} expired on ${day}, so clients reject it. Renew it`);
  }
}

const withoutChain = (certFile: string, { name }: MissingIssuer): string =>
  `the certificate ${certFile} lacks that of its issuer, ${JSON.stringify(name)}, so some clients will reject it. Use the file with the full chain (fullchain.pem with certbot), or append the certificate of your own authority`;

interface Loaded {
  readonly context: SecureContext;
  readonly endsAt: Date;
  readonly covers: (host: string) => boolean;
  /** See `missingIssuer`. */
  readonly missing: MissingIssuer | null;
}

/** @throws {ConfigError} if a node could not start with these files. */
export const checkCertificate = (files: CertificateFiles): void =>
  void load(files, read(files.certFile), read(files.keyFile));

function load({ certFile, keyFile }: CertificateFiles, cert: Buffer, key: Buffer): Loaded {
  const certificate = parse(certFile, 'is not a PEM certificate', () => new X509Certificate(cert));
  const privateKey = parse(keyFile, 'is not an unencrypted PEM private key', () => createPrivateKey(key));
  if (!certificate.checkPrivateKey(privateKey))
    throw new ConfigError({ file: keyFile, key: null, what: `is not the private key of ${certFile}.` });
  const context = parse(certFile, 'cannot be used', () => createSecureContext({ cert, key }));
  const covers = (host: string): boolean =>
    (isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host)) !== undefined;
  return {
    context,
    covers,
    endsAt: new Date(certificate.validTo),
    missing: missingIssuer(cert.toString('latin1')),
  };
}

/** OpenSSL's own message helps no one, and may quote the file. */
function parse<Parsed>(file: string, what: string, parsed: () => Parsed): Parsed {
  try {
    return parsed();
  } catch {
    throw new ConfigError({ file, key: null, what: `${what}.` });
  }
}

function read(file: string): Buffer {
  try {
    return readFileSync(file);
  } catch (cause) {
    const code = (cause as NodeJS.ErrnoException).code ?? 'unknown error';
    const what =
      code === 'ENOENT' ? 'no such file. Check tls in the configuration.' : `cannot be read (${code}).`;
    throw new ConfigError({ file, key: null, what }, { cause });
  }
}

const IN_PEM = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/** Where systems keep the authorities that their browsers and programs know. */
const SYSTEM_FILES = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/cert.pem',
];

/** An authority whose own certificate is not where clients need it. */
interface MissingIssuer {
  readonly name: string;
  /** `certain`: clients refuse the chain. `possible`: it may be an authority that the operator's clients were told of. */
  readonly fault: 'certain' | 'possible';
}

/**
 * Finds out whether a certificate file lacks what leads to the authority that clients know; null if nothing is missing. An authority of one's own cannot be told
 * from one that has another above it; public ones say where the certificate of the issuer is to be had.
 */
export function missingIssuer(pem: string): MissingIssuer | null {
  const [own, ...others] = certificatesIn(pem);
  if (own === undefined) return null;
  const chain = [own];
  for (let last = own; !isIssuedBy(last, last);) {
    const issuer = others.find((other) => !chain.includes(other) && isIssuedBy(last, other));
    if (issuer === undefined) {
      const isPublic = last.infoAccess?.includes('CA Issuers') === true;
      if ((chain.length > 1 && !isPublic) || isKnownHere(last)) return null;
      return { name: nameOf(last.issuer), fault: isPublic ? 'certain' : 'possible' };
    }
    chain.push(issuer);
    last = issuer;
  }
  return null;
}

const isIssuedBy = (one: X509Certificate, issuer: X509Certificate): boolean =>
  one.checkIssued(issuer) && one.verify(issuer.publicKey);

function isKnownHere(certificate: X509Certificate): boolean {
  const files = [process.env['NODE_EXTRA_CA_CERTS'] ?? '', ...SYSTEM_FILES];
  const isAmong = (pem: string): boolean =>
    certificatesIn(pem).some((authority) => isIssuedBy(certificate, authority));
  return isAmong(rootCertificates.join('\n')) || files.some((file) => isAmong(textOf(file)));
}

function certificatesIn(pem: string): readonly X509Certificate[] {
  return (pem.match(IN_PEM) ?? []).flatMap((text) => {
    try {
      return [new X509Certificate(text)];
    } catch {
      // Of a kind that this version of OpenSSL does not know: it is no link of a chain that clients understand.
      return [];
    }
  });
}

function textOf(file: string): string {
  try {
    return readFileSync(file, 'latin1');
  } catch {
    return '';
  }
}

/** `CN=R11`, or all that is said of an authority without such a name. */
const nameOf = (issuer: string): string => /^CN=(.+)$/m.exec(issuer)?.[1] ?? issuer.replaceAll('\n', ', ');
