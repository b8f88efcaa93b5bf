/*
 * The content of commands: texts with their mentions, file names, and topics. It is drawn from one small
 * vocabulary, which also supplies the search words, so that searches find it.
 */

import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { StoredFile } from '../../../src/chat/state/message-metadata.ts';
import { parseFileText, textWithFile } from '../../../src/chat/text/file-address.ts';
import { HERE } from '../../../src/chat/text/mentions.ts';
import type { Dice } from './dice.ts';
import { OBSERVER, type Variation } from './run.ts';

export const WORDS = ['cake', 'safe', '6543', 'tür'] as const;
const MENTIONS = [`@${OBSERVER}`, `@${OBSERVER}`, `@${OBSERVER}`, '@all', '@ann', HERE, `\`@${OBSERVER}\``];
/** What `has:link` finds. */
const LINK = 'www.a.de';
/** These have the same length in bytes. */
const FILE_NAMES = ['cake.jpg', 'safe.jpg', '6543.pdf'] as const;
/** Occurs only in blank content. It has two bytes, so twins also differ in their numbers of characters. */
export const BLANK_LETTER = 'ж';
const BLANK_FILE_NAME = 'zzzz.zzz';

/** A text or a topic. If it has a file, it ends with that file's address. */
export interface Piece {
  readonly text: string;
  readonly file: StoredFile | null;
}

/**
 * Returns the command with each piece replaced. Pieces are the non-empty fields `text` and `topic` at any
 * depth, so those of a new command are found too. They are numbered from 0.
 */
export function mapPieces(body: CommandBody, replace: (piece: Piece, number: number) => Piece): CommandBody {
  let count = 0;
  const visit = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(visit);
    if (typeof value !== 'object' || value === null) return value;
    const fields = Object.fromEntries(Object.entries(value).map(([key, field]) => [key, visit(field)]));
    for (const key of ['text', 'topic']) {
      const text = fields[key];
      if (typeof text !== 'string' || text === '') continue;
      const piece = replace({ text, file: (fields['file'] ?? null) as StoredFile | null }, count++);
      fields[key] = piece.text;
      if (piece.file !== null) fields['file'] = piece.file;
    }
    return fields;
  };
  return visit(body) as CommandBody;
}

const drawToken = (dice: Dice): string =>
  dice.oneIn(3) ? dice.pick(...MENTIONS, LINK) : dice.pick(...WORDS);

/** Draws a text of a few words and mentions. Some are long, because long texts count as more work. */
export function drawText(dice: Dice): string {
  const length = dice.oneIn(25) ? 60 : 1 + dice.below(7);
  return Array.from({ length }, () => drawToken(dice)).join(' ');
}

/** Builds a message with a file, as a node does after an upload. */
export const withFile = (caption: string, file: StoredFile): Piece => ({
  text: textWithFile(caption, { ...file, width: null, height: null, isGone: false }),
  file,
});

export const drawFile = (dice: Dice, number: number): StoredFile => ({
  id: number.toString(16).padStart(32, '0'),
  name: dice.pick(...FILE_NAMES),
  type: 'image/jpeg',
  bytes: 10,
  checksum: '',
});

/**
 * Returns other content with the same length in bytes. `blank` content matches no search and mentions nobody,
 * and `loud` content matches as much as fits.
 */
export function variedContent({ text, file }: Piece, variation: Variation): Piece {
  if (file === null) return { text: variedText(text, variation), file };
  const name = variation === 'blank' ? BLANK_FILE_NAME : FILE_NAMES.find((it) => it !== file.name)!;
  return withFile(variedText(parseFileText(text)!.caption, variation), { ...file, name });
}

const LOUD = [`@${OBSERVER}`, ...WORDS, '@all', LINK];

function variedText(text: string, variation: Variation): string {
  const bytes = Buffer.byteLength(text);
  // Half as many two-byte letters, and one more byte if the length is odd.
  if (variation === 'blank') return BLANK_LETTER.repeat(bytes >> 1) + 'z'.repeat(bytes & 1);

  // Add words while they fit, and pad the rest with exclamation marks.
  let varied = '';
  for (let count = 0; ; count += 1) {
    const longer = `${varied} ${LOUD[count % LOUD.length]}`.trimStart();
    if (Buffer.byteLength(longer) > bytes) return varied + '!'.repeat(bytes - Buffer.byteLength(varied));
    varied = longer;
  }
}

/** Replaces each emoji of `AllCommands` with an unused one, so that reactions keep their outcomes. */
export const otherEmoji = (emoji: string): string => (emoji === '👍' ? '😀' : '😎');
