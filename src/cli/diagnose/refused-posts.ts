/* The check of `conclave doctor` for webhooks whose posts were refused for their destination. */

import { durationText } from '../../base/duration-text.ts';
import { conclaveCommand } from '../../base/shell-command.ts';
import { hookOf } from '../../chat/state/settings-and-hooks.ts';
import type { RefusedWebhook } from '../../transport/webhooks/webhook-refusals.ts';
import type { ClusterAnswers } from '../api/query-cluster.ts';
import { requestHttp } from '../api/query-node.ts';

const TIMEOUT_MS = 30_000;

/** Asks every node, because only the one that refused a post knows of it if no notice could be posted. */
export async function refusedPosts({
  answers,
  members,
  credentials,
}: ClusterAnswers): Promise<readonly string[]> {
  const running = members.filter(({ id }) => answers.some(({ kind, node }) => kind === 'up' && node === id));
  const requests = running.map(async ({ http }): Promise<readonly RefusedWebhook[]> => {
    try {
      const reply = await requestHttp(http, '/webhooks/refusals', { timeoutMs: TIMEOUT_MS, credentials });
      return (reply.json() as { readonly refusals?: readonly RefusedWebhook[] }).refusals ?? [];
    } catch {
      return [];
    }
  });

  // The latest refusal of each webhook comes last, and so replaces the others.
  const all = (await Promise.all(requests)).flat().toSorted((a, b) => b.agoMs - a.agoMs);
  const latest = new Map(all.map((it) => [it.bot, it]));

  return Array.from(
    latest.values(),
    ({ bot, room, agoMs }) =>
      `A post of the webhook ${hookOf(bot)} in #${room} was refused ${durationText(agoMs)} ago, because it was for a person, an archived room, or a room that the webhook does not have. ` +
      `This line stays for a day. Correct the sender's channel, or add the room: ${conclaveCommand('webhooks create', ['ROOM', hookOf(bot)], { code: 'CODE' })}`,
  );
}
