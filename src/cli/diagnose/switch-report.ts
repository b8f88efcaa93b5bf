/* What `status` and `doctor` say about the switch to newer rules: its day, or its obstacle. */

import { durationText } from '../../base/duration-text.ts';
import { joinWithAnd } from '../../base/join-with-and.ts';
import type { NodeStatus } from '../../status/node-status.ts';
import { planSwitch, type BackupFailure, type SwitchPlan } from '../../status/rules-switch.ts';
import { findLeader } from '../../status/verdict.ts';
import { membersOf, type NodeAnswer } from '../api/query-node.ts';

/** The plan for the switch to `version`. While it waits, `day` is the expected date in UTC. */
export type PendingSwitch = SwitchPlan & { readonly version: number; readonly day?: string };

export interface SwitchReport {
  /** Null if no node supports a newer version than the one in use. */
  readonly pending: PendingSwitch | null;
  readonly hints: readonly string[];
  /** The obstacle, which keeps the protections of that version off. */
  readonly warnings: readonly string[];
}

const UPGRADE = 'npx --no conclave upgrade';
/** A switch cannot be undone, so it runs only after a verified backup. */
const SAFE_UPGRADE = `npx --no conclave backup FILE && ${UPGRADE}`;
const END_HOLD = `To end the hold, run ${UPGRADE} --resume`;

/** Pure. */
export function reportSwitch(answers: readonly NodeAnswer[]): SwitchReport {
  const up = answers.flatMap((answer) => (answer.kind === 'up' ? [answer.status] : []));
  const backups = up.flatMap(backupHint);

  // A node whose start is not in the log yet (no `incarnation`) may not know the version in use. A new
  // cluster (`isStarting`) switches at once, and so does one with nodes that are too old.
  const started = up.filter(({ incarnation, isStarting }) => incarnation !== null && !isStarting);
  const hasTooOldNode = answers.some((answer) => answer.kind === 'down' && answer.isTooOld === true);
  const members = membersOf(answers).map(({ id }) => id);
  const reporters = started.filter(({ node, rulesSwitch }) => members.includes(node) && rulesSwitch);
  const reporter = findLeader(reporters) ?? reporters[0];
  if (reporter?.rulesSwitch === undefined || hasTooOldNode)
    return { pending: null, hints: backups, warnings: [] };

  // Release 1.2.0 has no `rulesSwitch`.
  const reports = new Map(
    up.map(({ node, rulesSwitch, versions }) => [
      node,
      rulesSwitch ?? { version: versions.highestReadable, waitMs: 0 },
    ]),
  );
  const version = Math.max(...members.map((node) => reports.get(node)?.version ?? 0));
  const plan = planSwitch({
    versionInUse: Math.max(...started.map(({ versions }) => versions.behaviour)),
    leader: { ...reporter.rulesSwitch, version },
    members: new Map(members.map((node) => [node, reports.get(node) ?? null])),
  });

  if (plan.kind === 'none') {
    const hold = reporter.rulesSwitch.isHeld ? [`the switch to later rules is on hold. ${END_HOLD}`] : [];
    return { pending: null, hints: [...hold, ...backups], warnings: [] };
  }

  const pending = { ...plan, version, ...(plan.kind === 'waiting' && { day: dayIn(plan.waitMs, reporter) }) };
  const sentence = describe(plan, `version ${version} of the rules`, reporter);
  return plan.kind === 'waiting' || plan.kind === 'due'
    ? { pending, hints: [sentence, ...backups], warnings: [] }
    : { pending, hints: backups, warnings: [sentence] };
}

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
