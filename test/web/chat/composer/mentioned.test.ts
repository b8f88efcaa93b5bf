/* `sendTyped` in a chat that is so large that the page has not loaded the profile of a mentioned person. */

import { afterEach, describe, expect, it, vi } from 'vitest';
import { readPerson } from '../../../../src/client/people.ts';
import { sendTyped } from '../../../../src/web/chat/composer/mentioned.tsx';
import { emptyState } from '../../../../src/web/chat/model/chat-state.ts';
import type { ChatSession } from '../../../../src/web/chat/session/chat-session.ts';
import { MemoryStorage } from '../../../../src/web/chat/session/device-storage.ts';
import { Drafts } from '../../../../src/web/chat/session/drafts.ts';

/** Sends `@Ben Okafor, hi`. A search finds these accounts under that name, or never ends if they are null. */
function sendWhileSearchFinds(accounts: readonly string[] | null) {
  vi.useFakeTimers();
  vi.stubGlobal('addEventListener', () => undefined);
  const storage = new MemoryStorage();
  const drafts = new Drafts(storage, 'ann');
  const sent: string[] = [];
  const state = { value: { ...emptyState, isLoaded: true, connection: { kind: 'connected' } } };
  const findPeople = async (): Promise<void> => {
    await new Promise((resolve) => accounts !== null && setTimeout(resolve));
    const found = (accounts ?? []).map((name) => ({ ...readPerson(''), name, displayName: 'Ben Okafor' }));
    state.value = { ...state.value, people: new Map(found.map((person) => [person.name, person])) };
  };
  const session = {
    state,
    people: { isComplete: false },
    findPeople,
    sender: { seenUpTo: () => 17 },
    send: vi.fn(({ text }: { readonly text: string }) => sent.push(text)),
  };
  const send = (text: string): void => sendTyped(session as unknown as ChatSession, drafts, '#den', text);
  send('@Ben Okafor, hi');
  return { session, send, sent, drafts, afterReload: () => new Drafts(storage, 'ann').of('#den') };
}

describe('sendTyped in a large chat', () => {
  afterEach(() => void vi.useRealTimers().unstubAllGlobals());

  it('searches for a name before it sends, and stores the text until then', async () => {
    const { sent, drafts, afterReload } = sendWhileSearchFinds(['ben.okafor']);
    expect([sent, drafts.of('#den'), afterReload()]).toEqual([[], '', '@Ben Okafor, hi']);
    await vi.runAllTimersAsync();
    expect([sent, afterReload()]).toEqual([['@ben.okafor, hi'], '']);
  });

  it('reads no line that arrives during the search', async () => {
    const { session } = sendWhileSearchFinds(['ben.okafor']);
    session.sender.seenUpTo = () => 18;
    await vi.runAllTimersAsync();
    expect(session.send).toHaveBeenCalledWith(expect.anything(), 17);
  });

  it('sends a later text behind the one that waits for its search', async () => {
    const { send, sent } = sendWhileSearchFinds(['ben.okafor']);
    send('are you there?');
    await vi.runAllTimersAsync();
    expect(sent).toEqual(['@ben.okafor, hi', 'are you there?']);
  });

  it('returns the text to the draft if the search finds two people', async () => {
    const { sent, drafts } = sendWhileSearchFinds(['ben1', 'ben2']);
    await vi.runAllTimersAsync();
    expect([sent, drafts.of('#den')]).toEqual([[], '@Ben Okafor, hi']);
  });

  it('sends the text as typed if the node does not answer', async () => {
    const { sent } = sendWhileSearchFinds(null);
    await vi.runAllTimersAsync();
    expect(sent).toEqual(['@Ben Okafor, hi']);
  });
});
