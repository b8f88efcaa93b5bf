/* Tests which accounts `restore` and `recover` name, because their single sign-on did not age while saved. */

import { expect, it } from 'vitest';
import { DAY_MS } from '../../../src/base/units.ts';
import { NEWEST } from '../../../src/chat/version-table.ts';
import { describeReopened } from '../../../src/cli/admin/reopened-accounts.ts';
import type { SavedChat } from '../../../src/node/backups/saved-chat.ts';
import { copyOf } from '../../chat/snapshot/snapshot-helpers.ts';
import { operatedChat } from '../../transport/http/admin/operated-chat.ts';

const SAVED_MS = Date.parse('2026-12-01');
const PROVIDER = { issuer: 'https://id.example', client: 'chat', secret: '', name: '', only: 'a=b' } as const;

/** A sign-on lasts 30 days. When the chat is saved, ann's last one was 40 days ago, lee's 20, and kim's 0. */
function savedChat(login: 'on' | 'off'): SavedChat {
  const { chat, operate } = operatedChat(NEWEST);
  const setup = { kind: 'login', ...PROVIDER, mail: 'verified', days: 30 } as const;
  operate({ ...setup, login: 'on' });
  for (const name of ['ann', 'lee', 'kim']) {
    chat.advanceTime(20 * DAY_MS);
    chat.do(chat.connect(), { kind: 'vouch', company: name, name, mail: '', displayName: '' });
  }
  operate({ ...setup, login });

  const applier = { lastApplied: { clusterTimeMs: chat.nowMs } } as SavedChat['applier'];
  return { machine: copyOf(chat.machine), applier, index: 1, atMs: SAVED_MS };
}

it.each([
  ['on', 1, []],
  ['on', 15, ['lee']],
  ['on', 400, ['lee', 'kim']],
  ['off', 1, ['ann']],
] as const)('a chat saved with single sign-on %s, %i days ago, reopens %j', (login, days, names) => {
  const lines = describeReopened(savedChat(login), SAVED_MS + days * DAY_MS);
  expect(lines.flatMap((line) => /users ban (\w+)/.exec(line)?.[1] ?? [])).toEqual(names);
});
