/*
 * A node refuses what belongs to a version above its cluster's. That version may add no requests, so these
 * tests move a command, a query and an option of a command into it.
 */

import { describe, expect, it, vi } from 'vitest';
import { ChatMachine } from '../../src/chat/chat-machine.ts';
import type * as Pins from '../../src/chat/commands/messages/pins.ts';
import type * as Unpin from '../../src/chat/commands/messages/unpin.ts';
import type * as Topic from '../../src/chat/commands/rooms/topic.ts';
import { RULES, rulesOfVersion, type Rules } from '../../src/chat/versions.ts';
import { PipeHarness } from '../transport/pipe/pipe-harness.ts';

const { FLOOR } = await vi.hoisted(() => import('../../src/chat/version-table.ts'));

vi.mock('../../src/chat/commands/messages/unpin.ts', async (importOriginal) => {
  const { unpin } = await importOriginal<typeof Unpin>();
  const protocol = { ...unpin.protocol, help: 'a made-up command' };
  return { unpin: { ...unpin, protocol, sinceVersion: FLOOR + 1 } };
});

vi.mock('../../src/chat/commands/messages/pins.ts', async (): Promise<typeof Pins> => {
  const { defineQuery } = await import('../../src/chat/views/query.ts');
  return {
    pins: defineQuery('pins', {
      syntax: 'pins|with',
      feature: 'madeUp' as never,
      forGuests: 'allowed',
      help: 'a made-up query',
      slashCommand: null,
      answer: () => ({ lines: [], words: 'a made-up answer' }),
    }),
  };
});

vi.mock('../../src/chat/commands/rooms/topic.ts', async (importOriginal) => {
  const { topic } = await importOriginal<typeof Topic>();
  const extension = {
    sinceVersion: FLOOR + 1,
    isUsedBy: (body: { readonly topic: string }) => body.topic === 'new',
    ifUnsupported: 'that topic needs an upgrade',
    helpRow: { line: 'topic|#room|new', help: 'a made-up option' },
  };
  return { topic: { ...topic, extensions: [extension] } };
});

const AT_FLOOR = RULES.slice(0, FLOOR);
const UPGRADED = [...AT_FLOOR, rulesOfVersion(FLOOR + 1)];

/** Sends the line as the owner of #den, in a cluster with the last of these rules. */
function replyUnder(rules: readonly Rules[], line: string): string {
  const ann = new PipeHarness({}, {}, rules).createUser('ann');
  ann.send('create|#den');
  return ann.send(line).join('\n');
}

describe('a request of a version above the floor', () => {
  it.each([
    ['a command', 'unpin|17', '"unpin" is no command', 'message 17'],
    ['a malformed command', 'unpin|x', '"unpin" is no command', 'as in unpin|17'],
    ['a query', 'pins|#den', '"pins" is no command', 'a made-up answer'],
    ['an option', 'topic|#den|new', 'that topic needs an upgrade', 'you set the topic'],
  ])('is refused until the upgrade, if it is %s', (_what, line, before, after) => {
    expect(replyUnder(AT_FLOOR, line)).toContain(before);
    expect(replyUnder(UPGRADED, line)).toContain(after);
  });

  it('is refused only for the moment while the cluster starts', () => {
    const pipe = new PipeHarness({}, {}, AT_FLOOR, undefined, [], { isStarting: () => true });
    expect(pipe.connect().send('#x|unpin|17')).toEqual([
      expect.stringMatching(/^#x\|unavailable\|.*still starting/),
    ]);
  });

  it('runs if a linearizable read shows that the node had missed the upgrade', () => {
    const upgrade = vi.spyOn(ChatMachine.prototype, 'behaviourChanged').mockReturnValueOnce();
    const pipe = new PipeHarness({}, {}, UPGRADED);
    upgrade.mockRestore();
    pipe.cluster.machine.behaviourChanged(FLOOR);

    const connection = pipe.connect();
    connection.sendRaw('#x|unpin|17\n');
    pipe.n1.turn();
    pipe.cluster.machine.behaviourChanged(FLOOR + 1);

    // Only the command's own rule asks for a login.
    expect(connection.send()).toEqual([expect.stringMatching(/^#x\|denied\|/)]);
  });

  it('does not affect the older forms of its command', () => {
    expect(replyUnder(AT_FLOOR, 'topic|#den|old')).toContain('you set the topic');
  });

  it('appears in the help only after the upgrade', () => {
    const madeUpRows = (rules: readonly Rules[]) => replyUnder(rules, 'help').match(/made-up \w+/g);
    expect(madeUpRows(AT_FLOOR)).toBeNull();
    expect(madeUpRows(UPGRADED)).toEqual(['made-up option', 'made-up command', 'made-up query']);
  });
});
