import { parseWhole } from '../../../base/whole-number.ts';
import { defineQuery } from '../../views/query.ts';
import { fault } from '../../schema/line.ts';

/**
 * Requests permission to upload a file of this size. The node replies with an upload ticket, a signed token
 * for `POST /files` that any node accepts.
 */
export const upload = defineQuery<'upload', { readonly bytes: number }>('upload', {
  // `81234` stands for the size in bytes.
  syntax: 'upload|81234',
  parse(rest) {
    const bytes = parseWhole(rest?.trim() ?? '');
    return bytes === null
      ? fault('upload takes the size of the file in bytes, as in upload|81234')
      : { bytes };
  },
  forGuests: 'allowed',
  help: { coveredBy: 'file|#lobby|ID|caption' },
  slashCommand: null,
  answer: 'by-node',
});
