/* How Slack's methods for messages share the event loop. The clock advances only in a pass over the body. */

import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { postMessage, updateMessage } from '../../../src/transport/webhooks/slack/slack-chat.ts';
import type { Sender } from '../../../src/transport/webhooks/webhook-senders.ts';
import type { HookServices } from '../../../src/transport/webhooks/webhook-services.ts';
import { STUB_HOOK } from './stub-hook.ts';

/** Calls a method, and returns what it did in each iteration of the event loop in which it did anything. */
async function workByIteration(method: typeof postMessage, passMs: number): Promise<readonly string[]> {
  const iterations: string[][] = [[]];
  let immediate = setImmediate(function advance() {
    iterations.push([]);
    immediate = setImmediate(advance);
  });
  onTestFinished(() => clearImmediate(immediate));

  let nowMs = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
  onTestFinished(() => clock.mockRestore());

  // This field stands for the bulk of a dense body. Only a pass over all values reads it.
  const block = {
    type: 'divider',
    get bulk() {
      iterations.at(-1)!.push('pass');
      nowMs += passMs;
      return [];
    },
  };
  const submit = async () => {
    iterations.at(-1)!.push('submit');
    return { id: 1, room: STUB_HOOK.firstRoom, wallTimeMs: 0 };
  };
  const services = {
    senders: {},
    uploads: { findOwn: async () => [] },
    poster: { post: submit, edit: submit },
  };

  await method(services as unknown as HookServices, STUB_HOOK as Sender, { text: 'hi', blocks: [block] });
  return iterations.filter((work) => work.length > 0).map((work) => work.join(', '));
}

describe.each([
  ['chat.postMessage', postMessage],
  ['chat.update', updateMessage],
])('%s', (_name, method) => {
  it('takes separate turns to convert a dense body, prune its echo, and search it for uploads', async () => {
    expect(await workByIteration(method, 20)).toEqual(['pass', 'pass', 'pass', 'submit']);
  });

  it('handles an ordinary body in one turn', async () => {
    expect(await workByIteration(method, 0.1)).toEqual(['pass, pass, pass, submit']);
  });
});
