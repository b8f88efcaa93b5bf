/* Checks whether a node's name fits into the formats of the log. */

import { describeValue } from '../../base/arguments.ts';

/** Payloads store a name as Latin-1, with a length of one byte. */
const MAX_ENCODED_CHARACTERS = 255;
const BEYOND_LATIN_1 = /[\u0100-\uffff]/;
/**
 * The limit for any name. A stored vote includes the candidate's name, and the log reads back at most 1,024
 * bytes of it.
 */
export const MAX_NAME_CHARACTERS = 256;

/**
 * Classifies a node name. An `unencodable` name does not fit into a batch of commands. Earlier releases
 * accepted such names, so an existing member with one still starts, votes, leads and can be removed. But it
 * cannot submit commands, and no new member with such a name can be added.
 */
export function classifyNodeName(name: string): 'valid' | 'unencodable' | 'invalid' {
  if (name === '' || name.length > MAX_NAME_CHARACTERS) return 'invalid';
  return name.length > MAX_ENCODED_CHARACTERS || BEYOND_LATIN_1.test(name) ? 'unencodable' : 'valid';
}

/** Explains why the log cannot store this name. Returns null if it can. */
export function nodeNameProblem(name: string): string | null {
  if (classifyNodeName(name) === 'valid') return null;
  return `the log cannot store the node name ${describeValue(name)}; use a name of 1 to ${MAX_ENCODED_CHARACTERS} Latin-1 characters`;
}
