/* The ways in which users reach three machines, each with the files of its guide. */

import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { environmentIn, PROXIES } from '../../end-to-end/documented-proxies.ts';
import { fromProxyGuide } from '../../support/documented-nginx.ts';
import type { Host, PrivateNetwork } from '../../support/private-network.ts';
import type { CertificateFiles } from './certificates.ts';
import { PROXY_ADDRESS, startNginx } from './machine.ts';

/** `built-in` is docs/guides/https.md. `keepalived` has nginx on each machine, and a floating address too. */
export type SetUp = 'no proxy' | 'built-in' | 'keepalived' | 'nginx' | 'caddy' | 'haproxy';

const read = (path: string): string => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');

/** The arguments of the guide's `conclave settings` for a set-up with a proxy. */
export function settingsOf(setUp: SetUp): readonly string[] {
  const heading = setUp === 'keepalived' ? '## A proxy on each machine' : '# Reverse proxy';
  return fromProxyGuide(new RegExp(`${heading}.*?conclave (settings .*?)\n`, 's')).split(' ');
}

/** Starts a proxy on a machine of its own. Only the source of its certificate differs from the example. */
export async function startProxyMachine(
  network: PrivateNetwork,
  name: 'nginx' | 'caddy' | 'haproxy',
  clusterFolder: string,
  certificate: CertificateFiles,
): Promise<Host> {
  const host = await network.add(PROXY_ADDRESS);
  const folder = mkdtempSync(join(clusterFolder, 'proxy-'));
  if (name === 'nginx') {
    startNginx(host, folder, certificate);
    return host;
  }

  const file = join(folder, 'config');
  writeFileSync(file, name === 'caddy' ? caddyConfig() : haproxyConfig(folder));
  const { args } = PROXIES.find((proxy) => proxy.name === name)!;
  host.start([name, ...args(file, folder)], environmentIn(folder));
  return host;
}

/** Caddy signs its own certificate, and does not add its authority to the system's. */
const caddyConfig = (): string =>
  read('examples/Caddyfile').replace(/^\{$/m, '{\nadmin off\nlocal_certs\nskip_install_trust');

function haproxyConfig(folder: string): string {
  const certificate = join(folder, 'certificate.pem');
  const parts = ['first.pem', 'first.key.pem'].map((name) => read(`test/support/certificates/${name}`));
  writeFileSync(certificate, parts.join('\n'));
  return read('examples/haproxy.cfg').replace(/\S+\.pem/, certificate);
}
