import { describe, expect, it } from 'vitest';
import { RULES, type Rules } from '../../../src/chat/versions.ts';
import { PipeHarness } from './pipe-harness.ts';

/** What nodes of 0.4.x know. */
const BEFORE = RULES.slice(0, 4);

const ROOM = 'room changes name, entry or shows, as in room|#room|name|#new, room|#room|entry|invited';
const RANK = 'a rank is operator, member, banned or none, as in rank|#room|name|operator';

const PROFILE =
  'profile takes name, status, away or bot, as in profile|name|Anna Müller; profile|name| clears it';

/** What is typed, and what a node of 0.4.0 answers. */
const ANSWERS: readonly (readonly [line: string, answer: string])[] = [
  ['room|#den|writes|nobody', ROOM],
  ['room|#den|writes|anything', ROOM],
  ['room|#den|topics|all', ROOM],
  ['room|#den|colour|red', ROOM],
  ['rank|#den|ann|speaker', RANK],
  ['rank|#den|ann|king', RANK],
  ['profile|quiet|2026-12-21T18:00Z', PROFILE],
  ['profile|quiet|soon', PROFILE],
];

const answerOf = (line: string, rules: readonly Rules[]): string => {
  const chat = new PipeHarness({}, {}, rules);
  const ann = chat.person('ann');
  ann.says('create|#den');
  return ann.says(line).join('\n');
};

describe('a word that came with version 5 of the rules', () => {
  it.each(ANSWERS)('is answered as before until then: %s', (line, answer) => {
    expect(answerOf(line, BEFORE)).toBe(
      `Please give a valid input as instructed in the documentation: ${answer}`,
    );
  });

  it.each(['star|#den|yes', 'star', 'unread|1', 'unread', 'talk|ann,ben', 'answer|1|x'])(
    'is no command until then: %s',
    (line) => {
      expect(answerOf(line, BEFORE)).toContain(
        `"${line.split('|')[0]}" is no command: type help to see the commands`,
      );
      expect(answerOf(line, RULES)).not.toContain('is no command');
    },
  );

  it('is passed over where nodes have always passed over what is too much', () => {
    for (const rules of [BEFORE, RULES])
      expect(answerOf('read|#den|1|seen', rules)).toBe('[you have read #den up to message 1]');
  });

  it('a time before 1970 is a time that is over', () => {
    expect(answerOf('profile|quiet|1960-01-01', RULES)).toBe(
      '[you are notified of nothing until 1970-01-01T00:00:00.001Z]',
    );
  });

  it.each(ANSWERS)('is known then: %s', (line, answer) => {
    expect(answerOf(line, RULES)).not.toContain(answer);
  });
});
