/*
 * Finds the display names of rooms, such as `#Büro`, in a message's parsed markup, so that they are shown as
 * links.
 */

import type { Markup } from '../../../chat/text/inline-markup.ts';
import type { Room } from '../../../client/rooms.ts';

const REGEX_SPECIALS = /[\\^$.*+?()[\]{}|/]/g;

/** Turns the display names of rooms in parsed text into room links. */
export type RoomLinker = (parts: readonly Markup[]) => readonly Markup[];

/**
 * Creates a `RoomLinker` for these rooms. The markup parser only recognizes ASCII names, so it reads `#Büro`
 * as the room `#B` and the text `üro`. The linker joins such parts and splits them again at the display
 * names.
 */
export function roomLinker(rooms: Iterable<Pick<Room, 'name' | 'displayName'>>): RoomLinker {
  const titles = [...rooms].flatMap(({ name, displayName }) => (displayName ? { name, displayName } : []));
  if (titles.length === 0) return (parts) => parts;
  const byTitle = new Map(titles.map(({ name, displayName }) => [`#${displayName}`, name]));
  const byLowerCase = new Map([...byTitle].map(([title, name]) => [title.toLowerCase(), name]));
  const longestFirst = [...byTitle.keys()].sort((a, b) => b.length - a.length);
  const choices = longestFirst.map((title) => title.replaceAll(REGEX_SPECIALS, '\\$&')).join('|');
  // Chinese and Japanese have no spaces, so only a letter of an alphabet continues a word.
  const continuesWord = String.raw`[.-]?[\w\p{M}\p{sc=Latin}\p{sc=Cyrillic}\p{sc=Greek}]`;
  /** Matches, at the start of a word, either a whole display name or a plain `#name`. */
  const pattern = new RegExp(
    String.raw`(?<![\w&/#])((?:${choices})(?!${continuesWord})|#\w(?:[\w.-]*\w)?)`,
    'iu',
  );
  const split = (text: string): Markup[] =>
    text.split(pattern).flatMap((piece, at): Markup | [] => {
      // `split` puts the matches at odd indexes.
      if (at % 2 === 0) return piece === '' ? [] : { type: 'words', text: piece };
      return { type: 'room', name: byTitle.get(piece) ?? byLowerCase.get(piece.toLowerCase()) ?? piece };
    });
  return (parts) => {
    const linked: (readonly Markup[])[] = [];
    let text = '';
    for (const part of parts) {
      if (part.type === 'words') text += part.text;
      else if (part.type === 'room') text += part.name;
      else {
        linked.push(split(text), [part]);
        text = '';
      }
    }
    return [...linked, split(text)].flat();
  };
}
