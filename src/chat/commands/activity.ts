import { fault } from '../declare/line.ts';
import { counted, linesFor, question } from '../views/question.ts';

const WHOLE = /^[1-9][0-9]{0,15}$/;

/** What mentions the account in its rooms, and what is new in threads in which it has written. */
export const activity = question<'activity', { readonly below: number }>('activity', {
  line: 'activity',
  read(rest) {
    const below = rest?.trim() ?? '';
    if (below !== '' && !WHOLE.test(below))
      return fault('activity takes a message below which to go on, as in activity|17');
    return { below: below === '' ? Number.MAX_SAFE_INTEGER : Number(below) };
  },
  since: 5,
  help: null,
  terminal: null,
  *answer(asker, { below }) {
    const found = yield* asker.views.activity(asker.account, below);
    return {
      lines: linesFor(asker, found.lines, true),
      end: found.below === 0 ? 'end' : `more|${found.below}`,
      words: counted(found.lines.length, 'message'),
    };
  },
});
