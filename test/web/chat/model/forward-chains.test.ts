/*
 * A message passes through a chain of forwards, and its last stop has a guest. Every name that the page can
 * add contains "Rival", and nothing that a user types does.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseAllFiles } from '../../../../src/chat/text/file-address.ts';
import { readPerson } from '../../../../src/client/people.ts';
import { readRoom } from '../../../../src/client/rooms.ts';
import {
  emptyState,
  withConversation,
  withRooms,
  type ChatState,
} from '../../../../src/web/chat/model/chat-state.ts';
import { forwardedTexts } from '../../../../src/web/chat/model/forward.ts';
import { SEED } from '../../../support/seed.ts';
import { randomRuns } from '../../../support/test-depth.ts';

const PEOPLE = [
  'ann|bot=no|||',
  'eve|bot=no;guest=yes|||',
  'rival1|bot=no;guest=yes|||',
  'rival2|bot=no|Rival Roth||',
  'rival3|bot=no|Rival** · [1](x) @all $& `||',
  'rival4|bot=no|مريم Rival||',
].map(readPerson);
const AUTHORS = ['rival1', 'rival2', 'rival3', 'rival4', 'rival5~'];

const ROOMS = [
  '#rival-open|entry=open;shows=all;role=member|',
  '#rival-private|entry=invited;shows=all;role=member|',
  '#acme|entry=open;shows=joining;guests=1;role=member|',
].map(readRoom);
const GROUPS = [
  { ...ROOMS[1]!, name: '#ann-rival2~3', talk: ['rival2'] },
  { ...ROOMS[1]!, name: '#ann-eve~4', talk: ['eve'], guests: 1 },
];

/** A line has reported #just-added, and the list of rooms does not have it yet. */
const state: ChatState = withRooms(
  {
    ...withConversation(emptyState, '#just-added', (it) => it),
    isLoaded: true,
    account: { name: 'ann', id: 'ann123' },
    people: new Map(PEOPLE.map((it) => [it.name, it])),
  },
  [...ROOMS, ...GROUPS],
);
const WITH_GUESTS = ['#acme', '#ann-eve~4', 'eve', 'unloaded', '#just-added'];
const STOPS = ['ann', 'rival2', '#rival-open', '#rival-private', '#ann-rival2~3', '#acme', '#ann-eve~4'];

interface Message {
  readonly conversation: string;
  readonly from: string;
  readonly text: string;
}

const forward = (message: Message, to: string, comment = ''): readonly string[] =>
  forwardedTexts(
    state,
    { id: 17, time: '2026-03-01T12:00:00Z', kind: 'text', about: 0, ...message },
    { to, comment, origin: 'https://chat.example.com' },
  );

const inOtherLocale = (locale: string) => (text: string) => {
  const time = new Intl.DateTimeFormat(locale, { dateStyle: 'medium', timeStyle: 'short' }).format(0);
  return text.replace(/\[[^[\]]+\]\(https:\/\/chat\.example\.com/, `[${time}](http://[::1]:8002`);
};

/** How a stored forward can differ from this page's: by another page's locale and node, or by an edit. */
const CHANGES: Readonly<Record<string, (text: string) => string>> = {
  none: (text) => text,
  ...Object.fromEntries(['de', 'es', 'fr', 'ar-EG', 'ja'].map((it) => [it, inOtherLocale(it)])),
  'words above': (text) => `**look**\n\n${text}`,
  'words in front': (text) => `look ${text}`,
  'words behind the heading': (text) => text.replace('/#/17)', '/#/17) look\nand this'),
  'no quote marks': (text) => text.replaceAll(/^> /gm, ''),
  'in a list': (text) => text.replaceAll(/^>/gm, '- >'),
};

const FILES = Array.from(
  { length: 6 },
  (_, at) => `/files/${`${at}`.repeat(32)}/${encodeURIComponent('好'.repeat(95))}?bytes=5`,
);
const hops = fc.record({
  from: fc.constantFrom(...AUTHORS),
  conversation: fc.constantFrom(...STOPS),
  comment: fc.constantFrom('', '', 'see **this**', '/me agrees', '```'),
  change: fc.constantFrom(...Object.keys(CHANGES)),
});
const chains = fc.record({
  words: fc.constantFrom('the price', '/me names the price', '**Note** · the price\n> · [a](b)'),
  files: fc.constantFrom(0, 0, 1, FILES.length).map((count) => FILES.slice(0, count)),
  first: hops,
  later: fc.array(hops, { maxLength: 8 }),
  to: fc.constantFrom(...WITH_GUESTS),
});

describe('a forward to a guest', () => {
  it('names no other room or author after any chain of forwards, and keeps the words and files', async () => {
    const property = fc.property(chains, ({ words, files, first, later, to }) => {
      let messages: readonly Message[] = [{ ...first, text: [words, ...files].join(' ') }];
      for (const hop of later)
        messages = messages
          .flatMap((message) => forward(message, hop.conversation, hop.comment))
          .map((text) => ({ ...hop, text: CHANGES[hop.change]!(text) }));

      const sent = messages.flatMap((message) => forward(message, to));
      expect(sent.join('\n')).not.toMatch(/rival/i);
      expect(sent[0]).toContain(words.replace('/me ', '').split('\n')[0]);
      expect(sent.flatMap((text) => parseAllFiles(text).files)).toHaveLength(files.length);
    });
    await fc.assert(property, { seed: SEED, numRuns: randomRuns(200) });
  });

  it.each(AUTHORS)('names no part of %s or the room, wherever an earlier quote was cut', (from) => {
    const [whole = ''] = forward({ conversation: '#rival-open', from, text: '/me waves' }, 'ann');
    for (let length = 1; length < whole.length; length += 1) {
      const text = `${whole.slice(0, length)} …`;
      expect(forward({ conversation: 'ann', from: 'ann', text }, 'eve').join()).not.toMatch(/ri|مر/i);
    }
  });

  it('leaves earlier headings alone for members', () => {
    const [text = ''] = forward({ conversation: '#rival-open', from: 'rival2', text: 'hi' }, 'ann');
    expect(forward({ conversation: 'ann', from: 'ann', text }, '#rival-private').join()).toContain(
      '> > **Rival Roth** · #rival-open · [',
    );
  });
});
