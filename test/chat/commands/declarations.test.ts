import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { COMMANDS, LOGGED, PROTOCOL_REQUESTS } from '../../../src/chat/commands/index.ts';
import { formsOf } from '../../../src/chat/rules/command.ts';
import { commandWordOf } from '../../../src/chat/schema/line.ts';
import { NEWEST } from '../../../src/chat/newest-version.ts';
import { helpFor as pipeHelpFor, parseLine } from '../../../src/chat/protocol/requests.ts';
import { LINE_KINDS } from '../../../src/chat/state/messages/message-codec.ts';
import { REFUSALS } from '../../../src/chat/state/result.ts';
import type { LineKind } from '../../../src/client/server-line.ts';
import { SLASH_WORDS, helpFor } from '../../../src/client/terminal/slash-commands.ts';
import { readTypedLine } from '../../../src/client/terminal/typed-line.ts';
import { hasRow } from '../../../src/web/chat/model/history.ts';

const PROTOCOL = readFileSync(new URL('../../../docs/protocol.md', import.meta.url), 'utf8');

/** What a person may type for the words in capitals. */
const EXAMPLES: Readonly<Record<string, string>> = {
  EMOJI: '👍',
  LEVEL: 'all',
  RANK: 'member',
  HOW: 'open',
  WHAT: 'joining',
  WRITERS: 'operators',
  SETTERS: 'all',
  ADDRESS: 'ann@example.com',
  PATTERN: 'J.*',
  TIME: '2026-12-21',
  '#NAME': '#hall',
  '#ROOM': '#hall',
};

describe('what a command declares', () => {
  const codes = LOGGED.map(({ code }) => code);

  it(`is a code of its own: the next free one is ${Math.max(...codes) + 1}`, () => {
    expect(new Set(codes).size).toBe(codes.length);
  });

  it.each(PROTOCOL_REQUESTS.filter(({ since }) => since <= NEWEST))(
    '$kind is on the protocol page',
    ({ spoken }) => {
      const named = new RegExp(`\`${commandWordOf(spoken.line)}(?:\\||\`)`);
      // The page itself would bury the message.
      expect(
        named.test(PROTOCOL.replaceAll('\\|', '|')),
        `docs/protocol.md says what ${spoken.line} does`,
      ).toBe(true);
    },
  );

  it.each(PROTOCOL_REQUESTS)(
    '$kind is explained by help, or named where another command is',
    ({ spoken }) => {
      const { help, line } = spoken;
      if (help === null || typeof help === 'string') return;
      const other = PROTOCOL_REQUESTS.find((it) => it.spoken.line === help.besides);
      expect(other?.spoken.help, `the help of ${help.besides}`).toMatch(
        new RegExp(`\\b${commandWordOf(line)}(?:\\||\\b)`),
      );
    },
  );

  it.each([1, 2, 3, 4, 5, 6])(
    'the help of version %i has what is typed in one column, and what it does in another',
    (version) => {
      const { before, text } = pipeHelpFor(version);
      const second = text.indexOf('log off');
      for (const row of [...before, text]) expect(row.slice(second - 2, second + 1)).toMatch(/^ {2}\S$/);
    },
  );

  it.each(PROTOCOL_REQUESTS)('$kind is read by its word', ({ spoken }) => {
    const { request } = parseLine(spoken.line, { maxPatternLength: 100 });
    if (request.kind === 'invalid') expect(request.why).not.toContain('is no command');
  });

  it.each(
    PROTOCOL_REQUESTS.flatMap(({ kind, since, spoken }) =>
      formsOf(spoken.terminal).map((form) => ({ kind, since, ...form })),
    ).filter(({ since }) => since <= NEWEST),
  )('$typed can be typed in the terminal, is completed there, and explained', ({ typed, page, kind }) => {
    const verb = typed.split(' ', 1)[0] ?? '';
    const situation = {
      who: 'person',
      partner: '#den',
      login: 'ann123',
      last: { id: 17 },
      isRepeated: true,
    } as const;
    // An example for each word in capitals.
    const example = typed
      .replaceAll(/[[\]]/g, '')
      .replaceAll(/#?[A-Z]{2,}/g, (sign) => EXAMPLES[sign] ?? '17');
    const meant = readTypedLine(example, situation);
    expect(meant.kind === 'explain' ? meant.text : '').toBe('');
    const sent = 'line' in meant ? meant.line : 'first' in meant ? meant.first : null;
    if (sent !== null) {
      const { request } = parseLine(sent, { maxPatternLength: 100 });
      expect(request, sent).not.toMatchObject({ kind: 'invalid' });
      const meantKind = 'question' in request ? request.question.kind : request.kind;
      expect(meantKind, `${typed} means one command: another one is typed ${verb}, too`).toBe(kind);
    }
    expect(SLASH_WORDS).toContain(verb);
    expect(helpFor('device')).toMatch(new RegExp(`${verb}\\b`));
    expect(helpFor('device', page)).toContain(typed);
  });

  it('adds lines of kinds that programs, the page and the protocol page know', () => {
    // What is missing in `LineKind` of the client does not compile here.
    const kinds: readonly LineKind[] = LINE_KINDS;
    const shown = kinds.filter((kind) => hasRow({ kind }));
    expect(kinds.filter((kind) => !shown.includes(kind))).toEqual(['edit', 'deletion']);
    expect(kinds.filter((kind) => !PROTOCOL.includes(`\`${kind}\``))).toEqual([]);
  });

  it('says each thing in one place, with names that a reply knows', () => {
    const said = COMMANDS.flatMap(({ spoken }) => Object.entries(spoken.says));
    expect(new Set(said.map(([deed]) => deed)).size).toBe(said.length);
    for (const [, words] of said) expect(words.replaceAll(/\{(subject|name|id)\}/g, '')).not.toMatch(/[{}]/);
    for (const [, ...texts] of Object.values(REFUSALS))
      expect(texts.join().replaceAll(/\{(subject|limit)\}/g, '')).not.toMatch(/[{}]/);
  });
});
