/*
 * Resolves Slack's references in a webhook's post: `<@U…>` to an imported user, `<#C…>` to a room, and
 * `<!subteam^…>` to a user group. The names are for the post's readers. The response to its sender must not
 * contain them.
 *
 * An imported user or room has an `origin`, which holds its workspace and its ID in Slack.
 */

import type { ChatState } from '../state/chat-state.ts';
import type { Room } from '../state/conversation.ts';
import { workspaceOf } from '../state/origins.ts';
import { isUserGroup } from '../state/people.ts';
import { servesRoom, type Hook } from '../state/settings-and-hooks.ts';
import type { SlackNames } from '../text/slack/dialects.ts';
import { roomIndexIn, roomsOfHook, theOnly } from './hook-rooms.ts';

/**
 * Each lookup takes constant time. Use the result for one post only, because it does not notice a change of
 * the webhook's rooms.
 */
export function hookNames(state: ChatState, hook: Hook): SlackNames {
  const { accounts, people, conversations } = state;
  const ownWorkspaces = new Set(roomsOfHook(state, hook).map(({ origin }) => workspaceOf(origin)));

  /** Two workspaces can have the same ID. The sender then means the one that the webhook's rooms are from. */
  const choose = <Item extends { readonly origin: string }>(items: readonly Item[]): Item | undefined =>
    theOnly(items) ?? theOnly(items.filter(({ origin }) => ownWorkspaces.has(workspaceOf(origin))));

  const roomAt = (index: Room['index']): readonly Readonly<Room>[] => {
    const room = conversations.table.get(index);
    return room?.kind === 'room' ? [room] : [];
  };
  const isOwn = ({ index }: Readonly<Room>): boolean => servesRoom(state, hook, index);

  return {
    person(id) {
      const person = choose(people.bySlackId.of(id));
      return person && accounts.get(person.account)?.name;
    },

    userGroup: (name) => (isUserGroup(state, name) ? name : undefined),

    room(id) {
      // The private rooms of others are dropped before the choice, so that they cannot make an ID ambiguous.
      const imported = conversations.bySlackId.of(id).flatMap(roomAt);
      const nameable = imported.filter((it) => isOwn(it) || it.entry === 'open');
      const withSlackId = theOnly(nameable.filter(isOwn)) ?? choose(nameable);

      // Otherwise it may be an ID from one of this chat's responses, which contains the room's index. Only
      // the webhook's own rooms count, because it has never been given the ID of another.
      const room = withSlackId ?? roomAt(roomIndexIn(id)).find(isOwn);
      return room?.name.slice(1);
    },
  };
}
