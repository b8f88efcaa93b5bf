import { describe, expect, it } from 'vitest';
import { workDone } from '../../../src/base/work.ts';
import { conversationIndex } from '../../../src/chat/ids.ts';
import { NEWEST } from '../../../src/chat/version-table.ts';
import { delivered } from '../harness.ts';
import { DAY_MS, RetentionChat } from './retention-chat.ts';

/** A chat in which ann has pinned one line of a message with three files. */
function withPin({ version = NEWEST, pinnedPart = 0 } = {}) {
  const chat = new RetentionChat({ storedMessages: 400 }, version);
  chat.createRoom('#hall', 'ann', 'bob', 'cleo', 'dan', 'eve');
  const parts = chat.sendFiles('ann', '#hall');
  const pinned = parts[pinnedPart]!;
  chat.do('ann', { kind: 'pin', message: pinned });
  return { chat, parts, pinned };
}

function expire(chat: RetentionChat): void {
  chat.limitHistory({ historyDays: 1 });
  chat.chat.advanceTime(3 * DAY_MS);
  chat.asNode({ kind: 'trim' });
  chat.trim();
}

/** Writes as five users, so that none is a flooder. */
function writeEvenly(chat: RetentionChat, room: () => string): void {
  for (let round = 0; round < 100; round++)
    for (const name of ['ann', 'bob', 'cleo', 'dan', 'eve']) chat.say(name, room());
}

const LIMITS: Readonly<Record<string, (chat: RetentionChat) => void>> = {
  historyLines(chat) {
    chat.limitHistory({ historyLines: 10 });
    chat.say('bob', '#hall', 15);
  },
  historyDays: expire,
  'the size limit': (chat) => writeEvenly(chat, () => '#hall'),
  'the limit of a flooded room'(chat) {
    chat.createRoom('#quiet', 'fay');
    writeEvenly(chat, () => '#hall');
  },
  "its author's flood": (chat) => void chat.say('ann', '#hall', 500),
};

describe('a pin protects all files of its message', () => {
  describe.each(Object.entries(LIMITS))('against %s', (limit, exceed) => {
    it.each([0, 1, 2])('if it names line %i, and until it is unpinned', (pinnedPart) => {
      const { chat, parts, pinned } = withPin({ pinnedPart });
      const other = chat.sendFiles('ann', '#hall');
      exceed(chat);
      expect(chat.stored([...parts, ...other])).toEqual(parts);
      expect(chat.storedFiles()).toEqual(['f1', 'f2', 'f3']);
      chat.restore();
      chat.do('ann', { kind: 'unpin', message: pinned });
      // The limit of a flooded room leaves no mark, so its next messages remove the lines.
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
      chat.chat.machine.behaviourChanged(NEWEST);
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
    chat.asNode({ kind: 'unsay', account: chat.account('ann'), messages: [pinned], ended: [] });
    expect(chat.stored(parts)).toEqual([]);
  });

  it('and frees the place of a purged line, as a restored replica does', () => {
    const { chat, parts } = withPin();
    chat.limitHistory({ historyLines: 10 });
    chat.say('bob', '#hall', 30);
    const ended = [{ conversation: conversationIndex(1), first: parts[2], last: parts[2], isSeen: true }];
    chat.asNode({ kind: 'unsay', account: chat.account('ann'), messages: [parts[2]], ended });
    const sent = chat.say('bob', '#hall', 30);
    expect(chat.stored(sent)).toEqual(sent.slice(-10));
  });

  it('in a direct message that is received after it has expired', () => {
    const chat = new RetentionChat();
    const parts = chat.sendFiles('ann', 'bob');
    chat.do('ann', { kind: 'pin', message: parts[0] });
    expire(chat);
    chat.do('bob', delivered(3));
    expect(chat.chat.inFlight(chat.connectionOf('bob'))).toEqual([]);
    expect(chat.stored(parts)).toEqual(parts);
  });

  it('but not against the limits on files, which remove the oldest as before', () => {
    const { chat, parts } = withPin();
    chat.asNode({ kind: 'limit-files', file: 10, inAll: 100, ofSender: 40 });
    chat.sendFiles('ann', '#hall');
    expect(chat.storedFiles()).toEqual(['f3', 'f4', 'f5', 'f6']);
    expect(chat.stored(parts)).toEqual(parts);
  });

  it('without reading every pinned line for each message in a full room', () => {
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
