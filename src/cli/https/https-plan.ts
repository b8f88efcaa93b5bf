/* Turns the options for HTTPS, which `conclave init` and `conclave https` share, into a checked plan. */

import { SocketAddress, isIP } from 'node:net';
import { resolve } from 'node:path';
import { readText } from '../../config/config-error.ts';
import { settingError, valueOfText } from '../../config/shared-settings.ts';
import { SiteSchema, type Site } from '../../config/site.ts';
import { checkSiteCertificate } from '../../secrets/site-certificate.ts';
import { CliError } from '../output.ts';
import { checkedHost } from '../setup/checked-host.ts';

export interface HttpsOptions {
  readonly name?: string;
  readonly address?: string;
  readonly acceptTerms?: boolean;
  readonly acmeDirectory?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly proxy?: string;
}

/** The body of `POST /certificate`. */
export type CertificateSource =
  | { readonly source: 'acme'; readonly directory: string }
  | { readonly source: 'given'; readonly pem: string };

/** The nodes serve HTTPS themselves, under the site's host name. */
export interface SitePlan {
  readonly kind: 'site';
  readonly site: Site;
  /** Null keeps the certificate that the cluster has. */
  readonly certificate: CertificateSource | null;
}

/** A load balancer serves HTTPS for the nodes, which trust its `networks`. */
interface ProxyPlan {
  readonly kind: 'proxy';
  readonly name: string;
  readonly networks: readonly string[];
}

export type HttpsPlan = SitePlan | ProxyPlan;

/** The floating address and the ACME directory of a running cluster. */
export interface CurrentHttps {
  readonly address?: string | undefined;
  readonly directory?: string | undefined;
}

export const HTTP_PROXIES = 'strangers.httpProxies';
const LETS_ENCRYPT = 'https://acme-v02.api.letsencrypt.org/directory';

export const NEEDS_CERTIFICATE =
  "the chat needs a certificate. Add --accept-terms to order one from Let's Encrypt (https://letsencrypt.org/repository/), or give your own with --cert and --key. Behind a balancer, add --proxy SUBNET.";

export const siteOf = (plan: HttpsPlan | null): Site | undefined =>
  plan?.kind === 'site' ? plan.site : undefined;

export const nameOf = (plan: HttpsPlan): string => (plan.kind === 'site' ? plan.site.name : plan.name);

/**
 * @param hosts the cluster's machines.
 * @param current what the cluster has, which stays unless the options replace it.
 * @throws {CliError} if the options are incomplete or contradict each other.
 */
export function planHttps(
  options: HttpsOptions & { readonly name: string },
  hosts: readonly string[],
  current: CurrentHttps = {},
): HttpsPlan {
  // Also accept the name as a URL, such as `https://chat.example.com/`.
  const name = checkedHost(options.name.replace(/^https:\/\/|\/$/gi, ''));
  if (!SiteSchema.safeParse({ name }).success)
    throw new CliError(`--name ${options.name}: must be a host name, such as chat.example.com.`);
  if (options.proxy !== undefined) return planProxy(name, options.proxy, options);

  const address = options.address === undefined ? current.address : checkedAddress(options.address, hosts);
  if (address === undefined && hosts.length > 1)
    throw new CliError(
      `several machines need one address for ${name}. Add --address with an unused address in their subnet. In a cloud, use the provider's balancer and --proxy SUBNET.`,
    );

  const site = address === undefined ? { name } : { name, address };
  return { kind: 'site', site, certificate: certificateSourceOf(options, name, current) };
}

function planProxy(name: string, text: string, options: HttpsOptions): ProxyPlan {
  const { address, acceptTerms, acmeDirectory, cert, key } = options;
  if ((address ?? acceptTerms ?? acmeDirectory ?? cert ?? key) !== undefined)
    throw new CliError(
      'with --proxy, the balancer has the address and the certificate. Omit --address, --accept-terms, --acme-directory, --cert and --key.',
    );

  const networks = valueOfText(HTTP_PROXIES, text) as readonly string[] | null;
  if (networks === null || settingError(HTTP_PROXIES, networks) !== null)
    throw new CliError(`--proxy ${text}: must be addresses or subnets, such as 10.0.1.0/24,10.0.2.0/24.`);
  return { kind: 'proxy', name, networks };
}

/** Returns the address in its canonical form, such as `2001:db8::1` for `2001:DB8:0::1`. */
function checkedAddress(text: string, hosts: readonly string[]): string {
  if (!SiteSchema.shape.address.safeParse(text).success)
    throw new CliError(`--address ${text}: must be one IP address, such as 192.0.2.10.`);

  const { address } = new SocketAddress({ address: text, family: isIP(text) === 6 ? 'ipv6' : 'ipv4' });
  if (hosts.includes(address))
    throw new CliError(`--address ${text} is a machine's own. Use an unused address in the same subnet.`);
  return address;
}

/** Returns null if the options name no source. @throws {CliError} */
export function certificateSourceOf(
  options: HttpsOptions,
  name: string,
  current: CurrentHttps,
): CertificateSource | null {
  const { acceptTerms = false, acmeDirectory, cert, key } = options;
  if ((cert ?? key) !== undefined) {
    if (acceptTerms || acmeDirectory !== undefined)
      throw new CliError('with --cert, no certificate is ordered. Omit --accept-terms and --acme-directory.');
    if (cert === undefined || key === undefined)
      throw new CliError('--cert and --key must be used together.');
    return { source: 'given', pem: readCertificate(cert, key, name) };
  }

  if (acmeDirectory !== undefined && URL.parse(acmeDirectory)?.protocol !== 'https:')
    throw new CliError(`--acme-directory ${acmeDirectory}: must be an https URL.`);
  if (acmeDirectory !== undefined && !acceptTerms)
    throw new CliError('--acme-directory needs --accept-terms, which accepts the terms of that authority.');
  return acceptTerms
    ? { source: 'acme', directory: acmeDirectory ?? current.directory ?? LETS_ENCRYPT }
    : null;
}

function readCertificate(cert: string, key: string, name: string): string {
  // The paths are relative to where the operator typed the command. deploy/conclave changes the folder for
  // `init`, and passes the original one in this variable.
  const folder = process.env['CONCLAVE_TYPED_IN'] ?? process.cwd();
  const files = new Set([resolve(folder, cert), resolve(folder, key)]);
  const pem = [...files].map((file) => readText(file)).join('\n');

  try {
    checkSiteCertificate(pem, name, Date.now());
  } catch (cause) {
    throw new CliError(`--cert ${cert}: ${(cause as Error).message}`, { cause });
  }
  return pem;
}
