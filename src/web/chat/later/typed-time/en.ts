import { casual } from 'chrono-node/en';
import { EVERY_DAY, WORKDAYS, type Grammar } from './pieces.ts';
import { timeReader } from './read-time.ts';

export const ENGLISH: Grammar = {
  library: casual,
  phrases: [
    [/every (?:week ?day|work(?:ing)? ?day|business day)|(?:on )?weekdays/, WORKDAYS],
    [/every ?day|each day|daily(?= at \d|$)|every(?= (?:morning|afternoon|evening|night))/, EVERY_DAY],
    [/(?:in the )?morning/, { part: 'morning' }],
    [/(?:in the )?afternoon/, { part: 'afternoon' }],
    [/(?:in the )?evening|(?:at )?night/, { part: 'evening' }],
    [/this(?= (?:morning|afternoon|evening))/, 'today'],
    [/tonight/, { part: 'tonight' }],
    [/(?:at )?(?:12 )?(?:noon|midday)/, '12pm'],
    [/(?:the )?day after tomorrow/, 'in 2 days'],
    [/in an hour and a half/, 'in 90 minutes'],
    [/on (1[3-9]|[23]\d)\/(\d\d?)(\/\d{4})?/, '$2/$1$3'],
    [/on (\d\d?\/(?:1[3-9]|[23]\d)(?:\/\d{4})?)/, '$1'],
  ],
  weekdays: [
    /mondays?|(?<=(?:on|every|next) )mon|mon(?= \d| at \d|,| and )/,
    /tuesdays?|tues?/,
    /wednesdays?|wed/,
    /thursdays?|thu(?:rs?)?/,
    /fridays?|fri/,
    /saturdays?|(?<=(?:on|every|next) )sat/,
    /sundays?|(?<=(?:on|every|next) )sun/,
  ],
  beforeWeekday: /on|this|coming|next|every|each/,
  every: /every|each|\b\w+days/,
  next: /next/,
  preposition: /on the|on|at/,
  homonyms: /mon|sat|sun/,
  spellings: 'today tonight tomorrow monday tuesday wednesday thursday friday saturday sunday every',
  firstPlainHour: 9,
};

export const readTime = timeReader([ENGLISH]);
