import { withoutYielding } from '../../base/work.ts';
import { banAdvice } from '../../chat/text/expired-accounts.ts';
import type { SavedChat } from '../../node/backups/saved-chat.ts';

/**
 * Names the accounts that are open in a cluster created from this chat, although their single sign-on has
 * expired by now. Logins expire by the cluster's own clock, which continues from where the chat was saved.
 */
export function describeReopened(
  { machine, applier, atMs }: SavedChat,
  nowMs = Date.now(),
): readonly string[] {
  const access = machine.people()?.access;
  if (access === undefined) return [];

  const savedMs = applier.lastApplied.clusterTimeMs;
  const elapsedMs = Math.max(0, nowMs - (atMs ?? nowMs));
  return banAdvice(
    'These accounts are open, although their last single sign-on in this data has expired by now.',
    withoutYielding(access.reopenedByRestore(savedMs, elapsedMs)),
  );
}
