/* Checks the promises of "Files during a removal" in docs/guides/operations.md, by looking at the disks. */

import { setTimeout as sleep } from 'node:timers/promises';
import { LAST_COPY } from '../../../src/status/file-copies.ts';
import { check, majorityOf } from '../claims.ts';
import type { UploadedFile } from '../ledger.ts';
import type { SiteNode } from '../site-node.ts';
import type { Attempt } from '../operator.ts';
import type { World } from '../world.ts';

/** The removal of one member, over all attempts of its command. */
export class Removal {
  readonly #world: World;
  readonly #old: SiteNode;
  readonly #remaining: readonly SiteNode[];
  /** The files that a running node had before the command. A majority must get these. */
  readonly #reachable: readonly UploadedFile[];
  /** Whether the old node has been down or cut off. Nobody can then copy the files that only it has. */
  #wasDown: boolean;
  #hasKilledNode = false;
  #isWarned = false;
  #isChecked = false;

  constructor(world: World, old: SiteNode, remaining: readonly SiteNode[]) {
    const { site, ledger } = world;
    this.#world = world;
    this.#old = old;
    this.#remaining = remaining;
    this.#reachable = ledger.files.filter((file) => site.holdersOf(file, site.connected).length > 0);
    this.#wasDown = !site.connected.includes(old);
  }

  /** Checks the copies as soon as the member is gone, whether or not the command has seen that. */
  checkAttempt({ code, stdout, interruption }: Attempt): void {
    const { site, ledger } = this.#world;
    this.#hasKilledNode ||= interruption === 'node-killed';
    this.#isWarned ||= stdout.includes(LAST_COPY);
    this.#wasDown ||= site.statusOf(this.#old) === null;

    const members = site.newestStatus?.members;
    if (this.#isChecked || members === undefined || members.some(({ id }) => id === this.#old.id)) return;
    this.#isChecked = true;

    const running = this.#remaining.filter(
      (member) => site.statusOf(member) !== null && !site.minority.includes(member),
    );
    const hasMajority = running.length >= majorityOf(this.#remaining.length);
    check(hasMajority || this.#hasKilledNode, `the removal of ${this.#old.id} has left no majority`);

    for (const file of ledger.files) {
      const copies = site.holdersOf(file, this.#remaining).length;
      const needed = this.#reachable.includes(file) ? majorityOf(this.#remaining.length) : 1;
      if (copies >= needed) continue;

      const sentence = `${this.#old.id} was removed with ${copies} of ${needed} copies of ${file.name}`;
      // Only an operator may give up a last copy. A replacement, which keeps the cluster's size, has to wait.
      const isReplacement = this.#remaining.length === site.members.length;
      check(!isReplacement && this.#wasDown && copies === 0, sentence);
      check(this.#isWarned || code !== 0, `${sentence}, and without a warning`);
      this.#world.reached.add('members remove warns about a last copy');
    }
  }

  /** Destroys the old node's data. */
  async finish(): Promise<void> {
    const { site, ledger } = this.#world;
    this.#old.kill();
    await sleep(1);

    this.#old.wipe();
    for (const file of ledger.files) file.isLost = site.holdersOf(file, this.#remaining).length === 0;
  }
}
