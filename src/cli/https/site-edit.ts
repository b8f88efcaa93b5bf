/* Edits the text of a configuration for `conclave https`. All other text stays, including comments. */

import { isDeepStrictEqual } from 'node:util';
import { parse, type JSONPath } from 'jsonc-parser';
import { SITE_PORTS, type Site } from '../../config/site.ts';
import { withValue } from '../edit-config.ts';

interface ParsedConfig {
  readonly site?: unknown;
  readonly nodes: readonly unknown[];
}

/**
 * Whether the nodes' TLS addresses and `tls` go. Adding or removing a site replaces them. A move from one
 * site to another does not, because all sites have the same ports.
 */
export const changesTlsPorts = (oldSite: unknown, newSite: Site | undefined): boolean =>
  (oldSite === undefined) !== (newSite === undefined);

/**
 * Sets or removes the key `site`, the host name under which all nodes serve HTTPS. Also removes each node's
 * `publicUrl`, because the site or the cluster's settings give the URL from now on.
 */
export function withSite(text: string, site: Site | undefined): string {
  const { nodes, site: before } = parse(text) as ParsedConfig;

  const hasSiteChanged = !isDeepStrictEqual(before, site);
  const replacesTls = changesTlsPorts(before, site);
  const nodeKeys = ['publicUrl', ...(replacesTls ? Object.keys(SITE_PORTS) : [])];
  const obsolete: readonly JSONPath[] = [
    ...(replacesTls ? [['tls']] : []),
    ...nodes.flatMap((_node, index) => nodeKeys.map((key) => ['nodes', index, key])),
  ];

  const cleaned = obsolete.reduce((json, path) => withValue(json, path, undefined), text);
  return hasSiteChanged ? withValue(cleaned, ['site'], site) : cleaned;
}
