/*
 * Counts the steps that `src` really takes, whether or not it charges them to `base/work.ts`. A step is a
 * function call, a round of a loop, or an element that a built-in visits. `metered-worker.ts` compiles the
 * calls to this module into the sources.
 */

/** Copying an element inside the engine counts as this much of a step. */
const COPY = 1 / 8;

export const $meter = { steps: 0.5 };

/** Counts the elements of a collection that is about to be spread or copied. */
export function $copied<Value>(collection: Value): Value {
  if (Array.isArray(collection)) $meter.steps += COPY * collection.length;
  else if (collection instanceof Map || collection instanceof Set) $meter.steps += collection.size;
  return collection;
}

type Method = (this: never, ...args: never[]) => unknown;
type Cost = (array: readonly unknown[], result: never, args: readonly unknown[]) => number;

const copiesAll: Cost = ({ length }) => COPY * length;
const copiesResult: Cost = (_, { length }: readonly unknown[]) => COPY * length;
const visitsAll: Cost = ({ length }) => length;

/** The methods of arrays that loop without calling back. The others are counted in their callbacks. */
const ARRAY_COSTS: Readonly<Record<string, Cost>> = {
  includes: visitsAll,
  indexOf: ({ length }, at: number) => (at === -1 ? length : at + 1),
  lastIndexOf: visitsAll,
  sort: visitsAll,
  toSorted: visitsAll,
  slice: copiesResult,
  concat: copiesResult,
  flat: copiesResult,
  join: copiesAll,
  reverse: copiesAll,
  toReversed: copiesAll,
  splice: copiesAll,
  toSpliced: copiesAll,
  unshift: copiesAll,
  with: copiesAll,
};

function meter(prototype: object, name: string, cost: Cost): void {
  const methods = prototype as Record<string, Method>;
  const original = methods[name]!;
  methods[name] = function (this: never, ...args: never[]) {
    const result = original.apply(this, args);
    $meter.steps += cost(this, result as never, args);
    return result;
  };
}

/** Makes the built-ins count their loops. It cannot be undone, so only a worker may call it. */
export function meterBuiltIns(): void {
  for (const [name, cost] of Object.entries(ARRAY_COSTS)) meter(Array.prototype, name, cost);
  meter(Array, 'from', copiesResult);
  meter(Float64Array.prototype, 'sort', visitsAll);
}
