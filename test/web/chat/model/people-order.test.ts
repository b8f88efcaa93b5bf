import { describe, expect, it } from 'vitest';
import { readPerson } from '../../../../src/client/people.ts';
import { colleaguesFirst, matchPeople } from '../../../../src/web/chat/model/people-order.ts';
import { accountLabel, personMark } from '../../../../src/web/chat/model/roles.ts';
import { bestFirst } from '../../../../src/web/chat/navigation/directory.tsx';

const all = [
  'alex|deactivated=yes|Alex Silva',
  'alexa|bot=yes|',
  'malexander||',
  'alexandra|admin=yes|Alexandra Novak',
].map(readPerson);
const people = new Map(all.map((person) => [person.name, person]));
const found = (typed: string, limit = 9): readonly string[] =>
  matchPeople(people, all, typed, limit).map(({ name }) => name);

describe('a list of people', () => {
  it('has colleagues first, then bots, then deactivated accounts, however well they match', () => {
    expect(found('alex')).toEqual(['alexandra', 'malexander', 'alexa', 'alex']);
    expect(colleaguesFirst(people, [...people.keys()])).toEqual(['malexander', 'alexandra', 'alexa', 'alex']);
  });

  it('drops bots and deactivated accounts first at its limit', () => {
    expect(found('alex', 2)).toEqual(['alexandra', 'malexander']);
  });

  it('begins with a bot whose account name is typed', () => {
    expect(found('Alexa')).toEqual(['alexa', 'alexandra', 'malexander']);
  });

  it('has the same order among rooms', () => {
    const sorted = (query: string) =>
      bestFirst({ people, rooms: new Map() }, ['alex', 'alexa', '#alexandria', 'alexandra'], query);
    expect(sorted('alex')).toEqual(['#alexandria', 'alexandra', 'alexa', 'alex']);
    expect(sorted('@alexa')[0]).toBe('alexa');
  });

  it('marks bots and deactivated accounts', () => {
    expect(all.map(personMark)).toEqual(['Deactivated', 'Bot', '', '']);
    expect(all.map(accountLabel)).toEqual(['Deactivated', 'Bot', '', 'Administrator']);
  });
});
