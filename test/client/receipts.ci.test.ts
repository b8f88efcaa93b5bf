/*
 * A client sends two kinds of receipt, and each is a command in the cluster's log. It acknowledges pushed
 * lines with `6|id`, and confirms replies by raising the floor in `hello`. These tests check when it does so,
 * and that late receipts make it show nothing twice.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { defaultLimits, type ClientMachineOptions } from '../../src/client/client-types.ts';
import type { PipeOptions } from '../../src/transport/pipe/pipe-context.ts';
import { randomRuns } from '../support/test-depth.ts';
import { PipeHarness } from '../transport/pipe/pipe-harness.ts';
import { HarnessDevice } from './harness-device.ts';
import { Situations } from '../support/generated-runs.ts';
import { assertCovering } from '../support/assert-covering.ts';

const { ackAfterMs, ackAfterRoomLines, pingMs } = defaultLimits;
const HOUR_MS = 3_600_000;

/** A chat in which ann's device and bob are in #tea. The device owes no receipts. */
function setUp(options: Partial<ClientMachineOptions> = {}, pipeOptions: Partial<PipeOptions> = {}) {
  const chat = new PipeHarness({ commandBurst: 100_000, maxLinesBehind: 1_000, ...pipeOptions });
  const bob = chat.createUser('bob');
  bob.send('create|#tea');

  const ann = new HarnessDevice(chat, options);
  ann.run('1|ann', 'join|#tea');
  ann.read();
  ann.run('bye', 'who');
  ann.pass(pingMs);
  ann.sent.length = 0;
  ann.handled.length = 0;

  const written: string[] = [];
  const write = (to: string, count = 1): void => {
    for (let line = 0; line < count; line += 1) {
      written.push(`text ${written.length}`);
      bob.send(`3|${to}|${written.at(-1)}`);
    }
  };
  const { machine } = chat.cluster;
  const mailbox = () => machine.conversations().unreceived(machine.credentialById('ann123')!.account);
  return { chat, ann, bob, write, written, mailbox };
}

describe.each(['program', 'device'] as const)('a resent acknowledgement of a %s', (as) => {
  it.each(['when-shown', 'when-read'] as const)(
    'shows nothing twice if its message was deleted meanwhile, with acknowledge: %s',
    (acknowledge) => {
      const { chat, ann, bob, write, written, mailbox } = setUp({ as, acknowledge });
      write('ann', 3);
      ann.exchange();

      // The acknowledgement is lost, and the messages return to the mailbox.
      ann.isMuted = true;
      ann.read();
      ann.pass(ackAfterMs);
      expect(ann.acknowledgements).toBe(1);
      ann.cut();
      chat.settle();
      bob.send(`delete|${mailbox().at(-1)}`);
      expect(mailbox()).toHaveLength(2);

      ann.isMuted = false;
      for (let reconnects = 0; reconnects < 2; reconnects += 1) {
        ann.cut();
        ann.pass(pingMs);
        ann.read();
      }
      // A device is also told of the deletion, in a line without a text.
      expect(ann.handled.filter((text) => text !== '')).toEqual(written);
      expect(mailbox()).toEqual([]);
    },
  );
});

it('a client whose login has ended before its stored reply arrives knows that it is logged out', () => {
  const { chat, ann } = setUp({ as: 'program' });
  ann.connect = (node) => {
    const link = node.connectRaw();
    const read = link.readRaw.bind(link);
    return Object.assign(link, { readRaw: () => read().replace(/^#.*\n/m, '') });
  };
  ann.cut();
  ann.run('0|bob123');
  ann.connect = (node) => node.connectRaw();
  chat.connect().send('0|bob123');
  ann.pass(pingMs);
  expect(ann.saved).toMatchObject({ login: null, unanswered: [] });
});

describe('acknowledgements of a device', () => {
  it('wait for any length of time while only a few lines of rooms have arrived', () => {
    const { ann, write } = setUp();
    write('#tea', ackAfterRoomLines - 1);
    ann.pass(HOUR_MS);
    expect(ann.acknowledgements).toBe(0);
  });

  it('follow every ackAfterRoomLines lines of rooms, and clear the remembered IDs', () => {
    const { ann, write } = setUp();
    for (let line = 0; line < 2 * ackAfterRoomLines; line += 1) {
      write('#tea');
      ann.pass(1_000);
    }
    expect([ann.acknowledgements, ann.remembered]).toEqual([2, []]);
  });

  it('follow a direct message after ackAfterMs, however long lines of rooms have waited', () => {
    const { ann, write, mailbox } = setUp();
    write('#tea');
    ann.pass(60_000);
    write('ann');

    ann.pass(ackAfterMs - 1);
    expect(mailbox()).toHaveLength(1);
    ann.pass(1);
    expect([mailbox(), ann.remembered]).toEqual([[], []]);
  });

  it('wait again for the lines of rooms after a direct message', () => {
    const { ann, write } = setUp();
    write('ann');
    ann.pass(1_000);
    write('#tea');
    ann.pass(60_000);
    expect(ann.acknowledgements).toBe(1);
  });

  it('precede bye', () => {
    const { ann, write } = setUp();
    write('#tea');
    ann.exchange();
    ann.run('bye');
    expect([ann.acknowledgements, ann.remembered]).toEqual([1, []]);
  });

  it('follow the first line of a room after a gap, so that a reconnect skips nothing again', () => {
    const { ann, write } = setUp({}, { maxLinesBehind: 5 });
    write('#tea');
    ann.exchange();

    // The direct message is pushed from within the gap, and the line before it is never pushed again.
    write('ann');
    write('#tea', 10);
    ann.restart();
    ann.pass(1_000);
    write('#tea');
    ann.pass(1_000);
    expect(ann.remembered).toEqual([]);

    ann.restart();
    ann.pass(1_000);
    expect(ann.notices.filter((name) => name === 'gap')).toHaveLength(1);
  });
});

describe('a device with unacknowledged lines of rooms', () => {
  /** Ends all of ann's logins from another connection, which also sets this password. */
  const logOutAnn = (chat: PipeHarness): void =>
    void chat.connect().send('0|ann123', 'password||secret', 'bye');

  it('does not show them again after the cluster has logged it out, and it has restarted', () => {
    const { chat, ann, write, written } = setUp();
    write('#tea', 3);
    ann.exchange();
    logOutAnn(chat);
    ann.exchange();
    expect(ann.saved?.login).toBeNull();

    ann.restart();
    ann.run('0|ann123|secret');
    write('#tea');
    ann.exchange();
    expect(ann.handled).toEqual(written);
  });

  it('does not show them again if it logs in again with its ID in another case', () => {
    const { chat, ann, write, written } = setUp();
    write('#tea', 3);
    ann.exchange();
    logOutAnn(chat);
    ann.exchange();

    ann.run('0|ANN123|secret');
    expect([ann.saved?.login, ann.handled]).toEqual(['ANN123', written]);
  });

  it('shows them to another account that logs in after the cluster has logged it out', () => {
    const { chat, ann: device, bob } = setUp();
    chat.createUser('cleo').send('join|#tea', 'bye');
    // The new device of an account starts at its oldest unreceived direct message.
    bob.send('3|cleo|direct', '3|#tea|for both');
    device.exchange();
    logOutAnn(chat);
    device.exchange();

    device.handled.length = 0;
    device.run('0|cleo123');
    expect(device.handled).toEqual(['direct', 'for both']);
  });

  it('stops remembering lines whose acknowledgement is answered only after a restart', () => {
    const { ann, write, written } = setUp({ acknowledge: 'when-read', ackAfterRoomLines: 2 });
    write('#tea', 2);
    ann.receive();
    ann.read();
    ann.restart();
    ann.exchange();
    expect(ann.remembered).toEqual([]);

    // The next ping saves that state. A run that starts from it is not pushed the lines again.
    ann.pass(pingMs);
    expect(ann.saved?.shown).toEqual([]);
    ann.restart();
    ann.exchange();
    ann.read();
    expect(ann.handled).toEqual(written);
  });

  const step = fc.constantFrom(
    'room',
    'room',
    'room',
    'direct',
    'receive',
    'receive',
    'read',
    'wait',
    'cut',
    'restart',
  );

  it.each(['when-shown', 'when-read'] as const)(
    'handles each line once across restarts and changes of node, acknowledging %s',
    async (acknowledge) => {
      const situations = new Situations(
        'a cut with an unanswered acknowledgement',
        'a restart with an unanswered acknowledgement',
        'a restart with remembered lines',
      );
      // A later acknowledgement repairs what a restart has left, so many schedules end with a restart.
      const endings = fc.constantFrom(
        [] as const,
        ['wait', 'room', 'room', 'receive', 'read', 'restart'] as const,
      );
      const steps = fc.tuple(fc.array(step, { maxLength: 80 }), endings).map((parts) => parts.flat());

      const property = fc.property(steps, fc.constantFrom(2, 5, ackAfterRoomLines), (schedule, limit) => {
        const { ann, write, written, mailbox } = setUp({
          acknowledge,
          catchUp: 'all',
          ackAfterRoomLines: limit,
        });
        const actions = {
          room: () => write('#tea'),
          direct: () => write('ann'),
          receive: () => ann.receive(),
          read: () => ann.read(2),
          wait: () => ann.pass(200),
          cut: () => ann.cut(),
          restart: () => ann.restart(),
        };
        for (const name of schedule) {
          const isAcknowledging = ann.saved?.unanswered.some(({ line }) => line.startsWith('6|')) === true;
          if (name === 'cut' || name === 'restart')
            situations.note(`a ${name} with an unanswered acknowledgement`, isAcknowledging);
          if (name === 'restart')
            situations.note('a restart with remembered lines', ann.remembered.length > 0);
          actions[name]();
        }

        ann.pass(10_000);
        ann.read();
        ann.pass(1_000);
        expect(ann.handled).toEqual(written);
        expect(mailbox()).toEqual([]);
        expect(ann.remembered.length).toBeLessThan(limit);
      });
      await assertCovering(property, randomRuns(1_800), situations.reached);
    },
  );
});

describe('a device that falls far behind, on a slow connection', () => {
  const step = fc.tuple(
    fc.constantFrom('#tea', 'ann', 'restart', 'resume', 'wait'),
    fc.integer({ min: 1, max: 8 }),
  );

  it('handles each line once, except the lines of rooms in an announced gap', async () => {
    const situations = new Situations('a line to #tea during a gap', 'a line to ann during a gap');

    const property = fc.property(fc.array(step, { maxLength: 20 }), (steps) => {
      const { chat, ann, write, written, mailbox } = setUp(
        {},
        { maxLinesBehind: 4, outputBytesPerConnection: 200 },
      );
      const lines: { readonly id: number; readonly to: string; readonly text: string }[] = [];
      const isInGap = (id: number): boolean => ann.gaps.some(({ after, upTo }) => id > after && id <= upTo);
      const writeOne = (to: string): void => {
        write(to);
        lines.push({ id: chat.cluster.machine.conversations().last, to, text: written.at(-1)! });
      };
      let isStalledInGap = false;

      for (const [kind, count] of steps) {
        if (kind === 'restart') {
          // The device misses some direct messages. If there is a gap, they fill the buffer within it.
          const gapCount = ann.gaps.length;
          for (let at = 0; at < count; at += 1) writeOne('ann');
          ann.restart();
          ann.stall();
          ann.exchange();
          isStalledInGap = ann.gaps.length > gapCount && count > 4;
        } else if (kind === 'resume') {
          ann.resume();
          isStalledInGap = false;
        } else if (kind === 'wait') {
          ann.pass(200);
        } else {
          situations.note(`a line to ${kind} during a gap`, isStalledInGap);
          for (let at = 0; at < count; at += 1) writeOne(kind);
        }
      }
      ann.resume();
      ann.pass(10_000);

      // A line in a gap may have been handled before the restart.
      const due = lines.filter(
        ({ id, to, text }) => to === 'ann' || !isInGap(id) || ann.handled.includes(text),
      );
      expect(ann.handled).toEqual(due.map(({ text }) => text));
      expect(mailbox()).toEqual([]);
    });
    await assertCovering(property, randomRuns(360), situations.reached);
  });
});

describe('pings', () => {
  const pingsOf = ({ sent }: HarnessDevice): number =>
    sent.filter((line) => line.startsWith('hello|')).length;

  it('cost no command, also after the client has sent one', () => {
    const { chat, ann } = setUp();
    ann.run('3|#tea|hello');

    const before = chat.cluster.applied;
    ann.pass(4 * pingMs);
    expect([pingsOf(ann), chat.cluster.applied - before]).toEqual([4, 0]);
  });

  it('are sent while lines arrive, because those do not show that the node can hear the client', () => {
    const { ann, write } = setUp();
    for (let line = 0; line < 12; line += 1) {
      write('#tea');
      ann.pass(pingMs / 3);
    }
    expect(pingsOf(ann)).toBe(4);
  });

  it("confirm a new client's first reply, so that the cluster does not take it for a new one", () => {
    const ann = new HarnessDevice(new PipeHarness());
    ann.run('1|ann', 'who');
    ann.pass(pingMs);
    expect(ann.sent.at(-1)).toMatch(/^hello\|.*\|2\|device$/);
  });

  it('confirm a reply with the mailbox, whose messages count as read only then', () => {
    const chat = new PipeHarness();
    chat.createUser('ann').send('bye');
    const bob = chat.createUser('bob');
    bob.send('3|ann|hello');

    // An account without a password needs no login for this.
    const reader = new HarnessDevice(chat, { as: 'program' });
    reader.run('2', '4|ann123');
    const { machine } = chat.cluster;
    const unreceived = () => machine.conversations().unreceived(machine.credentialById('ann123')!.account);
    expect(unreceived()).toHaveLength(1);

    reader.pass(pingMs);
    expect(unreceived()).toEqual([]);
  });

  it('do not keep the client from confirming every helloAfterReplies replies', () => {
    const { chat, ann } = setUp({ helloAfterReplies: 4 });
    const before = chat.cluster.applied;
    for (let line = 0; line < 8; line += 1) {
      ann.run('3|#tea|hello');
      ann.pass(pingMs);
    }
    expect(chat.cluster.applied - before).toBe(8 + 2);
  });
});
