/* Tests the Announcer, which decides what screen readers say about arriving lines. Ann is the user. */

import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { ConversationLine } from '../../../../src/client/server-line.ts';
import {
  emptyState,
  withCommandApplied,
  withNewLine,
  type ChatState,
} from '../../../../src/web/chat/model/chat-state.ts';
import { Announcer, type OpenView } from '../../../../src/web/chat/session/announcer.ts';
import { Store } from '../../../../src/web/chat/session/store.ts';

const IN_DEN: OpenView = { conversation: '#den', threadId: 0 };
const ELSEWHERE: OpenView = { conversation: null, threadId: 0 };
const TIME = '2026-01-31T12:00:00.000Z';

/** Ann's page after these commands. Lines get the IDs 1, 2, 3 and so on. */
function openPage(commands: readonly string[] = [], more: Partial<ChatState> = {}) {
  const signedIn = { ...emptyState, account: { name: 'Ann', id: 'Ann123' }, isLoaded: true, ...more };
  const state = new Store<ChatState>(['create|#den', ...commands].reduce(withCommandApplied, signedIn));
  const log = new Set<{ readonly text: string }>();
  const announcer = new Announcer(state, (text) => {
    const entry = { text };
    log.add(entry);
    return () => void log.delete(entry);
  });

  let id = 0;
  const receive = (view: OpenView, ...lines: readonly Partial<ConversationLine>[]): void => {
    for (const fields of lines) {
      id += 1;
      const usual = { conversation: '#den', from: 'ben', kind: 'text', about: 0, text: `text ${id}` };
      const line = { ...usual, id, time: TIME, ...fields };
      announcer.onLine(line, view);
      state.change((now) => withNewLine(now, line, 'elsewhere'));
    }
  };
  const heard = (): readonly string[] => {
    vi.runAllTimers();
    return [...log].map(({ text }) => text);
  };
  return { receive, heard };
}

const DIRECT = { conversation: 'ben' };
const MENTION = { text: '@Ann look' };
const INVITATION = { conversation: 'ben', kind: 'invitation', text: '#attic' };

describe('Announcer', () => {
  beforeEach(() => void vi.useFakeTimers());
  afterEach(() => void vi.useRealTimers());

  it('reads the messages of others in the open conversation, even if it is muted', () => {
    const { receive, heard } = openPage(['notify|#den|none']);
    receive(IN_DEN, {}, { from: 'Ann' }, { kind: 'joined' }, {}, { isContinued: true });
    expect(heard()).toEqual(['ben: text 1', 'ben: text 4']);
  });

  it('reads a comment only if it is in the open thread, at any depth', () => {
    const { receive, heard } = openPage();
    receive(ELSEWHERE, {}, {});
    const comments = [1, 3, 2].map((about) => ({ about, isComment: true as const }));
    receive({ ...IN_DEN, threadId: 1 }, ...comments);
    expect(heard()).toEqual(['ben replied: text 3', 'ben replied: text 4']);
  });

  it('gives direct messages, mentions and invitations one short sentence each', () => {
    const { receive, heard } = openPage();
    receive(ELSEWHERE, {}, DIRECT, DIRECT, MENTION, INVITATION);
    expect(heard()).toEqual([
      'New message from ben',
      'ben mentioned you in #den',
      'ben invited you to #attic',
    ]);
  });

  it('says who added the user to a room, and nothing when others are added', () => {
    const { receive, heard } = openPage();
    receive(ELSEWHERE, { kind: 'room', from: 'eve', text: 'added carla to the room' });
    receive(ELSEWHERE, { kind: 'room', text: 'added Ann to the room' });
    expect(heard()).toEqual(['ben added you to #den']);
  });

  it.each([
    ['they are muted', ['notify|#den|none', 'notify|ben|none'], {}],
    ['notifications are paused', [], { quietUntil: '2999-01-01T00:00:00.000Z' }],
    ['the page is loading', [], { isLoaded: false }],
  ])('is silent about other conversations while %s', (_, commands, more) => {
    const { receive, heard } = openPage(commands, more);
    receive(ELSEWHERE, DIRECT, MENTION, INVITATION);
    expect(heard()).toEqual([]);
  });

  it('sums up a burst, without losing a direct message in it', () => {
    const { receive, heard } = openPage();
    receive(IN_DEN, ...Array.from({ length: 40 }, () => ({})), DIRECT);
    expect(heard()).toEqual(['40 new messages', 'New message from ben']);
  });

  it('says at most one sentence a second in a busy room', () => {
    const { receive, heard } = openPage();
    const seconds = 20;
    for (let count = 0; count < seconds * 10; count += 1) {
      receive(IN_DEN, {});
      vi.advanceTimersByTime(100);
    }
    expect(heard().length).toBeLessThanOrEqual(seconds + 2);
  });

  it('does not say a deleted message, and removes one that it has said', () => {
    const { receive, heard } = openPage();
    receive(IN_DEN, {}, {}, { kind: 'deletion', about: 1, text: '' });
    expect(heard()).toEqual(['ben: text 2']);

    receive(IN_DEN, { kind: 'deletion', about: 2, text: '' });
    expect(heard()).toEqual([]);
  });
});
