/* Counts a room's deactivated members. They stay in the room, and the cluster's count includes them. */

import { useMemo, useState } from 'preact/hooks';
import type { Room } from '../../../client/rooms.ts';
import { isMemberOf } from '../model/membership.ts';
import { isDeactivated } from '../model/roles.ts';
import type { ChatProps } from '../session/chat-session.ts';
import { useDebouncedEffect } from '../ui/async-effect.ts';

/** The page does not load the profiles of more people than this, so it could not tell who is deactivated. */
const MAX_MEMBERS = 300;
/** Each join changes the room. A burst of them causes one request. */
const RELOAD_DELAY_MS = 200;

/** Returns null while the members are loading. A chat in which nobody is deactivated needs no request. */
export function useDeactivatedCount(room: Room | undefined, { state, session }: ChatProps): number | null {
  const { people } = state;
  const [loaded, setLoaded] = useState<readonly string[] | null>(null);
  const hasDeactivated = useMemo(() => [...people.values()].some((it) => it.isDeactivated), [people]);

  // A group conversation names its members in `talk`, which is null for a named room.
  const needsList = hasDeactivated && room?.talk === null && isMemberOf(room) && room.members <= MAX_MEMBERS;
  useDebouncedEffect([room?.members, needsList], loaded === null ? 0 : RELOAD_DELAY_MS, async (isCurrent) => {
    if (!needsList) return;
    const members = await session.members(room.name);
    if (isCurrent()) setLoaded(members.map(({ name }) => name));
  });

  const names = needsList ? loaded : (room?.talk ?? []);
  return names?.filter((name) => isDeactivated(people, name)).length ?? null;
}
