import { describe, expect, it } from 'vitest';
import { splitText } from '../../../src/chat/text/split-text.ts';
import { convertWithNames } from '../../../src/transport/webhooks/webhook-names.ts';
import type { HookSenders, Sender } from '../../../src/transport/webhooks/webhook-senders.ts';
import { messageText } from '../../../src/transport/webhooks/webhook-text.ts';
import { CODE } from '../../chat/conversations/refusing-users.ts';
import { UserGroupUsers } from '../../chat/people/user-group-users.ts';

const REFERENCE = '<!subteam^S012|@oncall>';

/** Converts, splits and posts a message. Returns how often it mentions bob, who is in `@oncall`. */
async function mentionsBy(message: Record<string, unknown>): Promise<number | undefined> {
  const users = new UserGroupUsers();
  const hook = users.chat.machine.integrations().hook(CODE)!;
  const senders: Partial<HookSenders> = { catchUp: () => Promise.resolve(true), current: () => hook };
  const converted = await convertWithNames(senders as HookSenders, hook as Sender, (names) =>
    messageText('', message, () => false, names),
  );

  const [text = '', ...rest] = splitText(converted);
  const moreTexts = rest.map((part) => ({ text: part }));
  const before = users.views.last;
  users.asNode({ kind: 'post', key: CODE, text, ...(moreTexts.length > 0 && { moreTexts }) });
  expect(users.views.last).toBe(before + 1 + moreTexts.length);
  return users.unreadMentions('bob');
}

const section = (text: object) => ({ blocks: [{ type: 'section', text }] });
const richText = (id: string) => ({
  blocks: [
    {
      type: 'rich_text',
      elements: [{ type: 'rich_text_section', elements: [{ type: 'usergroup', usergroup_id: id }] }],
    },
  ],
});

describe("a webhook's post", () => {
  it.each([
    { text: '@oncall disk full' },
    { text: REFERENCE },
    { text: '<!subteam^S012|OnCall>' },
    { text: '<!subteam^oncall>' },
    { text: `cc${REFERENCE}now` },
    { text: `*${REFERENCE}*` },
    { text: `${REFERENCE}*a* ~b~`, mrkdwn: false },
    { text: REFERENCE, link_names: false },
    section({ type: 'mrkdwn', text: REFERENCE, verbatim: true }),
    { text: REFERENCE, ...section({ type: 'plain_text', text: '@oncall' }) },
    { text: REFERENCE, ...richText('S012') },
    richText('oncall'),
    { attachments: [{ pretext: REFERENCE }] },
    { attachments: [{ text: REFERENCE }] },
    { attachments: [{ fields: [{ title: 'Owner', value: REFERENCE }] }] },
  ])('mentions a user group with %j', async (message) => {
    expect(await mentionsBy(message)).toBe(1);
  });

  it.each([
    { text: `\`${REFERENCE}\`` },
    { text: '@oncall', link_names: false },
    { text: '<!subteam^S012>' },
    { text: '<!subteam^S012|all> <!subteam^S012|bob>' },
  ])('mentions nobody with %j', async (message) => {
    expect(await mentionsBy(message)).toBe(0);
  });

  it.each([
    ['at the cut', 'word '.repeat(1_599)],
    ['in the last part', 'word '.repeat(5_000)],
    ['beyond the budget for markup', '*a* '.repeat(8_000)],
  ])('keeps the mention of a user group %s', async (_, filler) => {
    expect(await mentionsBy({ text: `${filler}<!subteam^S012|oncall> end` })).toBe(1);
  });
});
