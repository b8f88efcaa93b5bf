import { describe, expect, it } from 'vitest';
import { partlyStrictPasswords } from '../../../src/cli/diagnose/compare-settings.ts';

describe('partlyStrictPasswords', () => {
  const strict = { of: 'n1', settings: { strictPasswords: true } };
  const other = { of: 'n2', settings: {} };

  it('names a node that does not report the setting, if another does', () => {
    expect(partlyStrictPasswords([strict, other])).toEqual([expect.stringContaining('is off in n2,')]);
  });

  it('is empty if all nodes agree', () => {
    for (const all of [[strict, strict], [other, other], []]) expect(partlyStrictPasswords(all)).toEqual([]);
  });
});
