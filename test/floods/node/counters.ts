/*
 * What the sources call after `build.ts` has instrumented them. They count their steps here, and register
 * their objects for a census. A "site" is the place in the source that creates an object, such as
 * `admission.ts ConnectionSlots`.
 */

/** It starts at a fraction, so that V8 stores it as a floating-point number from the beginning. */
export const $counters = { steps: 0.5 };

type FieldReader = (instance: object) => Readonly<Record<string, unknown>>;

const readers = new Map<string, FieldReader>();
const registered = new Map<string, WeakRef<object>[]>();

/** Tells the census how to read the fields of a class. */
export function $describe(site: string, reader: FieldReader): void {
  readers.set(site, reader);
}

/** Counts an object for as long as it lives. */
export function $register<Value extends object>(site: string, object: Value): Value {
  const references = registered.get(site) ?? [];
  references.push(new WeakRef(object));
  registered.set(site, references);
  return object;
}

/** A `WeakRef` and its slot in an array that has room to grow. */
const REFERENCE_BYTES = 44;

/** The memory that the census itself takes. */
export const censusBytes = (): number =>
  [...registered.values()].reduce((bytes, { length }) => bytes + REFERENCE_BYTES * length, 0);

/** The number of entries in a map, set or array. Null for any other value. */
function entriesIn(value: unknown): number | null {
  if (value instanceof Map || value instanceof Set) return value.size;
  // A ring buffer keeps its free slots.
  return Array.isArray(value) ? value.filter((entry) => entry !== undefined && entry !== null).length : null;
}

/** Counts the objects of each site that are alive, and the entries of the collections in their fields. */
function count(sites: typeof registered): Record<string, number> {
  const counts: Record<string, number> = {};
  const add = (name: string, entries: number | null): void => {
    if (entries !== null) counts[name] = (counts[name] ?? 0) + entries;
  };

  for (const [site, references] of sites)
    for (const object of references.map((reference) => reference.deref())) {
      if (object === undefined) continue;
      add(site, entriesIn(object) ?? 1);
      for (const [field, value] of Object.entries(readers.get(site)?.(object) ?? {}))
        add(`${site}.${field}`, entriesIn(value));
    }
  return counts;
}

/** The objects of the first census. */
let components: typeof registered | null = null;

/** Counts all objects. Call it after a garbage collection. */
export function takeCensus(): Record<string, number> {
  for (const [site, references] of registered)
    registered.set(
      site,
      references.filter((reference) => reference.deref() !== undefined),
    );

  components ??= new Map(Array.from(registered, ([site, references]) => [site, [...references]]));
  return count(registered);
}

/** Counts only the objects of the first census. They live for good, so it needs no garbage collection. */
export const countComponents = (): Record<string, number> => count(components ?? new Map());
