/*
 * The webhooks of all rooms. A line is the room, followed by the webhook's line of the query `hooks`. A
 * webhook has one line for each of its rooms.
 */

import type { JSX } from 'preact';
import { requestLine } from '../../../client/request-lines.ts';
import { readHook, type Hook } from '../../../client/rooms.ts';
import { formatDateTime } from '../i18n/dates.ts';
import { say } from '../i18n/say.ts';
import { conversationName, shownName } from '../model/names.ts';
import { isDeactivated } from '../model/roles.ts';
import { FollowUp, List, RevocableRow, useList, type Entry, type TabProps } from './parts.tsx';

/** Reads the webhook of a line, which follows the room and a `|`. */
export const hookIn = (line: string): Hook => readHook(line.slice(line.indexOf('|') + 1));

/** Turns a line into its row, and the text by which the search field finds it. */
function entryOf(line: string, tab: TabProps): Entry {
  const [room = ''] = line.split('|');
  const { name, by: creator, used } = hookIn(line);
  const shown = shownName(tab.state.people, creator);
  const by = isDeactivated(tab.state.people, creator) ? say('deactivatedCreator', { name: shown }) : shown;
  const names = { name, room: conversationName(tab.state, room) };

  const title = say('saidIn', names);
  const details = [
    used === null ? say('hookNeverUsed', { by }) : say('hookLastUsed', { by, time: formatDateTime(used) }),
    line.includes(';disabled=yes') && say('deactivated'),
  ];

  const row = {
    title,
    details,
    question: say('confirmRevokeWebhook', names),
    action: requestLine('admin', 'unhook', room, name),
  };
  return { text: `${title} ${by}`, row: <RevocableRow key={row.action} {...row} {...tab} /> };
}

/** The Webhooks tab. */
export function Webhooks(tab: TabProps): JSX.Element {
  const list = useList(tab.session, requestLine('administration', 'webhooks'));
  return <List list={list} entryOf={(line) => entryOf(line, tab)} empty={say('noWebhooks')} />;
}

interface WebhooksCreatedByProps extends TabProps {
  readonly name: string;
  /** The lines of all webhooks. */
  readonly webhooks: readonly string[];
  /** Whether the person was deactivated just now. */
  readonly isNew: boolean;
}

/** The webhooks of a deactivated person, who may still know their URLs. */
export function WebhooksCreatedBy({
  name,
  webhooks,
  isNew,
  ...tab
}: WebhooksCreatedByProps): JSX.Element | null {
  const rows = webhooks.filter((line) => hookIn(line).by === name).map((line) => entryOf(line, tab).row);
  const text = say('knowsWebhooks', { name: shownName(tab.state.people, name) });
  return rows.length === 0 ? null : <FollowUp text={text} rows={rows} isNew={isNew} />;
}
