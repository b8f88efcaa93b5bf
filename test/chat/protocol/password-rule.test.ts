import { describe, expect, it } from 'vitest';
import { passwordFault } from '../../../src/chat/protocol/names-and-passwords.ts';

describe('the rule for new passwords', () => {
  it.each([
    ['ann2024', 'ann', 'this password is your name'],
    ['ann', 'ann', 'at least 6 characters'],
    ['123456', 'ann', 'among the first that anybody tries'],
    ['aaaaaaaa', 'ann', 'among the first that anybody tries'],
    ['correct horse', 'ann', null],
    ['20242024', '2024', null],
  ])('says of %s for %s: %s', (password, name, why) => {
    const fault = passwordFault(password, name);
    if (why === null) expect(fault).toBeNull();
    else expect(fault).toContain(why);
  });

  // If each digit were looked at again for those before it, this would take an hour.
  it('looks at each character once, also of a very long password', () => {
    expect(passwordFault(`${'1'.repeat(4_000_000)}x`, 'ann')).toBeNull();
  });
});
