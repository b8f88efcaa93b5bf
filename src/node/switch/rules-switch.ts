/*
 * Switches a cluster to the newest version of the rules (the code that decides commands), once every member
 * has run a release with that version for seven days. An operator can postpone that with a "hold".
 *
 * Each node counts down its own seven days on the monotonic clock, and saves the count in a file (`note`).
 * Once all have reached zero, the leader saves a backup, and raises the version. That backup is the only way
 * back. It is deleted after a week, because it still has the messages that users delete later.
 */

import type { Logger } from 'pino';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../base/units.ts';
import type { AdminAnswer } from '../../raft/driver/membership-policy.ts';
import { planSwitch, type MemberReport, type SwitchStatus } from '../../status/rules-switch.ts';
import type { SwitchBackup } from './switch-backup.ts';
import type { Countdowns, SwitchNote } from './switch-note.ts';

const WAIT_MS = 7 * DAY_MS;
/** During a hold, the countdown stops here, so that ending the hold never switches at once. */
const WAIT_AFTER_HOLD_MS = DAY_MS;
/** As long as a nightly backup is kept. */
const KEEP_BACKUP_MS = 7 * DAY_MS;
/** The pause between attempts doubles from the first value to the second. */
const FIRST_RETRY_MS = HOUR_MS;
const MAX_RETRY_MS = DAY_MS;
/** How much of its count a node loses in a crash. */
const SAVE_EVERY_MS = 10 * MINUTE_MS;
const ASK_EVERY_MS = MINUTE_MS;

const NOT_BEGUN: Countdowns = {
  waitMs: WAIT_MS,
  retryMs: 0,
  keepMs: KEEP_BACKUP_MS,
  attempts: 0,
  failure: null,
};

/** The cluster, as this node's replica has it. */
export interface SwitchReplica {
  /** Whether it has caught up since the node's start. Until then, the other fields may be out of date. */
  readonly hasCaughtUp: boolean;
  readonly isLeader: boolean;
  readonly versionInUse: number;
  readonly isHeld: boolean;
  readonly members: readonly string[];
}

export interface RulesSwitchParts {
  readonly self: string;
  /** The newest version of the rules in this release. */
  readonly version: number;
  readonly monotonicMs: () => number;
  readonly replica: () => SwitchReplica;
  /** Resolves with true once this node has applied all that is committed, or with false after a timeout. */
  readonly catchUp: () => Promise<boolean>;
  /** Asks another member for its report. It never rejects. */
  readonly ask: (node: string) => Promise<MemberReport>;
  readonly raiseVersion: () => Promise<AdminAnswer>;
  readonly note: SwitchNote;
  readonly backup: Pick<SwitchBackup, 'path' | 'isStored' | 'save' | 'remove'>;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
}

export class RulesSwitch {
  readonly #parts: RulesSwitchParts;
  #counts: Countdowns;
  #polledAtMs: number;
  #saveAtMs: number;
  #askAtMs = 0;
  #step: 'idle' | 'checking' | 'switching' = 'idle';

  constructor(parts: RulesSwitchParts) {
    this.#parts = parts;
    this.#counts = parts.note.read() ?? NOT_BEGUN;
    this.#polledAtMs = Math.floor(parts.monotonicMs());
    this.#saveAtMs = this.#polledAtMs + SAVE_EVERY_MS;
  }

  get status(): SwitchStatus {
    const { version, replica, backup } = this.#parts;
    const { waitMs, retryMs, keepMs, failure } = this.#counts;
    const { path } = backup;
    return {
      version,
      waitMs,
      isHeld: replica().isHeld,
      // `#attempt` records a failure in advance, in case it crashes. Do not report that while it runs.
      ...(this.#step === 'switching' ? { failure: null, retryMs: 0 } : { failure, retryMs }),
      backup: path === null ? null : { path, keepMs },
    };
  }

  /** Call this every few seconds, without waiting for the last call. */
  async poll(): Promise<void> {
    const { monotonicMs, replica, backup } = this.#parts;
    const nowMs = Math.floor(monotonicMs());
    const elapsedMs = nowMs - this.#polledAtMs;
    this.#polledAtMs = nowMs;

    const { hasCaughtUp, isLeader, isHeld } = replica();
    if (!hasCaughtUp) return;

    const { waitMs, retryMs, keepMs } = this.#counts;
    this.#counts = {
      ...this.#counts,
      waitMs: Math.max(isHeld ? WAIT_AFTER_HOLD_MS : 0, waitMs - elapsedMs),
      retryMs: Math.max(0, retryMs - elapsedMs),
      keepMs: Math.max(0, keepMs - elapsedMs),
    };
    if (nowMs >= this.#saveAtMs) this.saveCounts();

    if (this.#step !== 'idle') return;
    this.#step = 'checking';
    try {
      if (this.#counts.keepMs === 0 && backup.isStored) await backup.remove();

      // First decide without the other members' reports, so that they are asked only when it can matter.
      if (!isLeader || nowMs < this.#askAtMs || !this.#isDueWith(new Map())) return;
      this.#askAtMs = nowMs + ASK_EVERY_MS;
      if (await this.#isDue()) await this.#attempt();
    } finally {
      this.#step = 'idle';
    }
  }

  /** Call this when the node stops, too. */
  saveCounts(): void {
    const { version, monotonicMs, replica, note, backup } = this.#parts;
    this.#saveAtMs = monotonicMs() + SAVE_EVERY_MS;

    const { hasCaughtUp, versionInUse } = replica();
    const isNothingToCount = versionInUse >= version && !backup.isStored;
    if (isNothingToCount) return note.remove();

    // A node that is still catching up may have missed the switch. It keeps a note, but creates none.
    const hasNote = this.#counts !== NOT_BEGUN;
    if (hasCaughtUp || hasNote) note.write(this.#counts);
  }

  /** Whether this node leads, and every member is ready for the switch. */
  async #isDue(): Promise<boolean> {
    const { self, replica, ask, catchUp } = this.#parts;
    const others = replica().members.filter((node) => node !== self);
    const reports = new Map(await Promise.all(others.map(async (node) => [node, await ask(node)] as const)));
    if (!(await catchUp())) return false;

    // A node that has joined meanwhile has no report.
    const { isLeader, members } = replica();
    return isLeader && this.#isDueWith(new Map(members.map((node) => [node, reports.get(node) ?? null])));
  }

  #isDueWith(reports: ReadonlyMap<string, MemberReport>): boolean {
    const { self, replica } = this.#parts;
    const leader = this.status;
    const members = new Map([...reports, [self, leader]]);
    return planSwitch({ versionInUse: replica().versionInUse, leader, members }).kind === 'due';
  }

  async #attempt(): Promise<void> {
    const { version, backup, raiseVersion, logger } = this.#parts;
    this.#step = 'switching';

    // Record a failure in advance. If the backup crashes this node, it then waits before it tries again.
    const { attempts } = this.#counts;
    const retryMs = Math.min(MAX_RETRY_MS, FIRST_RETRY_MS * 2 ** attempts);
    this.#update({ attempts: attempts + 1, retryMs, failure: 'other', keepMs: KEEP_BACKUP_MS });

    logger.info(`saving a backup, before the switch to version ${version} of the rules`);
    const outcome = await backup.save();
    if (outcome.kind === 'failed') {
      logger.warn(`the switch to version ${version} of the rules has no backup: ${outcome.why}`);
      return this.#update({ failure: outcome.failure, retryMs });
    }
    this.#update({ failure: null, retryMs, keepMs: KEEP_BACKUP_MS });

    // A backup takes time, in which an operator may have set a hold, or downgraded a node.
    if (!(await this.#isDue())) return backup.remove();

    // The backup stays after a refusal too, because the next leader may still commit the entry.
    const answer = await raiseVersion();
    if (answer.kind === 'done')
      logger.info(`switched to version ${version} of the rules. The backup from before is ${backup.path}`);
    else if (answer.kind === 'refused')
      logger.warn(`the switch to version ${version} of the rules was refused: ${answer.why}`);
  }

  #update(changes: Partial<Countdowns>): void {
    this.#counts = { ...this.#counts, ...changes };
    this.saveCounts();
  }
}
