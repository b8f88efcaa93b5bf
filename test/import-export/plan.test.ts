import { describe, expect, it } from 'vitest';
import { ROOM_DEFAULTS, type ArchivePerson, type ArchiveRoom } from '../../src/import-export/archive.ts';
import { planFor } from '../../src/import-export/plan.ts';
import { accountName } from '../../src/chat/text/visible-text.ts';

const person = (name: string, more: Partial<ArchivePerson> = {}): ArchivePerson => ({
  id: `U-${name}`,
  name,
  displayName: '',
  mail: '',
  standing: 'here',
  ...more,
});
const room = (name: string, more: Partial<ArchiveRoom> = {}): ArchiveRoom => ({
  id: `C-${name}`,
  kind: 'open',
  name,
  topic: '',
  members: [],
  ...ROOM_DEFAULTS,
  ...more,
});

const ARCHIVE = {
  origin: 'slack T1',
  people: [person('ann'), person('Zoë Weiß'), person('cem', { standing: 'left' })],
  rooms: [room('general'), room('büro'), room('', { id: 'D1', kind: 'direct' })],
};
const OLD = { lastMs: 1, broughtMs: 1, isComing: false };
const NOBODY = { people: [], rooms: [] };
const NO_CHOICE = { same: null, takeNames: false };
const namesOf = (places: readonly { readonly name: string; readonly status: string }[]) =>
  places.map(({ name, status }) => `${name} ${status}`);

describe('a plan', () => {
  it('gives accounts to those who are still there, and names that are possible here', () => {
    const plan = planFor(ARCHIVE, NOBODY, NO_CHOICE);
    expect(namesOf(plan.people)).toEqual(['ann new', 'Zoe.Weiss new']);
    expect(namesOf(plan.rooms)).toEqual(['#general new', '#buro new', ' new']);
    expect([plan.person('U-cem'), plan.person('U-Zoë Weiß'), plan.person('U9')]).toEqual([
      'cem',
      'Zoe.Weiss',
      undefined,
    ]);
    expect([plan.room('C-büro'), plan.room('D1')]).toEqual(['buro', undefined]);
  });

  it('has a name for each of many who want the same one', () => {
    const people = Array.from({ length: 50_000 }, (_, at) =>
      person(at % 2 === 0 ? 'sam' : 'Sam', { id: `${at}` }),
    );
    const plan = planFor({ ...ARCHIVE, people }, NOBODY, NO_CHOICE);
    expect(new Set(plan.people.map(({ name }) => name.toLowerCase())).size).toBe(people.length);
    expect(plan.people.slice(0, 3).map(({ name }) => name)).toEqual(['sam', 'Sam2', 'sam3']);
    // 49 names are skipped, because they are the IDs of others, as Sam2123 is of Sam2.
    expect(plan.people.at(-1)?.name).toBe('Sam50049');
  });

  it('takes nobody for the same person by name alone', () => {
    const facts = { ...NOBODY, people: [{ account: 1, name: 'Ann', origin: '' }] };
    const plan = planFor(ARCHIVE, facts, NO_CHOICE);
    expect(plan.ambiguousNames).toEqual(['Ann']);
    expect(namesOf(plan.people)[0]).toBe('ann2 new');
    const decided = planFor(ARCHIVE, facts, { ...NO_CHOICE, same: ['ann'] });
    expect(decided.ambiguousNames).toEqual([]);
    expect(namesOf(decided.people)[0]).toBe('Ann same');
  });

  it('finds again what an earlier import brought, whatever it is called by now', () => {
    const facts = {
      people: [
        { account: 1, name: 'anna', origin: 'slack T1 U-ann' },
        { account: 2, name: 'cem', origin: 'slack T1 U-cem' },
      ],
      rooms: [
        { name: '#lobby', lines: 7, ...OLD, origin: 'slack T1 C-general' },
        { name: '#general', lines: 3, ...OLD, origin: 'slack T2 C-general' },
      ],
    };
    const plan = planFor(ARCHIVE, facts, NO_CHOICE);
    expect(namesOf(plan.people)).toEqual(['anna known', 'Zoe.Weiss new', 'cem known']);
    expect(namesOf(plan.rooms)).toEqual(['#lobby known', '#buro new', ' new']);
    expect(plan.conflictingRooms).toEqual([]);
  });

  it('leaves rooms their names, or gives them to those that come', () => {
    const general = { name: '#General', lines: 12, ...OLD, origin: '' };
    const facts = { ...NOBODY, rooms: [general, { name: '#general.old', lines: 1, ...OLD, origin: '' }] };
    const plan = planFor(ARCHIVE, facts, NO_CHOICE);
    expect([plan.conflictingRooms, namesOf(plan.rooms)[0]]).toEqual([[general], '#general2 new']);
    const taken = planFor(ARCHIVE, facts, { ...NO_CHOICE, takeNames: true });
    expect(namesOf(taken.rooms)[0]).toBe('#general new');
    expect(taken.roomRenames).toEqual(new Map([['#General', '#General.old2']]));
  });
});

describe('a name from elsewhere', () => {
  const free = (): boolean => false;
  it.each([
    [['ann.smith'], 'ann.smith'],
    [['Łukasz Żółć'], 'Lukasz.Zolc'],
    [['Анна', 'anna'], 'anna'],
    [['...', 'person'], 'person'],
    [['x'.repeat(80)], 'x'.repeat(32)],
  ])('%j', (wanted, name) => {
    expect(accountName(wanted, free)).toBe(name);
  });

  it('has a number if it is taken, and is never too long', () => {
    const taken = new Set(['x'.repeat(32), `${'x'.repeat(31)}2`]);
    expect(accountName(['x'.repeat(40)], (name) => taken.has(name))).toBe(`${'x'.repeat(31)}3`);
  });
});
