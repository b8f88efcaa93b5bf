import { join } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { readRoom } from '../../../../src/client/rooms.ts';
import * as de from '../../../../src/web/chat/later/typed-time/de.ts';
import * as en from '../../../../src/web/chat/later/typed-time/en.ts';
import * as es from '../../../../src/web/chat/later/typed-time/es.ts';
import * as fallback from '../../../../src/web/chat/later/typed-time/fallback.ts';
import * as fr from '../../../../src/web/chat/later/typed-time/fr.ts';
import { MAX_SENTENCE_LENGTH } from '../../../../src/web/chat/later/typed-time/read-time.ts';
import { emptyState, type ChatState } from '../../../../src/web/chat/model/chat-state.ts';
import { proposeTimer, readRemindCommand } from '../../../../src/web/chat/model/remind-command.ts';
import { formatWhen } from '../../../../src/web/chat/model/when.ts';
import { CLEAR, UNCLEAR } from './remind-sentences.ts';

const READERS = { en, de, es, fr };
const NOW = new Date(2027, 0, 6, 10, 16);

const rooms = [
  '#team|role=member;writes=all',
  '#buero|role=member;writes=all;display=B%C3%BCro%20Nord',
  '#news|role=member;writes=operators',
  '#other|writes=all',
].map(readRoom);
const state: ChatState = {
  ...emptyState,
  account: { name: 'mia', id: '1' },
  rooms: new Map(rooms.map((room) => [room.name, room])),
};

function propose(words: string, { readTime }: Partial<typeof en> = en, now = NOW) {
  const command = readRemindCommand(words, state);
  if (command.kind !== 'timer') throw new Error(`${words} sets no timer`);
  const { when, note, explanation } = proposeTimer(command, readTime, now);
  return { time: formatWhen(when), note, explanation };
}

/** Converts a time of the table, such as `Jan 7 09:00` or `daily 09:00`, to that of the protocol. */
function protocolTime(time: string): string {
  if (/^[A-Z]/.test(time)) return new Date(`2027 ${time}`).toISOString();
  const repeat = time.replace('daily', 'weekdays,sat,sun').replace('weekdays', 'mon,tue,wed,thu,fri');
  return `${repeat} UTC`;
}

afterEach(() => vi.unstubAllEnvs());

describe.each(['en', 'de', 'es', 'fr'] as const)('/remind on a page in %s', (language) => {
  it.each<readonly [string, string, string]>(CLEAR[language])('"%s" preselects %s', (words, time, note) => {
    expect(propose(words, READERS[language])).toMatchObject({ time: protocolTime(time), note });
  });

  it.each<string>(UNCLEAR[language])('"%s" preselects nothing', (words) => {
    expect(propose(words, READERS[language]).time).toBeNull();
  });

  it.each(['en', 'de', 'es', 'fr'] as const)('finds no wrong time in sentences in %s', (typedIn) => {
    const clear = CLEAR[typedIn].filter(
      ([words, time]) => ![protocolTime(time), null].includes(propose(words, READERS[language]).time),
    );
    const unclear = UNCLEAR[typedIn].filter((words) => propose(words, READERS[language]).time !== null);
    expect([...clear, ...unclear]).toEqual([]);
  });
});

describe('/remind on a page in a language without a reader', () => {
  it('is built with the fallback, and the other languages with their own readers', async () => {
    const root = join(import.meta.dirname, '../../../..');
    const { timeReaderFor } = (await import(join(root, 'bin/build/web.js'))) as {
      timeReaderFor: (code: string) => string;
    };
    for (const [code, reader] of Object.entries({ ...READERS, xx: fallback }))
      expect(await import(join(root, timeReaderFor(code))), code).toBe(reader);
  });

  it.each([
    ['me to call Bob tomorrow at 3pm', 'Jan 7 15:00'],
    ['chiamare Bob in 20 minutes', 'Jan 6 10:36'],
    ['me every weekday at 9:30 standup', 'weekdays 09:30'],
  ])('"%s" preselects %s', (words, time) => {
    expect(propose(words, fallback).time).toBe(protocolTime(time));
  });

  it.each([
    'domani alle 9',
    'chiamare Bob domani alle 15:00',
    'chiamare Bob venerdì 3pm',
    'chiamare Bob tomorrow alle tre',
    'in 2 h e mezza chiamare Bob',
    '15 april om drie uur bellen',
    'jutro o 15:00',
    'kal at 3pm',
    '明日 15:00',
  ])('"%s" preselects nothing', (words) => {
    expect(propose(words, fallback).time).toBeNull();
  });
});

describe('the time of /remind', () => {
  it('is shown with the words that it was read from', () => {
    expect(propose('me to call Bob at 3pm tomorrow').explanation).toBe('Time taken from “at 3pm tomorrow”.');
  });

  it('is local, also across a change to daylight saving', () => {
    vi.stubEnv('TZ', 'Europe/Berlin');
    const saturday = new Date('2027-03-27T22:30Z');
    expect(propose('me to call tomorrow at 3pm', en, saturday).time).toBe('2027-03-28T13:00:00.000Z');
    expect(propose('me to call in 12 hours', en, saturday).time).toBe('2027-03-28T10:30:00.000Z');
    expect(propose('me to call every Monday', en, saturday).time).toBe('mon 09:00 Europe/Berlin');
  });

  it('is not preselected without the script, and stays in the note', () => {
    expect(propose('me to call Bob at 3pm', {})).toMatchObject({ time: null, note: 'call Bob at 3pm' });
  });

  it('is not looked for in a sentence that is longer than a note', () => {
    const sentence = (length: number) => 'in 2 hours '.padEnd(length, 'x');
    expect(en.readTime(sentence(MAX_SENTENCE_LENGTH), NOW)).not.toBeNull();
    expect(en.readTime(sentence(MAX_SENTENCE_LENGTH + 1), NOW)).toBeNull();
  });
});

describe('the target of /remind', () => {
  it.each([
    ['', null, ''],
    ['me #team is loud', null, '#team is loud'],
    ['ask #team for help', null, 'ask #team for help'],
    ['meet Bob', null, 'meet Bob'],
    ['list the tasks', null, 'list the tasks'],
    ['@Mia to call', null, 'to call'],
    ['@me to call', null, 'to call'],
    ['#team standup', '#team', 'standup'],
    ['#Büro Nord lüften', '#buero', 'lüften'],
  ])('in "%s" is the room %s', (words, room, sentence) => {
    expect(readRemindCommand(words, state)).toEqual({ kind: 'timer', room, sentence });
  });

  it.each(['#unknown', '#other', '#news', '#', '@bob', '@here', '@me.too'])('%s is refused', (target) => {
    expect(readRemindCommand(`${target} to call at 3pm`, state).kind).toBe('refused');
  });

  it.each(['list', 'Liste', 'lista'])('%s opens Later', (words) => {
    expect(readRemindCommand(words, state)).toEqual({ kind: 'list' });
  });
});
