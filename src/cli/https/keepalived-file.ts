/* keepalived's file, which `conclave address` writes. The machines elect the holder of a floating address. */

import { isIP } from 'node:net';
import { formatAddress, type Address } from '../../config/address.ts';

export interface KeepalivedFacts {
  readonly floating: string;
  readonly floatingInterface: string;
  /** The interface and the address by which this machine reaches its peers. They may be another network's. */
  readonly peerInterface: string;
  readonly own: string;
  /** The IP addresses of the other machines. */
  readonly peers: readonly string[];
  /** The HTTP address of this machine's node. */
  readonly node: Address;
}

/** Inserts `facts` unescaped. Pass only checked values, because keepalived reads this file as root. */
export function keepalivedFile(facts: KeepalivedFacts): string {
  const { floating, floatingInterface, peerInterface, own, peers, node } = facts;

  // The lower its priority, the longer a machine waits before it claims the address. The machines get 250,
  // 215, 180 and so on in the order of their addresses, so that no two claim it at once.
  const rank = [own, ...peers].toSorted().indexOf(own);
  const priority = Math.max(1, 250 - 35 * rank);

  // `preferred_lft 0` keeps Linux from using a floating IPv6 address as the source of outgoing connections.
  const prefix = isIP(floating) === 6 ? '128 preferred_lft 0' : '32';
  const peerList = ['unicast_peer {', ...peers.toSorted().map((peer) => `    ${peer}`), '}'];
  const unicast = peers.length === 0 ? [] : [`unicast_src_ip ${own}`, ...peerList];

  return `# Written by "conclave address", which replaces this file when the cluster's members change.
global_defs {
    vrrp_version 3
    enable_script_security
    script_user nobody
}

# Only the node decides whether this machine may hold the address. Three failures outlast an election.
vrrp_script node {
    script "/usr/bin/curl -qfsg -m 0.9 -o /dev/null http://${formatAddress(node)}/readyz?for=address"
    interval 1
    fall 3
    init_fail
}

vrrp_instance conclave {
    interface ${peerInterface}
    virtual_router_id ${routerIdOf(floating)}
    advert_int 0.3
    # A machine that is cut off claims the address too. Afterwards, this corrects the neighbors' ARP entries.
    garp_master_refresh 1
    # A machine that restarts does not take the address back, which would disconnect everybody.
    state BACKUP
    nopreempt
    priority ${priority}
${unicast.map((line) => `    ${line}\n`).join('')}    virtual_ipaddress {
        ${floating}/${prefix} dev ${floatingInterface}
    }
    track_script {
        node
    }
}
`;
}

/** An ID from 1 to 255, such as 11 for `192.0.2.10`. Two clusters in one subnet need different ones. */
function routerIdOf(floating: string): number {
  const lastGroup = floating.split(/[.:]/).at(-1) || '0';
  return (Number.parseInt(lastGroup, isIP(floating) === 6 ? 16 : 10) % 255) + 1;
}
