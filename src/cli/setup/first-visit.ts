/* What `conclave init` prints about reaching the new chat, and about signing up there. */

import { formatAddress } from '../../config/address.ts';
import type { NodeConfig } from '../../config/cluster-config.ts';
import { isLoopback, isLoopbackHost } from '../../config/ip-address.ts';
import { FIRST_INVITATION } from '../../chat/state/first-invitation.ts';
import { invitationUrl } from '../../chat/text/invitation-link.ts';
import { hostsToListenOn } from '../../node/listeners.ts';

const siteOf = ({ http, https }: NodeConfig): string =>
  https === undefined ? `http://${formatAddress(http)}` : `https://${formatAddress(https)}`;

/** The URL of the first node's chat page, without a slash at its end. */
export const firstSite = (nodes: readonly NodeConfig[]): string => nodes.slice(0, 1).map(siteOf).join('');

/** A text, and the first invitation's link. */
export function signUpStep(nodes: readonly NodeConfig[], code: string): readonly [string, string] {
  return [
    `Create your account with this invitation. It works once, within ${FIRST_INVITATION.days} days, and is not shown again:`,
    invitationUrl(firstSite(nodes), { code }),
  ];
}

/** Warns if a single node's host name resolves only to loopback. On Debian, a machine's own name does. */
export async function loopbackAdvice(
  [node, ...others]: readonly NodeConfig[],
  configFile: string,
): Promise<readonly string[]> {
  if (node === undefined || others.length > 0 || isLoopbackHost(node.http.host)) return [];

  const { host } = node.http;
  const { hosts } = await hostsToListenOn(host, []);
  if (!hosts.every(isLoopback)) return [];

  return [
    `${host} resolves only to loopback here (${hosts.join(' and ')}), so other machines cannot reach the chat.`,
    `To change that, correct /etc/hosts, or replace the name with this machine's address in ${configFile}. Then restart the node if it is running.`,
    '',
  ];
}
