/*
 * Runs the checks of `conclave doctor` on what it has collected, without I/O, and sorts their results into
 * the kinds of `Findings`. A check returns one sentence per finding, and nothing if all is well.
 */

import { durationText } from '../../base/duration-text.ts';
import { joinWithAnd } from '../../base/join-with-and.ts';
import { conclaveCommand } from '../../base/shell-command.ts';
import { DAY_MS } from '../../base/units.ts';
import type { WebhookSummary } from '../../chat/views/people-views.ts';
import type { ClusterConfig } from '../../config/cluster-config.ts';
import type { WaysIn } from '../../config/ways-in.ts';
import type { MemberStatus, NodeStatus } from '../../status/node-status.ts';
import type { SetUpFacts } from '../../transport/http/admin/set-up-route.ts';
import { runningNodes } from '../api/one-cluster.ts';
import { isUnreadable, type NodeAnswer } from '../api/query-node.ts';
import { commandToStart } from '../output.ts';
import { addressProblems } from './address-holders.ts';
import { checkBackups } from './backup-age.ts';
import { closedAccounts } from './closed-accounts.ts';
import { groupByMessage, judgeCluster, type Verdict } from './cluster-health.ts';
import { differentSettings, redundantSettings, type SettingsReport } from './compare-settings.ts';
import { checkDisks, checkFiles } from './disks.ts';
import { checkExposure, checkGuests, missingHttps, plainUrlBesideTls } from './exposure.ts';
import type { Findings } from './findings.ts';
import { historyFull, historyRetention, historySize, mostUpToDate } from './history.ts';
import { lastRefusal, nearLimits, type SpaceUsers } from './near-limits.ts';
import { checkBackupSetUp, checkNightlyBackups } from './nightly-backups.ts';
import { nodeJsAdvice } from './node-js-support.ts';
import {
  alarmsNote,
  chatSteps,
  evenVoterCount,
  machineSteps,
  missingIrcPorts,
  undecidedPush,
} from './set-up.ts';
import { splitClusterAdvice } from './split-clusters.ts';
import { compareSecrets, restartHints, secretHints } from './status-hints.ts';
import { reportSwitch } from './switch-report.ts';

export interface Examination extends WaysIn {
  readonly answers: readonly NodeAnswer[];
  readonly members: readonly MemberStatus[];
  /** The local configuration; null if the command uses none. */
  readonly config: ClusterConfig | null;
  /** Each node's response to `/settings`. */
  readonly settings: readonly SettingsReport[];
  /** All webhooks; missing if the command is not allowed to list them. */
  readonly webhooks?: readonly WebhookSummary[];
  /** Problems with the external services that nodes call, one sentence each. */
  readonly externalProblems?: readonly string[];
  /** The response to `/set-up`. Null if that request has failed, and missing if no node is up to ask. */
  readonly setUp?: SetUpFacts | null;
  readonly spaceUsers?: SpaceUsers;
  readonly nowMs: number;
}

/** This command warns from 21 days before a certificate expires, until the node's own alarm takes over. */
const CERTIFICATE_DAYS = { alarm: 7, doctor: 21 } as const;
const SLOW_SYNC_MS = 250;

export function examine(examination: Examination): Findings {
  const { answers, settings, setUp } = examination;
  const up = runningNodes(examination);
  const verdict = judgeCluster(answers);

  const sections: readonly Findings[] = [
    checkDisks(up),
    checkFiles(up, verdict),
    checkBackups(up, examination.nowMs),
    checkNightlyBackups(up, examination.nowMs),
    // A node that is down may be the one that makes or copies the backups.
    ...(up.length === answers.length ? [checkBackupSetUp(up)] : []),
  ];
  const information = [
    ...checkExposure(examination),
    ...sections.flatMap((section) => section.known ?? []),
    ...redundantSettings(settings),
    ...reportSwitch(answers).hints,
    ...historySize(up),
    // That old messages get deleted is no problem in itself, because some organizations must delete them.
    ...historyRetention(up),
    ...alarmsNote(setUp ?? null),
    // This is only information, because the exit code must not change with the date.
    ...groupByMessage(up, ({ nodeJs = '' }) => nodeJsAdvice(nodeJs, examination.nowMs)),
  ];

  // A chat that deletes its oldest data stays near its limits by design, so it gets only a warning.
  const nearLimit = nearLimits(up, examination.spaceUsers ?? {});
  const refusesWhenFull = mostUpToDate(up)?.whenFull === 'refuse' || lastRefusal(up) !== undefined;
  const warnings = [...(refusesWhenFull ? [] : nearLimit), ...checkGuests(examination)];

  const toSetUp = [
    ...missingHttps(examination),
    ...(setUp === undefined ? [] : chatSteps(setUp)),
    ...sections.flatMap((section) => section.toSetUp ?? []),
    ...evenVoterCount(examination.members),
    ...missingIrcPorts(examination.config),
    ...machineSteps(up),
    ...undecidedPush(up),
  ];

  return {
    toDo: [
      ...unreachableNodes(examination),
      ...outage(examination, verdict),
      ...secretHints(answers),
      ...verdict.warnings,
      ...compareSecrets(up).hints,
      ...restartHints(up),
      ...differentVersions(examination),
      ...outdatedFile(examination),
      ...differentSettings(settings, up),
      ...closedAccounts(examination, up),
      ...plainUrlBesideTls(examination),
      ...addressProblems(up),
      ...groupByMessage(up, (status) => checkCertificate(status, examination.nowMs)),
      ...groupByMessage(up, slowSyncs),
      ...sections.flatMap(({ toDo }) => toDo),
      ...historyFull(up),
      ...(refusesWhenFull ? nearLimit : []),
      ...abandonedWebhooks(examination.webhooks ?? []),
      ...(examination.externalProblems ?? []),
    ],
    unknown: [...sections.flatMap(({ unknown }) => unknown), ...certificateDoubts(up)],
    ...(toSetUp.length === 0 ? {} : { toSetUp }),
    ...(warnings.length === 0 ? {} : { warnings }),
    ...(information.length === 0 ? {} : { known: information }),
  };
}

function unreachableNodes(examination: Examination): readonly string[] {
  const up = runningNodes(examination);
  return examination.answers.flatMap((answer) => {
    if (answer.kind === 'up') return [];
    if (isUnreadable(answer)) return `${answer.node}: ${answer.why}`;
    return `${answer.node}: does not answer (${answer.why}). Start it on its machine: ${commandToStart(answer.node, up)}`;
  });
}

function outage(examination: Examination, { healthy, line }: Verdict): readonly string[] {
  // With nodes that reject the key or are too old, the cluster may work although it seems down.
  if (healthy || examination.answers.some(isUnreadable)) return [];

  const isSplit = splitClusterAdvice(runningNodes(examination)) !== null;
  return [`${isSplit ? 'Users are split across clusters' : 'The cluster does not accept messages'}: ${line}`];
}

function differentVersions(examination: Examination): readonly string[] {
  const versions = groupByMessage(runningNodes(examination), ({ version }) => [version]);
  return versions.length < 2
    ? []
    : [`The nodes run different versions (${versions.join('; ')}). Install the newest one on all machines`];
}

/** Compares the local configuration file with the cluster's members. Nodes check their own files. */
function outdatedFile(examination: Examination): readonly string[] {
  const { config, members } = examination;
  if (config === null || members.length === 0) return [];

  // With several clusters, `members` are those of only one, which may be the wrong one.
  const up = runningNodes(examination);
  if (splitClusterAdvice(up) !== null) return [];
  // A node that uses this same file has already reported the difference.
  if (up.some(({ disagreement }) => disagreement?.includes(config.file) === true)) return [];

  const configured = new Set<string>(config.nodes.map(({ id }) => id));
  const missing = members.filter(({ id }) => !configured.has(id)).map(({ id }) => id);
  const formerMembers = [...configured].filter((id) => members.every((member) => member.id !== id));
  const fixes = [
    ...(missing.length === 0 ? [] : [`add ${joinWithAnd(missing)}`]),
    ...(formerMembers.length === 0 ? [] : [`remove ${joinWithAnd(formerMembers)}`]),
  ];
  return fixes.length === 0 ? [] : [`${config.file} is out of date: ${fixes.join(', ')}`];
}

function checkCertificate(status: NodeStatus, nowMs: number): readonly string[] {
  // A certificate from ACME may be short-lived, and the nodes warn if its renewal fails.
  if (status.certificateEndsAt === null || status.siteCertificate?.source === 'acme') return [];

  const remainingMs = Date.parse(status.certificateEndsAt) - nowMs;
  const days = remainingMs / DAY_MS;
  return days > CERTIFICATE_DAYS.alarm && days <= CERTIFICATE_DAYS.doctor
    ? [`the TLS certificate expires in ${durationText(remainingMs)}. Renew it`]
    : [];
}

const certificateDoubts = (up: readonly NodeStatus[]): readonly string[] =>
  groupByMessage(up, ({ certificateDoubt }) => (certificateDoubt === null ? [] : [certificateDoubt])).map(
    (doubt) => `whether all clients accept the certificate. ${doubt}`,
  );

function slowSyncs({ slowSyncMs }: NodeStatus): readonly string[] {
  if (slowSyncMs === null || slowSyncMs <= SLOW_SYNC_MS) return [];
  return [
    `1% of disk writes take longer than ${SLOW_SYNC_MS} ms, which delays messages. Check what else uses the disk, or use a faster one`,
  ];
}

/** Lists webhooks whose creator is deleted, banned, or no longer in the room, and still knows the URL. */
const abandonedWebhooks = (webhooks: readonly WebhookSummary[]): readonly string[] =>
  webhooks
    // `madeBy` is the creator's present role in the room.
    .filter(({ madeBy }) => madeBy === 'nobody-there')
    .map(({ room, name, by: creator }) => {
      const hookArguments = [room.slice(1), name];
      return (
        `The webhook ${name} in ${room} has no owner: ${creator} created it, knows its URL, and is banned, deleted or no longer in the room. ` +
        `To change its URL: ${conclaveCommand('webhooks create', hookArguments)}. To delete it: ${conclaveCommand('webhooks delete', hookArguments)}`
      );
    });
