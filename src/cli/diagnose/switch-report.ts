/*
 * What `status` and `doctor` say about the switch: when it happens, or what prevents it. A week after all
 * members have got a new release, the leader saves a backup, and switches the cluster to that release's
 * version of the chat's rules. An operator can postpone that with a "hold".
 */

import { durationText } from '../../base/duration-text.ts';
import { joinWithAnd } from '../../base/join-with-and.ts';
import type { NodeStatus } from '../../status/node-status.ts';
import { planSwitch, type BackupFailure, type SwitchPlan } from '../../status/rules-switch.ts';
import { findLeader } from '../../status/verdict.ts';
import { runningNodes } from '../api/one-cluster.ts';
import { membersOf, type NodeAnswer } from '../api/query-node.ts';

/** The plan for the switch to `version`. While it waits, `day` is the expected date in UTC. */
export type PendingSwitch = SwitchPlan & { readonly version: number; readonly day?: string };

export interface SwitchReport {
  /** Null if no node supports a newer version than the one in use. */
  readonly pending: PendingSwitch | null;
  readonly hints: readonly string[];
  /** What prevents the switch. It is a warning, because the newer version adds protections. */
  readonly warnings: readonly string[];
}

const UPGRADE = 'npx --no conclave upgrade';
/** A switch cannot be undone, so it runs only after a verified backup. */
const SAFE_UPGRADE = `npx --no conclave backup FILE && ${UPGRADE}`;
const END_HOLD = `To end the hold, run ${UPGRADE} --resume`;

export function reportSwitch(answers: readonly NodeAnswer[]): SwitchReport {
  const up = runningNodes({ answers });
  const backups = up.flatMap(backupHint);
  const noSwitch = { pending: null, hints: backups, warnings: [] };

  // A cluster with nodes that are too old is upgraded in other steps, and switches without waiting.
  if (answers.some((answer) => answer.kind === 'down' && answer.isTooOld === true)) return noSwitch;

  // Use the leader's report, because the leader decides the switch. Without one, use another member's.
  const members = membersOf(answers).map(({ id }) => id);
  const caughtUp = up.filter(hasCaughtUp);
  const reporting = caughtUp.filter(({ node, rulesSwitch }) => members.includes(node) && rulesSwitch);
  const leader = findLeader(reporting) ?? reporting[0];
  if (leader?.rulesSwitch === undefined) return noSwitch;

  // Plan the switch to the newest version that any member supports.
  const releases = new Map(up.map((status) => [status.node, releaseOf(status)]));
  const version = Math.max(...members.map((id) => releases.get(id)?.version ?? 0));
  const plan = planSwitch({
    versionInUse: Math.max(...caughtUp.map(({ versions }) => versions.behaviour)),
    leader: { ...leader.rulesSwitch, version },
    members: new Map(members.map((id) => [id, releases.get(id) ?? null])),
  });

  if (plan.kind === 'none') {
    const hold = leader.rulesSwitch.isHeld ? [`the switch to later rules is on hold. ${END_HOLD}`] : [];
    return { ...noSwitch, hints: [...hold, ...backups] };
  }

  const pending = { ...plan, version, ...(plan.kind === 'waiting' && { day: dayIn(plan.waitMs, leader) }) };
  const sentence = describe(plan, `version ${version} of the rules`, leader);
  return plan.kind === 'waiting' || plan.kind === 'due'
    ? { pending, hints: [sentence, ...backups], warnings: [] }
    : { pending, hints: backups, warnings: [sentence] };
}

/** A node has no `incarnation` until its start is in the log. Before that, its version may be stale. */
const hasCaughtUp = ({ incarnation, isStarting }: NodeStatus): boolean => incarnation !== null && !isStarting;

/** A node's newest version, and the time until it allows a switch. Release 1.2.0 has no `rulesSwitch`. */
const releaseOf = ({ rulesSwitch, versions }: NodeStatus): { version: number; waitMs: number } =>
  rulesSwitch ?? { version: versions.highestReadable, waitMs: 0 };

function describe(plan: Exclude<SwitchPlan, { kind: 'none' }>, rules: string, leader: NodeStatus): string {
  const obstacle = `the protections in ${rules} are off, because`;
  switch (plan.kind) {
    case 'waiting':
      return (
        `the cluster switches to ${rules} on ${dayIn(plan.waitMs, leader)} (in ${durationText(plan.waitMs)}), and then cannot go back. ` +
        `To postpone that, run ${UPGRADE} --hold. To switch now, run ${SAFE_UPGRADE}`
      );
    case 'due':
      return `the cluster switches to ${rules} as soon as the leader has saved a backup`;
    case 'held':
      return `${obstacle} the switch is on hold. ${END_HOLD}`;
    case 'blocked': {
      const causes = [
        ...clause(plan.outdated, 'runs an older release', 'run an older release'),
        ...clause(plan.down, 'does not respond', 'do not respond'),
      ];
      return `${obstacle} ${causes.join(', and ')}. The cluster switches once all members have run the new release for seven days`;
    }
    case 'failed':
      return (
        `${obstacle} ${leader.node} ${FAILURES[plan.failure]}. ` +
        `It tries again in ${durationText(plan.retryMs)}. To switch now, run ${SAFE_UPGRADE}`
      );
    default:
      return plan satisfies never;
  }
}

const FAILURES: Readonly<Record<BackupFailure, string>> = {
  disk: 'has too little disk space for a backup',
  memory: 'has too little memory to verify a backup',
  other: 'could not save a verified backup. Its log has the reason',
};

/** Names the backup, because it keeps the messages that users delete later. */
function backupHint(status: NodeStatus): readonly string[] {
  const backup = status.rulesSwitch?.backup ?? null;
  if (backup === null) return [];
  return [
    `${status.node} keeps the backup from before the switch until ${dayIn(backup.keepMs, status)}: ${backup.path}`,
  ];
}

const dayIn = (ms: number, { time }: NodeStatus): string =>
  new Date(Date.parse(time) + ms).toISOString().slice(0, 10);

const clause = (nodes: readonly string[], singular: string, plural: string): readonly string[] =>
  nodes.length === 0 ? [] : [`${joinWithAnd(nodes)} ${nodes.length === 1 ? singular : plural}`];
