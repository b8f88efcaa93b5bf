import { escapeText } from '../../../chat/text/visible-text.ts';
import { defaultLimits } from '../../../client/client-types.ts';

/** Bytes of a command besides its text: the command name, the longest conversation name, and a file ID. */
const OVERHEAD_BYTES = 96;
const MAX_BYTES = defaultLimits.maxCommandBytes - OVERHEAD_BYTES;
/** The extra bytes to reserve if files are attached: nine more file IDs, each of 32 digits and a comma. */
const FILES_BYTES = 9 * (32 + 1);

/** Returns how many more bytes fit into the message. It is negative if the text is too long. */
export function bytesLeftAfter(text: string, hasFiles: boolean): number {
  const textBytes = new TextEncoder().encode(escapeText(text)).length;
  return MAX_BYTES - (hasFiles ? FILES_BYTES : 0) - textBytes;
}
