/* A new cluster has version 1 of the rules until its first leader raises that. */

import { describe, expect, it, vi } from 'vitest';
import { ChatMachine } from '../../../src/chat/chat-machine.ts';
import { RULES } from '../../../src/chat/versions.ts';
import { PipeHarness } from './pipe-harness.ts';

const HELLO = `hello|${'a'.repeat(22)}|1`;
const NEWER_LINES = [`${HELLO}|device`, 'rooms', 'join|#general', 'register|code|bob|plum-harbour-7'];

function replyAtVersion1(line: string, { isStarting }: { isStarting: boolean }) {
  const pipe = new PipeHarness({}, {}, RULES.slice(0, 1), undefined, [], { isStarting: () => isStarting });
  return pipe.n1.connect().send(`#x|${line}`).join('\n');
}

describe('a starting cluster', () => {
  it.each(NEWER_LINES)('refuses %s only for the moment', (line) => {
    expect(replyAtVersion1(line, { isStarting: true })).toMatch(/^#x\|unavailable\|.*still starting/m);
    expect(replyAtVersion1(line, { isStarting: false })).toMatch(/^#x\|invalid\|/m);
  });

  it.each([HELLO, '1|ann'])('runs %s, which version 1 has', (line) => {
    expect(replyAtVersion1(line, { isStarting: true })).toMatch(/^#x\|ok\|/m);
  });

  it('dates an account that is requested under version 1, and created after the upgrade', () => {
    const clock = { nowMs: () => 0, wallTimeMs: () => Date.UTC(2027, 4, 1) };
    const upgrade = vi.spyOn(ChatMachine.prototype, 'behaviourChanged').mockReturnValueOnce();
    const pipe = new PipeHarness({}, {}, RULES, undefined, [], { clock, isStarting: () => true });
    upgrade.mockRestore();

    pipe.n1.connect().sendRaw('1|ann\n');
    pipe.n1.turn();
    pipe.cluster.machine.behaviourChanged(RULES.length);
    pipe.settle();

    expect(pipe.cluster.machine.people()?.byName('ann')).toMatchObject({ createdMs: clock.wallTimeMs() });
  });
});
