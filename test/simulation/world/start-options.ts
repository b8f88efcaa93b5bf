import { IDENTITY_FILE } from '../../../src/disk/disk.ts';
import type { NodeId } from '../../../src/base/ordered-log.ts';
import type { SimDisk } from '../../../src/raft/testing/sim-disk.ts';
import type { World } from './world.ts';

/**
 * The options with which the operator starts a node: the configured nodes, and whether it joins an existing
 * cluster.
 */
export class StartOptions {
  readonly #world: World;
  readonly #id: NodeId;
  readonly #isSpare: boolean;
  /** The members that it stored when it was started to join. */
  #storedMembers: readonly NodeId[] | null = null;

  constructor(world: World, id: NodeId, origin: 'initial' | 'spare') {
    this.#world = world;
    this.#id = id;
    this.#isSpare = origin === 'spare';
  }

  /** The options for a start with this disk. */
  next(disk: SimDisk): { readonly configured: readonly NodeId[]; readonly joining: boolean } {
    const { ids, operator } = this.#world;
    const isEmpty = !disk.list().includes(IDENTITY_FILE);
    const joins = isEmpty && (this.#isSpare || this.#hasClusterGrownFromIt);
    // The stored list is lost with the folder.
    if (isEmpty) this.#storedMembers = null;
    if (joins) this.#storedMembers = [...new Set([...ids, ...operator.memberIds, this.#id])];
    // A configuration file that lists the node overrides the stored list.
    const configured = this.#isSpare ? (this.#storedMembers ?? ids) : ids;
    return { configured, joining: this.#storedMembers !== null };
  }

  /**
   * Whether it bootstrapped a one-node cluster that has grown since. With an empty folder it would bootstrap
   * a second cluster, so it must join. Its configuration still lists only itself.
   */
  get #hasClusterGrownFromIt(): boolean {
    const { ids, operator } = this.#world;
    return ids.length === 1 && operator.memberIds.some((id) => id !== this.#id);
  }
}
