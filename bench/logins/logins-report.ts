import { median } from '../load/summary.ts';
import type { Circumstances } from '../circumstances.ts';
import { figure, markdownTable } from '../report/table.ts';
import type { LoginsResult } from './run-logins.ts';

export function loginsReport(
  { stages, pauses, loginMs, allMs, heldBack, backMs }: LoginsResult,
  { at, commit, machine, node }: Circumstances,
): string {
  const rows = stages.map(({ name, messageMs, nodes }) => {
    const own = pauses.filter(({ stage }) => stage === name);
    return [
      name,
      `${messageMs.length}`,
      figure(median(messageMs)),
      figure(shareOf(messageMs, 0.99)),
      figure(Math.max(0, ...messageMs)),
      figure(Math.max(0, ...own.map(({ mostWorkedMs }) => mostWorkedMs))),
      figure(Math.max(0, ...own.map(({ longest }) => longest?.pauseMs ?? 0))),
      nodes.map(({ hashes }) => hashes).join(', '),
      nodes.map(({ processorMs }) => figure(processorMs / 1_000)).join(', '),
    ];
  });
  const head = [
    'meanwhile',
    'messages',
    'median ms',
    '99 % ms',
    'longest ms',
    'most worked in one pause ms',
    'longest pause ms',
    'hashes by node',
    'processor s by node',
  ];
  const seconds = (ms: readonly number[]): string =>
    `${figure(median(ms) / 1_000)} s for half of them, ${figure(Math.max(...ms) / 1_000)} s for all`;
  return [
    markdownTable(head, rows),
    '',
    `${loginMs.length} people log in: ${seconds(loginMs)}; with their conversations: ${seconds(allMs)}; told ${heldBack} times to try again. All come back at once: ${seconds(backMs)}.`,
    `Messages are those of somebody who chats at each node. A pause is a time for which a node's main thread attends to nothing else; it works in it, or waits for a core.`,
    `${at}, commit ${commit}, Node ${node}, ${machine}.`,
  ].join('\n');
}

const shareOf = (values: readonly number[], share: number): number =>
  values.toSorted((a, b) => a - b)[Math.floor((values.length - 1) * share)] ?? 0;
