/* Which refusals for lack of space a node remembers, and how often it logs them. */

import { describe, expect, it, vi } from 'vitest';
import { DAY_MS } from '../../../src/base/units.ts';
import { refused, type ChatResult } from '../../../src/chat/state/result.ts';
import { SpaceRefusals, refusingLimit } from '../../../src/chat/views/space-refusals.ts';
import { logRefusals } from '../../../src/node/monitoring/refusal-log.ts';
import { inspectedChat } from '../../chat/inspected-chat.ts';

function watchedRefusals() {
  const { state } = inspectedChat({ storedMessages: 320 });
  const clock = { nowMs: 0, wallMs: 0 };
  const warn = vi.fn<(fields: object, text: string) => void>();
  const refusals = new SpaceRefusals();
  refusals.watcher = {
    clock: { nowMs: () => clock.nowMs, wallTimeMs: () => clock.wallMs },
    onRefusal: logRefusals({ warn } as never, () => clock.nowMs),
  };
  const refuse = (limit: string): void => refusals.note(state, refused('chat-full', limit), null);
  const refuseFileOf = (sender: number): void =>
    refusals.note(state, refused('own-files-full', 'filesOfSenderMB'), sender as never);
  return { clock, warn, refuse, refuseFileOf, unresolved: () => refusals.unresolved(state) };
}

describe('refusals for lack of space', () => {
  it.each<[ChatResult, string | null]>([
    [refused('chat-full', 'memoryMB'), 'memoryMB'],
    [refused('allowance-used', 'storedMessages'), 'storedMessages'],
    [refused('file-space-full', 'filesMB'), 'filesMB'],
    [refused('file-allowance-used', 'filesMB'), 'filesMB'],
    [refused('files-full', 'a.png'), 'filesMB'],
    [refused('own-files-full', 'filesOfSenderMB'), 'filesOfSenderMB'],
    [refused('too-many-rooms', '#tea'), 'rooms'],
    [{ kind: 'full', what: 'bytes', limit: 1 }, 'memoryMB'],
    [{ kind: 'full', what: 'messages', limit: 1 }, 'storedMessages'],
    [{ kind: 'full', what: 'accounts', limit: 1 }, 'accounts'],
    [refused('room-full', '#tea'), null],
  ])('%j has the limit %s', (result, limit) => {
    expect(refusingLimit(result)).toBe(limit);
  });

  it('are logged once a minute for each limit, with the number of suppressed ones', () => {
    const { clock, warn, refuse } = watchedRefusals();

    for (let i = 0; i < 100; i++) refuse('storedMessages');
    refuse('memoryMB');
    clock.nowMs = 60_000;
    refuse('storedMessages');

    expect(warn.mock.calls.map(([fields]) => fields)).toEqual([
      { event: 'no-space', limit: 'storedMessages' },
      { event: 'no-space', limit: 'memoryMB' },
      { event: 'no-space', limit: 'storedMessages', unwritten: 99 },
    ]);
  });

  it('of many senders displace each other, and no limit of the whole chat', () => {
    const { refuse, refuseFileOf, unresolved } = watchedRefusals();

    refuse('storedMessages');
    for (let sender = 1; sender <= 30; sender++) refuseFileOf(sender);

    const names = unresolved().map(({ name }) => name);
    expect(names).toEqual(['storedMessages', ...Array(20).fill('filesOfSenderMB')]);
  });

  it('are remembered after a jump of the date', () => {
    const { clock, refuse, unresolved } = watchedRefusals();
    refuse('storedMessages');
    clock.wallMs = Date.UTC(2030, 0, 1);
    expect(unresolved()).toHaveLength(1);
  });

  it('are remembered once for each limit, and for a day', () => {
    const { clock, refuse, unresolved } = watchedRefusals();
    refuse('storedMessages');
    refuse('storedMessages');

    clock.nowMs = DAY_MS - 1;
    expect(unresolved()).toHaveLength(1);
    clock.nowMs = DAY_MS;
    expect(unresolved()).toEqual([]);
  });
});
