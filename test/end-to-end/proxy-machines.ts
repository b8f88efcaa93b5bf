/* The three machines of "A proxy on each machine" in docs/guides/reverse-proxy.md, on a private network. */

import type { ChildProcess } from 'node:child_process';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { BIN } from '../support/command.ts';
import { documentedNginxConfig, fromProxyGuide } from '../support/documented-nginx.ts';
import type { Host, PrivateNetwork } from '../support/private-network.ts';
import { until } from '../support/until.ts';

export const FLOATING_ADDRESS = '192.0.2.10';
export const ADDRESSES = ['192.0.2.11', '192.0.2.12', '192.0.2.13'];

/** Returns the guide's file, with the changes that its comments ask for on the machine with this index. */
function keepalivedConfig(index: number): string {
  const example = fromProxyGuide(/```keepalived\n(.*?)```/s);
  if (index === 0) return example;

  const priority = fromProxyGuide(index === 1 ? /(\d+) on the second/ : /(\d+) on the third/);
  return example.replace(/priority \d+/, `priority ${priority}`).replace(ADDRESSES[index]!, ADDRESSES[0]!);
}

/** One machine, from its boot to its death. It runs a node, nginx and keepalived. */
export class ProxyMachine {
  readonly host: Host;
  readonly nginx: ChildProcess;

  private constructor(host: Host, index: number, clusterFolder: string) {
    this.host = host;
    const config = join(clusterFolder, 'cluster.config.json');
    host.start([process.execPath, BIN, 'node', `n${index + 1}`, '--config', config]);

    const folder = mkdtempSync(join(clusterFolder, 'boot-'));
    writeFileSync(`${folder}/nginx.conf`, documentedNginxConfig(folder, { http: '80', https: '443' }));
    this.nginx = host.start(['nginx', '-p', folder, '-c', 'nginx.conf', '-g', 'worker_processes 2;']);

    writeFileSync(`${folder}/keepalived.conf`, keepalivedConfig(index));
    const files = [
      `--use-file=${folder}/keepalived.conf`,
      `--pid=${folder}/main.pid`,
      `--vrrp_pid=${folder}/vrrp.pid`,
    ];
    host.start(['keepalived', '--dont-fork', '--vrrp', '--log-console', '--no-syslog', ...files]);
  }

  /** Starts the machine, and waits until it could take the floating address. */
  static async boot(network: PrivateNetwork, index: number, clusterFolder: string): Promise<ProxyMachine> {
    const host = await network.add(ADDRESSES[index]!);
    const machine = new ProxyMachine(host, index, clusterFolder);
    await until('keepalived runs', () => /Entering (BACKUP|MASTER) STATE/.test(host.output));
    return machine;
  }

  get hasFloatingAddress(): boolean {
    return this.host.ip(`address show to ${FLOATING_ADDRESS}`) !== '';
  }
}
