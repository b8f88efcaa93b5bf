/*
 * Imports damaged exports of Slack and Mattermost into a chat. An import may skip data, or stop with an
 * `ArchiveError`. Afterwards, the chat's snapshot must restore. No file is downloaded.
 */

import { readFileSync, writeFileSync } from 'node:fs';
import { expect } from 'vitest';
import { ArchiveError } from '../../src/import-export/archive.ts';
import type { Random } from '../../src/raft/core/random.ts';
import { Chat } from '../chat/harness.ts';
import { copyOf } from '../chat/snapshot/snapshot-helpers.ts';
import { ScratchFolder, slackWith, type Contents } from '../import-export/export-fixtures.ts';
import { importInto } from '../import-export/import-target.ts';
import { mutateBytes, mutateFields } from './mutations.ts';
import { IS_THOROUGH, countDecoding, type Tally } from './rounds.ts';

const CHANGED_FIELDS_INPUTS = IS_THOROUGH ? 300 : 20;
const DAMAGED_ZIP_INPUTS = IS_THOROUGH ? 60 : 15;

const TS = '1600000000.000100';
const SLACK = slackWith({
  'dms.json': [{ id: 'D1', members: ['U1', 'U2'] }],
  'D1/2020-09-13.json': [{ type: 'message', user: 'U1', text: 'hello', ts: TS }],
  'general/2020-09-14.json': [
    {
      type: 'message',
      user: 'U2',
      text: '*hi* <#C1|general> <!date^1^{date}|then> &amp; :+1:',
      ts: '1600090000.000100',
      thread_ts: TS,
      edited: { ts: TS },
      reactions: [{ name: '+1', users: ['U1'] }],
      // It has no `size`, because `importInto` would trust that. A real node counts the bytes.
      files: [{ id: 'F012AB', name: 'a.png', title: 'a' }],
    },
    {
      subtype: 'bot_message',
      bot_id: 'B1',
      username: 'bot',
      ts: '1600090001.000100',
      attachments: [{ text: 'a' }],
    },
  ],
  '__uploads/F012AB/a.png': 'a',
});

const AT_MS = 1_600_000_000_000;
const TEAMS = [{ name: 'crew', channels: [{ name: 'docs', roles: 'channel_admin' }] }];
const POST = { user: 'ann', message: 'hello @ben ~docs', create_at: AT_MS };
const MATTERMOST = {
  'import.jsonl': [
    { type: 'version', version: 1 },
    { type: 'team', team: { name: 'crew', display_name: 'Crew', type: 'O' } },
    {
      type: 'channel',
      channel: { team: 'crew', name: 'docs', display_name: 'Docs', header: 'a', type: 'O' },
    },
    { type: 'user', user: { username: 'ann', email: 'ann@example.org', first_name: 'Ann', teams: TEAMS } },
    { type: 'user', user: { username: 'ben', delete_at: 0 } },
    {
      type: 'post',
      post: {
        ...POST,
        team: 'crew',
        channel: 'docs',
        edit_at: AT_MS,
        is_pinned: true,
        props: { from_webhook: 'true', override_username: 'bot' },
        reactions: [{ user: 'ben', emoji_name: '+1' }],
        attachments: [{ path: 'a.png' }],
        replies: [POST],
      },
    },
    { type: 'direct_channel', direct_channel: { members: ['ann', 'ben'] } },
    { type: 'direct_post', direct_post: { ...POST, channel_members: ['ann', 'ben'] } },
  ],
  'data/a.png': 'a',
};

function zip(scratch: ScratchFolder, contents: Contents): Promise<string> {
  const files = Object.entries(contents).map(([name, content = '']) => {
    const hasLines = name.endsWith('.jsonl') && Array.isArray(content);
    return [name, hasLines ? content.map((line) => JSON.stringify(line)).join('\n') : content];
  });
  return scratch.zip('export.zip', Object.fromEntries(files));
}

async function importAndRestore(path: string): Promise<Chat> {
  const chat = new Chat();
  await importInto(chat, path);

  expect(copyOf(chat.machine).stateHash()).toBe(chat.machine.stateHash());
  return chat;
}

export async function fuzzImports(random: Random, tally: Tally): Promise<void> {
  const scratch = new ScratchFolder();
  try {
    for (const contents of [SLACK, MATTERMOST]) {
      // Unchanged, each export has a room and a direct conversation.
      const path = await zip(scratch, contents);
      const { machine } = await importAndRestore(path);
      expect(machine.people().lastConversationIndex).toBe(2);

      const intact = readFileSync(path);
      for (let input = 0; input < DAMAGED_ZIP_INPUTS; input += 1) {
        writeFileSync(path, mutateBytes(random, intact));
        await countDecoding(tally, 'a damaged zip file', [ArchiveError], () => importAndRestore(path));
      }

      // These are zipped after the change, so their checksums are correct.
      for (let input = 0; input < CHANGED_FIELDS_INPUTS; input += 1) {
        const [changed, changes] = mutateFields(random, contents);
        await zip(scratch, changed);
        await countDecoding(tally, changes, [ArchiveError], () => importAndRestore(path));
      }
    }
  } finally {
    scratch.remove();
  }
}
