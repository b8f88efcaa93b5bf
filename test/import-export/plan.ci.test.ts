/*
 * `planFor` maps an export's people and rooms to accounts and rooms in the cluster. It takes the export, the
 * `facts` about the cluster, and the operator's choices. Each person and room gets a status: `new` (to be
 * created), `known` (from an earlier import) or `same` (an existing account that the operator matched).
 *
 * An `origin` names the workspace and the ID that something was imported from, and is empty if it was created
 * locally. A person's `category` is `here` if active and `left` if deactivated. A direct conversation has an
 * empty name.
 */

import { describe, expect, it } from 'vitest';
import { ROOM_DEFAULTS, type ArchivePerson, type ArchiveRoom } from '../../src/import-export/archive.ts';
import { planFor } from '../../src/import-export/plan.ts';
import { accountName } from '../../src/chat/text/visible-text.ts';

const person = (name: string, more: Partial<ArchivePerson> = {}): ArchivePerson => ({
  id: `U-${name}`,
  name,
  displayName: '',
  mail: '',
  category: 'here',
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
  people: [person('ann'), person('Zoë Weiß'), person('cem', { category: 'left' })],
  rooms: [room('general'), room('büro'), room('', { id: 'D1', kind: 'direct' })],
};
/** The fields about a room's last import, which don't matter to these tests. */
const IMPORT_FIELDS = { lastMs: 1, broughtMs: 1, isComing: false };
const EMPTY_CLUSTER = { people: [], rooms: [] };
const NO_CHOICE = { samePersonNames: null, takeNames: false };
const namesWithStatus = (entries: readonly { readonly name: string; readonly status: string }[]) =>
  entries.map(({ name, status }) => `${name} ${status}`);

describe('planFor', () => {
  it('plans accounts for active people only, and converts names to valid ones', () => {
    const plan = planFor(ARCHIVE, EMPTY_CLUSTER, NO_CHOICE);
    expect(namesWithStatus(plan.people)).toEqual(['ann new', 'Zoe.Weiss new']);
    expect(namesWithStatus(plan.rooms)).toEqual(['#general new', '#buro new', ' new']);
    expect([plan.person('U-cem'), plan.person('U-Zoë Weiß'), plan.person('U9')]).toEqual([
      'cem',
      'Zoe.Weiss',
      undefined,
    ]);

    expect([plan.room('C-büro'), plan.room('D1')]).toEqual(['buro', undefined]);
  });

  it('numbers 50,000 people with the same name uniquely', () => {
    const people = Array.from({ length: 50_000 }, (_, index) =>
      person(index % 2 === 0 ? 'sam' : 'Sam', { id: `${index}` }),
    );
    const plan = planFor({ ...ARCHIVE, people }, EMPTY_CLUSTER, NO_CHOICE);
    expect(new Set(plan.people.map(({ name }) => name.toLowerCase())).size).toBe(people.length);
    expect(plan.people.slice(0, 3).map(({ name }) => name)).toEqual(['sam', 'Sam2', 'sam3']);
    // 49 names are skipped. An account's ID is its name plus "123", so Sam2123 would clash with Sam2.
    expect(plan.people.at(-1)?.name).toBe('Sam50049');
  });

  it('matches an existing account by name only if the operator confirms it', () => {
    const facts = {
      ...EMPTY_CLUSTER,
      people: [{ account: 1, name: 'Ann', origin: '', mail: '', isBanned: false }],
    };
    const plan = planFor(ARCHIVE, facts, NO_CHOICE);
    expect(plan.ambiguousNames).toEqual(['Ann']);
    expect(namesWithStatus(plan.people)[0]).toBe('ann2 new');

    const decided = planFor(ARCHIVE, facts, { ...NO_CHOICE, samePersonNames: ['ann'] });
    expect(decided.ambiguousNames).toEqual([]);
    expect(namesWithStatus(decided.people)[0]).toBe('Ann same');
  });

  it('finds earlier imported people and rooms by their origin, even after a rename', () => {
    const facts = {
      people: [
        { account: 1, name: 'anna', origin: 'slack T1 U-ann', mail: '', isBanned: false },
        { account: 2, name: 'cem', origin: 'slack T1 U-cem', mail: '', isBanned: false },
      ],
      rooms: [
        { name: '#lobby', lines: 7, ...IMPORT_FIELDS, origin: 'slack T1 C-general' },
        { name: '#general', lines: 3, ...IMPORT_FIELDS, origin: 'slack T2 C-general' },
      ],
    };

    const plan = planFor(ARCHIVE, facts, NO_CHOICE);
    expect(namesWithStatus(plan.people)).toEqual(['anna known', 'Zoe.Weiss new', 'cem known']);
    expect(namesWithStatus(plan.rooms)).toEqual(['#lobby known', '#buro new', ' new']);
    expect(plan.conflictingRooms).toEqual([]);
  });

  it('numbers an imported room whose name is taken, or renames the old one with takeNames', () => {
    const general = { name: '#General', lines: 12, ...IMPORT_FIELDS, origin: '' };
    const facts = {
      ...EMPTY_CLUSTER,
      rooms: [general, { name: '#general.old', lines: 1, ...IMPORT_FIELDS, origin: '' }],
    };

    const plan = planFor(ARCHIVE, facts, NO_CHOICE);
    expect([plan.conflictingRooms, namesWithStatus(plan.rooms)[0]]).toEqual([[general], '#general2 new']);

    const taken = planFor(ARCHIVE, facts, { ...NO_CHOICE, takeNames: true });
    expect(namesWithStatus(taken.rooms)[0]).toBe('#general new');
    expect(taken.roomRenames).toEqual(new Map([['#General', '#General.old2']]));
  });
});

describe('accountName', () => {
  const neverTaken = (): boolean => false;
  it.each([
    [['ann.smith'], 'ann.smith'],
    [['Łukasz Żółć'], 'Lukasz.Zolc'],
    [['Анна', 'anna'], 'anna'],
    [['...', 'person'], 'person'],
    [['x'.repeat(80)], 'x'.repeat(32)],
  ])('derives a valid name from the candidates %j', (candidates, name) => {
    expect(accountName(candidates, neverTaken)).toBe(name);
  });

  it('appends a number to a taken name without exceeding the maximum length', () => {
    const taken = new Set(['x'.repeat(32), `${'x'.repeat(31)}2`]);
    expect(accountName(['x'.repeat(40)], (name) => taken.has(name))).toBe(`${'x'.repeat(31)}3`);
  });
});
