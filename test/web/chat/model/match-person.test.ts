import { describe, expect, it } from 'vitest';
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

  it('matches any part of a name, ignoring accents', () => {
    const found = (typed: string): readonly string[] => findNames(people, typed, 9).map(({ name }) => name);
    expect(found('yilm')).toEqual(['ben']);
    expect(found('müll')).toEqual(['anna.muller', 'anna2', 'anna3']);
    expect(found('芳')).toEqual(['wang']);
  });
});
