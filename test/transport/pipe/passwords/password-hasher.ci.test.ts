import { scryptSync } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { PasswordHasher } from '../../../../src/transport/pipe/passwords/password-hasher.ts';
import type { PasswordAnswer } from '../../../../src/transport/pipe/pipe-context.ts';

const hash = (hasher: PasswordHasher, password: string): Promise<PasswordAnswer> =>
  new Promise((resolve) => hasher.hash(password, resolve));
const check = (hasher: PasswordHasher, password: string, stored: string): Promise<PasswordAnswer> =>
  new Promise((resolve) => hasher.check(password, stored, resolve));

describe('PasswordHasher', () => {
  it('hashes with scrypt and a random salt, and stores the parameters in the hash', async () => {
    const hasher = new PasswordHasher();
    const [a, b] = await Promise.all([hash(hasher, 'secret'), hash(hasher, 'secret')]);
    expect(a).toMatchObject({
      kind: 'hashed',
      // The parameters are followed by a salt of 16 bytes and a hash of 32, both in base64.
      passwordHash: expect.stringMatching(/^\$scrypt\$ln=15,r=8,p=3\$[^$]{22}\$[^$]{43}$/),
    });
    expect(a).not.toEqual(b);
  });

  it('matches composed and decomposed accents, but not another password', async () => {
    const hasher = new PasswordHasher();
    const answer = await hash(hasher, 'se\u0301cret');
    if (answer.kind !== 'hashed') throw new Error('not hashed');
    for (const typed of ['s\u00e9cret', 'se\u0301cret'])
      expect(await check(hasher, typed, answer.passwordHash)).toEqual({ kind: 'checked', matches: true });
    expect(await check(hasher, 'secret', answer.passwordHash)).toEqual({ kind: 'checked', matches: false });
  });

  it.each(['s\u00e9cret', 'se\u0301cret'])(
    'matches both spellings against a hash of %j that release 0.1.0 did not normalize',
    async (typed) => {
      // A cheap hash of the password exactly as typed. `c2FsdHNhbHQ` is the salt in base64.
      const stored = `$scrypt$ln=4,r=1,p=1$c2FsdHNhbHQ$${scryptSync(typed, 'saltsalt', 32, { N: 16, r: 1, p: 1 }).toString('base64').replaceAll('=', '')}`;
      const hasher = new PasswordHasher();
      for (const spelling of ['s\u00e9cret', 'se\u0301cret'])
        expect(await check(hasher, spelling, stored)).toEqual({ kind: 'checked', matches: true });
      expect(await check(hasher, 'secret', stored)).toEqual({ kind: 'checked', matches: false });
    },
  );

  it('checks with the parameters of the stored hash', async () => {
    // All three parameters differ from those of a new hash. `c2FsdHNhbHQ` is the salt in base64.
    const key = scryptSync('secret', 'saltsalt', 32, { N: 2 ** 5, r: 2, p: 4 });
    const stored = `$scrypt$ln=5,r=2,p=4$c2FsdHNhbHQ$${key.toString('base64').replaceAll('=', '')}`;
    const hasher = new PasswordHasher();
    expect(await check(hasher, 'secret', stored)).toEqual({ kind: 'checked', matches: true });

    // The same key does not match under other parameters.
    const altered = stored.replace('ln=5', 'ln=4');
    expect(await check(hasher, 'secret', altered)).toEqual({ kind: 'checked', matches: false });
  });

  it('caches a correct password for 12 hours, and never a wrong one', async () => {
    let nowMs = 0;
    const hasher = new PasswordHasher(() => nowMs);
    const answer = await hash(hasher, 'secret');
    const { passwordHash } = answer as Extract<PasswordAnswer, { kind: 'hashed' }>;
    const secondHasher = new PasswordHasher(() => nowMs);
    // A hasher also caches a password that it has hashed itself.
    expect([hasher, secondHasher].map((candidate) => candidate.isCached('secret', passwordHash))).toEqual([
      true,
      false,
    ]);

    // The second hasher caches the password once it has checked it, and still refuses a wrong one.
    expect(await check(secondHasher, 'wrong', passwordHash)).toEqual({ kind: 'checked', matches: false });
    expect(await check(secondHasher, 'secret', passwordHash)).toEqual({ kind: 'checked', matches: true });
    expect(['secret', 'wrong'].map((password) => secondHasher.isCached(password, passwordHash))).toEqual([
      true,
      false,
    ]);
    expect(await check(secondHasher, 'wrong', passwordHash)).toEqual({ kind: 'checked', matches: false });

    // Twelve hours later, the entry has expired.
    nowMs = 12 * 60 * 60_000;
    expect(secondHasher.isCached('secret', passwordHash)).toBe(false);
  });

  it.each(['', 'x', '$scrypt$ln=40,r=8,p=1$AAAA$AAAA', '$argon2id$v=19$AAAA$AAAA'])(
    'refuses the stored hash %j',
    async (stored) => {
      expect(await check(new PasswordHasher(), 'x', stored)).toMatchObject({ kind: 'refused' });
    },
  );
});
