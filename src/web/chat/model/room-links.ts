/*
 * Finds the names of rooms in a message's parsed markup, so that they are shown as links. A room can be named
 * by its address, which is a restricted ASCII name such as `#buero`, or by its display name, such as `#Büro`.
 */

import type { Markup } from '../../../chat/text/inline-markup.ts';
import { CONTINUES_WORD } from '../../../chat/text/letters.ts';
import { namePrefixes, type Named, type NamePrefix } from '../../../chat/text/names.ts';
import { keyOf } from './conversation.ts';
import { resolverFor } from './names.ts';

/**
 * Matches a `#` that starts a word, and captures the text from there in which a room's name is looked for.
 * The capture is inside a lookahead, so that each later `#` is matched too. It includes at most two more `#`,
 * which keeps the work linear.
 */
const ROOM_START = /(?<![\w&/#])(?=((?:#[^#\n]{0,130}){1,3}))/gu;
/** Matches a text that continues a word, so that a name cannot end before it. */
const IN_WORD = new RegExp(`^(?:${CONTINUES_WORD})`, 'u');

/** Turns the names of rooms in parsed text into room links. */
export type RoomLinker = (parts: readonly Markup[]) => readonly Markup[];

/**
 * Finds the room at the start of a text, and the offset at which its name ends. An address wins, so that a
 * new display name cannot take over the links in earlier messages. Among display names the longest wins.
 * `isContested` is then true if a shorter one belongs to another room.
 */
function roomAt(
  text: string,
  rooms: ReadonlyMap<string, Named>,
): { name: string; end: number; isContested: boolean } | null {
  // Each prefix is a known name with which the text starts. Its `names` are the addresses that it can mean.
  const prefixes = namePrefixes(text, resolverFor(rooms), (end) => !IN_WORD.test(text.slice(end, end + 3)));
  const isAddress = ({ end, names: [name = ''] }: NamePrefix): boolean => {
    const typed = keyOf(text.slice(0, end));
    return typed === keyOf(name) || typed === keyOf(rooms.get(keyOf(name))?.formerName ?? '');
  };
  const address = prefixes.findLast(isAddress);

  // The prefixes come shortest first. After an address, the link may still cover a longer name of the same
  // room: all of `#sales Europe`, if that is the display name of `#sales`.
  const namesSameRoom = ({ names }: NamePrefix): boolean => names.join() === address?.names.join();
  const chosen = address === undefined ? prefixes.at(-1) : prefixes.findLast(namesSameRoom);
  if (chosen === undefined) return null;

  // A display name that several rooms share links to none.
  const [name, other] = chosen.names;
  if (name === undefined || other !== undefined) return null;

  const isContested = address === undefined && prefixes.some(({ names }) => names[0] !== name);
  return { name, end: chosen.end, isContested };
}

/**
 * Creates a `RoomLinker`. The markup parser only recognizes ASCII names, so it reads `#Büro` as the room `#B`
 * and the text `üro`. The linker joins such parts and splits them again at the names.
 */
export function roomLinker(rooms: ReadonlyMap<string, Named>): RoomLinker {
  return (parts) => {
    // Collects each run of words and rooms in `text`, and splits it when another kind of part ends it.
    const linked: (readonly Markup[])[] = [];
    let text = '';
    for (const part of parts) {
      if (part.type === 'words') text += part.text;
      else if (part.type === 'room') text += part.name;
      else {
        linked.push(splitAtRooms(text, rooms), [part]);
        text = '';
      }
    }
    linked.push(splitAtRooms(text, rooms));

    return linked.flat().filter((part) => part.type !== 'words' || part.text !== '');
  };
}

/** Splits a text into words and rooms. A contested display name is followed by the room's address. */
function splitAtRooms(text: string, rooms: ReadonlyMap<string, Named>): Markup[] {
  const parts: Markup[] = [];
  /** The text up to this offset is in `parts`. A `#` before it is inside the last room's name. */
  let done = 0;
  for (const { index, 1: candidate = '' } of text.matchAll(ROOM_START)) {
    const room = index < done ? null : roomAt(candidate, rooms);
    if (room === null) continue;

    parts.push({ type: 'words', text: text.slice(done, index) }, { type: 'room', name: room.name });
    if (room.isContested) parts.push({ type: 'words', text: ` (${room.name})` });
    done = index + room.end;
  }
  return [...parts, { type: 'words', text: text.slice(done) }];
}
