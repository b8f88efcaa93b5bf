import { fault, firstField, isFault } from '../../schema/line.ts';
import type { GuestSafeViews } from '../../views/guest-safe-views.ts';
import { defineQuery, type Query } from '../../views/query.ts';
import { find } from './find.ts';
import { history } from './history.ts';
import { pins } from '../messages/pins.ts';
import { reactions } from '../messages/reactions.ts';
import { replies } from './replies.ts';
import { search } from './search.ts';
import { show } from './show.ts';
import { thread } from './thread.ts';

type ReadingQuery = Query<unknown, GuestSafeViews>;

/** The queries that `preview` can precede. It must not pass a guest to one that refuses them. */
const READING_QUERIES = [history, search, find, show, thread, replies, pins, reactions].filter(
  ({ forGuests }) => forGuests === 'allowed',
) as readonly unknown[] as readonly ReadingQuery[];

/**
 * Answers another query as if the account had joined the open rooms that show their history, as in
 * `preview|history|#room`. It is a prefix and not a last field, because `show` and `pins` already accept
 * further fields, and ignore them.
 */
export const preview = defineQuery<'preview', { readonly query: ReadingQuery; readonly args: object }>(
  'preview',
  {
    syntax: 'preview|history|#room',
    parse(rest) {
      const [word, fields] = firstField(rest);
      const query = READING_QUERIES.find(({ kind }) => kind === word.toLowerCase());
      if (query === undefined)
        return fault(
          'preview takes history, search, find, show, thread, replies, pins or reactions, as in preview|history|#room',
        );

      const args = query.protocol.parse(fields) as object;
      return isFault(args) ? args : { query, args };
    },
    forGuests: 'allowed',
    help: 'read an open room without joining it; also before search, find, show, thread, pins and reactions',
    slashCommand: null,
    answer(context, { query: { answer }, args }) {
      // `by-node` marks a query that the node's transport answers. None of `READING_QUERIES` is one.
      if (answer === 'by-node') throw new TypeError('preview needs a query that the views answer');
      return answer({ ...context, scope: 'with-open-rooms' }, args);
    },
  },
);
