import { describe, expect, it } from 'vitest';
import { readPerson } from '../../../../src/client/people.ts';
import { partialWordAt, personChoices } from '../../../../src/web/chat/composer/completion.tsx';
import { emptyState } from '../../../../src/web/chat/model/chat-state.ts';
import { colleaguesFirst, matchPeople } from '../../../../src/web/chat/model/people-order.ts';
import { accountLabel, personMark } from '../../../../src/web/chat/model/roles.ts';
import { readSlashCommand } from '../../../../src/web/chat/model/slash-commands.ts';
import { resolveMentions } from '../../../../src/web/chat/model/typed-mentions.ts';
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

describe('the completion of a mention', () => {
  const offered = (text: string, members = all): readonly string[] =>
    personChoices({ ...emptyState, people }, '#ops', members, partialWordAt(text, text.length)!).map(
      (choice) => choice.text,
    );

  it('offers bots last unless their name is typed, and no deactivated account', () => {
    expect(offered('@alex')).toEqual(['@alexandra', '@alexa']);
    expect(offered('@alexa')).toEqual(['@alexa', '@alexandra']);
  });

  it('offers a bot that begins with the word, however many colleagues contain it', () => {
    const colleagues = Array.from({ length: 9 }, (_, at) => readPerson(`malex${at}||`));
    expect(offered('@alex', [...colleagues, ...all])).toEqual(['@alexandra', '@alexa']);
  });
});

describe('a name that a colleague shares with a deactivated account', () => {
  const kims = ['kim|deactivated=yes|Kim Park', 'kpark||Kim Park', 'ben||', 'bo|deactivated=yes|Ben Okafor'];
  const known = { ...emptyState, people: new Map(kims.map(readPerson).map((it) => [it.name, it])) };
  const resolve = (text: string) => resolveMentions(text, known.people);
  const read = (text: string) => readSlashCommand(text, '#ops', known);

  it('mentions the colleague', () => {
    expect(resolve('@Kim Park hello')).toEqual({ text: '@kpark hello', ambiguous: null, unknown: [] });
  });

  it('mentions the deactivated account if it is spelled out', () => {
    expect(resolve('@kim hello').text).toBe('@kim hello');
    expect(resolve('@Kim Park (kim) hello').text).toBe('@kim hello');
  });

  it('is asked about if it begins with that account, with the colleague first', () => {
    expect(resolve('@kim park here').ambiguous?.names).toEqual(['kpark', 'kim']);
  });

  it('is asked about if the colleague has only its first word', () => {
    expect(resolve('@ben okafor left').ambiguous?.names).toEqual(['ben', 'bo']);
    expect(read('/msg Ben Okafor a secret')?.kind).toBe('ambiguous');
  });

  it('means the colleague in /invite and /msg, unless it begins with that account', () => {
    expect(read('/invite Kim Park')).toEqual({ kind: 'add', names: ['kpark'] });
    expect(read('/msg Kim Park hi')).toEqual({ kind: 'message', to: 'kpark', text: 'hi' });
    expect(read('/msg kim park here')?.kind).toBe('ambiguous');
  });

  it('stays ambiguous in /remove, which is often meant for the one who left', () => {
    expect(read('/remove Kim Park')?.kind).toBe('ambiguous');
  });
});
