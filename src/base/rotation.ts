/*
 * The order in which the items of one line of a `FairQueue` get their turns. Owners take turns, and so do the
 * groups of each owner. The items of one owner in one group keep their order.
 *
 * For example, ann adds a1 and a2 in one group, and a3 in another. Then bob adds b1. The order of their turns
 * is a1, b1, a3, a2.
 */

/** Whose item it is. */
export interface Source {
  /** Who added the item, such as an account or an address. */
  readonly owner: string;
  /** What several owners can fill together, such as a room. */
  readonly group?: string;
}

export class Rotation<Item> {
  /** By owner, and then by group. All three levels are in the order of their turns, and none is empty. */
  readonly #byOwner = new Map<string, Map<Source['group'], Item[]>>();

  get isEmpty(): boolean {
    return this.#byOwner.size === 0;
  }

  countOf({ owner, group }: Source): number {
    return this.#byOwner.get(owner)?.get(group)?.length ?? 0;
  }

  /** Puts an item before or after the others of its source. */
  add(item: Item, { owner, group }: Source, place: 'first' | 'last'): void {
    const groups = this.#byOwner.get(owner) ?? new Map<Source['group'], Item[]>();
    this.#byOwner.set(owner, groups);

    const items = groups.get(group);
    if (items === undefined) groups.set(group, [item]);
    else if (place === 'first') items.unshift(item);
    else items.push(item);
  }

  /** Removes an item that is in this rotation. */
  delete(item: Item, { owner, group }: Source): void {
    const groups = this.#byOwner.get(owner);
    const items = groups?.get(group);
    items?.splice(items.indexOf(item), 1);

    if (items?.length === 0) groups?.delete(group);
    if (groups?.size === 0) this.#byOwner.delete(owner);
  }

  /** Removes the first item of a source. That is a turn of its owner and its group, which move to the end. */
  takeOf({ owner, group }: Source): Item | undefined {
    const groups = this.#byOwner.get(owner);
    const items = groups?.get(group);
    if (groups === undefined || items === undefined) return undefined;

    // A map keeps the order of insertion.
    const item = items.shift();
    groups.delete(group);
    if (items.length > 0) groups.set(group, items);
    this.#byOwner.delete(owner);
    if (groups.size > 0) this.#byOwner.set(owner, groups);
    return item;
  }

  /**
   * Removes and yields items in turn. A source whose first item may not start is skipped, and keeps its
   * place. The caller may add and remove items meanwhile.
   */
  *takeWhile(mayStart: (item: Item) => boolean): Generator<Item> {
    // An owner that gets a turn moves to the end of the map, where this loop meets it again.
    for (const [owner, groups] of this.#byOwner) {
      for (const [group, [item]] of groups) {
        if (item === undefined || !mayStart(item)) continue;
        this.takeOf(group === undefined ? { owner } : { owner, group });
        yield item;
        break;
      }
    }
  }

  /** All items, in the order of their turns. */
  inOrder(): readonly Item[] {
    return interleave(Array.from(this.#byOwner.values(), (groups) => interleave([...groups.values()])));
  }
}

/** The first item of each list, then the second of each, and so on. */
export function interleave<Item>(lists: readonly (readonly Item[])[]): readonly Item[] {
  const all: Item[] = [];
  for (let round = 0, left = lists; left.length > 0; round += 1) {
    left = left.filter(({ length }) => length > round);
    for (const list of left) all.push(list[round] as Item);
  }
  return all;
}
