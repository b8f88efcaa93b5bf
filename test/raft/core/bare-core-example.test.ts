/* Runs the example that uses the Raft core without the driver. */

import { expect, it } from 'vitest';
import { agreeOn } from '../../../examples/bare-core.ts';

it('three bare Raft cores elect a leader and commit the same commands in the same order', () => {
  const commands = ['one', 'two', 'three'];
  expect(agreeOn(commands)).toEqual([commands, commands, commands]);
});
