/* This machine's network interfaces, as the floating address needs them. */

import { networkInterfaces } from 'node:os';
import { Networks } from '../../config/limits-schema.ts';

export interface LocalAddress {
  readonly interfaceName: string;
  readonly address: string;
  /** The address with its prefix length, such as `192.0.2.11/24`. */
  readonly subnet: string;
}

export const localAddresses = (): readonly LocalAddress[] =>
  Object.entries(networkInterfaces()).flatMap(([label, addresses = []]) =>
    addresses.flatMap(({ address, cidr, internal }) =>
      // A label such as `eth0:1` names a second address of `eth0`.
      internal || cidr === null ? [] : { interfaceName: label.replace(/:.*/, ''), address, subnet: cidr },
    ),
  );

export const ownAddressInSubnetOf = (floating: string): LocalAddress | undefined =>
  localAddresses().find(
    ({ address, subnet }) => address !== floating && new Networks(() => [subnet]).has(floating),
  );
