import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const certificateFile = (name: string): string =>
  fileURLToPath(new URL(`certificates/${name}`, import.meta.url));

/** Returns the pattern's first group in docs/guides/reverse-proxy.md. */
export function fromProxyGuide(pattern: RegExp): string {
  const guide = readFileSync(new URL('../../docs/guides/reverse-proxy.md', import.meta.url), 'utf8');
  const found = pattern.exec(guide)?.[1];
  if (found === undefined) throw new Error(`The guide has no match for ${pattern}.`);
  return found;
}

export interface NginxAddresses {
  /** Replaces port 80. */
  readonly http: string;
  /** Replaces port 443. */
  readonly https: string;
  /** The `http` address of the only node. Without it, the example's three nodes stay. */
  readonly node?: string | undefined;
}

/**
 * Returns an `nginx.conf` around the example in docs/guides/reverse-proxy.md. Only the example's addresses
 * and certificate are replaced; the default certificate names `localhost`. nginx writes only to `folder`.
 */
export function documentedNginxConfig(
  folder: string,
  { http, https, node }: NginxAddresses,
  { certFile, keyFile } = {
    certFile: certificateFile('first.pem'),
    keyFile: certificateFile('first.key.pem'),
  },
): string {
  let example = fromProxyGuide(/```nginx\n(.*?)```/s);
  const replacements: readonly (readonly [RegExp, string])[] = [
    ...(node === undefined ? [] : [[/(?: +server 192\..*;\n)+/g, `server ${node};\n`] as const]),
    [/\/var\/log\/nginx/, folder],
    [/listen 80\b/, `listen ${http}`],
    [/listen 443\b/, `listen ${https}`],
    [/\S+\/fullchain\.pem/, certFile],
    [/\S+\/privkey\.pem/, keyFile],
  ];
  for (const [pattern, text] of replacements) {
    if (!pattern.test(example)) throw new Error(`The nginx example has no match for ${pattern}.`);
    example = example.replace(pattern, () => text);
  }
  return [
    `pid ${folder}/pid; error_log stderr; error_log ${folder}/error.log; daemon off; events {}`,
    'http {',
    `access_log ${folder}/access.log;`,
    ...['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
      (kind) => `${kind}_temp_path ${folder}/${kind};`,
    ),
    example,
    '}',
  ].join('\n');
}
