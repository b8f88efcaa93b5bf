import { casual } from 'chrono-node/de';
import { ENGLISH } from './en.ts';
import { EVERY_DAY, WORKDAYS, type Grammar } from './pieces.ts';
import { timeReader } from './read-time.ts';

const GERMAN: Grammar = {
  library: casual,
  phrases: [
    [/(?:an jedem|jeden) (?:werk|wochen|arbeits)tag|(?:werk|wochen)tags|an (?:werk|wochen)tagen/, WORKDAYS],
    [/jeden tag|tae?glich|jeden(?= (?:morgen|vormittag|nachmittag|abend))/, EVERY_DAY],
    // "Morgen" is tomorrow, except after another day.
    [
      /(?<=(?:heute|jeden|tag|mittwoch) )morgen|am morgen|morgens|frue?h|(?:am )?vormittags?/,
      { part: 'morning' },
    ],
    [/(?:am )?nachmittags?/, { part: 'afternoon' }],
    [/(?:am )?abends?/, { part: 'evening' }],
    [/(?:um 12(?: uhr)? )?mittags|(?<=(?:heute|morgen|tag|mittwoch) )mittag/, '12pm'],
    [/in einer viertelstunde/, 'in 15 minutes'],
    [/in (?:einer|ner) halben stunde/, 'in 30 minutes'],
    [/in (?:anderthalb|eineinhalb) stunden/, 'in 90 minutes'],
    [/in (\d{1,4}),(\d{1,4}) (?:stunden|std|h)/, 'in $1.$2 hours'],
    [/(?:um )?(\d\d?)\.(\d\d) uhr/, '$1:$2'],
    // This "am" is a preposition.
    [/um (\d\d?(?::\d\d)?)(?= am )/, 'at $1'],
    [/am (\d\d?)\.(0?\d|1[0-2])\.(\d{4})/, '$2/$1/$3'],
    [/am (\d\d?)\.(0?\d|1[0-2])\./, '$2/$1'],
  ],
  weekdays: [/montags?/, /dienstags?/, /mittwochs?/, /donnerstags?/, /freitags?/, /samstags?/, /sonntags?/],
  beforeWeekday: /am|diesen|kommenden|nae?chsten|jeden|immer/,
  every: /jeden|immer|\b\w+(?:tags|wochs)/,
  next: /nae?chsten/,
  preposition: /am|um/,
  homonyms: /mo|di|mi|do|fr|sa|so/,
  spellings: 'heute morgen ubermorgen montag dienstag mittwoch donnerstag freitag samstag sonntag',
  firstPlainHour: 7,
};

export const readTime = timeReader([GERMAN, ENGLISH]);
