/*
 * A closing connection first gets the lines that it has not been sent. That must not stall the node, however
 * far behind it is. Work is counted (`src/base/work.ts`).
 */

import { describe, expect, it, vi } from 'vitest';
import { workDone } from '../../../src/base/work.ts';
import { budgets } from '../../../src/chat/state/budgets.ts';
import { RULES } from '../../../src/chat/versions.ts';
import { SmallHistory } from '../../support/history-in-file.ts';
import { PipeHarness, type SimulatedConnection } from './pipe-harness.ts';
import { messageId } from '../../../src/chat/ids.ts';

/** A client's ID has 22 characters. */
const PHONE = 'phone'.padEnd(22, 'x');
/** More turns than the node needs to skip all missed lines. */
const ENOUGH_TURNS = 300;

/** Bob's phone has missed 4,000 lines of a user whom he blocks, and then one of Ann's. */
function chatWithMissedLines(history?: SmallHistory): PipeHarness {
  const chat = new PipeHarness({ commandBurst: 100_000 }, {}, RULES, undefined, [], {}, history?.file);
  const [ann, bob, eve] = [chat.createUser('ann'), chat.createUser('bob'), chat.createUser('eve')];
  ann.send('create|#tea');
  eve.send('join|#tea');
  bob.send('join|#tea', 'block|eve');

  // The phone logs in once, so that the chat remembers how far it has got.
  const phone = chat.connect();
  phone.send(`hello|${PHONE}|1|device`, '#1|0|bob123');
  phone.drop();
  bob.drop();

  eve.send(...Array.from({ length: 4_000 }, (_, at) => `3|#tea|line ${at}`));
  ann.send('3|#tea|the last line');
  history?.idle(chat.cluster.machine);
  return chat;
}

/** Connects the phone, and stops before the node has pushed anything. */
function reconnect(chat: PipeHarness): SimulatedConnection {
  const phone = chat.connect();
  phone.sendRaw(`hello|${PHONE}|2|device\n`);
  chat.n1.service.flush();
  chat.n1.log.run();
  return phone;
}

describe.each<[string, (phone: SimulatedConnection, chat: PipeHarness) => void]>([
  ['ends its input', (phone, chat) => chat.n1.service.ended(phone.socket)],
  ['sends bye', (phone) => phone.sendRaw('bye\n')],
])('a device that is far behind and %s', (_, leave) => {
  it('gets its lines before the close, without skipping all hidden ones in one step', () => {
    const chat = chatWithMissedLines();
    const phone = reconnect(chat);

    const before = workDone();
    leave(phone, chat);
    expect(workDone() - before).toBeLessThan(3 * budgets.turn);

    chat.settle();
    expect(phone.readRaw()).toContain('the last line');
    expect(phone.isClosed).toBe(true);
  });

  it('is closed although new lines keep arriving', () => {
    const chat = chatWithMissedLines();
    const phone = reconnect(chat);
    const views = chat.cluster.machine.conversations();

    // From the first attempt to close on, the chat's newest line stays ahead of every push.
    const newest = views.last;
    const mayClose = vi.spyOn(chat.n1.service.pushes, 'mayClose');
    const hasTriedToClose = (): boolean => mayClose.mock.results.some(({ type }) => type === 'return');
    const last = vi
      .spyOn(views, 'last', 'get')
      .mockImplementation(() => messageId(hasTriedToClose() ? newest + 1 : newest));

    leave(phone, chat);
    for (let turn = 0; turn < ENOUGH_TURNS; turn += 1) {
      chat.n1.service.flush();
      chat.n1.log.run();
    }

    last.mockRestore();
    expect(mayClose).toHaveLastReturnedWith(true);
    chat.settle();
    expect(phone.readRaw()).toContain('the last line');
    expect(phone.isClosed).toBe(true);
  });

  it('gets its lines before the close, without blocking on the history file', () => {
    const history = new SmallHistory({ slabBytes: 2_000, cachedPages: 512 });
    const chat = chatWithMissedLines(history);
    const phone = reconnect(chat);

    const { blockingReads } = history.file.status;
    leave(phone, chat);
    for (let turn = 0; turn < ENOUGH_TURNS; turn += 1) {
      history.raw.settle();
      chat.settle();
    }

    expect(history.file.status.blockingReads).toBe(blockingReads);
    expect(phone.readRaw()).toContain('the last line');
    expect(phone.isClosed).toBe(true);
  });
});
