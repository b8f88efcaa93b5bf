/*
 * Tests the terminal client's output: replies and messages, reports on the connection, printing above the
 * input line, and hidden password input. In a reply, `line` is the command that it answers (3 sends a
 * message, 4 reads the mailbox).
 */

import { describe, expect, it } from 'vitest';
import type { ClientNode, ClientReply, ClientStatus } from '../../../src/client/client-types.ts';
import { emptyHiddenInput, insertAbove, typeHidden } from '../../../src/client/terminal/keyboard.ts';
import {
  isAnswered,
  formatDeliveryStatus,
  formatMessage,
  formatPlainReply,
  formatMessageTime,
} from '../../../src/client/terminal/format.ts';
import { StatusReporter } from '../../../src/client/terminal/terminal-chat.ts';

const reply = (overrides: Partial<ClientReply>): ClientReply => ({
  ticket: 1,
  number: 1,
  line: '2',
  code: 'ok',
  lines: [],
  text: '',
  ...overrides,
});

/**
 * The reply to a sent message. Its state is `pushed` if the recipient is online, or `kept` if it went to the
 * mailbox.
 */
const sendReply = (state: string): ClientReply =>
  reply({
    line: '3|wayne|hi',
    lines: [`id=12;at=2026-01-01T00:00:00.000Z;state=${state}`],
    text: 'Sender mason sends a new message hi to wayne',
  });

const message = { id: 1, from: 'mason', time: '2026-01-01T12:05:00.000Z', text: 'hi' };

describe('formatting of replies and messages', () => {
  it("prints a reply's text without its machine-readable fields", () => {
    expect(formatPlainReply(sendReply('pushed'))).toBe('Sender mason sends a new message hi to wayne');
    const mail = reply({
      line: '4|wayne123',
      lines: ['undelivered message for user ID wayne123: '],
      text: 'ann sends: hi',
    });
    expect(formatPlainReply(mail)).toBe('undelivered message for user ID wayne123: \nann sends: hi');
  });

  it('summarizes a delivery, and prints a refusal in full', () => {
    expect(formatDeliveryStatus(sendReply('pushed'), 'wayne')).toBe('sent to wayne');
    expect(formatDeliveryStatus(sendReply('kept'), 'wayne')).toBe('wayne is offline: saved in their mailbox');
    const refused = reply({ line: '3|nobody|hi', code: 'not-found', text: "Receiver: nobody doesn't exist" });
    expect(formatDeliveryStatus(refused, 'nobody')).toBe("Receiver: nobody doesn't exist");
  });

  it('escapes terminal control characters in received text', () => {
    const shown = formatMessage({ ...message, text: 'a\u001b[2Jb\u202ec' });
    expect(shown).toBe('mason: a\\u{1b}[2Jb\\u{202e}c');
    expect(formatPlainReply(reply({ text: '\u001b]0;title\u0007' }))).not.toContain('\u001b');
  });

  it('shows the time, adds the date if it is not today, and omits an invalid time', () => {
    /**
     * Five past this hour, by default on 2 January 2026. The second argument of `formatMessageTime` is now.
     */
    const localTime = (hour: number, day = 2, year = 2026) => new Date(year, 0, day, hour, 5);
    const sentAt = (when: Date) => ({ ...message, time: when.toISOString() });
    expect(formatMessageTime(sentAt(localTime(9)), localTime(23))).toBe('09:05');
    expect(formatMessageTime(sentAt(localTime(9, 1)), localTime(0))).toBe('Thu 1 Jan 09:05');
    expect(formatMessageTime(sentAt(localTime(9, 1, 2025)), localTime(0))).toBe('Wed 1 Jan 2025 09:05');
    expect(formatMessageTime({ ...message, time: 'yesterday' })).toBe('');
  });

  it('counts a refusal as answered, but not an unknown or postponed outcome', () => {
    expect(['ok', 'taken', 'denied', 'invalid', 'full'].every((code) => isAnswered(reply({ code })))).toBe(
      true,
    );
    expect(['unknown', 'unavailable', 'expired', 'kept'].some((code) => isAnswered(reply({ code })))).toBe(
      false,
    );
  });
});

describe('StatusReporter', () => {
  const node = (id: string): ClientNode => ({ id, host: 'h', port: 1 });
  const connected = (id: string): ClientStatus => ({ kind: 'connected', node: node(id), resent: 0 });
  const lost = (id: string): ClientStatus => ({ kind: 'lost', node: node(id), why: 'it broke' });
  const waiting: ClientStatus = { kind: 'waiting', delayMs: 5, why: 'connection refused' };
  const reportsFor = (...statuses: readonly ClientStatus[]): readonly string[] => {
    const reporter = new StatusReporter();
    return statuses.map((status) => reporter.report(status)).filter((line) => line !== null);
  };

  it('reports a failover in one line', () => {
    const connecting: ClientStatus = { kind: 'connecting', node: node('n2') };
    expect(reportsFor(connected('n1'), lost('n1'), connecting, connected('n2'))).toEqual([
      'connected to n1',
      'n1 is gone; connected to n2, nothing was lost',
    ]);
  });

  it('reports a node that still responds as cut off, not as gone', () => {
    const cutOff: ClientStatus = { kind: 'lost', node: node('n1'), why: 'no leader', isUp: true };
    expect(reportsFor(connected('n1'), cutOff, connected('n2')).slice(1)).toEqual([
      'n1 is cut off from the others; connected to n2, nothing was lost',
    ]);
  });

  it('reports an outage once, and then the recovery', () => {
    expect(
      reportsFor(connected('n1'), lost('n1'), waiting, waiting, waiting, connected('n1')).slice(1),
    ).toEqual([
      'no node is available (connection refused); retrying, and your messages will be sent later',
      'n1 is back, nothing was lost',
    ]);
  });

  it("includes the cluster's reason when a command has to wait", () => {
    const text = 'The service is unavailable, nothing was done: the disks of most nodes are full';
    expect(reportsFor({ kind: 'held', code: 'unavailable', text })).toEqual([
      `your command is waiting, and will be retried: ${text}`,
    ]);
  });

  it('reports the search for another node on request, unless it has reported an outage', () => {
    const reporter = new StatusReporter();
    reporter.report(connected('n1'));
    expect(reporter.stillLooking()).toBeNull();
    reporter.report(lost('n1'));
    expect(reporter.stillLooking()).toBe('n1 is gone; looking for another node');
    reporter.report(waiting);
    expect(reporter.stillLooking()).toBeNull();
  });

  it('does not report a routine reconnect to the same node', () => {
    expect(reportsFor(connected('n1'), connected('n1'))).toEqual(['connected to n1']);
  });
});

const ESCAPE = '\u001b';
/** Matches one escape sequence, with its count and its letter, or one other character. */
const TERMINAL_TOKENS = new RegExp(`${ESCAPE}\\[(\\d*)([A-Z])|[^${ESCAPE}]`, 'gs');

/**
 * A minimal terminal emulator. Applies `written` to the rows, and returns them followed by the cursor's row.
 * It understands two escape sequences: cursor up (A) and erase below (J).
 */
function screenAfter(rows: readonly string[], cursorRow: number, written: string): readonly string[] {
  const screen = [...rows];
  let row = cursorRow;
  for (const [piece, count, verb] of written.matchAll(TERMINAL_TOKENS)) {
    if (verb === 'A') row -= Number(count);
    else if (verb === 'J') screen.length = row;
    else if (piece === '\n') row += 1;
    else if (piece !== '\r') screen[row] = (screen[row] ?? '') + piece;
  }
  return [...screen, `cursor at ${row}`];
}

// The second argument of `insertAbove` is the cursor's row within the input line.
describe('insertAbove (output while the user is typing)', () => {
  it('overwrites the input line, so that readline can redraw it below', () => {
    const screen = screenAfter(['earlier', '> half a li'], 1, insertAbove('mason: hi', 0));
    expect(screen).toEqual(['earlier', 'mason: hi', 'cursor at 2']);
  });

  it("clears all rows of a wrapped input line, and keeps the cursor's row offset", () => {
    const screen = screenAfter(['earlier', '> a long line', 'that goes on'], 2, insertAbove('mason: hi', 1));
    expect(screen).toEqual(['earlier', 'mason: hi', 'cursor at 3']);
  });
});

describe('hidden password input', () => {
  const type = (...keys: readonly string[]) => keys.reduce(typeHidden, emptyHiddenInput);

  it('collects keys until Enter, applying Backspace and Ctrl-U and ignoring arrow keys', () => {
    expect(type('a', 'bc', '\u007f', 'ü', '\u001b[A', '\r')).toEqual({ kind: 'done', typed: 'abü' });
    expect(type('wrong', '\u0015', 'right\rmore')).toEqual({ kind: 'done', typed: 'right' });
  });

  it.each(['\u0003', '\u0004', '\u001b'])('is cancelled by %j', (key) => {
    expect(type('abc', key).kind).toBe('cancelled');
  });
});
