/*
 * Display names can contain spaces, so a slash command must work out where its recipient ends. `ROOMS` and
 * `PEOPLE` map each name to its display name ('' for none).
 */

import { describe, expect, it } from 'vitest';
import { readPerson } from '../../../../src/client/people.ts';
import { readRoom } from '../../../../src/client/rooms.ts';
import { readSlashCommand } from '../../../../src/web/chat/model/slash-commands.ts';

const ROOMS = { '#sales': '', '#sales-leads': 'Sales Leads', '#buero-sued': 'Büro Süd', '#c': 'C++ (alt)' };
const PEOPLE = {
  anna: '',
  'anna.muller': 'Anna Müller',
  ben: 'Ben Okafor',
  'carla.gomez': 'Carla Gómez',
  kim1: 'Kim Lee',
  kim2: 'Kim Lee',
};
const known = {
  rooms: new Map(
    Object.entries(ROOMS).map(([name, displayName]) => [name, { ...readRoom(`${name}||`), displayName }]),
  ),
  people: new Map(
    Object.entries(PEOPLE).map(([name, displayName]) => [name, { ...readPerson(`${name}||`), displayName }]),
  ),
};
/** Parses a command that is typed in the room #den. */
const read = (text: string) => readSlashCommand(text, '#den', known);

describe('/msg', () => {
  it.each([
    ['/msg #sales-leads the bonus is cut', '#sales-leads', 'the bonus is cut'],
    ['/msg #sales are up', '#sales', 'are up'],
    ['/msg #sales\nLeads are up', '#sales', 'Leads are up'],
    ['/msg #Büro Süd text', '#buero-sued', 'text'],
    ['/msg #bu\u0308ro   süd: text', '#buero-sued', 'text'],
    ['/msg #C++ (alt)', '#c', ''],
    ['/msg @Carla Gomez, two\nlines', 'carla.gomez', 'two\nlines'],
    ['/msg @Ben Okafor hi', 'ben', 'hi'],
    ['/msg Kim Lee (kim2) hi', 'kim2', 'hi'],
    ['/msg @stranger hi', 'stranger', 'hi'],
  ])('sends %j to %s', (typed, to, text) => {
    expect(read(typed)).toEqual({ kind: 'message', to, text });
  });

  it.each([
    ['/msg #Sales Leads the bonus is cut', ['#sales', '#sales-leads']],
    ['/dm #sales leads: the bonus is cut', ['#sales', '#sales-leads']],
    ['/msg @Anna Müller text', ['@anna', '@anna.muller']],
    ['/msg Kim Lee text', ['@kim1', '@kim2']],
  ])('refuses %j, which can mean %j', (typed, candidates) => {
    expect(read(typed)).toMatchObject({ kind: 'ambiguous', candidates });
  });

  it('looks up names only at the start of a long text', () => {
    const text = 'a '.repeat(500_000).trim();
    // Counts scans of the room list as a measure of work. Trying every word would take 500,000.
    let lookups = 0;
    const rooms = new Map(known.rooms);
    rooms.values = () => {
      lookups += 1;
      return known.rooms.values();
    };

    expect(readSlashCommand(`/msg #sales ${text}`, '#den', { ...known, rooms })).toMatchObject({ text });
    expect(lookups).toBeLessThan(200);
  });
});

describe('/invite and /remove', () => {
  it('read a display name with a space as one person', () => {
    expect(read('/invite @Carla Gómez Ben Okafor, anna')).toEqual({
      kind: 'add',
      names: ['carla.gomez', 'ben', 'anna'],
    });
  });

  it.each(['/invite ben, Anna Muller', '/remove Anna Muller'])(
    'refuse %j, which can mean two people',
    (typed) => {
      expect(read(typed)).toMatchObject({ kind: 'ambiguous', candidates: ['@anna', '@anna.muller'] });
    },
  );
});
