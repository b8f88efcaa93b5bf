import { useMemo, useState } from 'preact/hooks';
import type { Room } from '../../../client/rooms.ts';
import { keyOf } from '../model/conversation.ts';
import { isMemberOf } from '../model/membership.ts';
import { isDeactivated } from '../model/roles.ts';
import type { ChatSession } from '../session/chat-session.ts';
import { useDebouncedEffect } from '../ui/async-effect.ts';
import type { WebhookBots } from './webhook-bots.ts';

/** Each join changes the room. A burst of them causes one request. */
const RELOAD_DELAY_MS = 200;

/**
 * Counts a room's members as its list of people does, without webhooks and deactivated accounts. The cluster
 * counts both, so this loads the members if the page knows any deactivated account. Null until then.
 */
export function useActiveMemberCount(
  room: Room | undefined,
  session: ChatSession,
  { bots, memberCount }: WebhookBots,
): number | null {
  const { people } = session.state.value;
  const hasDeactivated = useMemo(() => [...people.values()].some((it) => it.isDeactivated), [people]);
  const needsMembers = room !== undefined && isMemberOf(room) && hasDeactivated;

  const [members, setMembers] = useState<readonly string[] | null>(null);
  useDebouncedEffect([room, needsMembers], members === null ? 0 : RELOAD_DELAY_MS, async (isCurrent) => {
    if (!needsMembers) return;
    const loaded = await session.members(room.name);
    if (isCurrent()) setMembers(loaded.map(({ name }) => keyOf(name)));
  });

  if (!needsMembers) return memberCount;
  if (members === null || memberCount === null) return null;
  return memberCount - members.filter((name) => isDeactivated(people, name) && !bots.has(name)).length;
}
