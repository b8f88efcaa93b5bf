import { median } from '../load/summary.ts';
import type { Circumstances } from '../circumstances.ts';
import { figure, markdownTable } from '../report/table.ts';
import { PASSWORDS, type ReturnTrial } from './run-return.ts';

export function returnReport(
  trials: readonly ReturnTrial[],
  people: number,
  { at, commit, machine, node }: Circumstances,
): string {
  const seconds = (ms: number): string => figure(ms / 1_000);
  const rows = trials.flatMap((trial, index) =>
    PASSWORDS.map((kind) => {
      const { backMs, loginMs, gaveUp } = trial.with[kind];
      return [
        `${index + 1}`,
        kind,
        `${backMs.length}`,
        `${gaveUp}`,
        seconds(median(backMs)),
        seconds(Math.max(...backMs)),
        seconds(median(loginMs)),
        seconds(Math.max(...loginMs)),
        figure(trial.nodesCores),
        figure(trial.othersCores),
        figure(trial.load),
      ];
    }),
  );
  const head = [
    'trial',
    'password',
    'back',
    'gave up',
    'median s',
    'last s',
    'login s',
    'longest s',
    'nodes',
    'others',
    'load',
  ];
  return [
    markdownTable(head, rows),
    '',
    `${people} IRC clients whose node is killed, until they are in their room on another one. Half of them have a password of their own for the program ("app"). A login counts from the client's new connection, which it makes after 2 to 7 s. "nodes" and "others": processors that the nodes and all else used meanwhile.`,
    `${at}, commit ${commit}, Node ${node}, ${machine}.`,
  ].join('\n');
}
