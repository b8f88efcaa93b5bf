import { describe, expect, it } from 'vitest';
import { matchPerson } from '../../../../src/web/chat/model/names.ts';
import { findNames } from '../../../../src/web/chat/model/names.ts';

describe('finding a user by name', () => {
  const people = [
    { name: 'ben', displayName: 'Ben Yılmaz' },
    { name: 'ben.k', displayName: 'Ben Koç' },
    { name: 'anna.muller', displayName: 'Anna Müller' },
    { name: 'anna2', displayName: 'Anna Muller' },
    { name: 'anna3', displayName: 'Anna Müller' },
    { name: 'zoe', displayName: '' },
    { name: 'wang', displayName: '王芳' },
  ];
  it.each([
    ['Ben Yılmaz', 'ben'],
    ['ben yilmaz', 'ben'],
    ['  Ben   Koç ', 'ben.k'],
    ['@BEN', 'ben'],
    ['Zoe', 'zoe'],
    ['王芳', 'wang'],
    ['王芳 (wang)', 'wang'],
    // An exact spelling wins, and only this user has no umlaut.
    ['Anna Muller', 'anna2'],
  ])('matches %s to the account %s', (typed, name) => {
    expect(matchPerson(people, typed)).toEqual({ kind: 'one', name });
  });

  it('prefers an account name, and picks no user if a name is ambiguous or unknown', () => {
    expect(matchPerson(people, 'Anna Müller')).toEqual({ kind: 'several', names: ['anna.muller', 'anna3'] });
    expect(matchPerson(people, 'Ben')).toEqual({ kind: 'one', name: 'ben' });
    expect(matchPerson(people, 'Bob')).toEqual({ kind: 'nobody' });
    expect(matchPerson(people, '')).toEqual({ kind: 'nobody' });
  });

  it('matches any part of a name, ignoring accents', () => {
    const found = (typed: string): readonly string[] => findNames(people, typed, 9).map(({ name }) => name);
    expect(found('yilm')).toEqual(['ben']);
    expect(found('müll')).toEqual(['anna.muller', 'anna2', 'anna3']);
    expect(found('芳')).toEqual(['wang']);
  });
});
