/*
 * Worst-case steps (see walk.ts) for an operator's work on stored data: later imports into a room, revoking
 * imported rights, exporting an account, and removing its picture.
 */

import { IMPORTED_LINE, accountCommand, request, victim, type Attempt, type Step } from './steps.ts';
import { longText, times } from './worst-chat.ts';

const IMPORTED_MEMBERS = 1_900;

/** Imports a batch into the attempt's own room. Its lines are comments with reactions. */
const importBatch = ({ http, number }: Attempt, lines: number, more: object): Promise<string> =>
  http('POST', '/import', {
    origin: `slack U${number}`,
    beginning: { kind: 'room', name: `#updated${number}`, topic: '', aside: '' },
    authors: [{ account: 1, name: 'ann' }],
    lines: times(lines, (at) => ({
      ...IMPORTED_LINE,
      text: longText(at).slice(0, 300),
      reactions: [{ emoji: '👍', by: times(50, () => 0) }],
    })),
    comments: times(lines, (at) => at),
    opening: null,
    ...more,
  });

/** Creates that room, unless it exists. Its last line has the time 1. */
const importRoom = (attempt: Attempt): Promise<string> =>
  importBatch(attempt, 1, {
    after: 0,
    displayName: `Überholt ${attempt.number}`,
    opening: {
      members: times(IMPORTED_MEMBERS, (at) => ({ account: at + 100, rank: 'operator' })),
      entry: 'open',
      shows: 'all',
      writes: 'all',
      topics: 'all',
    },
  });

/** In the order in which they run. */
export const IMPORT_EXPORT_STEPS: Readonly<Record<string, Step>> = {
  'importing late lines': request(async (attempt) => {
    await importRoom(attempt);
    return importBatch(attempt, 500, { after: 1, isLate: true });
  }),
  'POST /import/revoke': request(async (attempt) => {
    await importRoom(attempt);
    const members = times(100, (at) => ({ account: at + 100, rank: at % 2 === 0 ? 'none' : 'member' }));
    return attempt.http('POST', '/import/revoke', {
      origin: `slack U${attempt.number}`,
      members,
      closes: true,
      archives: true,
    });
  }),
  'the first page of an export': accountCommand('export', 2)[1],
  'DELETE /people/:name/picture': request((attempt) =>
    attempt.http('DELETE', `/people/${victim(attempt.number % 5, attempt)}/picture`),
  ),
};
