/*
 * The sentences that `status`, `doctor` and `upgrade` print about the chat's history, which is counted in
 * lines (messages and events). Old lines are deleted for two reasons: retention (the limits `historyDays` and
 * `historyLines`), and lack of space (`storedMessages` and `memoryMB`). With `whenFull=refuse`, only
 * `historyDays` deletes.
 * `KEEP_HISTORY` has the values of the limits that keep everything. `up` is the status of each node that
 * responded. All functions are pure.
 */

import { formatSize } from '../../base/size-text.ts';
import { conclaveCommand } from '../../base/shell-command.ts';
import { MIB } from '../../base/units.ts';
import { HISTORY_SHARE } from '../../chat/state/retention.ts';
import { isNear } from '../../chat/text/near-limit.ts';
import { KEEP_HISTORY } from '../../config/limits-schema.ts';
import type { HistoryStatus, NodeStatus } from '../../status/node-status.ts';
import type { NodeAnswer } from '../api/query-node.ts';

/** `doctor` warns this many days before history runs out of space. */
const WARN_DAYS = 56;
const KEEP_COMMAND = 'npx --no conclave limits history=keep';

type StatusWithHistory = NodeStatus & { readonly history: HistoryStatus };

const formatCount = (value: number): string => value.toLocaleString('en');
const approximate = (value: number): string => formatCount(Number(value.toPrecision(2)));

/** Returns the status with the highest applied index. Undefined if no node reports its history yet. */
export function mostUpToDate(up: readonly NodeStatus[]): StatusWithHistory | undefined {
  return up
    .flatMap((status) => (status.history ? [{ ...status, history: status.history }] : []))
    .sort((a, b) => b.appliedIndex - a.appliedIndex)[0];
}

/** The size of history in lines, memory and disk space. */
export function historySize(up: readonly NodeStatus[]): readonly string[] {
  const status = mostUpToDate(up);
  if (status === undefined || status.history.lines === 0) return [];
  const { history, room: memory } = status;
  const fileBytes = Math.max(...up.map((node) => node.history?.fileBytes ?? 0));
  const linesText = `${formatCount(history.lines)} ${history.lines === 1 ? 'line' : 'lines'}`;
  const spaceText = history.linesLeft === 0 ? 'no' : `about ${approximate(history.linesLeft)}`;
  const usedPercent = Math.floor((100 * memory.usedBytes) / memory.limitBytes);

  const clauses = [
    `History: ${linesText}, space for ${spaceText} more`,
    `memory limit ${usedPercent} % used`,
  ];
  if (fileBytes !== 0) clauses.push(`history file ${formatSize(fileBytes)} (not shown by du)`);
  return [clauses.join('; ')];
}

/**
 * What `historyDays` and `historyLines` delete, and the command that stops it. Empty if they keep everything.
 */
export function historyRetention(up: readonly NodeStatus[]): readonly string[] {
  const status = mostUpToDate(up);
  if (status === undefined) return [];

  const { historyDays, historyLines, fullConversations, deletedPerDay } = status.history;
  const hasAgeLimit = historyDays < KEEP_HISTORY.historyDays;
  const hasLineLimit = historyLines < KEEP_HISTORY.historyLines;

  const rules: string[] = [];
  if (hasAgeLimit) rules.push(`after ${formatCount(historyDays)} ${historyDays === 1 ? 'day' : 'days'}`);
  // `fullConversations` counts the conversations that have reached `historyLines`.
  if (status.whenFull !== 'refuse' && (hasLineLimit || fullConversations > 0)) {
    const reachedText = fullConversations === 0 ? '' : ` (reached by ${formatCount(fullConversations)})`;
    rules.push(`beyond ${formatCount(historyLines)} lines in a conversation${reachedText}`);
  }
  if (rules.length === 0) return [];

  const rate = deletedPerDay === 0 ? 'none at present' : `about ${approximate(deletedPerDay)} a day`;
  // If both limits are already at their "keep" values, only a higher `historyLines` helps.
  const fix =
    hasLineLimit || hasAgeLimit
      ? KEEP_COMMAND
      : conclaveCommand('limits', [
          `historyLines=${Math.min(2 * historyLines, KEEP_HISTORY.storedMessages)}`,
        ]);
  return [`Messages are deleted ${rules.join(' and ')}: ${rate}. To keep them: ${fix}`];
}

/** Says how to raise the limit that history reaches first, or that it cannot be raised. */
function adviceForSpace({ history, room: memory, whenFull, limitUsage }: StatusWithHistory): string {
  const { lines, linesLeft, limitedBy } = history;
  if (limitedBy === 'memoryMB') {
    const twiceMB = Math.ceil((2 * memory.limitBytes) / MIB);
    return `Give the nodes more heap, and raise the limit: ${conclaveCommand('limits', [`memoryMB=${twiceMB}`])}`;
  }

  // `history=keep` would also lift a `historyDays` that the operator has chosen.
  const raiseLimit = `Raise the limit: ${conclaveCommand('limits', [`storedMessages=${KEEP_HISTORY.storedMessages}`])}`;
  if (whenFull === 'refuse') {
    const { limit = 0 } = limitUsage.find(({ name }) => name === limitedBy) ?? {};
    return limit < KEEP_HISTORY.storedMessages
      ? raiseLimit
      : 'This limit is at its maximum. To make space: npx --no conclave messages delete --before DATE';
  }

  // History may fill `HISTORY_SHARE` of `storedMessages`. That limit is inferred from
  // the lines that fit. `linesLeft` is an estimate, hence the margin of 1%.
  const isAtMaximum = lines + linesLeft >= 0.99 * HISTORY_SHARE * KEEP_HISTORY.storedMessages;
  return isAtMaximum
    ? 'This limit is at its maximum. To keep the oldest messages, keep a backup.'
    : raiseLimit;
}

/**
 * Returns a warning if history has no space left, or will have none within `withinDays`. With 0, it warns
 * only if that has happened.
 */
export function historyFull(up: readonly NodeStatus[], withinDays = WARN_DAYS): readonly string[] {
  const status = mostUpToDate(up);
  if (status === undefined || status.history.lines === 0) return [];
  // `linesLeft` more lines fit until the limit that `limitedBy` names is reached.
  const { linesLeft, limitedBy, addedPerDay, deletedPerDay } = status.history;
  const refuses = status.whenFull === 'refuse';
  const fix = adviceForSpace(status);

  // From here on, `near-limits.ts` gives the advice.
  if (refuses && status.limitUsage.some((it) => it.name === limitedBy && isNear(it))) return [];

  if (linesLeft === 0 && refuses)
    return [`The chat has reached ${limitedBy} or is close to it, so new messages can be refused. ${fix}`];
  if (linesLeft === 0)
    return [
      `History has reached ${limitedBy}, so the oldest messages are deleted: about ${approximate(deletedPerDay)} a day. ${fix}`,
    ];

  // Infinity if history is not growing.
  const daysLeft = linesLeft / Math.max(0, (addedPerDay ?? 0) - deletedPerDay);
  if (daysLeft >= withinDays) return [];
  const effect = refuses ? 'new messages can then be refused' : 'the oldest messages will then be deleted';
  return [
    `History will reach ${limitedBy} in about ${formatCount(Math.ceil(daysLeft))} ${daysLeft <= 1 ? 'day' : 'days'}, and ${effect}. ${fix}`,
  ];
}

/**
 * Returns the lines about history that `status` prints. `upgrade` passes `deletions`, which omits the size.
 */
export function historyReport(
  answers: readonly NodeAnswer[],
  detail: 'with-size' | 'deletions' = 'with-size',
): readonly string[] {
  const up = answers.flatMap((answer) => (answer.kind === 'up' ? [answer.status] : []));
  const deletions = [...historyRetention(up), ...historyFull(up, 0)];
  return detail === 'with-size' ? [...historySize(up), ...deletions] : deletions;
}

/** Expands `limits history=keep` into changes to the current limits. It never lowers a limit. */
export function keepChanges(limits: Readonly<Record<string, unknown>>): Readonly<Record<string, number>> {
  return Object.fromEntries(
    Object.entries(KEEP_HISTORY).map(([name, limit]) => [name, Math.max(Number(limits[name]), limit)]),
  );
}
