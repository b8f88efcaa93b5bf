/* Changes one value in the text of a configuration file. All other text stays, including comments. */

import { applyEdits, modify, type JSONPath } from 'jsonc-parser';
import { isGarbled } from '../base/text-encoding.ts';
import { CliError } from './output.ts';

/**
 * Sets the value at `path`. A value of undefined removes the key, and the index -1 appends to a list.
 * @throws {CliError} if writing the text back would destroy a comment that could not be decoded.
 */
export function withValue(text: string, path: JSONPath, value: unknown): string {
  if (isGarbled(text))
    throw new CliError(
      `line ${text.split('\n').findIndex(isGarbled) + 1} of the configuration is not UTF-8, and editing the file would damage it. Retype that line, and save the file as UTF-8.`,
    );

  return applyEdits(
    text,
    modify(text, path, value, { formattingOptions: { insertSpaces: true, tabSize: 2 } }),
  );
}
