import { expect, it } from 'vitest';
import { initialsOf } from '../../../../src/web/chat/model/initials.ts';

it.each([
  ['Anna Müller', 'AM'],
  ['anna.muller', 'AM'],
  ['Anne-Marie van der Berg', 'AB'],
  ['Seán O’Brien', 'SO'],
  ['Anna Müller (anna2)', 'AM'],
  ['ben (former user)', 'Be'],
  ['ann', 'An'],
  ['x', 'X'],
  ['ßeta', 'ße'],
  ['e\u0301mile zola', 'E\u0301Z'],
  ['иван петров (ivan)', 'ИП'],
  ['王芳 (wang.fang)', '王芳'],
  ['प्रिया शर्मा', 'प्श'],
  ['ليلى حسن', 'ل\u200cح'],
  ['🎉 Party Bot', 'PB'],
  ['👩🏽‍🚀🚀', '👩🏽‍🚀'],
  ['', '?'],
])('the avatar of %j shows %j', (name, letters) => {
  expect(initialsOf(name)).toBe(letters);
});
