/*
 * Messages from a blocked user are hidden, so a session has to skip them to find a visible one. It must do so
 * in short steps. Reads of the message store stand for work.
 *
 * `session.work(1)` does a single step.
 */

import { afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { MessageStore } from '../../../src/chat/state/messages/message-store.ts';
import { PipeHarness } from '../pipe/pipe-harness.ts';
import { SimulatedIrcClient } from './simulated-irc-client.ts';

const HIDDEN_MESSAGES = 2_000;
/** The most reads of messages that one step of a session may take. */
const READS_PER_STEP = 1_500;

let harness: PipeHarness;

beforeAll(() => {
  harness = new PipeHarness({ commandBurst: 100_000 });
  const [ann, bob] = [harness.connect(), harness.createUser('bob')];
  bob.send('create|#tea');
  ann.send('1|ann|secret', 'join|#tea');
  bob.send('topic|#tea|green', '3|#tea|visible');
  // The block hides only what bob writes from now on. ann then marks the whole room as read.
  ann.send('block|bob');
  bob.send(...Array.from({ length: HIDDEN_MESSAGES }, () => '3|#tea|hidden'));
  ann.send(`read|#tea|${harness.cluster.machine.conversations().last}`, 'bye');
});

afterEach(() => void vi.restoreAllMocks());

describe('IRC session in a room with 2,000 messages from a blocked user', () => {
  // Each row has a command, and a pattern that its reply must match.
  it.each([
    ['CHATHISTORY LATEST #tea * 10', 'PRIVMSG #tea :?visible'],
    ['CHATHISTORY TARGETS timestamp=1970-01-01T00:00:00Z timestamp=2100-01-01T00:00:00Z 9', 'TARGETS #tea'],
    ['MARKREAD #tea', 'MARKREAD #tea'],
    ['TOPIC #tea', '#tea :?green'],
  ])('handles %s in short steps', (command, expected) => {
    const ann = new SimulatedIrcClient(harness);
    ann.send('CAP REQ :batch server-time draft/chathistory draft/read-marker');
    ann.logIn('ann');
    for (let turns = 0; turns < 20; turns += 1) {
      harness.advance(1_000);
      ann.turn();
    }

    const reads = [vi.spyOn(MessageStore.prototype, 'lineHead'), vi.spyOn(MessageStore.prototype, 'line')];
    const before = ann.received.length;
    ann.send(command);
    for (let steps = 0; steps < 100; steps += 1) {
      harness.advance(100);
      ann.deliver();
      ann.session.work(1);
      expect(reads.flatMap(({ mock }) => mock.calls).length).toBeLessThan(READS_PER_STEP);
      for (const spy of reads) spy.mockClear();
    }

    expect(ann.received.slice(before)).toMatch(new RegExp(expected));
    ann.disconnect();
  });
});
