/* Checks that the chat's name leads to the cluster, before anything is changed or ordered. */

import { lookup, resolve4, resolve6 } from 'node:dns/promises';
import { joinWithAnd } from '../../base/join-with-and.ts';
import { isLoopback } from '../../config/ip-address.ts';
import { isPublic } from '../../transport/public-addresses.ts';

export interface DnsFindings {
  readonly problems: readonly string[];
  readonly warnings: readonly string[];
}

/** The addresses that other machines get for a name. */
export async function addressesOfName(name: string): Promise<readonly string[]> {
  const found = await lookup(name, { all: true }).catch(() => []);
  const addresses = found.map(({ address }) => address).filter((address) => !isLoopback(address));
  if (addresses.length > 0) return addresses;

  // Debian's /etc/hosts gives a machine's own name a loopback address, which hides its records.
  const records = await Promise.all([resolve4(name).catch(() => []), resolve6(name).catch(() => [])]);
  return records.flat();
}

/**
 * Compares a name's addresses with those at which the cluster serves it. Pure.
 * @param expected the floating address, or the addresses of the only machine.
 */
export function judgeDns(name: string, found: readonly string[], expected: readonly string[]): DnsFindings {
  const [target = ''] = expected;
  if (found.length === 0)
    return { problems: [`DNS has no address for ${name}. Point it at ${target}.`], warnings: [] };

  // A router may forward a public address to a private one, which cannot be seen from inside.
  const others = found.filter((address) => !expected.includes(address));
  const forwarded = isPublic(target) ? [] : others.filter(isPublic);
  const wrong = others.filter((address) => !forwarded.includes(address));

  const problem = `DNS gives ${joinWithAnd(wrong)} for ${name}. Point it only at ${target}, because browsers and the certificate authority may use any record.`;
  const warning = `DNS gives ${joinWithAnd(forwarded)} for ${name}. That works only if a router forwards ports 80 and 443 from there to ${target}.`;
  return { problems: wrong.length === 0 ? [] : [problem], warnings: forwarded.length === 0 ? [] : [warning] };
}
