import type { NodeId } from '../../../src/base/ordered-log.ts';
import { DiskForgotError } from '../../../src/raft/core/errors.ts';
import type { Raft } from '../../../src/raft/core/raft.ts';
import { decodeMembers } from '../../../src/raft/driver/members-payload.ts';
import type { OpenedFolder } from '../../../src/raft/storage/open-folder.ts';
import { BrokenInvariant } from '../invariants/invariant.ts';
import { majorityOf, votersOf } from '../invariants/quorum.ts';
import {
  assertClearRefusal,
  assertNothingChanged,
  assertNothingDeleted,
  contentsOf,
  type Contents,
} from '../oracle/damaged-folder-checks.ts';
import { isNonVoter } from '../oracle/driver/membership-entries.ts';
import type { SimDisk } from '../../../src/raft/testing/sim-disk.ts';
import type { NodeProcess } from './node-process.ts';
import type { World } from './world.ts';

/** Tracks the damage to a node's data folder, and checks that the node's processes react to it correctly. */
export class FolderHealth {
  /** Why the node cannot run until the operator steps in; null if it can. */
  lost: string | null = null;
  /**
   * Until the node recovers: `suspect` after a crash that may have lost a confirmed batch, `damaged` after
   * durable data was destroyed.
   */
  damage: 'no' | 'suspect' | 'damaged' = 'no';
  /** Whether the damage left part of its log. */
  keepsPart = false;
  /** Whether the folder was replaced by that of a node in another cluster. */
  isForeign = false;
  /** Its disk was rolled back, and the node has not found out yet. */
  #wentBack = false;
  /** Undoes a misread; null if the disk returns what was written. */
  repair: (() => void) | null = null;
  readonly #world: World;
  readonly #id: NodeId;
  readonly #sim: SimDisk;

  constructor(world: World, id: NodeId, sim: SimDisk) {
    this.#world = world;
    this.#id = id;
    this.#sim = sim;
  }

  mayBeSuspect(): void {
    if (this.damage === 'no') this.damage = 'suspect';
  }

  goesBack(): void {
    this.damage = 'damaged';
    this.keepsPart = true;
    this.#wentBack = true;
    this.#world.checker.census.counts.wentBack += 1;
  }

  /**
   * Whether this error is the expected stop after peers prove a disk rollback. Allowed once, and only after a
   * real one.
   */
  isExpectedRollbackError(error: unknown): boolean {
    if (!(error instanceof DiskForgotError) || !this.#wentBack) return false;
    this.#wentBack = false;
    this.#world.checker.census.counts.forgot += 1;
    return true;
  }

  /** Repairs a misreading disk. */
  markRepaired(): void {
    this.repair?.();
    this.repair = null;
    this.lost = null;
  }

  /** Records that the operator emptied the folder. */
  markEmptied(): void {
    this.lost = null;
    this.isForeign = false;
    this.damage = 'damaged';
    this.keepsPart = false;
    const record = this.#world.checker.history.record(this.#id);
    record.markDamaged();
    record.isEmptied = true;
  }

  /** The folder's contents before a start, if it may be found suspect; null if it must be found intact. */
  contentsBefore(): Contents | null {
    return this.damage === 'no' ? null : contentsOf(this.#sim);
  }

  /** Once nothing is left of a foreign folder, it counts as an empty folder of this cluster. */
  opened({ clusterId }: OpenedFolder): void {
    if (!this.isForeign || clusterId !== null) return;
    this.isForeign = false;
    this.keepsPart = false;
    this.#world.checker.history.record(this.#id).isEmptied = true;
  }

  /**
   * Checks a start: a suspect folder keeps all its data, and a node that lost its log has a new folder ID.
   */
  started({ folder }: NodeProcess, before: Contents | null): void {
    const { doubt } = folder;
    const { census, history } = this.#world.checker;
    census.onStart(folder.recovered);
    if (doubt !== null) census.counts.doubts += 1;
    if (doubt !== null && before === null)
      throw new BrokenInvariant(
        'A Killed Node Starts Again',
        `${this.#id} finds its folder in doubt: ${doubt.what}`,
      );
    if (doubt !== null && before !== null) assertNothingDeleted(this.#id, before, this.#sim);
    const record = history.record(this.#id);
    if (record.isEmptied && !record.isNewServer && !this.isForeign)
      throw new BrokenInvariant(
        'A Server That Forgot Does Not Come Back',
        `${this.#id} starts as the server that it was, though its log was lost or is another node's`,
      );
    record.isEmptied = false;
  }

  refusedToStart(error: unknown, before: Contents | null): void {
    const what = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
    this.#world.record({ kind: 'refused-to-start', node: this.#id, why: what });
    if (before === null)
      throw new BrokenInvariant('A Killed Node Starts Again', `${this.#id} refuses to start: ${what}`, {
        cause: error,
      });
    this.#assertRefusalIsJustified(error, what);
    assertClearRefusal(this.#id, error);
    assertNothingChanged(this.#id, before, this.#sim);
    this.lost = what;
    this.#world.checker.census.counts.refusals += 1;
    if (this.repair === null) this.#world.checker.history.record(this.#id).markDamaged();
  }

  /**
   * With part of its log left, a node may refuse to start only if the other voters in its last membership are
   * no majority.
   */
  #assertRefusalIsJustified(error: unknown, what: string): void {
    const { destroyed, isHitAgain, hadBefore } = this.#world.checker.history.record(this.#id);
    if (!destroyed || isHitAgain || !this.keepsPart) return;
    const newest = hadBefore.findLast(({ kind }) => kind === 'members');
    const voters = newest === undefined ? [] : votersOf(decodeMembers(newest.payload));
    if (voters.filter((voter) => voter !== this.#id).length >= majorityOf(voters.length))
      throw new BrokenInvariant(
        'What Is Damaged Is Repaired',
        `${this.#id} refuses to start, though ${voters.join(', ')} vote: ${what}`,
        { cause: error },
      );
  }

  /**
   * Marks the node as recovered once it is a member with its current folder, votes unless it is a non-voter,
   * and has all committed entries on its disk.
   */
  stepped({ folder }: NodeProcess, core: Raft): void {
    if (this.damage === 'no' || this.isForeign) return;
    const { history } = this.#world.checker;
    const self = history.memberships.at(-1)?.members.find(({ id }) => id === this.#id);
    const { length } = history.committed;
    const isBack = self?.folderId === folder.folderId && (core.standing === 'voting' || isNonVoter(self));
    if (!isBack || core.commitIndex < length || core.durableIndex < length) return;
    this.damage = 'no';
    this.keepsPart = false;
    history.record(this.#id).markRecovered();
    this.#world.record({ kind: 'well-again', node: this.#id });
  }
}
