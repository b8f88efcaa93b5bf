/* How to run nginx, Caddy and HAProxy with the documented configurations. */

import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { documentedNginxConfig } from '../support/documented-nginx.ts';

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');

export interface Proxy {
  readonly name: string;
  /**
   * Returns the documented configuration, on a loopback port and without TLS.
   * @param node the address of a single node, which replaces the example's three.
   */
  readonly config: (port: number, folder: string, node?: string) => string;
  readonly args: (file: string, folder: string) => readonly string[];
  /** The argument that prints the proxy's version. It shows whether the proxy is installed. */
  readonly version: string;
}

export const PROXIES: readonly Proxy[] = [
  {
    name: 'nginx',
    config: (port, folder, node) =>
      documentedNginxConfig(folder, {
        http: `unix:${folder}/redirect`,
        https: `127.0.0.1:${port}`,
        node,
      }).replace(' ssl;', ';'),
    args: (file, folder) => ['-p', folder, '-c', file],
    version: '-v',
  },
  {
    name: 'caddy',
    config: (port, _folder, node) =>
      read('examples/Caddyfile')
        .replace(/^\{$/m, '{\nadmin off')
        .replace(/^chat\.example\.com \{/m, `http://127.0.0.1:${port} {\nbind 127.0.0.1`)
        .replaceAll(/192\.0\.2\.11:8001 .*:8001/g, (all) => node ?? all),
    args: (file) => ['run', '--adapter', 'caddyfile', '--config', file],
    version: 'version',
  },
  {
    name: 'haproxy',
    config: (port, _folder, node) =>
      read('examples/haproxy.cfg')
        .replace(/bind .*/, `bind 127.0.0.1:${port}`)
        .replace('192.0.2.11:8001', (first) => node ?? first)
        .replaceAll(/ +server n[23] .*\n/g, (line) => (node === undefined ? line : ''))
        // A single node shares the test's process. One late first check would leave HAProxy without a node.
        .concat(node === undefined ? '' : '    timeout check 1m\n'),
    args: (file) => ['-f', file],
    version: '-v',
  },
];

export const isInstalled = ({ name, version }: Proxy): boolean => spawnSync(name, [version]).status === 0;

/** The environment in which a proxy writes only to this folder. */
export const environmentIn = (folder: string): NodeJS.ProcessEnv => ({
  ...process.env,
  HOME: folder,
  XDG_DATA_HOME: folder,
  XDG_CONFIG_HOME: folder,
});
