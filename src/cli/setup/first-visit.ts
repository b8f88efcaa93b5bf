/* What `conclave init` and `conclave https` print about reaching the new chat, and about signing up there. */

import { formatAddress } from '../../config/address.ts';
import type { ClusterConfig, NodeConfig } from '../../config/cluster-config.ts';
import { isLoopback, isLoopbackHost } from '../../config/ip-address.ts';
import { FIRST_INVITATION } from '../../chat/state/first-invitation.ts';
import { invitationUrl } from '../../chat/text/invitation-link.ts';
import { hostsToListenOn } from '../../node/listeners.ts';
import { derive } from '../../secrets/cluster-keys.ts';
import { readSecretFile } from '../../secrets/secret-file.ts';
import { invitationKeyOf } from '../../transport/pipe/secret-hashes.ts';
import { readAsOperator } from '../admin/people.ts';

export const DOCTOR_STEP = { text: 'To see what is still to set up:', command: 'npx --no conclave doctor' };

/** The URL of the first node's chat page, without a slash at its end. */
export function firstPageUrl([first]: readonly NodeConfig[]): string {
  if (first === undefined) return '';
  const { http, https } = first;
  return https === undefined ? `http://${formatAddress(http)}` : `https://${formatAddress(https)}`;
}

/**
 * The code in the administrator's sign-up link. It is derived from the secret, so that a resumed command
 * prints the same link. It has 128 bits, because anybody who reads the configuration has its hash.
 */
export const firstInvitationCode = (secret: string): string =>
  derive(secret, 'first invitation').subarray(0, 16).toString('hex');

export function signUpStep(url: string, code: string): readonly [text: string, link: string] {
  return [
    `Create the administrator's account with this link. It works once, within ${FIRST_INVITATION.days} days:`,
    invitationUrl(url, { code }),
  ];
}

/** The last lines to print once the chat runs. They have the sign-up link for as long as that works. */
export async function closingLines(config: ClusterConfig, url: string): Promise<readonly string[]> {
  const { file, secretFile, firstInvitationHash } = config;

  // While the secret is being rotated, the file has several.
  const codes = secretFile ? readSecretFile(secretFile).secrets.map(firstInvitationCode) : [];
  const code = codes.find((it) => invitationKeyOf(it) === firstInvitationHash);

  type Listed = { readonly invitations: readonly { readonly note: string }[] };
  const { invitations } = await readAsOperator<Listed>({ config: file }, '/invitations');
  const isOpen = invitations.some(({ note }) => note === FIRST_INVITATION.note);

  return [
    `${DOCTOR_STEP.text} ${DOCTOR_STEP.command}`,
    '',
    ...(code !== undefined && isOpen ? signUpStep(url, code) : [`To chat, open ${url}/`]),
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
