/*
 * Reads the proxy for outgoing HTTPS from the variables `HTTPS_PROXY` and `NO_PROXY`. The proxy's URL may
 * contain a password, so no text of this file ever quotes the variable.
 */

import { isIPv6 } from 'node:net';
import { unescape } from 'node:querystring';

export type Environment = Readonly<Record<string, string | undefined>>;

/** `noProxy` lists the hosts that are contacted directly. With an `invalid` proxy, only those are reached. */
export type ProxySetting =
  | { readonly kind: 'none' }
  | { readonly kind: 'invalid'; readonly noProxy: string }
  | {
      readonly kind: 'proxy';
      /** The proxy's URL without credentials. */
      readonly origin: string;
      /** The value of the header `Proxy-Authorization`; null if the URL has no credentials. */
      readonly authorization: string | null;
      readonly noProxy: string;
    };

export const INVALID_PROXY =
  'HTTPS_PROXY is not the URL of an HTTP proxy. Write it as http://HOST:PORT or http://USER:PASSWORD@HOST:PORT, with special characters percent-encoded';

/** `HTTP_PROXY` and `ALL_PROXY` are ignored. */
export function proxySettingOf(environment: Environment): ProxySetting {
  const text = variableIn(environment, 'HTTPS_PROXY');
  if (text === '') return { kind: 'none' };

  const noProxy = variableIn(environment, 'NO_PROXY').replaceAll(/[^,\s]+/g, asUrlHost);
  const url = parseProxyUrl(text);
  if (url === null) return { kind: 'invalid', noProxy };

  const hasCredentials = url.username !== '' || url.password !== '';
  const credentials = Buffer.from(`${unescape(url.username)}:${unescape(url.password)}`);
  const authorization = hasCredentials ? `Basic ${credentials.toString('base64')}` : null;
  return { kind: 'proxy', origin: url.origin, authorization, noProxy };
}

/** The lower-case variable wins, as in curl. An empty one counts as missing. */
const variableIn = (environment: Environment, name: string): string =>
  environment[name.toLowerCase()]?.trim() || environment[name]?.trim() || '';

/** undici compares each entry with a URL's host, in which an IPv6 address is shortened and in brackets. */
function asUrlHost(entry: string): string {
  const url = `http://[${entry}]`;
  return isIPv6(entry) && URL.canParse(url) ? new URL(url).host : entry;
}

function parseProxyUrl(text: string): URL | null {
  const withScheme = text.includes('://') ? text : `http://${text}`;
  if (!URL.canParse(withScheme)) return null;

  // An unencoded `/`, `?` or `#` in a password ends the host early. `http://ann:12#34@proxy` would name port
  // 12 of the host `ann`, and part of the password would be logged as the proxy's address.
  const url = new URL(withScheme);
  const endsAfterHost = url.pathname === '/' && url.search === '' && url.hash === '';
  return endsAfterHost && (url.protocol === 'http:' || url.protocol === 'https:') ? url : null;
}

/** Logs the proxy that a node will use, if any. An invalid one fails only the requests that need it. */
export function logProxySetting(
  logger: { info(text: string): void; warn(text: string): void },
  environment: Environment,
): void {
  const setting = proxySettingOf(environment);
  if (setting.kind === 'proxy') logger.info(`outgoing HTTPS uses the proxy ${setting.origin}`);
  if (setting.kind === 'invalid')
    logger.warn(`outgoing HTTPS reaches only the hosts in NO_PROXY, because ${INVALID_PROXY}`);
}
