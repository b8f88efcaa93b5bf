/* Edits the text of a configuration for `conclave https`. All other text stays, including comments. */

import { isDeepStrictEqual } from 'node:util';
import { parse, type JSONPath } from 'jsonc-parser';
import { SITE_PORTS, type Site } from '../../config/site.ts';
import { withValue } from '../edit-config.ts';

interface Written {
  readonly site?: unknown;
  readonly nodes: readonly unknown[];
}

/**
 * Sets or removes the site, and removes the public URLs, which the cluster's settings replace. A new site
 * also replaces `tls` and the nodes' own TLS addresses.
 */
export function withSite(text: string, site: Site | undefined): string {
  const { nodes, site: before } = parse(text) as Written;

  const hasSiteChanged = !isDeepStrictEqual(structuredClone(before), site);
  const replacesTls = hasSiteChanged && (before === undefined || site === undefined);
  const nodeKeys = ['publicUrl', ...(replacesTls ? Object.keys(SITE_PORTS) : [])];
  const obsolete: readonly JSONPath[] = [
    ...(replacesTls ? [['tls']] : []),
    ...nodes.flatMap((_node, index) => nodeKeys.map((key) => ['nodes', index, key])),
  ];

  const cleaned = obsolete.reduce((json, path) => withValue(json, path, undefined), text);
  return hasSiteChanged ? withValue(cleaned, ['site'], site) : cleaned;
}
