import { defineQuery } from '../views/query.ts';
import { fault } from '../schema/line.ts';
import { VERSION_WITH } from '../version-table.ts';

const BYTES = /^(?:0|[1-9][0-9]{0,14})$/;

/**
 * Requests permission to upload a file of this size. The node replies with an upload ticket, a signed token
 * for `POST /files` that any node accepts.
 */
export const upload = defineQuery<'upload', { readonly bytes: number }>('upload', {
  // The line that clients send. `81234` stands for the size in bytes.
  syntax: 'upload|81234',
  parse: (rest) =>
    rest !== null && BYTES.test(rest.trim())
      ? { bytes: Number(rest) }
      : fault('upload takes the size of the file in bytes, as in upload|81234'),
  sinceVersion: VERSION_WITH.files,
  help: { coveredBy: 'file|#lobby|ID|caption' }, // Explained in that command's help.
  slashCommand: null,
  answer: 'by-node',
});
