import { median } from '../load/summary.ts';
import type { Circumstances } from '../circumstances.ts';
import { figure, markdownTable } from '../report/table.ts';
import type { RoomsOptions, RoomsResult } from './run-rooms.ts';

export function roomsReport(
  { reachedMs, afterReplyMs, entriesALine, firstPageMs }: RoomsResult,
  { members, online, conversations, missed }: Omit<RoomsOptions, 'say'>,
  { at, commit, machine, node }: Circumstances,
): string {
  const row = (what: string, values: readonly number[]): readonly string[] => [
    what,
    figure(median(values)),
    figure(Math.max(...values)),
  ];
  return [
    markdownTable(
      ['what', 'median ms', 'worst'],
      [
        row(`a line in a room of ${members}, until all ${online} who are online have it`, reachedMs),
        row('the same, from the reply to the sender on', afterReplyMs),
        row(
          `a login, until the list of ${conversations} conversations with ${missed} missed lines and a page are there`,
          firstPageMs,
        ),
      ],
    ),
    '',
    `Entries in the log for each line: ${figure(entriesALine)}.`,
    `${at}, commit ${commit}, Node ${node}, ${machine}.`,
  ].join('\n');
}
