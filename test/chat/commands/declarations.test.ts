/*
 * Each chat command has one declaration, with its code in the log, its syntax in the pipe protocol, its help
 * and its slash command in the terminal client. These tests check that the declarations agree with the docs,
 * the help texts, the parser and that client. `NEWEST` is the newest released version of the chat's rules.
 */

import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { COMMANDS, LOGGED_COMMANDS, PROTOCOL_REQUESTS } from '../../../src/chat/commands/index.ts';
import { slashCommandsOf } from '../../../src/chat/rules/slash-command.ts';
import { commandWordOf } from '../../../src/chat/schema/line.ts';
import { FLOOR, NEWEST } from '../../../src/chat/version-table.ts';
import { OLDER_RULES } from '../../../src/chat/past/index.ts';
import { helpFor as pipeHelpFor, parseLine } from '../../../src/chat/protocol/requests.ts';
import { SIGN_IN_FORMS } from '../../../src/chat/protocol/sign-in-forms.ts';
import { LINE_KINDS } from '../../../src/chat/state/messages/message-codec.ts';
import { REFUSALS } from '../../../src/chat/state/result.ts';
import { changesLogin, holdsPassword, isSignInForm } from '../../../src/client/outbox.ts';
import type { LineKind } from '../../../src/client/server-line.ts';
import { SLASH_WORDS, helpFor } from '../../../src/client/terminal/slash-commands.ts';
import { readTypedLine } from '../../../src/client/terminal/typed-line.ts';
import { hasRow } from '../../../src/web/chat/model/history.ts';

const PROTOCOL_DOC = readFileSync(new URL('../../../docs/reference/protocol.md', import.meta.url), 'utf8');

/** Example values for the upper-case placeholders in a command's usage. Any other placeholder becomes 17. */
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

describe.each(COMMANDS.map(({ protocol }) => protocol))(
  'the secrets of $syntax',
  ({ syntax, secretForms }) => {
    it('are declared, and the client knows exactly those', () => {
      if (/\|(?:auth|clientId|code|password|seed|ticket)\b/.test(syntax))
        expect(secretForms).toContain(syntax);

      const spellings = secretForms.flatMap((it) => [it, it.toUpperCase(), it.replaceAll('|', ' | ')]);
      expect(spellings.filter((it) => !holdsPassword(it))).toEqual([]);
      expect(holdsPassword(syntax)).toBe(secretForms.includes(syntax) || changesLogin(syntax));
    });
  },
);

describe.each(SIGN_IN_FORMS.map(({ syntax }) => commandWordOf(syntax)))('the sign-in form %s', (word) => {
  it('is a secret to the client, even if its fields are invalid', () => {
    for (const line of [`${word}|x`, ` ${word.toUpperCase()} | x`])
      expect([isSignInForm(line), holdsPassword(line)]).toEqual([true, true]);
  });
});

describe('command declarations', () => {
  const codes = LOGGED_COMMANDS.map(({ code }) => code);

  it('have unique codes', () => {
    const duplicates = codes.filter((code, at) => codes.indexOf(code) !== at);
    expect(duplicates, `the next free code is ${Math.max(...codes) + 1}`).toEqual([]);
  });

  it('have their older rules listed oldest first, each for at least one version', () => {
    for (const { kind, sinceVersion } of LOGGED_COMMANDS) {
      const replacedIn = OLDER_RULES.filter((it) => it.kind === kind).map((it) => it.beforeVersion);
      const versions = [sinceVersion, ...replacedIn];
      expect(versions, kind).toEqual([...new Set(versions)].sort((a, b) => a - b));
    }
  });

  it('have an error for each extension above the floor that users can type', () => {
    const withoutError = COMMANDS.filter(({ extensions }) =>
      extensions.some(
        ({ sinceVersion, ifUnsupported }) => sinceVersion > FLOOR && ifUnsupported === undefined,
      ),
    );
    expect(withoutError.map(({ kind }) => kind)).toEqual([]);
  });

  it.each(PROTOCOL_REQUESTS.filter(({ sinceVersion }) => sinceVersion <= NEWEST))(
    '$kind is documented in docs/reference/protocol.md',
    ({ protocol }) => {
      const pattern = new RegExp(`\`${commandWordOf(protocol.syntax)}(?:\\||\`)`);
      // Compare a boolean, so that a failure does not print the whole page.
      expect(
        pattern.test(PROTOCOL_DOC.replaceAll('\\|', '|')),
        `docs/reference/protocol.md says what ${protocol.syntax} does`,
      ).toBe(true);
    },
  );

  it.each(PROTOCOL_REQUESTS)(
    "$kind has its own help text, or is mentioned in another command's",
    ({ protocol }) => {
      const { help, syntax } = protocol;
      if (help === null || typeof help === 'string') return;
      const other = PROTOCOL_REQUESTS.find((candidate) => candidate.protocol.syntax === help.coveredBy);
      expect(other?.protocol.help, `the help of ${help.coveredBy}`).toMatch(
        new RegExp(`\\b${commandWordOf(syntax)}(?:\\||\\b)`),
      );
    },
  );

  it.each(Array.from({ length: NEWEST }, (_, index) => index + 1))(
    'the help of version %i aligns commands and descriptions in two columns',
    (version) => {
      const { before, text } = pipeHelpFor(version);
      /** Where the second column starts: "log off" begins the description in the last row. */
      const descriptionColumn = text.indexOf('log off');
      // The description starts in that column, after at least two spaces.
      for (const row of [...before, text])
        expect(row.slice(descriptionColumn - 2, descriptionColumn + 1)).toMatch(/^ {2}\S$/);
    },
  );

  it.each(PROTOCOL_REQUESTS)('$kind is recognized by parseLine', ({ protocol }) => {
    const { request } = parseLine(protocol.syntax, { maxPatternLength: 100 });
    if (request.kind === 'invalid') expect(request.why).not.toContain('is no command');
  });

  it.each(
    PROTOCOL_REQUESTS.flatMap(({ kind, sinceVersion, protocol }) =>
      slashCommandsOf(protocol.slashCommand).map((form) => ({ kind, sinceVersion, ...form })),
    ).filter(({ sinceVersion }) => sinceVersion <= NEWEST),
  )('$typed is parsed, completed and explained by the terminal client', ({ usage, helpPage, kind }) => {
    const verb = usage.split(' ', 1)[0] ?? '';
    const situation = {
      mode: 'person',
      currentConversation: '#den',
      login: 'ann123',
      last: { id: 17 },
      isRepeated: true,
    } as const;

    // Replace each placeholder with an example.
    const example = usage
      .replaceAll(/[[\]]/g, '')
      .replaceAll(/#?[A-Z]{2,}/g, (placeholder) => EXAMPLES[placeholder] ?? '17');
    const parsed = readTypedLine(example, situation);
    expect(parsed.kind === 'explain' ? parsed.text : '').toBe('');

    /** The protocol line that the terminal client would send, or null if it sends none. */
    const sent = 'line' in parsed ? parsed.line : 'first' in parsed ? parsed.first : null;
    if (sent !== null) {
      const { request } = parseLine(sent, { maxPatternLength: 100 });
      expect(request, sent).not.toMatchObject({ kind: 'invalid' });
      const parsedKind = 'query' in request ? request.query.kind : request.kind;
      expect(parsedKind, `${usage} means one command: another one is typed ${verb}, too`).toBe(kind);
    }

    // The terminal client completes the command, lists it in its help, and shows its usage on its help page.
    expect(SLASH_WORDS).toContain(verb);
    expect(helpFor()).toMatch(new RegExp(`${verb}\\b`));
    expect(helpFor(helpPage)).toContain(usage);
  });

  it('add only line kinds that the client library, the page and the docs know', () => {
    // This does not compile if the client's `LineKind` lacks a kind.
    const kinds: readonly LineKind[] = LINE_KINDS;
    const shown = kinds.filter((kind) => hasRow({ kind }));
    // Edits and deletions change another line, so the page gives them no row of their own.
    expect(kinds.filter((kind) => !shown.includes(kind))).toEqual(['edit', 'deletion']);
    expect(kinds.filter((kind) => !PROTOCOL_DOC.includes(`\`${kind}\``))).toEqual([]);
  });

  it("define each outcome's reply once, using only known placeholders", () => {
    const replies = COMMANDS.flatMap(({ protocol }) => Object.entries(protocol.replies));
    expect(new Set(replies.map(([outcome]) => outcome)).size).toBe(replies.length);
    for (const [, words] of replies)
      expect(words.replaceAll(/\{(subject|name|id)\}/g, '')).not.toMatch(/[{}]/);
    for (const [, ...texts] of Object.values(REFUSALS))
      expect(texts.join().replaceAll(/\{(subject|limit)\}/g, '')).not.toMatch(/[{}]/);
  });
});
