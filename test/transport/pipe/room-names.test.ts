/*
 * How a node resolves typed room names, and refuses new ones that look like another room's. A room has an
 * ASCII address, and may have a display name: `create|#Büro|name=#x` creates #x, which is shown as Büro.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { randomRuns } from '../../support/test-depth.ts';
import { Team } from './team.ts';

/** ann has created these rooms. Each may be followed by options of `create`. */
function teamWith(...rooms: readonly string[]): Team {
  const team = new Team();
  team.ann.send(...rooms.map((room) => `create|${room}`));
  return team;
}

/**
 * Creates cleo's #Отдел and ann's #отдел at the same moment, so that the node cannot compare them. Ann's has
 * the address #b, and cleo's is created with `options`.
 */
function teamWithTwins(options: string): Team {
  const team = new Team();
  team.cleo.sendRaw(`create|#Отдел|${options}\n`);
  team.ann.send('create|#отдел|name=#b');
  return team;
}

describe('a typed room name', () => {
  it('is found in any case and Unicode form, by commands and by queries', async () => {
    const letter = fc.constantFrom(...Array.from('aIÉéßñЖжΣあ한'));
    await fc.assert(
      fc.property(
        fc.string({ unit: letter, minLength: 1, maxLength: 8 }),
        fc.constantFrom('NFC', 'NFD', 'NFKD'),
        fc.constantFrom('toUpperCase', 'toLowerCase'),
        (word, form, recase) => {
          const team = teamWith(`#${word} ü|name=#x|all`);
          const typed = `#${word}  ü`[recase]().normalize(form);

          for (const line of [`join|${typed}`, `3|${typed}|hi`, `invite|${typed}|cleo`, `members|${typed}`])
            expect(team.outcome(team.ben, line), line).toMatch(/^ok\|/);
          for (const line of [`search|hi|${typed}`, `preview|history|${typed}`])
            expect(team.request(team.ben, line).join('\n')).toMatch(/\|#x\|ben\|.*\|hi/);
        },
      ),
      { numRuns: randomRuns(120) },
    );
  });

  it('finds each of two rooms that differ only in case, and is refused with both if it can mean either', () => {
    const team = teamWithTwins('name=#a');
    expect(team.outcome(team.ben, 'join|#Отдел')).toContain('you are in #a');
    expect(team.outcome(team.ben, 'join|#отдел')).toContain('you are in #b');
    expect(team.outcome(team.ben, '3|#ОТДЕЛ|hi')).toMatch(/^invalid\|.*"#ОТДЕЛ" can mean #a or #b$/);

    // A room may keep its display name, although its twin has a similar one.
    expect(team.outcome(team.ann, 'room|#b|display|отдел')).toMatch(/^ok\|/);
  });

  it('reveals no private room', () => {
    const team = teamWithTwins('name=#secret|invited');
    team.ann.send('create|#Büro|name=#hidden|invited');
    expect(team.outcome(team.cleo, 'members|#secret')).toMatch(/^ok/);

    // ben can see only one of the twins, so the name is not ambiguous for him.
    expect(team.outcome(team.ben, 'join|#ОТДЕЛ')).toContain('you are in #b');
    expect(team.outcome(team.ben, 'join|#BÜRO')).toBe('not-found|[there is no room #BÜRO]');
    expect(team.outcome(team.ben, 'create|#BÜRO')).toBe('taken|[there is already a room #BÜRO]');
    expect(team.request(team.ben, 'rooms|#hidden')).toEqual(['ok|0 rooms']);
  });

  it('may be the former address, which the list of rooms shows to nobody', () => {
    const team = teamWith('#old');
    team.ann.send('room|#old|name|#fresh');
    team.ann.send('invite|#fresh|cleo');

    for (const user of [team.ann, team.ben, team.cleo])
      expect(team.request(user, 'rooms').join()).not.toContain('#old');
    expect(team.request(team.ben, 'rooms|#OLD')[0]).toMatch(/^#fresh\|/);
  });
});

describe('a new room name', () => {
  /** Imitations of "general", with invisible characters or with letters of the same shape. */
  const lookAlikes = [
    'gene\u200dral',
    'gene\u200cral',
    'general\ufe0f',
    'generaI',
    'genera1',
    '\u0261eneral',
  ];

  it.each([...lookAlikes, 'gener\u0430l', 'ｇｅｎｅｒａｌ', 'general.', 'отдел', 'BÜRO', 'ОТДЕЛ\u2800'])(
    'is refused if it is %j, which looks like another room',
    (name) => {
      const team = teamWith('#general', '#Отдел', '#Büro', '#mine');
      expect(team.outcome(team.ann, `create|#${name}`)).toMatch(/^taken\|/);
      expect(team.outcome(team.ann, `room|#mine|display|${name}`)).toMatch(/^taken\|/);
    },
  );

  it('is refused if the address looks like another, in a rename or beside a display name', () => {
    const team = teamWith('#general');
    for (const line of ['room|#hall|name|#generaI', 'create|#Über|name=#generaI'])
      expect(team.outcome(team.ann, line)).toBe(
        'taken|[there is already a room #general, and the names look alike]',
      );
  });

  it('does not show a stranger which private room it looks like', () => {
    const team = teamWith('#first|invited', '#second|invited');
    const [same, other] = ['#first', '#second'].map((room) =>
      team.outcome(team.ben, `room|${room}|name|#first.`),
    );
    expect(same).toBe(other);
  });

  it('is compared with a room that the previous line of the connection creates', () => {
    const replies = new Team().ann.send('#1|create|#Отдел', '#2|create|#отдел', '#3|create|#other');
    expect(replies.flatMap((it) => /^#\d\|(ok|taken)/.exec(it)?.[1] ?? [])).toEqual(['ok', 'taken', 'ok']);
  });

  it('may look like the room’s own name, or like one that was given up', () => {
    const team = teamWith('#Büro');
    for (const line of [
      'room|#buro|display|BÜRO',
      'room|#hall|name|#haII',
      'room|#buro|display|',
      'create|#büro',
    ])
      expect(team.outcome(team.ann, line), line).toMatch(/^ok\|/);
  });

  it.each(['\u200d', '\ufe0f', '\u2800', '\u200c \u2800', '\u0301'])(
    'is refused if it is the blank %j',
    (name) => {
      const team = new Team();
      for (const line of [`create|#${name}`, `room|#hall|display|${name}`, `profile|name|${name}`])
        expect(team.outcome(team.ann, line), line).toMatch(/^invalid\|.*nobody can see/);
    },
  );
});
