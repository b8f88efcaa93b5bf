/* The warnings of `status` and `doctor` about limits that are nearly reached, or that refuse. */

import { joinWithAnd } from '../../base/join-with-and.ts';
import { conclaveCommand } from '../../base/shell-command.ts';
import { MAX_LIMITS } from '../../chat/commands/administration/limits.ts';
import { isNear } from '../../chat/text/near-limit.ts';
import type { LimitUsage, SenderUsage, Usage } from '../../chat/views/limit-usage.ts';
import type { NodeStatus } from '../../status/node-status.ts';
import type { ClusterAnswers } from '../api/query-cluster.ts';
import { requestHttp } from '../api/query-node.ts';
import { historyFull, mostUpToDate } from './history.ts';

const MESSAGE_EFFECTS = {
  refuse: 'Messages that do not fit are refused',
  'delete-oldest': 'When it runs out, the oldest messages are deleted',
};
const FILES_REFUSED = 'Files that do not fit are refused, with their messages';
const always = (effect: string) => ({ refuse: effect, 'delete-oldest': effect });

/** What each limit does, by the value of `whenFull`. Refusals can begin well below 100%. */
const EFFECTS = {
  memoryMB: MESSAGE_EFFECTS,
  storedMessages: MESSAGE_EFFECTS,
  historyLines: MESSAGE_EFFECTS,
  filesMB: { refuse: FILES_REFUSED, 'delete-oldest': 'When it runs out, the oldest files are deleted' },
  filesOfSenderMB: {
    refuse: FILES_REFUSED,
    'delete-oldest': 'When it runs out, their oldest files are deleted',
  },
  accounts: always('Sign-ups beyond it are refused'),
  rooms: always('Rooms beyond it are refused'),
} as const;

/** Who uses the space. Only operators may know. */
export type SpaceUsers = Partial<Omit<Usage, 'limits'>>;

const TIMEOUT_MS = 2_000;

/** Asks every node, because only the one that refused an upload knows of it. Asks none if all is well. */
export async function fetchSpaceUsers({
  answers,
  members,
  credentials,
}: ClusterAnswers): Promise<SpaceUsers> {
  const requests = answers.map(async (answer): Promise<SpaceUsers> => {
    const http = members.find(({ id }) => id === answer.node)?.http ?? '';
    if (answer.kind === 'down' || http === '' || !answer.status.limitUsage.some(isNear)) return {};
    try {
      const reply = await requestHttp(http, '/checks?only=space', { timeoutMs: TIMEOUT_MS, credentials });
      return reply.json() as SpaceUsers;
    } catch {
      // The warnings are useful without names too.
      return {};
    }
  });

  const all = await Promise.all(requests);
  return {
    senders: all.flatMap(({ senders = [] }) => senders),
    floodingBots: all.find((it) => it.floodingBots)?.floodingBots ?? {},
  };
}

/** The time of the last unresolved refusal on any node, for one limit or for all. */
export const lastRefusal = (up: readonly NodeStatus[], limit?: LimitUsage['name']): string | undefined =>
  up
    .flatMap(({ limitUsage }) => limitUsage)
    .flatMap(({ name, refusedAt = [] }) => (name === (limit ?? name) ? refusedAt : []))
    .sort()
    .at(-1);

/** One warning for each such limit. Pure. */
export function nearLimits(up: readonly NodeStatus[], users: SpaceUsers): readonly string[] {
  const status = mostUpToDate(up);
  if (status === undefined) return [];
  const warnedAlready = historyFull(up).length > 0 ? status.history.limitedBy : null;

  return status.limitUsage.flatMap((usage) => {
    const { name, limit } = usage;
    const refusedAt = lastRefusal(up, name);
    if (refusedAt === undefined && (!isNear(usage) || name === warnedAlready)) return [];

    // A refused sender need not be the fullest.
    const senders = name === 'filesOfSenderMB' ? (users.senders ?? []).filter(isNear) : [];
    const percent = senders.length === 0 ? usage.percent : Math.max(...senders.map((it) => it.percent));
    const bots = users.floodingBots?.[name] ?? senders.flatMap((it) => it.bots ?? []);

    const effect =
      refusedAt === undefined
        ? EFFECTS[name][status.whenFull ?? 'delete-oldest']
        : `${EFFECTS[name].refuse}. That last happened at ${refusedAt.slice(0, 16).replace('T', ' ')} UTC`;
    return `${subjectOf(name, senders)} ${percent}% of the space that ${name}=${limit} allows. ${effect}. ${remedy(usage)}${purgeAdvice(bots)}`;
  });
}

/** The purge of a webhook's creator would delete that user's own messages too. */
function purgeAdvice(bots: readonly string[]): string {
  const [first, ...others] = new Set(bots);
  if (first === undefined) return '';
  if (others.length === 0)
    return `. Or delete the posts of the webhook: ${conclaveCommand('users purge', [first], { 'dry-run': true })}`;

  const names = joinWithAnd([first, ...others]);
  return `. Or delete the posts of one webhook. Compare the bots ${names}: npx --no conclave users purge BOT --dry-run`;
}

function subjectOf(limit: LimitUsage['name'], senders: readonly SenderUsage[]): string {
  if (limit === 'historyLines') return 'The longest conversation uses';
  if (limit !== 'filesOfSenderMB') return 'The chat uses';

  const describe = ({ account, isWebhooks }: SenderUsage): string =>
    isWebhooks ? `the webhooks of ${account || 'a deleted user'}` : account;
  const names = [...new Set(senders.map(describe))];
  if (names.length === 0) return 'The files of a sender use';
  return `The files of ${joinWithAnd(names)} use${names.length > 1 ? ' up to' : ''}`;
}

function remedy({ name, limit, percent }: LimitUsage): string {
  if (limit >= MAX_LIMITS[name]) return 'This limit is at its maximum, so delete what is no longer needed';

  // After a limit was lowered, more than all of it can be in use.
  const doubled = Math.min(Math.ceil(2 * limit * Math.max(1, percent / 100)), MAX_LIMITS[name]);
  const action = name === 'memoryMB' ? 'Give the nodes more heap, and raise the limit' : 'Raise the limit';
  return `${action}: ${conclaveCommand('limits', [`${name}=${doubled}`])}`;
}
