/*
 * Tests how an import preserves threads. "Version 5" is the last version of the chat rules without
 * thread-only replies.
 */

import { beforeEach, describe, expect, it } from 'vitest';
import { FLAG } from '../../src/chat/state/messages/message-codec.ts';
import { Chat, n1 } from '../chat/harness.ts';
import { importInto, type ImportChoices } from './import-target.ts';
import { ScratchFolder, mattermostWith, slackWith, type Contents } from './export-fixtures.ts';

let scratch: ScratchFolder;
let chat: Chat;
let exportCount = 0;
beforeEach(() => {
  scratch = new ScratchFolder();
  chat = new Chat();
});

/**
 * Imports an export, and returns the room's messages as `TEXT`, `TEXT to PARENT` (an ordinary reply) or
 * `TEXT in PARENT` (a reply that appears only in its thread). Texts are cut to 7 characters.
 */
async function runImport(contents: Contents, choices?: ImportChoices): Promise<readonly string[]> {
  chat.do({ node: n1, number: 0 }, { kind: 'clock', wallTimeMs: Date.now() });
  await importInto(chat, scratch.unpacked(`export${(exportCount += 1)}`, contents), choices);
  const view = chat.machine.exportViews();
  return Array.from(view.textsIn(view.rooms()[0]!.index), ({ text, about, flags }) => {
    const link = about === 0 ? '' : ` ${flags === FLAG.thread ? 'in' : 'to'} ${view.text(about)?.text}`;
    return `${text.slice(0, 7)}${link}`;
  });
}

const tsOf = (second: number): string => `${1_600_000_000 + second}.000100`;
/**
 * A Slack message sent at `second`, which also identifies it. `rootSecond` identifies the root of its thread.
 */
const message = (second: number, text: string, rootSecond?: number, more: object = {}): object => ({
  user: 'U1',
  text,
  ts: tsOf(second),
  ...(rootSecond !== undefined && { thread_ts: tsOf(rootSecond) }),
  ...more,
});
const slack = (...messages: readonly object[]): Contents =>
  slackWith({ 'general/2020-09-13.json': messages });

describe('import of Slack threads', () => {
  const thread = slack(
    message(1, 'root', 1),
    message(2, 'quiet', 1),
    message(3, 'loud', 1, { subtype: 'thread_broadcast' }),
  );

  it('keeps replies in their thread, unless they were also sent to the channel', async () => {
    expect(await runImport(thread)).toEqual(['root', 'quiet in root', 'loud to root']);
  });

  it('duplicates no reply that an earlier release imported as an ordinary one', async () => {
    const replies = ['root', 'quiet to root', 'loud to root'];
    expect(await runImport(thread, { without: 'comments' })).toEqual(replies);
    expect(await runImport(thread)).toEqual(replies);
  });

  it('keeps every part of a long reply and each of its files in the thread', async () => {
    const files = ['F1', 'F2'].map((id) => ({ id, name: id, url_private: `https://files.slack.com/${id}` }));
    // The text is split into two messages, and each file becomes a message with its address.
    const lines = await runImport(slack(message(1, 'root', 1), message(2, 'x'.repeat(9_000), 1, { files })));
    expect(lines).toEqual([
      'root',
      'xxxxxxx in root',
      'xxxxxxx in root',
      '/files/ in root',
      '/files/ in root',
    ]);
  });

  it.each([
    ['is outside the export', []],
    ['was deleted', [message(1, 'This message was deleted.', 1, { subtype: 'tombstone' })]],
    ['is a huddle', [message(1, '', 1, { subtype: 'huddle_thread' })]],
  ])('starts a thread with its first reply if the root %s', async (_, root) => {
    const lines = await runImport(
      slack(...root, message(2, 'A1', 1), message(3, 'between'), message(4, 'A2', 1)),
    );
    expect(lines).toEqual(['A1', 'between', 'A2 in A1']);
  });

  it('links replies to a root that was exported before its first reply', async () => {
    const roots = [1, 2, 3, 4, 5].map((second) => message(second, `R${second}`));
    const replies = [5, 1, 3, 1].map((root, at) => message(10 + at, `A${at}`, root));
    const merged = slackWith({ 'general/2020-09-13.json': roots, 'general/2020-09-14.json': replies });
    expect((await runImport(merged)).slice(5)).toEqual(['A0 in R5', 'A1 in R1', 'A2 in R3', 'A3 in R1']);
  });

  it('links a reply to such a root if the day files overlap', async () => {
    const merged = slackWith({
      'general/2020-09-13.json': [message(1, 'R1'), message(3, 'R3')],
      'general/2020-09-14.json': [
        message(2, 'R2'),
        message(3, 'R3', 3),
        message(4, 'A', 2),
        message(5, 'B', 3),
      ],
    });
    expect(await runImport(merged)).toEqual(['R1', 'R2', 'R3', 'A in R2', 'B in R3']);
  });

  it('continues a thread whose root came with an earlier export', async () => {
    await runImport(slack(message(1, 'root'), message(3, 'other')));
    // The A replies belong to the imported root. The root of the B replies, second 2, is in neither export.
    const later = slack(message(4, 'A1', 1), message(5, 'B1', 2), message(6, 'A2', 1), message(7, 'B2', 2));
    expect(await runImport(later)).toEqual(['root', 'other', 'A1 in root', 'B1', 'A2 in root', 'B2 in B1']);
  });
});

describe('import of Mattermost threads', () => {
  const AT = 1_600_000_000_000;
  // Mattermost lists replies in the order of their random IDs.
  const replies = [2, 1].map((n) => ({ user: 'ann', message: `A${n}`, create_at: AT + n }));

  it('keeps replies in their thread', async () => {
    const lines = await runImport(mattermostWith({ message: 'root', replies }));
    expect(lines).toEqual(['root', 'A1 in root', 'A2 in root']);
  });

  it('starts a thread with its oldest reply if the root was deleted', async () => {
    const lines = await runImport(mattermostWith({ message: 'root', delete_at: AT, replies }));
    expect(lines).toEqual(['A1', 'A2 in A1']);
  });
});
