/*
 * A message with three files is stored as three lines with consecutive IDs. A pin names one of them, and from
 * version 7 of the rules it protects all three when old history is removed.
 *
 * History is removed by these limits:
 *
 *   - `historyLines` and `historyDays` limit each conversation.
 *   - History may use half of `storedMessages`. Beyond that, a user who wrote over a quarter of it (a
 *     "flooder") loses lines first. Next comes a room that is larger than average, and then the oldest lines.
 *
 * `RetentionChat` is one state machine. `do` applies a user's command, and `asNode` a node's. `say` sends
 * texts and `sendFiles` three files, and both return the IDs of their lines. `stored(ids)` returns those that
 * still exist. `storedFiles()` returns the files that still exist, which are named f1, f2, … in the order of
 * sending. `restore()` continues from a snapshot.
 */

import { describe, expect, it } from 'vitest';
import { workDone } from '../../../src/base/work.ts';
import { NEWEST } from '../../../src/chat/version-table.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { conversationIndex, type MessageId } from '../../../src/chat/ids.ts';
import { DAY_MS, RetentionChat } from './retention-chat.ts';

type Purge = Extract<CommandBody, { kind: 'unsay' }>;

const HALL = conversationIndex(1);

/** ann has sent f1, f2 and f3 to #hall as the lines `parts`, and pinned one. History may have 200 lines. */
function withPin({ version = NEWEST, pinnedPart = 0 } = {}) {
  const chat = new RetentionChat({ storedMessages: 400 }, version);
  chat.createRoom('#hall', 'ann', 'bob', 'cleo', 'dan', 'eve');
  const parts = chat.sendFiles('ann', '#hall');
  const pinned = parts[pinnedPart]!;
  chat.do('ann', { kind: 'pin', message: pinned });
  return { chat, parts, pinned };
}

/** Removes all unprotected history by age. */
function expire(chat: RetentionChat): void {
  chat.limitHistory({ historyDays: 1 });
  chat.advanceTime(3 * DAY_MS);
  chat.asNode({ kind: 'trim' });
  chat.trim();
}

/** Sends 500 messages to #hall as five users, so that none is a flooder. */
function writeEvenly(chat: RetentionChat): void {
  for (let round = 0; round < 100; round++)
    for (const name of ['ann', 'bob', 'cleo', 'dan', 'eve']) chat.say(name, '#hall');
}

/** Removes one of ann's lines, as a step of an operator's purge (`unsay`) does. */
function purge(chat: RetentionChat, line: MessageId, ended: Purge['ended'] = []): void {
  chat.asNode({ kind: 'unsay', account: chat.account('ann'), messages: [line], ended });
}

/** For each limit, a way to exceed it so far that the oldest lines of #hall are removed. */
const LIMITS: Readonly<Record<string, (chat: RetentionChat) => void>> = {
  historyLines(chat) {
    chat.limitHistory({ historyLines: 10 });
    chat.say('bob', '#hall', 15);
  },
  historyDays: expire,
  'the size limit': writeEvenly,
  'the limit of a flooded room'(chat) {
    // Beside a quiet room, #hall is larger than the average.
    chat.createRoom('#quiet', 'fay');
    writeEvenly(chat);
  },
  "its author's flood": (chat) => void chat.say('ann', '#hall', 500),
};

describe('a pin protects all files of its message', () => {
  describe.each(Object.entries(LIMITS))('against %s', (limit, exceed) => {
    it.each([0, 1, 2])('if it names line %i, and until it is unpinned', (pinnedPart) => {
      const { chat, parts, pinned } = withPin({ pinnedPart });
      const unpinned = chat.sendFiles('ann', '#hall');

      exceed(chat);
      expect(chat.stored([...parts, ...unpinned])).toEqual(parts);
      expect(chat.storedFiles()).toEqual(['f1', 'f2', 'f3']);

      chat.restore();
      chat.do('ann', { kind: 'unpin', message: pinned });
      // The other limits remove the lines at once when the pin is gone. A flooded room is shortened only when
      // it gets new messages.
      if (limit === 'the limit of a flooded room') chat.say('bob', '#hall', 5);
      expect(chat.storedFiles()).toEqual([]);
    });

    it('but only the pinned line under version 6', () => {
      const { chat } = withPin({ version: 6 });

      exceed(chat);
      expect(chat.storedFiles()).toEqual(['f1']);
    });

    it('if it was pinned before the upgrade', () => {
      const { chat, parts } = withPin({ version: 6 });
      chat.upgrade();

      exceed(chat);
      expect(chat.stored(parts)).toEqual(parts);
    });
  });

  it('without counting them against historyLines', () => {
    const { chat } = withPin();
    chat.limitHistory({ historyLines: 10 });

    const sent = chat.say('bob', '#hall', 30);
    expect(chat.stored(sent)).toEqual(sent.slice(-10));
  });

  it('until the pinned line is deleted', () => {
    const { chat, parts, pinned } = withPin();
    expire(chat);

    chat.do('ann', { kind: 'erase', message: pinned });
    expect(chat.stored(parts)).toEqual([]);
  });

  it('after one of its other files is deleted', () => {
    const { chat, parts } = withPin();
    chat.do('ann', { kind: 'erase', message: parts[1] });

    expire(chat);
    expect(chat.storedFiles()).toEqual(['f1', 'f3']);
  });

  it('until the last pin on any of its lines is gone', () => {
    const { chat, parts } = withPin();
    chat.do('ann', { kind: 'pin', message: parts[2] });
    expire(chat);

    chat.do('ann', { kind: 'unpin', message: parts[0] });
    expect(chat.stored(parts)).toEqual(parts);
  });

  it('until a purge removes the pinned line', () => {
    const { chat, parts, pinned } = withPin();
    expire(chat);

    purge(chat, pinned);
    expect(chat.stored(parts)).toEqual([]);
  });

  it('and a purged line of it no longer extends historyLines', () => {
    const { chat, parts } = withPin();
    chat.limitHistory({ historyLines: 10 });
    chat.say('bob', '#hall', 30);

    // A purge ends by announcing the range that it removed from each conversation, here only the last file.
    // `isSeen` says that members had already received it.
    const lastFile = parts[2];
    purge(chat, lastFile, [{ conversation: HALL, first: lastFile, last: lastFile, isSeen: true }]);

    const sent = chat.say('bob', '#hall', 30);
    expect(chat.stored(sent)).toEqual(sent.slice(-10));
  });

  it('in a direct message that is received after it has expired', () => {
    const chat = new RetentionChat();
    const parts = chat.sendFiles('ann', 'bob');
    chat.do('ann', { kind: 'pin', message: parts[0] });

    // Undelivered messages outlast every limit. They are removed on delivery, unless they are pinned.
    expire(chat);
    chat.confirmDelivery('bob', parts.length);

    expect(chat.inFlightTo('bob')).toEqual([]);
    expect(chat.stored(parts)).toEqual(parts);
  });

  it('but not against the limits on files, which remove the oldest as before', () => {
    const { chat, parts } = withPin();
    // Each file has 10 bytes, so ann may keep four.
    chat.asNode({ kind: 'limit-files', file: 10, inAll: 100, ofSender: 40 });

    chat.sendFiles('ann', '#hall');
    expect(chat.storedFiles()).toEqual(['f3', 'f4', 'f5', 'f6']);
    expect(chat.stored(parts)).toEqual(parts);
  });

  it('without reading every pinned line for each message in a full room', () => {
    /** The counted work of one more message in a room that is at `historyLines` and has this many pins. */
    const workWith = (pins: number): number => {
      const chat = new RetentionChat();
      chat.createRoom('#hall', 'ann');
      for (let at = 0; at < pins; at++)
        chat.do('ann', { kind: 'pin', message: chat.say('ann', '#hall')[0]! });
      chat.limitHistory({ historyLines: 10 });
      chat.say('ann', '#hall', 30);

      const before = workDone();
      chat.say('ann', '#hall');
      return workDone() - before;
    };

    expect(workWith(20)).toBeLessThan(1.5 * workWith(1));
  });
});
