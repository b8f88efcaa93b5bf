import { folded } from '../../../chat/text/search-terms.ts';
import { normalText } from '../../../chat/text/visible-text.ts';
import type { ChatState } from './chat-state.ts';
import { keyOf } from './conversation.ts';

/** A typed room name as nodes store it, without the `#`. */
export const typedName = (typed: string): string => normalText(typed.replace(/^[\s#]+/, ''));

/** Finds a room by its name or display name, with or without the `#`. @returns its name. */
export function findRoomByName({ rooms }: Pick<ChatState, 'rooms'>, typed: string): string | undefined {
  const wanted = typedName(typed);
  const all = [...rooms.values()];
  const room =
    rooms.get(keyOf(`#${wanted}`)) ??
    all.find(({ displayName }) => displayName === wanted) ??
    all.find(({ displayName }) => displayName?.toLowerCase() === wanted.toLowerCase());
  return room?.name;
}

/** The nearest valid room name under version 5 of the rules: `hut weekend` is `#hut-weekend`, and `Büro & Küche` is `#Buro-Kuche`. Letters of other scripts stay, and make it invalid. */
export function roomName(typed: string): string {
  const name = typed
    .normalize('NFC')
    .replaceAll(/(?![a-z])\p{Script=Latin}/giu, (letter) =>
      letter === letter.toLowerCase() ? folded(letter) : folded(letter).toUpperCase(),
    );
  const words = name.replaceAll(/['’]/g, '').match(/[\p{L}\p{M}\p{N}_.-]+/gu) ?? [];
  return `#${words.join('-')}`;
}
