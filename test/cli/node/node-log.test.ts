/*
 * `formatLogLine` turns a JSON log record into a line for people. Level 30 is info, 40 is warn and 60 is
 * fatal.
 */

import { describe, expect, it } from 'vitest';
import { formatLogLine } from '../../../src/cli/node/node-log.ts';
import { withoutColours } from '../../../src/cli/output.ts';

const time = new Date(2026, 10, 22, 10, 0, 0, 123).getTime();
const format = (record: Readonly<Record<string, unknown>>): string =>
  formatLogLine(JSON.stringify({ time, ...record }), withoutColours);

describe('formatLogLine', () => {
  it('prints time, level, message and fields, but not pid, hostname or node', () => {
    expect(
      format({ level: 30, pid: 1, hostname: 'h', node: 'n1', msg: 'became leader', term: 7, from: 'n2' }),
    ).toBe('10:00:00.123 info  became leader term=7 from=n2');
  });

  it('omits fields whose values already appear in the message', () => {
    expect(
      format({ level: 30, msg: 'follows n1 in term 2', leader: 'n1', term: 2, reason: 'leader-found' }),
    ).toBe('10:00:00.123 info  follows n1 in term 2 reason=leader-found');
  });

  it('quotes strings with spaces, and prints objects as JSON', () => {
    expect(format({ level: 40, msg: 'odd', why: 'no room', at: { file: 'x', offset: 3 } })).toBe(
      '10:00:00.123 warn  odd why="no room" at={"file":"x","offset":3}',
    );
  });

  it('prints only the message of an error', () => {
    expect(
      format({
        level: 60,
        msg: 'the node stopped because of an error',
        err: { type: 'E', message: 'disk full', stack: '…' },
      }),
    ).toBe('10:00:00.123 fatal the node stopped because of an error err="disk full"');
  });

  it('replaces terminal control characters and newlines', () => {
    expect(format({ level: 30, msg: 'a\nb\u001b[2J', name2: '\u202e\u009b' })).toBe(
      '10:00:00.123 info  a?b?[2J name2=??',
    );
  });

  it.each(['plain words', '{ half a record', '[1]'])(
    'passes through a line that is not a log record: %s',
    (line) => {
      expect(formatLogLine(line, withoutColours)).toBe(line);
    },
  );
});
