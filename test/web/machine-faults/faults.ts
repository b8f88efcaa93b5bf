/* The faults that the table (fault-table.ts) gives one machine. */

import { DAY_MS } from '../../../src/base/units.ts';
import { until } from '../../support/until.ts';
import type { Machine } from './machine.ts';
import type { Site } from './site.ts';

const PEER_PORT = 7001;
/** Long enough for two runs of `conclave https` on a busy machine. */
const SHORT_LIFE_MS = 15_000;

export interface Fault {
  readonly name: string;
  /** Whether the machine may keep the floating address, because its proxy avoids the node. */
  readonly isHiddenByProxy?: true;
  /** Runs first, and resolves at the moment when the fault is to begin. */
  readonly prepare?: (site: Site, machine: Machine) => Promise<void>;
  /** Starts the fault. Returns the steps that end it. */
  readonly begin: (site: Site, machine: Machine) => readonly (() => void)[];
}

export const SILENT: Fault = { name: 'is silent', begin: ({ network }, { host }) => [network.silence(host)] };

export const CUT_OFF: Fault = {
  name: 'is cut off from its peers',
  begin: (site, machine) =>
    site
      .othersThan(machine)
      .flatMap((peer) => [
        machine.host.drop(`--source ${peer.address}`),
        peer.host.drop(`--source ${machine.address}`),
      ]),
};

const COMMON_FAULTS: readonly Fault[] = [
  SILENT,
  CUT_OFF,
  {
    // Its own connections to the peers still work, as behind a firewall with a wrong rule.
    name: 'has its peer port blocked',
    begin: (_site, { host }) => [host.drop(`--protocol tcp --destination-port ${PEER_PORT}`)],
  },
  { name: 'has a frozen node', begin: (_site, machine) => [machine.freezeNode()] },
];

export const NEARLY_FULL: Fault = {
  name: 'has a nearly full disk',
  isHiddenByProxy: true,
  begin: ({ disks }, { id }) => [disks.nearlyFill(id)],
};

export const HUNG_DISK: Fault = { name: 'has a hung disk', begin: ({ disks }, { id }) => [disks.hang(id)] };

/** Gives all nodes a certificate that expires soon. Returns a function that waits until it has expired. */
export async function giveShortCertificate(site: Site): Promise<() => Promise<unknown>> {
  // A certificate's dates are whole seconds.
  const endsAtMs = Math.ceil((Date.now() + SHORT_LIFE_MS) / 1_000) * 1_000;
  await site.giveCertificate(site.certificates.issue(endsAtMs));

  return () => {
    if (Date.now() >= endsAtMs) throw new Error('The certificate has expired before the test was ready.');
    return until('the certificate expires', () => Date.now() >= endsAtMs);
  };
}

/** The node misses a replacement of the certificate, and its own then expires. */
const EXPIRED_ON_NODE: Fault = {
  name: 'has an expired certificate',
  prepare: async (site, machine) => {
    const untilExpired = await giveShortCertificate(site);
    machine.setExchange('blocked');

    // Otherwise, the command would wait until this node has the new certificate too.
    site.operator.ip(`route add unreachable ${machine.address}`);
    await site
      .giveCertificate(site.certificates.valid)
      .finally(() => site.operator.ip(`route delete unreachable ${machine.address}`));
    await untilExpired();
  },
  begin: (_site, machine) => [() => machine.setExchange('open')],
};

const EXPIRED_ON_NGINX: Fault = {
  name: 'has an expired certificate',
  begin: ({ certificates }, machine) => {
    machine.reloadNginx(certificates.issue(Date.now() - DAY_MS / 2));
    return [() => machine.reloadNginx(certificates.valid)];
  },
};

const HUNG_NGINX: Fault = { name: 'has a hung nginx', begin: (_site, machine) => [machine.freezeNginx()] };

export function faultsOf(setUp: Site['setUp']): readonly Fault[] {
  if (setUp === 'built-in') return [...COMMON_FAULTS, EXPIRED_ON_NODE, HUNG_DISK, NEARLY_FULL];
  if (setUp === 'keepalived') return [...COMMON_FAULTS, EXPIRED_ON_NGINX, HUNG_NGINX, NEARLY_FULL];
  return COMMON_FAULTS;
}
