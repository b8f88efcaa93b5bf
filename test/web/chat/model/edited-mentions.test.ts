import { describe, expect, it } from 'vitest';
import { readPerson } from '../../../../src/client/people.ts';
import {
  withShownMentions,
  withStaleMentionsRestored,
} from '../../../../src/web/chat/model/edited-mentions.ts';
import { resolveMentions } from '../../../../src/web/chat/model/typed-mentions.ts';

const peopleOf = (names: Readonly<Record<string, string>>) =>
  new Map(
    Object.entries(names).map(([name, displayName]) => [name, { ...readPerson(''), name, displayName }]),
  );

const NAMES = { cg: 'Carla Gomez', a1: 'Anna', a2: 'Anna', w1: 'Will', w2: 'Will Meet', tick: '`x' };
const people = peopleOf(NAMES);

describe('mentions in an edit', () => {
  it.each([
    ['ask @cg.', 'ask @Carla Gomez.'],
    ['@a2 and @nobody', '@Anna (a2) and @nobody'],
    ['@w1 Meet me', '@Will (w1) Meet me'],
    ['`@cg` @all (here)', '`@cg` @here'],
    ['@tick @cg `', '@tick @cg `'],
  ])('%j is shown as %j, and saved as it was', (stored, shown) => {
    const { text, mentions } = withShownMentions(stored, people);
    expect(text).toBe(shown);
    expect(resolveMentions(withStaleMentionsRestored(text, mentions, people), people).text).toBe(stored);
  });

  it.each([
    ['is renamed', { cg: 'Carla Ruiz' }],
    ['loses the name to another', { cg: 'Carla Ruiz', eve: 'Carla Gomez' }],
    ['gets a namesake', { cg: 'Carla Gomez', eve: 'Carla Gomez' }],
    ['is not loaded', {}],
  ])('an untouched one is kept if its person %s', (_, names) => {
    const { text, mentions } = withShownMentions('ask @cg', people);
    expect(withStaleMentionsRestored(`${text} now`, mentions, peopleOf(names))).toBe('ask @cg now');
  });
});
