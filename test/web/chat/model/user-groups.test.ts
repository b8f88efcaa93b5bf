import { describe, expect, it } from 'vitest';
import { readPerson } from '../../../../src/client/people.ts';
import { readUserGroup } from '../../../../src/client/user-groups.ts';
import { partialWordAt, personChoices } from '../../../../src/web/chat/composer/completion.tsx';
import { emptyState } from '../../../../src/web/chat/model/chat-state.ts';
import { mentionsUser } from '../../../../src/web/chat/model/conversation.ts';
import { withShownMentions } from '../../../../src/web/chat/model/edited-mentions.ts';
import { resolveMentions } from '../../../../src/web/chat/model/typed-mentions.ts';
import { expandUserGroups, membersMentionedIn } from '../../../../src/web/chat/model/user-groups.ts';

const eve = { ...readPerson('eve|'), displayName: 'Oncall' };
const people = new Map([['eve', eve]]);
const userGroups = ['devs||Ben', 'oncall|since=17|ann,Ben'].map(readUserGroup);
const state = { ...emptyState, account: { name: 'ann', id: 'ann123' }, people, userGroups };

describe('the mention of a user group', () => {
  it('is sent as typed, even if it is also a display name', () => {
    const text = '@Oncall and @devs, help';
    expect(resolveMentions(text, people, [], userGroups)).toEqual({ text, ambiguous: null, unknown: [] });
  });

  it('is ambiguous at the start of a longer display name', () => {
    const desk = new Map([['eve', { ...eve, displayName: 'Oncall Desk' }]]);
    const resolve = (...choices: string[]) => resolveMentions('@Oncall Desk, hi', desk, choices, userGroups);
    expect(resolve().ambiguous?.names).toEqual(['eve', 'oncall']);
    expect([resolve('eve').text, resolve('oncall').text]).toEqual(['@eve, hi', '@Oncall Desk, hi']);
  });

  it('does not replace the mention of a person with that display name in an edit', () => {
    const { text } = withShownMentions('@eve hi', people, userGroups);
    expect(text).toBe('@eve hi');
    expect(resolveMentions(text, people, [], userGroups).text).toBe('@eve hi');
  });

  it('concerns only members who had joined before the message', () => {
    expect([17, 18].map((id) => mentionsUser(state, '@oncall', id))).toEqual([false, true]);
    expect(mentionsUser(state, '@devs', 18)).toBe(false);
  });

  it('is not found in code or in the name of a package', () => {
    expect(membersMentionedIn(userGroups, '@devs: `@oncall` needs @oncall/ui')).toEqual(['ben']);
  });

  it('is completed after people', () => {
    const choices = personChoices(state, '#ops', [eve], partialWordAt('@on', 3)!);
    expect(choices.map(({ text }) => text)).toEqual(['@eve', '@oncall']);
  });
});

describe('expandUserGroups', () => {
  const profiles = ['alerts|bot=yes|', 'ben||Ben Okafor', 'kim|deactivated=yes|'].map(readPerson);
  const known = {
    people: new Map(profiles.map((person) => [person.name, person])),
    userGroups: ['oncall||alerts,Ann,ben,kim', 'devs||ben'].map(readUserGroup),
  };

  it.each(['oncall', '@OnCall'])('replaces %s with its active members who are not present', (typed) => {
    expect(expandUserGroups(known, ['Carla Gomez', typed], ['ann'])).toEqual({
      names: ['Carla Gomez', 'ben', 'alerts'],
      report: 'Selected from @oncall: Ben Okafor and alerts (Bot).',
    });
  });

  it('lists a person once', () => {
    expect(expandUserGroups(known, ['ben', 'devs', 'oncall'], [])?.names).toEqual(['ben', 'Ann', 'alerts']);
  });

  it('reports a user group whose members are all present', () => {
    const expanded = expandUserGroups(known, ['devs'], ['Ben']);
    expect(expanded).toEqual({ names: [], report: 'Nobody in @devs is left to add.' });
  });

  it('returns null without a user group', () => {
    expect(expandUserGroups(known, ['ben', 'on'], [])).toBeNull();
  });
});
