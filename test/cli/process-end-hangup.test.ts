/*
 * A shell sets the variable `_` to the program that it ran. `conclave up` passes nohup on to its nodes in
 * `HANGUP_VARIABLE`.
 */

import { expect, it } from 'vitest';
import { HANGUP_VARIABLE, isHangupIgnored } from '../../src/cli/process-end.ts';

it('ignores SIGHUP only if nohup started the process or its parent "conclave up"', () => {
  expect(isHangupIgnored({ _: '/usr/bin/nohup' })).toBe(true);
  expect(isHangupIgnored({ _: '/usr/bin/npx', [HANGUP_VARIABLE]: '1' })).toBe(true);
  expect(isHangupIgnored({ _: '/usr/bin/npx' })).toBe(false);
});
