/* The warnings of `doctor` about limits that are nearly reached. All functions are pure. */

import { joinWithAnd } from '../../base/join-with-and.ts';
import { MAX_LIMITS } from '../../chat/commands/administration/limits.ts';
import { NEAR_LIMIT_PERCENT } from '../../chat/text/near-limit.ts';
import type { LimitUsage, SenderUsage } from '../../chat/views/limit-usage.ts';
import type { NodeStatus } from '../../status/node-status.ts';
import { historyFull, mostUpToDate } from './history.ts';

const MESSAGE_EFFECTS = {
  refuse: 'new messages are refused',
  'delete-oldest': 'the oldest messages are deleted',
};

/** What each limit does when it is reached, by the value of `whenFull`. */
const EFFECTS = {
  memoryMB: MESSAGE_EFFECTS,
  storedMessages: MESSAGE_EFFECTS,
  historyLines: MESSAGE_EFFECTS,
  filesMB: { refuse: 'new files are refused', 'delete-oldest': 'the oldest files are deleted' },
  filesOfSenderMB: {
    refuse: 'their new files are refused',
    'delete-oldest': 'their oldest files are deleted',
  },
  accounts: { refuse: 'nobody can sign up', 'delete-oldest': 'nobody can sign up' },
  rooms: { refuse: 'new rooms are refused', 'delete-oldest': 'new rooms are refused' },
} as const;

const isNear = ({ percent }: LimitUsage | SenderUsage): boolean => percent >= NEAR_LIMIT_PERCENT;

/** @param senders empty if the caller may not see users' names. */
export function nearLimits(up: readonly NodeStatus[], senders: readonly SenderUsage[]): readonly string[] {
  const status = mostUpToDate(up);
  if (status?.limitUsage === undefined) return [];
  const warnedAlready = historyFull(up).length > 0 ? status.history.limitedBy : null;

  return status.limitUsage
    .filter((usage) => isNear(usage) && usage.name !== warnedAlready)
    .map((usage) => {
      const { name, limit, percent } = usage;
      const subject = subjectOf(name, senders.filter(isNear));
      const effect = EFFECTS[name][status.whenFull ?? 'delete-oldest'];
      return `${subject} ${percent}% of the space that ${name}=${limit} allows. When it runs out, ${effect}. ${remedy(usage)}`;
    });
}

function subjectOf(limit: LimitUsage['name'], senders: readonly SenderUsage[]): string {
  if (limit === 'historyLines') return 'The longest conversation uses';
  if (limit !== 'filesOfSenderMB') return 'The chat uses';

  const names = senders.map(({ account, isWebhooks }) =>
    isWebhooks ? `the webhooks of ${account || 'a deleted user'}` : account,
  );
  if (names.length === 0) return 'The files of a sender use';
  return `The files of ${joinWithAnd(names)} use${names.length > 1 ? ' up to' : ''}`;
}

function remedy({ name, limit, percent }: LimitUsage): string {
  if (limit >= MAX_LIMITS[name]) return 'This limit is at its maximum, so delete what is no longer needed';

  // After a limit was lowered, more than all of it can be in use.
  const doubled = Math.min(Math.ceil(2 * limit * Math.max(1, percent / 100)), MAX_LIMITS[name]);
  const action = name === 'memoryMB' ? 'Give the nodes more heap, and raise the limit' : 'Raise the limit';
  return `${action}: npx --no conclave limits ${name}=${doubled}`;
}
