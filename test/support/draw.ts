import * as fc from 'fast-check';

/** Draws values without waiting, as `fc.sample` cannot. The seed defaults to the run's. */
export function draw<Value>(
  arbitrary: fc.Arbitrary<Value>,
  options: { numRuns: number; seed?: number },
): Value[] {
  const values: Value[] = [];
  void fc.assert(
    fc.property(arbitrary, (value) => void values.push(value)),
    options,
  );

  if (values.length < options.numRuns) throw new Error('fast-check has not run the property at once');
  return values;
}
