import { isIP } from 'node:net';
import { correctedAddress, formatHost, parseAddress } from '../../config/address.ts';
import { CliError } from '../output.ts';

/**
 * Returns the host name or IP address, normalized and without brackets.
 * @throws {CliError} if it is neither.
 */
export function checkedHost(text: string): string {
  const host = text.replace(/^\[|\]$/g, '').toLowerCase();
  const hasPort = host.includes(':') && isIP(host) === 0;
  // Normalize a trailing dot and non-ASCII letters to the form used for lookups. The parser needs a port, so
  // add a dummy one.
  const address = parseAddress(correctedAddress(`${formatHost(host)}:1`).text);
  if (!hasPort && address !== undefined) return address.host;
  throw new CliError(`${text}: must be an IP address or a host name, without a port.`);
}
