/** The address on which a node listens: `127.0.0.1:6666`, `chat.example:6666`, `[::1]:6666`. */
export interface Address {
  /** A name or an IP address; an IPv6 address without its brackets. */
  readonly host: string;
  readonly port: number;
  /** Set if `host` is only the name for clients, and the node listens on all its addresses. */
  readonly listensEverywhere?: true;
}

const MAX_PORT = 65_535;

/** The syntax of an address, for the schema. `parseAddress` also checks that the port is at most 65535. */
export const ADDRESS_PATTERN = /^(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?):[0-9]{1,5}$/;

/** Parses `host:port`; undefined if it is invalid. */
export function parseAddress(text: string): Address | undefined {
  if (!ADDRESS_PATTERN.test(text)) return undefined;

  const colon = text.lastIndexOf(':');
  const port = Number(text.slice(colon + 1));
  if (port > MAX_PORT) return undefined;
  return { host: text.slice(0, colon).replace(/^\[|\]$/g, ''), port };
}

/** The inverse of `parseAddress`: an IPv6 host gets its brackets. */
export function formatAddress(address: Address): string {
  return `${formatHost(address.host)}:${address.port}`;
}

/** Formats a host for an address or URL, with brackets around an IPv6 address. */
export function formatHost(host: string): string {
  return host.includes(':') ? `[${host}]` : host;
}

/** The URL of an HTTPS port, without the default port and without a slash at its end. */
export const httpsUrlOf = (address: Address): string =>
  `https://${address.port === 443 ? formatHost(address.host) : formatAddress(address)}`;

/** Whether this host means all interfaces of the machine. */
export function isWildcardHost(host: string): boolean {
  return host === '0.0.0.0' || host === '::';
}

/** The address for connecting to a listener. A wildcard host becomes loopback. */
export function dialAddress(address: Address): Address {
  if (address.host === '0.0.0.0') return { host: '127.0.0.1', port: address.port };
  if (address.host === '::') return { host: '::1', port: address.port };
  return address;
}

/**
 * Common mistakes in an address. Each has a phrase that describes the corrected form in the error message,
 * and a function that applies the correction.
 */
const CORRECTIONS: readonly (readonly [description: string, correct: (text: string) => string])[] = [
  // `host : 6666`
  ['without the space', (text) => text.trim().replace(/\s*:\s*(\d+)$/, ':$1')],
  // `tcp://host:6666`
  ['without the text before the host', (text) => text.replace(/^[a-z][a-z0-9+.-]*:\/\/(?=.)/i, '')],
  // `host:6666/chat`
  ['without the text after the port', (text) => text.replace(/(:\d+)[/?#].*$/, '$1')],
  // `2001:db8::1:6666`
  [
    'with brackets around the IPv6 address',
    (text) => text.replace(/^([0-9a-f]*:[0-9a-f]*:[0-9a-f:.]*):(\d+)$/i, '[$1]:$2'),
  ],
  // `chat.example.:6666`
  ['without the dot after the host', (text) => text.replace(/\.(:\d+)$/, '$1')],
  ['with the host in ASCII', toPunycode],
];

/**
 * The error text that follows the name of an invalid address: `must be host:port, …`. If the value is nearly
 * valid, the text suggests a correction.
 */
export function addressRule(input: unknown, example = 'such as "127.0.0.1:6666" or "[::1]:6666"'): string {
  const rule = 'must be host:port';
  if (typeof input !== 'string') return `${rule}, ${example}`;

  const { text, how } = correctedAddress(input);
  if (parseAddress(text) !== undefined && text !== input) return `${rule}: "${text}", ${how.join(' and ')}`;

  const port = Number(/.:(\d+)$/.exec(text)?.[1] ?? 0);
  return port > MAX_PORT ? `${rule} with a port of at most ${MAX_PORT}` : `${rule}, ${example}`;
}

/** Guesses the intended address, and lists the corrections. The result may still be invalid. */
export function correctedAddress(input: string): {
  readonly text: string;
  readonly how: readonly string[];
} {
  const how: string[] = [];
  let text = input;
  for (const [description, correct] of CORRECTIONS) {
    const corrected = correct(text);
    if (corrected !== text) how.push(description);
    text = corrected;
  }
  return { text, how };
}

/** Converts the host to Punycode, as DNS requires. `bücher.example:80` becomes `xn--bcher-kva.example:80`. */
function toPunycode(text: string): string {
  // Matches only a host with a character outside ASCII. The URL parser does the conversion.
  const [, host = '', port = ''] = /^(.*[^\0-\x7f].*)(:\d+)$/.exec(text) ?? [];
  const url = `http://${host}/`;
  return host !== '' && URL.canParse(url) ? new URL(url).hostname + port : text;
}
