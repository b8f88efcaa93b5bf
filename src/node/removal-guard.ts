/*
 * Keeps a member in the cluster until the remaining voters have its files. File contents are not in the Raft
 * log, so a new node votes long before it has copied them.
 *
 * Raft's leader asks "may this member go?" (`objection`), and needs an answer at once. The guard answers from
 * the last *survey*, in which it has collected every member's *inventory*: the list of the files on its disk.
 * It keeps nothing on disk, because a new leader makes its own survey before it removes anybody.
 *
 * Only an operator gives up a file. A replaced member that is unreachable may just be restarting, so it stays
 * while it may have a last copy. A request to remove it succeeds, with a warning.
 *
 * A *watch* is the series of surveys for one membership in one term. It has no timer. Only questions drive
 * it, and Raft repeats its question on every tick while a replaced member waits for its removal.
 * 1. The first question starts it. The first survey begins `SETTLE_MS` later.
 * 2. After each survey and a pause, the next question starts another in the background.
 * 3. A survey can allow a removal for `FRESH_MS`, and forbids it until the next one.
 * 4. The watch ends `WATCH_MS` after the last question.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeId } from '../base/ordered-log.ts';
import type { ClusterMember } from '../raft/driver/members-payload.ts';
import type { RemovalCause } from '../raft/driver/membership-gate.ts';
import { filesText, lastCopyWaitText, lastCopyWarning } from '../status/file-copies.ts';
import type { PostponedRemoval } from '../status/node-status.ts';
import type { Inventory, InventoryCheck } from '../uploads/file-inventory.ts';
import { assessRemoval, type FileSurvey, type RemovalRisk } from '../uploads/removal-risk.ts';

/** The files of the chat, and the nodes that store them. */
export interface SurveySource {
  /** The files that messages refer to, as of the last applied entry. */
  referencedFiles(): FileSurvey['files'];
  /** Lists the files of a member, which may be this node. Rejects if the member does not respond. */
  inventoryOf(node: NodeId, check: InventoryCheck): Promise<Inventory>;
}

export interface RemovalGuardParts {
  readonly source: SurveySource;
  /** The current Raft term. */
  readonly term: () => number;
  /** Resolves with whether this node has applied everything that was acknowledged before the call. */
  readonly catchUp: () => Promise<boolean>;
  /** Whether Raft has recently heard from this member. True for this node. */
  readonly isAlive: (node: NodeId) => boolean;
  readonly nowMs: () => number;
}

/**
 * The result of one survey. It inherits three fields:
 * - `files` are the files that the chat's messages refer to.
 * - `inventories` has an inventory for each member that responded. Its `held` lists the member's complete
 *   files.
 * - `earlier` has the IDs of the files that the watch's first survey found. Each of those needs a copy on a
 *   majority of the remaining voters. A newer file needs only one, or a busy chat would delay the removal
 *   forever.
 */
interface Survey extends FileSurvey {
  readonly startedAtMs: number;
  readonly endedAtMs: number;
  /** How long the slowest member that responded took. */
  readonly busyMs: number;
  /** Members that take part in Raft, but did not list their files. */
  readonly silent: readonly NodeId[];
  /** The members that were asked to verify their copies. */
  readonly verifiers: readonly NodeId[];
  /** The verdicts so far, by the member to remove and the cause. */
  readonly verdicts: Map<`${NodeId} ${RemovalCause}`, Verdict>;
}

/** The surveys of one membership in one term. */
interface Watch {
  /** The term and the members as one string, to notice when either changes. */
  readonly key: string;
  readonly members: readonly ClusterMember[];
  /** When the removal of each member was last considered. */
  readonly askedAtMs: Map<NodeId, number>;
  survey: Survey | null;
  /** The earliest start of the next survey. Infinite while one runs. */
  nextAtMs: number;
}

/** With `unknown`, the leader cannot tell yet whether files are missing. Only `allowed` lets a member go. */
type Verdict =
  | { readonly kind: 'allowed' }
  | { readonly kind: 'unknown' | 'files-missing'; readonly removal: PostponedRemoval };

/**
 * The wait before the first survey. A file is uploaded before the message that refers to it is sent. The wait
 * lets the messages of recent uploads arrive, so that the survey includes their files.
 */
const SETTLE_MS = 1_000;
const MIN_PAUSE_MS = 500;
/**
 * The longest pause between surveys. It is well below the time after which an operator's command gives up if
 * it sees no progress.
 */
const MAX_PAUSE_MS = 20_000;
/** The pause after a survey, as a multiple of its duration. Listing a large folder keeps the disk busy. */
const PAUSE_FACTOR = 4;
/** How long a survey can allow a removal. */
const FRESH_MS = 5_000;
/** How long a watch lasts after the last question. */
const WATCH_MS = 15_000;
/**
 * How long an operator's request waits for a survey. The wait and the commit of the removal must together fit
 * into the request's timeout, `ADMIN_TIMEOUT_MS`.
 */
const REQUEST_WAIT_MS = 5_000;
const POLL_MS = 50;
/** How often a member that has not yet listed its files is checked for signs of life. */
const LIFE_CHECK_MS = 1_000;

/** Decides on the leader whether a member's files allow its removal. */
export class RemovalGuard {
  readonly #parts: RemovalGuardParts;
  #watch: Watch | null = null;

  constructor(parts: RemovalGuardParts) {
    this.#parts = parts;
  }

  /** Why this member must stay for now; null if it can be removed. */
  objection(members: readonly ClusterMember[], id: NodeId, cause: RemovalCause): string | null {
    const verdict = this.#verdict(this.#consider(members, id), id, cause);
    return verdict.kind === 'allowed' ? null : verdict.removal.why;
  }

  /**
   * Waits a few seconds at most for a new survey, so that `objection` can answer an operator's request.
   * @returns a warning if the member is unreachable and may have the last copy of a file; otherwise null.
   */
  async prepare(members: readonly ClusterMember[], id: NodeId): Promise<string | null> {
    const { nowMs } = this.#parts;
    const startMs = nowMs();
    const watch = this.#consider(members, id);

    while (this.#watch === watch && nowMs() - startMs < REQUEST_WAIT_MS) {
      // `allowed` ends the wait at once, because it must be used before it is stale. `files-missing` ends it
      // only if the survey began after this request, so that the operator sees a current count.
      const { kind } = this.#verdict(watch, id, 'requested');
      const isSurveyNew = watch.survey !== null && watch.survey.startedAtMs >= startMs;
      if (kind === 'allowed' || (kind === 'files-missing' && isSurveyNew)) break;

      this.#surveyIfDue(watch);
      await sleep(POLL_MS, undefined, { ref: false });
    }

    const { survey } = watch;
    if (survey === null || !hasUnknownFiles(survey, members, id)) return null;

    // Count the files that no reachable node has. That number does not depend on the remaining voters, so
    // their list is left empty.
    const { unavailable } = assessRemoval(survey, []);
    return unavailable === 0 ? null : lastCopyWarning(id, unavailable);
  }

  /** The removals that this leader is holding back, for `/status`. */
  get postponed(): readonly PostponedRemoval[] {
    const watch = this.#watch;
    if (watch === null) return [];

    return [...watch.askedAtMs].flatMap(([id, atMs]) => {
      if (this.#parts.nowMs() - atMs > WATCH_MS) return [];

      const isReplaced = watch.members.some(({ role, replaces }) => role === 'voter' && replaces === id);
      const verdict = this.#verdict(watch, id, isReplaced ? 'replaced' : 'requested');
      return verdict.kind === 'allowed' ? [] : [verdict.removal];
    });
  }

  /** Records the question, and returns its watch. Another term or membership starts a new one. */
  #consider(members: readonly ClusterMember[], id: NodeId): Watch {
    const nowMs = this.#parts.nowMs();
    const key = [this.#parts.term(), ...members.map((it) => `${it.id} ${it.role} ${it.folderId}`)].join();

    if (this.#watch?.key !== key || hasExpired(this.#watch, nowMs))
      this.#watch = { key, members, askedAtMs: new Map(), survey: null, nextAtMs: nowMs + SETTLE_MS };

    this.#watch.askedAtMs.set(id, nowMs);
    this.#surveyIfDue(this.#watch);
    return this.#watch;
  }

  #verdict({ members, survey }: Watch, id: NodeId, cause: RemovalCause): Verdict {
    const checking = unknown(id, 'the leader is still checking which nodes have the files');
    if (survey === null) return checking;

    // A survey verifies only the copies of the voters that remain. One that was made to remove n1 has not
    // verified those of n1, so it cannot decide on the removal of n2.
    if (!votersWithout(members, id).every((voter) => survey.verifiers.includes(voter))) return checking;

    // Judging goes through all files, and the question may come on every tick, so the verdict is cached.
    const verdict = survey.verdicts.get(`${id} ${cause}`) ?? judge(survey, members, id, cause);
    survey.verdicts.set(`${id} ${cause}`, verdict);

    const isStale = this.#parts.nowMs() - survey.endedAtMs > FRESH_MS;
    return verdict.kind === 'allowed' && isStale ? checking : verdict;
  }

  #surveyIfDue(watch: Watch): void {
    const { nowMs } = this.#parts;
    const startMs = nowMs();
    if (startMs < watch.nextAtMs) return;

    watch.nextAtMs = Infinity;
    void this.#survey(watch).then((survey) => {
      watch.survey = survey ?? watch.survey;

      const pauseMs = Math.max(MIN_PAUSE_MS, PAUSE_FACTOR * (survey?.busyMs ?? 0));
      watch.nextAtMs = nowMs() + Math.min(pauseMs, MAX_PAUSE_MS);
    });
  }

  /** Collects all inventories. Null if this node does not know all files yet, as just after its election. */
  async #survey({ members, askedAtMs, survey: last }: Watch): Promise<Survey | null> {
    const { source, catchUp, isAlive, nowMs } = this.#parts;
    const startedAtMs = nowMs();
    if (!(await catchUp())) return null;

    // Only the copies that remain need verifying. The others are checked if a node fetches them.
    const verifiers = [...askedAtMs.keys()].flatMap((leaving) => votersWithout(members, leaving));

    // Ask all members at once. The last one to answer sets `busyMs`.
    const files = source.referencedFiles();
    const inventories = new Map<NodeId, Inventory>();
    let busyMs = 0;
    const collect = async ({ id }: ClusterMember): Promise<void> => {
      const check = verifiers.includes(id) ? 'checksums' : 'sizes';
      const listing = source.inventoryOf(id, check);
      const inventory = await this.#whileAlive(id, listing);
      if (inventory === null) return;
      inventories.set(id, inventory);
      busyMs = nowMs() - startedAtMs;
    };
    if (files.length > 0) await Promise.all(members.map(collect));

    return {
      files,
      earlier: last?.earlier ?? new Set(files.map(({ id }) => id)),
      inventories,
      silent: members.map(({ id }) => id).filter((id) => !inventories.has(id) && isAlive(id)),
      verifiers,
      verdicts: new Map(),
      startedAtMs,
      endedAtMs: nowMs(),
      busyMs,
    };
  }

  /**
   * Waits for an inventory as long as Raft hears from the node; null if it fails. A fixed timeout would take
   * a slow node for a dead one, and give up its files.
   */
  async #whileAlive(node: NodeId, listing: Promise<Inventory>): Promise<Inventory | null> {
    const outcome = listing.catch(() => null);
    for (;;) {
      // The race gives undefined if the listing is still running, and null if it has failed.
      const inventory = await Promise.race([outcome, sleep(LIFE_CHECK_MS, undefined, { ref: false })]);
      if (inventory !== undefined) return inventory;
      if (!this.#parts.isAlive(node)) return null;
    }
  }
}

const hasExpired = ({ askedAtMs }: Watch, nowMs: number): boolean =>
  nowMs - Math.max(...askedAtMs.values()) > WATCH_MS;

const votersWithout = (members: readonly ClusterMember[], id: NodeId): readonly NodeId[] =>
  members.filter((it) => it.role === 'voter' && it.id !== id).map((it) => it.id);

/** Whether the member did not answer, and may have files. One without a folder ID has never connected. */
const hasUnknownFiles = ({ inventories }: Survey, members: readonly ClusterMember[], id: NodeId): boolean =>
  !inventories.has(id) && members.some((it) => it.id === id && it.folderId !== '');

/** Decides on the removal of one member. Pure. */
function judge(survey: Survey, members: readonly ClusterMember[], id: NodeId, cause: RemovalCause): Verdict {
  // Assess how well the files would be replicated on the voters that remain.
  const voters = votersWithout(members, id);
  let risk = assessRemoval(survey, voters);
  if (cause === 'replaced' && hasUnknownFiles(survey, members, id)) return judgeUnreachable(survey, id, risk);

  // An operator who removes a dead member gives up its copies. Verifying the others could take hours, during
  // which the cluster would tolerate one failure less.
  const isDead = !survey.inventories.has(id) && !survey.silent.includes(id);
  if (cause === 'requested' && isDead) risk = { ...risk, verifying: new Map() };

  const isLearner = members.some((it) => it.id === id && it.role === 'learner');
  if (!isLearner) return judgeCopies(survey, id, risk);

  // Removing a learner changes no majority, so it risks only the files that the learner has.
  // The count of files that no reachable node has (`unavailable`) still covers the whole chat.
  const files = survey.files.filter((file) => survey.inventories.get(id)?.held.has(file.id));
  const ownRisk = assessRemoval({ ...survey, files }, voters);
  return judgeCopies(survey, id, { ...ownRisk, unavailable: risk.unavailable });
}

/** Decides on the automatic removal of a member that did not answer, and so may have any file. */
function judgeUnreachable(survey: Survey, id: NodeId, risk: RemovalRisk): Verdict {
  // `lastCopies` counts the files that no reachable node has, and that are not known to be lost.
  const { lastCopies } = risk;
  const verdict = judgeCopies(survey, id, risk);
  // A member that still takes part in Raft is kept anyway, and the advice to start it would be wrong.
  if (lastCopies === 0 || survey.silent.includes(id)) return verdict;

  // Another reason to wait stays visible, because an operator's `members remove` may wait for it too.
  if (verdict.kind !== 'allowed') return { ...verdict, removal: { ...verdict.removal, lastCopies } };

  const why = lastCopyWaitText(id, lastCopies);
  return { kind: 'unknown', removal: { node: id, why, files: null, missingBytes: null, lastCopies } };
}

/** Decides whether the remaining voters have enough copies of the files that running members have. */
function judgeCopies(survey: Survey, id: NodeId, risk: RemovalRisk): Verdict {
  const { files, missingBytes, lacking, verifying } = risk;

  // `files` counts those that could be copied, and that too few of the remaining voters have.
  if (files > 0) {
    const causes = [...lacking].map(([node, count]) => lackText(survey, node, count));
    const why = `${id} cannot be removed yet, because ${filesText(files)} must first be copied to a majority of the remaining voters (${causes.join('; ')})`;
    return { kind: 'files-missing', removal: { node: id, why, files, missingBytes } };
  }

  if (verifying.size > 0) {
    const causes = [...verifying.keys()].map((node) => withProblem(survey, node, `${node} has not finished`));
    const why = `${id} cannot be removed yet, because the remaining voters must first verify their files (${causes.join('; ')})`;
    const unverifiedBytes = [...verifying.values()].reduce((sum, bytes) => sum + bytes);
    return { kind: 'unknown', removal: { node: id, why, files: null, missingBytes: null, unverifiedBytes } };
  }

  // Some files are in no inventory. A running member that has not answered may well have them.
  if (risk.unavailable > 0 && survey.silent.length > 0)
    return unknown(
      id,
      `${survey.silent.join(', ')} did not list its files, and may have some that no other node has`,
    );
  return { kind: 'allowed' };
}

/** Explains why a voter does not count as having `count` of the files. */
function lackText(survey: Survey, node: NodeId, count: number): string {
  if (!survey.inventories.has(node))
    return `${node} ${survey.silent.includes(node) ? 'did not list its files' : 'is unreachable'}`;

  return withProblem(survey, node, `${node} lacks ${count.toLocaleString('en')}`);
}

/** Appends the problem that the node has reported, if any. */
function withProblem({ inventories }: Survey, node: NodeId, text: string): string {
  const problem = inventories.get(node)?.problem ?? null;
  return problem === null ? text : `${text}, and reports: ${problem}`;
}

const unknown = (id: NodeId, reason: string): Verdict => ({
  kind: 'unknown',
  removal: {
    node: id,
    why: `${id} cannot be removed yet, because ${reason}`,
    files: null,
    missingBytes: null,
  },
});
