/* Names the situations that a compared plan has reached. */

import { parsed } from '../queries.ts';
import { OBSERVER, type Step } from '../run.ts';
import type { PlanComparison } from './compare-plan.ts';

/** For some situations, the channel and a pattern of the line that shows them. */
const SIGNS: readonly (readonly [situation: string, channel: string, line: RegExp])[] = [
  ['reason of a deletion', 'IRC', / REDACT \S+ \d+ /],
  ['reason of a departure', 'IRC', / (?:PART \S+|KICK \S+ \S+) (?!:no reason)/],
  ['setter of a topic', 'IRC', / 333 /],
  ['name that is taken', 'device reply', /^#\d+\|taken\|/],
  ['line of a guest', 'device line', /is here as a guest/],
  ['group conversation', 'device line', /#[\w-]+~\d/],
  ['room with a guest', 'device reply', /guests=/],
  ['separated guest', 'device reply', /no longer share a room/],
  ['reminder', 'device line', /RemindServ/],
  ['refused login on IRC', 'IRC', / 904 /],
  ['list without a login', 'list (anonymous)', /./],
  ['post', 'HTTP', /"ts":"|"create_at":/],
  ['reply in a thread', 'HTTP', /"thread_ts":|"root_id":"p/],
  ['post with a file', 'HTTP', /"permalink":|"file_ids":\["/],
  ['unknown room', 'HTTP', /channel_not_found/],
  ['unknown message', 'HTTP', /root_id\.app_error/],
  ['archived room', 'HTTP', /"error":"is_archived"|room is archived/],
  ['reference to an own room', 'HTTP', /^submitted .*"text":"#[a-z]+ #[a-z]+ /],
  ['list of own rooms', 'HTTP', /"channels":\[\{/],
  ['lookup of an own room', 'HTTP', /"team_id":.*"display_name":|"display_name":.*"team_id":/],
  ['edit', 'HTTP', /^submitted .*"edit-post"/],
];

/** For the lists of administrators, a pattern of an entry. */
const LIST_ENTRIES: Readonly<Record<string, RegExp>> = {
  invitations: /\|left=/,
  webhooks: /\|#\w+\|.*-bot/,
  rooms: /members=/,
  audit: /action=/,
};

export function* situationsIn(comparison: PlanComparison): Generator<string> {
  const { steps, observations, differences, aimedSteps, strangers, hasSeenUnfinishedDeletion } = comparison;
  yield* differences;
  if (hasSeenUnfinishedDeletion) yield 'unfinished deletion';
  for (const step of aimedSteps) yield* requestsIn(step);
  for (const name of strangers) yield `stranger ${name}`;
  for (const step of steps) {
    if (step.kind === 'snapshot') yield 'snapshot';
    if (step.kind === 'line' && step.line.split(/[^a-z]+/i).some((it) => strangers.includes(it)))
      yield* requestsIn(step).map((it) => `${it} about a stranger`);
  }

  const lockedOutAt = steps.findIndex(({ kind }) => kind === 'locked-out');
  for (const { channel, lines, step: at } of observations) {
    const step = steps[at]!;
    const has = (pattern: RegExp): boolean => lines.some((line) => pattern.test(line));
    yield channel;
    for (const [situation, from, pattern] of SIGNS) if (channel === from && has(pattern)) yield situation;

    const [, list = ''] = (step.kind === 'line' && /administration\|(\w+)/.exec(step.line)) || [];
    if (list in LIST_ENTRIES && has(LIST_ENTRIES[list]!)) yield `list of ${list}`;

    const isLateRepeat = step.kind === 'repeat' && lockedOutAt !== -1 && at > lockedOutAt;
    if (isLateRepeat && has(/ sends: /)) yield 'mail in a repeat after a lockout';
  }
}

/** The kind of the observer's request. One that the node cannot parse has the kind `invalid`. */
function requestsIn(step: Step): readonly string[] {
  if (step.kind === 'http') return [`${step.method} ${step.url.split('?')[0]}`];
  if (step.kind === 'irc') return step.by === OBSERVER ? ['request on IRC'] : [];
  if (step.kind !== 'line') return [];

  const request = parsed(step.line.replace(/^#q\|/, ''));
  return [`request ${request.kind === 'query' ? request.query.kind : request.kind}`];
}
