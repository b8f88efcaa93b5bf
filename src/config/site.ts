/*
 * The `site` of a configuration: the one name under which all nodes serve the chat over TLS. It gives every
 * node the same four ports, so the entries in `nodes` need no TLS addresses. The certificate is not
 * configured here, because the nodes keep it in their data folders (`node/certificate`).
 */

import { isIP } from 'node:net';
import { z } from 'zod';
import type { Address } from './address.ts';
import type { NodeConfig } from './cluster-config.ts';

export const SITE_PORTS = { redirect: 80, https: 443, clientTls: 6696, ircTls: 6697 } as const;

/** The systemd template that runs keepalived. Its instance is the floating address. */
export const ADDRESS_UNIT = 'conclave-address@';

const nameError = 'must be a host name in lower case, such as chat.example.com';
const addressError = 'must be an IP address, such as 192.0.2.10';

/** Lower case, with a letter in the last label. It matches `chat.example.com`, but not `192.0.2.10`. */
const LOWER_CASE_NAME = /^[a-z0-9.-]*[a-z][a-z0-9-]*$/;

export const SiteSchema = z
  .strictObject({
    name: z
      .string({ error: nameError })
      .refine((name) => z.hostname().safeParse(name).success && LOWER_CASE_NAME.test(name), {
        error: nameError,
      })
      .describe(
        "The chat's host name. Every node serves it on all its addresses: the page on port 443, clients on 6696, and IRC on 6697. Port 80 redirects. A node's own https, clientTls, ircTls and redirect take precedence.",
      ),
    address: z
      .string({ error: addressError })
      .refine((address) => isIP(address) !== 0 && !address.includes('%'), { error: addressError })
      .optional()
      .describe('The floating address to which the name resolves. keepalived gives it to one machine.'),
  })
  .describe(
    'HTTPS without a proxy, as conclave init and conclave https set it up. A change needs a restart.',
  );

export type Site = Readonly<z.output<typeof SiteSchema>>;

/** Where clients reach the site. Nodes listen on all their addresses, because the name's address can move. */
export const siteAddress = ({ name }: Site, endpoint: keyof typeof SITE_PORTS): Address => ({
  host: name,
  port: SITE_PORTS[endpoint],
  listensEverywhere: true,
});

/** Adds the site's ports to a node, except where it has an address of its own. */
export function withSitePorts(node: NodeConfig, site: Site | undefined): NodeConfig {
  if (site === undefined) return node;

  return {
    redirect: siteAddress(site, 'redirect'),
    https: siteAddress(site, 'https'),
    clientTls: siteAddress(site, 'clientTls'),
    ircTls: siteAddress(site, 'ircTls'),
    ...node,
  };
}

/** Undoes `withSitePorts`. Only the addresses from `siteAddress` have `listensEverywhere`. */
export function withoutSitePorts(node: NodeConfig): NodeConfig {
  const written = Object.entries(node).filter(([, value]) => Object(value).listensEverywhere !== true);
  return Object.fromEntries(written) as unknown as NodeConfig;
}
