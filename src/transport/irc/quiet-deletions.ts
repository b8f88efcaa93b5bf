/*
 * A nearly full chat adds no line for a deleted message (`chat/rules/quiet-deletions.ts`), and only sends a
 * range to reload. An IRC client cannot reload, so it gets a REDACT for the deleted messages in that range.
 */

import { messageId } from '../../chat/ids.ts';
import type { Line } from '../../chat/views/conversation-types.ts';
import type { StaleRange } from '../../chat/views/stale-range.ts';
import { readView, type IrcJob } from './commands/command.ts';
import { targetOf } from './conversation-lines.ts';
import type { IrcSession } from './session.ts';

/** A range is usually one message. In a longer one, this many lines are checked, plus the last line. */
const MAX_CHECKED = 100;

export function redactQuietDeletions(session: IrcSession, range: StaleRange): void {
  if (session.state !== 'open' || !session.capabilities.has('draft/message-redaction')) return;
  if (session.views.whenFull === 'refuse') session.startJob(redactRange(session, range));
}

function* redactRange(session: IrcSession, { conversation, first, last }: StaleRange): IrcJob {
  const { account } = session;

  if (first < last) {
    const query = { direction: 'after', from: first - 1, max: Math.min(last - first, MAX_CHECKED) } as const;
    const page = yield* session.views.page(account, conversation, query, MAX_CHECKED);
    // A string is a refusal to read the conversation.
    if (typeof page === 'string') return;
    for (const line of page.lines) if (line.id < last) redactIfDeleted(session, line);
  }

  redactIfDeleted(session, yield* readView(session, (views) => views.line(account, messageId(last))));
}

function redactIfDeleted(session: IrcSession, line: Line | null): void {
  if (line?.kind !== 'deleted') return;

  // In a room, nothing records who deleted the message, so the server is the source.
  const source = line.conversation.startsWith('#') ? {} : { source: session.maskOf(line.from) };
  session.write({ ...source, command: 'REDACT', params: [targetOf(session, line), `${line.id}`] });
}
