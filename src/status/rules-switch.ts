/*
 * Decides whether a cluster switches to a newer version of the rules, which are the code that applies chat
 * commands. It does so once every member has run the new release for a week, unless an operator holds it
 * back. The leader acts on this decision (`node/switch/rules-switch.ts`), and `conclave status` reports it.
 */

/** Why the backup before a switch failed: too little `disk` space or `memory`, or another, logged fault. */
export const BACKUP_FAILURES = ['disk', 'memory', 'other'] as const;
export type BackupFailure = (typeof BACKUP_FAILURES)[number];

/** The field `rulesSwitch` of `/status`. Its durations count down only while the node runs. */
export interface SwitchStatus {
  /** The newest version of the rules in this node's release. */
  readonly version: number;
  /** How much longer this node must run that release before the cluster may switch. */
  readonly waitMs: number;
  /** Whether an operator has postponed the switch. */
  readonly isHeld: boolean;
  /** Why this node's last attempt failed; null if it has made none, or if that did not fail. */
  readonly failure: BackupFailure | null;
  /** The time until this node may make another attempt. */
  readonly retryMs: number;
  /** The backup that this node saved before a switch, and the time until it deletes it. */
  readonly backup: { readonly path: string; readonly keepMs: number } | null;
}

/** What a member says about its release. Null if it does not respond. */
export type MemberReport = Pick<SwitchStatus, 'version' | 'waitMs'> | null;

export interface SwitchFacts {
  readonly versionInUse: number;
  /** The version to switch to, and the leader's view of the hold and of its own attempts. */
  readonly leader: Pick<SwitchStatus, 'version' | 'isHeld' | 'failure' | 'retryMs'>;
  /** All members, including the leader and learners. */
  readonly members: ReadonlyMap<string, MemberReport>;
}

export type SwitchPlan =
  /** The cluster uses the newest version. */
  | { readonly kind: 'none' }
  | { readonly kind: 'held' }
  | { readonly kind: 'blocked'; readonly outdated: readonly string[]; readonly down: readonly string[] }
  | { readonly kind: 'waiting'; readonly waitMs: number }
  | { readonly kind: 'failed'; readonly failure: BackupFailure; readonly retryMs: number }
  /** The leader saves a backup, and then switches. */
  | { readonly kind: 'due' };

export function planSwitch({ versionInUse, leader, members }: SwitchFacts): SwitchPlan {
  if (leader.version <= versionInUse) return { kind: 'none' };
  if (leader.isHeld) return { kind: 'held' };

  // A member that is down may come back with the old release, which cannot apply the new rules.
  const reports = [...members];
  const down = reports.filter(([, it]) => it === null).map(([node]) => node);
  const outdated = reports.filter(([, it]) => it !== null && it.version < leader.version).map(([id]) => id);
  if (down.length + outdated.length > 0) return { kind: 'blocked', outdated, down };

  // The member that was upgraded last decides the wait. A failed attempt is reported only once that is over.
  const { failure, retryMs } = leader;
  const waitMs = Math.max(0, ...reports.map(([, it]) => it?.waitMs ?? 0));
  if (waitMs === 0 && retryMs === 0) return { kind: 'due' };
  if (waitMs === 0 && failure !== null) return { kind: 'failed', failure, retryMs };
  return { kind: 'waiting', waitMs: Math.max(waitMs, retryMs) };
}
