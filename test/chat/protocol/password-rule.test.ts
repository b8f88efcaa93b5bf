import { describe, expect, it } from 'vitest';
import { passwordFault } from '../../../src/chat/text/weak-passwords.ts';

describe('passwordFault', () => {
  it.each([
    ['ann2024', 'ann', 'this password is your name'],
    ['ann', 'ann', 'at least 6 characters'],
    ['123456', 'ann', 'among the first that anybody tries'],
    ['aaaaaaaa', 'ann', 'among the first that anybody tries'],
    ['correct horse', 'ann', null],
    ['20242024', '2024', null],
  ])('checks the password %s for the user %s (expected fault: %s)', (password, name, expectedFault) => {
    const fault = passwordFault(password, name);
    if (expectedFault === null) expect(fault).toBeNull();
    else expect(fault).toContain(expectedFault);
  });

  // A quadratic scan of these digits would take an hour.
  it('takes linear time on a very long password', () => {
    expect(passwordFault(`${'1'.repeat(4_000_000)}x`, 'ann')).toBeNull();
  });
});
