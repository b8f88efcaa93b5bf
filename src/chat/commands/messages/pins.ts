/*
 * To add a query (a read-only request that a node answers from its own state), copy this file:
 * 1. A query changes nothing, so it needs no new version, but clients must expect that an older node does not
 *    know it. If it reads the data of a feature above the floor (`chat/version-table.ts`), name that as its
 *    `feature`. Set `slashCommand` to null, because the slash commands are frozen.
 * 2. `answer` returns the reply's lines and its last line (a summary for people, `end` for clients), or a
 *    refusal from `state/result.ts`. `listAnswer` and `namesAnswer` build the usual lists, and `formatLazily`
 *    builds lines as the reader takes them.
 * 3. It reads the state through a method of `ConversationViews`. A view reads messages through a
 *    `MessageReader`. If its work grows with the chat, it is a generator whose loops begin with
 *    `while (reader.turn.isOver()) yield;`. The state may change at each `yield`. Decide `forGuests`, and
 *    list a new view in `views/guest-safe-views.ts`.
 * 4. List it in `index.ts`, in the order of `help`. `transport/pipe/answers.ts` handles ReadIndex and fair
 *    scheduling.
 * 5. Test its answer, and add a line to `test/chat/all-queries.ts`. A new method of the views needs a call in
 *    the `view-calls.ts` of both `test/chat/privacy` and `test/chat/fairness`. A query with a cursor needs an
 *    entry in `test/chat/privacy/queries.ts`.
 * 6. At its release, which is at once unless its feature is unreleased, add it to docs/reference/protocol.md
 *    and CHANGELOG.md, and a step to `test/end-to-end/worst-case`.
 */
import { counted, linesFor, defineQuery } from '../../views/query.ts';

/** Lists the pinned messages of a conversation. */
export const pins = defineQuery<'pins', { readonly conversation: string }>('pins', {
  syntax: 'pins|with',
  forGuests: 'allowed',
  help: { coveredBy: 'pin|17' },
  slashCommand: {
    usage: '/pins',
    line: 'pins|WITH',
    help: 'list the pinned messages here',
    helpPage: 'messages',
  },
  *answer(context, { conversation }) {
    const pinned = yield* context.views.pins(context.account, conversation, context.scope);
    if (typeof pinned === 'string') return { refused: pinned, subject: conversation };

    const withConversationNames = false;
    return {
      lines: linesFor(context, pinned, withConversationNames),
      end: 'end',
      words: counted(pinned.length, 'pinned message'),
    };
  },
});
