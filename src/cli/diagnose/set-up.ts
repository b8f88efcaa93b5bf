/*
 * The checks of `conclave doctor` for steps of an installation that are still missing. Each returns one
 * sentence per step, with its command or guide.
 */

import { joinWithAnd } from '../../base/join-with-and.ts';
import type { ClusterConfig } from '../../config/cluster-config.ts';
import { connectionBounds } from '../../node/monitoring/process-and-disk.ts';
import type { MemberStatus, NodeStatus } from '../../status/node-status.ts';
import type { SetUpFacts } from '../../transport/http/admin/set-up-route.ts';
import { mountPointAdvice } from '../node/folder-draft.ts';
import { TWO_VOTERS_ADVICE, groupByMessage } from './cluster-health.ts';

const MIN_CLIENTS = 1_000;

const PUSH_UNDECIDED =
  'Phones and closed pages get no notifications until you run: npx --no conclave push on --contact you@example.com ("push off" hides this line)';

/** @param facts null if no node has reported them. */
export function chatSteps(facts: SetUpFacts | null): readonly string[] {
  if (facts === null)
    return [
      'No node said whether the chat has an administrator and can email alarms. Run this command on a machine of the cluster, once all nodes have this release',
    ];

  return [...missingAdministrator(facts), ...missingAlarmEmail(facts)];
}

function missingAdministrator({ administrators, isFirstInvitationOpen }: SetUpFacts): readonly string[] {
  if (administrators > 0) return [];

  const grant = 'npx --no conclave users grant-admin NAME';
  return [
    isFirstInvitationOpen
      ? `The chat has no administrator. Sign up with the link that init has printed. If you have lost it, run "invitations create" for another, and then: ${grant}`
      : `The chat has no administrator. Choose an account: ${grant}`,
  ];
}

function missingAlarmEmail({ isEmailOn, administratorsWithAddress }: SetUpFacts): readonly string[] {
  const steps: string[] = [];
  if (!isEmailOn)
    steps.push(
      'No alarm leaves the chat, because email is off. Name a mail server (docs/guides/email.md): npx --no conclave email setup smtp://HOST:587 --from ADDRESS',
    );
  if (administratorsWithAddress === 0)
    steps.push(
      'No alarm leaves the chat, because no administrator has an email address. Set one: npx --no conclave users set-email NAME ADDRESS',
    );
  return steps;
}

/** Alarms come with a newer version of the chat's rules. They need no set-up, so this is only information. */
export const alarmsNote = (facts: SetUpFacts | null): readonly string[] =>
  facts?.raisesAlarms === false
    ? [
        "The cluster's version of the rules raises no alarms yet. Until it does, use cron or Prometheus (docs/guides/monitoring.md)",
      ]
    : [];

/** All nodes must report it, because a lagging node may not have applied the operator's decision yet. */
export const undecidedPush = (up: readonly NodeStatus[]): readonly string[] =>
  up.length > 0 && up.every(({ pushUndecided }) => pushUndecided) ? [PUSH_UNDECIDED] : [];

export const machineSteps = (up: readonly NodeStatus[]): readonly string[] => [
  ...groupByMessage(up, ({ openFiles }) => lowOpenFileLimit(openFiles)),
  ...groupByMessage(up, ({ node, folderIsMountPoint }) =>
    folderIsMountPoint ? [mountPointAdvice('the data folder', node)] : [],
  ),
];

/**
 * Warns if the process's limit on open files leaves room for few clients. `limit` is null if unknown, and
 * `clients` is how many clients the node accepts.
 */
function lowOpenFileLimit({ limit, clients }: NodeStatus['openFiles']): readonly string[] {
  if (limit === null || clients >= MIN_CLIENTS) return [];

  // If the node accepts fewer clients than the limit allows, the cause is its configuration.
  const allowedClients = connectionBounds(Infinity, limit).clients;
  if (clients < allowedClients) return [];

  return [
    `the limit of ${limit} open files allows only ${clients} clients. Raise it (ulimit -n, or LimitNOFILE in a systemd unit) and restart the node`,
  ];
}

export function evenVoterCount(members: readonly MemberStatus[]): readonly string[] {
  const voters = members.filter(({ role }) => role === 'voter').length;
  if (voters === 0 || voters % 2 !== 0) return [];
  if (voters === 2) return [TWO_VOTERS_ADVICE];
  return [
    `${voters} voting nodes tolerate no more failures than ${voters - 1}. Add or remove a node: npx --no conclave members --help`,
  ];
}

const IRC_CLIENT_KINDS = { irc: 'local clients', ircTls: 'TLS clients' } as const;

/** Lists nodes that lack an IRC port although others have one. IRC clients cannot fail over to them. Pure. */
export function missingIrcPorts(config: ClusterConfig | null): readonly string[] {
  if (config === null) return [];
  return (['irc', 'ircTls'] as const).flatMap((key) => {
    const nodesWithoutPort = config.nodes.filter((node) => node[key] === undefined).map(({ id }) => id);
    if (nodesWithoutPort.length === 0 || nodesWithoutPort.length === config.nodes.length) return [];
    return [
      `${joinWithAnd(nodesWithoutPort)}: no IRC port for ${IRC_CLIENT_KINDS[key]}, although other nodes have one. Add ${key} to the configuration and restart the node`,
    ];
  });
}
