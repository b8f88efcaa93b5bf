/*
 * Describes the bytes that a codec writes. Nodes never read a layout. `npm run reference` turns the layouts
 * into test/reference/stored-layouts.md, so that the file cannot differ from the declarations.
 */

/** The types that are not built from other fields. The page explains each. */
export type BasicType = 'whole' | 'signed' | 'flag' | 'text' | 'digest' | 'time' | 'proof';

export type Layout =
  | { readonly kind: 'basic'; readonly type: BasicType }
  /** One byte, which is the word's index. `null` stands for no word. */
  | { readonly kind: 'word'; readonly words: readonly (string | null)[] }
  /** Like `word`, except that a word outside the list is written as a text. */
  | { readonly kind: 'word-or-text'; readonly words: readonly string[] }
  /** `optional` begins with a flag. `omissible` takes no bytes at all while it is null. */
  | { readonly kind: 'list' | 'optional' | 'omissible'; readonly of: Layout }
  | ({ readonly kind: 'group' } & GroupLayout)
  | { readonly kind: 'union'; readonly label: string; readonly kinds: readonly GroupLayout[] }
  /** A constant, or a value that is derived or stored elsewhere. */
  | { readonly kind: 'unwritten' };

export interface GroupLayout {
  readonly label: string;
  /** `code` precedes a field that a later release added, and is 0 for the other fields. */
  readonly fields: readonly { readonly name: string; readonly code: number; readonly layout: Layout }[];
}

export const basic = (type: BasicType): Layout => ({ kind: 'basic', type });

export const UNWRITTEN: Layout = { kind: 'unwritten' };
