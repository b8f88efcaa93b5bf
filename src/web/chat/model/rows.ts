/* Which lines of a conversation are shown, and which of them are shown as one message. */

import type { ConversationLine } from '../../../client/server-line.ts';
import type { ReplySummaries, Page } from './history.ts';
import { isText, keyOf } from './conversation.ts';

/** Messages of one person within this time are shown under one name. */
export const TOGETHER_MS = 5 * 60_000;
/** The files of one message follow each other within this time, even across a failover. */
const ONE_MESSAGE_MS = 10_000;
/** Members can see for this long that an operator deleted a message. */
const REMOVAL_SHOWN_MS = 86_400_000;

/** Whether a line is shown. A deleted message disappears, unless it starts a thread, or it is recent and an operator deleted it. */
export const isLineShown = (
  { id, kind, text, time }: ConversationLine,
  answers: ReplySummaries,
  nowMs = Date.now(),
): boolean =>
  kind !== 'deleted' || answers.has(id) || (text !== '' && nowMs - Date.parse(time) < REMOVAL_SHOWN_MS);

/** The last line that is shown above the page at this position. */
export function lineBefore(
  pages: readonly Page[],
  place: number,
  answers: ReplySummaries,
): ConversationLine | undefined {
  for (let at = place - 1; at >= 0; at -= 1) {
    const line = pages[at]?.lines.findLast((one) => isLineShown(one, answers));
    if (line !== undefined) return line;
  }
  return undefined;
}

/** Whether the line above a reply is a reply to the same message, so that one quote serves both. */
export const sharesQuote = (before: ConversationLine | undefined, about: number): boolean =>
  about > 0 && before !== undefined && isText(before) && before.about === about;

/** One line, or several files of one person. The caption of the first is for all of them. */
export type Run = readonly [ConversationLine, ...ConversationLine[]];

/** Groups files that were sent as one message, even if others wrote in between, and pictures that one person sent in a row. */
export function runsOf(lines: readonly ConversationLine[], firstUnread: number): readonly Run[] {
  const runs: [ConversationLine, ...ConversationLine[]][] = [];
  const lastRunOf = new Map<string, (typeof runs)[number]>();
  for (const line of lines) {
    if (line.id === firstUnread) lastRunOf.clear();
    const own = lastRunOf.get(keyOf(line.from));
    const last = own?.at(-1);
    if (last !== undefined && continues(last, line, own === runs.at(-1))) own?.push(line);
    else {
      const run: (typeof runs)[number] = [line];
      runs.push(run);
      lastRunOf.set(keyOf(line.from), run);
    }
  }
  return runs;
}

function continues(last: ConversationLine, line: ConversationLine, isAdjacent: boolean): boolean {
  if (!isText(last) || !isText(line) || last.file === undefined || line.file?.caption !== '') return false;
  const arePictures = last.file.width !== null && line.file.width !== null;
  const withinMs = isAdjacent && arePictures ? TOGETHER_MS : ONE_MESSAGE_MS;
  return line.about === last.about && Date.parse(line.time) - Date.parse(last.time) < withinMs;
}

/** Where the title of an alert from Alertmanager or Grafana begins. */
const ALERT_TITLE = /^(?=\[?(?:FIRING|RESOLVED)\b)/m;

/** The text to show. An alert's title becomes a heading here, and not when it is posted, because bots match its beginning. */
export const shownText = ({ kind, text }: ConversationLine): string =>
  kind === 'notice' && !text.includes('```') ? text.replace(ALERT_TITLE, '# ') : text;
