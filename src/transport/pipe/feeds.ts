/*
 * Pushes new history lines (messages and events) to connections. A "feed" is one connection's position in
 * those lines. A "device", a client that syncs its whole account, gets the lines of all conversations. A
 * "plain" connection, one that never sent `hello`, gets only those of its rooms.
 *
 * A device that is far behind gets a "gap" notice instead of the missed lines, and fetches what it needs
 * itself. A device may also limit how many lines it accepts, with its `lineCredit`.
 */

import type { Pause } from '../../base/cold-store.ts';
import type { AccountIndex, MessageId } from '../../chat/ids.ts';
import { gapNotice, historyNotice, statusNotices } from '../../chat/protocol/replies.ts';
import type { ActivityMatch } from '../../chat/views/activity.ts';
import type { ConnectionView } from '../../chat/views/chat-views.ts';
import type { Line } from '../../chat/views/conversation-types.ts';
import type { ConversationViews } from '../../chat/views/conversation-views.ts';
import { devicePushLine, roomPushLine } from '../../chat/views/format-lines.ts';
import type { LinesQuery, NextLines } from '../../chat/views/next-lines.ts';
import { activityMatches, activityNotice } from './activity-notices.ts';
import type { Connection } from './connection.ts';
import { withFileUrl } from './files.ts';
import type { PipeService } from './pipe-service.ts';

/** How many lines are read from the state at a time. */
const BATCH = 64;
/** The size limit of a batch, which makes batches of long lines shorter. */
const BATCH_CHARACTERS = 16_384;

/**
 * The result of sending one batch. `done`: up to date. `held`: the output buffer is full, or the credit is
 * used up. `more`: lines remain, but other connections go first. `loading`: a read is suspended.
 */
type Outcome = 'done' | 'held' | 'more' | 'loading';

type Batch = NextLines & { readonly matches: ReadonlyMap<MessageId, ActivityMatch | null> | null };

/** Formats a line for a connection. `match` is its result of `activityMatches`, if it has one. */
type Format = (line: Line, match?: ActivityMatch | null) => string;

/** A connection's position in the lines of its account's conversations. */
export interface Feed {
  readonly account: number;
  /** The ID of the last line that was sent or skipped. */
  upTo: number;
  /**
   * The range of IDs that is skipped after a long absence. Only its direct messages that no device has
   * received are still sent. `from` advances as they are.
   */
  gap: { from: number; readonly end: number } | null;
  /** True until the feed has checked whether the device is far enough behind for a gap. */
  mayHaveGap: boolean;
  /**
   * A read that is suspended until the next turn, or until `reads` from the disk are done. The other fields
   * do not change until it has finished.
   */
  loading: {
    readonly views: ConversationViews;
    readonly reading: Generator<Pause, unknown>;
    readonly reads: Pause;
  } | null;
}

const newFeed = (account: number, upTo: number, mayHaveGap: boolean): Feed => ({
  account,
  upTo,
  gap: null,
  mayHaveGap,
  loading: null,
});

/**
 * Sends each feed's lines in ID order. A feed's position tracks what was written, not what was applied, so no
 * line is skipped when a replica loads a snapshot.
 */
export class Feeds {
  readonly #service: PipeService;

  constructor(service: PipeService) {
    this.#service = service;
  }

  /** Writes one batch of the available lines. */
  send(connection: Connection, view: ConnectionView): Outcome {
    const views = this.#service.context.views.conversations();
    if (views === null || view.account === null) {
      connection.feed = null;
      if (views !== null && connection.readsRoomsFrom !== null) connection.readsRoomsFrom = views.last;
      return 'done';
    }

    // Only a device has a `receivedUpTo`.
    if (view.receivedUpTo !== null) return this.#sendToDevice(connection, view, view.receivedUpTo, views);
    const from = connection.readsRoomsFrom;
    return from === null ? 'done' : this.#sendRoomLines(connection, view, from, views);
  }

  #sendToDevice(
    connection: Connection,
    { account }: ConnectionView,
    receivedUpTo: number,
    views: ConversationViews,
  ): Outcome {
    if (account === null) return 'done';
    const format: Format = (stored, match) => {
      const line = withFileUrl(stored, this.#service.context.files, 'program');
      return activityNotice(connection, line, match) + devicePushLine(line, connection.wantsFlags);
    };

    // Start a new feed after a login.
    let { feed } = connection;
    if (feed?.account !== account.index) {
      feed = newFeed(account.index, receivedUpTo, !connection.wantsAllLines);
      connection.feed = feed;
      this.#service.writes.write(
        connection,
        historyNotice(views.limits) + statusNotices(account.index, views),
      );
    }

    if (feed.mayHaveGap) {
      const { upTo } = feed;
      const { maxLinesBehind } = this.#service.context.options;
      const isBehind = this.#read(connection, feed, views, () =>
        views.isBehind(account.index, upTo, maxLinesBehind),
      );
      if (isBehind === null) return 'loading';
      feed.mayHaveGap = false;
      if (isBehind) {
        feed.gap = { from: upTo, end: views.last };
        this.#service.writes.write(connection, gapNotice(upTo, views.last));
      }
    }

    // From the gap, send only the messages that are still in the mailbox.
    const { gap } = feed;
    if (gap !== null) {
      if (this.#isFull(connection)) return 'held';
      const lines = this.#read(connection, feed, views, () =>
        views.read(() =>
          views.unreceivedLines(account.index, gap.from, gap.end, batchSizeFor(connection), BATCH_CHARACTERS),
        ),
      );
      if (lines === null) return 'loading';
      this.#writeAll(connection, lines, format);
      gap.from = lines.at(-1)?.id ?? gap.end;
      if (lines.length > 0) return 'more';
      feed.gap = null;
      feed.upTo = gap.end;
    }

    return this.#sendBatch(connection, feed, views, 'all', format);
  }

  #sendRoomLines(
    connection: Connection,
    { account }: ConnectionView,
    from: number,
    views: ConversationViews,
  ): Outcome {
    if (account === null) return 'done';

    // After a change of account, the new feed begins at the newest line.
    const previous = connection.feed;
    const feed: Feed =
      previous?.account === account.index
        ? previous
        : newFeed(account.index, previous === null ? from : views.last, false);
    connection.feed = feed;

    // Skip the user's own lines, and removals by the user (whose name is then in `text`). The reply has
    // reported them.
    return this.#sendBatch(connection, feed, views, 'rooms', (line) =>
      line.from === account.name || (line.kind === 'left' && line.text === account.name)
        ? ''
        : roomPushLine(withFileUrl(line, this.#service.context.files, 'person')),
    );
  }

  /** Writes the next batch of lines, unless the feed is up to date or has to wait. */
  #sendBatch(
    connection: Connection,
    feed: Feed,
    views: ConversationViews,
    of: 'all' | 'rooms',
    format: Format,
  ): Outcome {
    const account = feed.account as AccountIndex;
    if (feed.upTo >= views.last) return 'done';
    if (this.#isFull(connection)) return 'held';

    const query = { max: batchSizeFor(connection), of, scanBudget: 4 * BATCH, characters: BATCH_CHARACTERS };
    const next = this.#read(connection, feed, views, () =>
      readBatch(views, account, feed.upTo, query, of === 'all' && connection.watchesActivity),
    );
    if (next === null) return 'loading';
    // The device may have set a credit limit while the read was suspended.
    if (next.lines.length > batchSizeFor(connection)) return 'more';

    this.#writeAll(connection, next.lines, (line) => format(line, next.matches?.get(line.id)));
    feed.upTo = next.upTo;
    return feed.upTo < views.last ? 'more' : 'done';
  }

  /**
   * Starts a read with `begin`, or resumes the feed's suspended one. Returns null while it is suspended.
   * `send` is then called again, and reaches the same call of this method, because the feed has not
   * changed.
   */
  #read<Result>(
    connection: Connection,
    feed: Feed,
    views: ConversationViews,
    begin: () => Generator<Pause, Result>,
  ): Result | null {
    // Discard the suspended read if a snapshot has replaced the state.
    const loading = feed.loading?.views === views ? feed.loading : null;
    if (loading?.reads?.isDone === false) return null;
    const reading = (loading?.reading as Generator<Pause, Result> | undefined) ?? begin();
    feed.loading = null;

    for (;;) {
      const { done, value } = reading.next();
      if (done === true) return value;
      if (value?.isDone === true) continue;
      feed.loading = { views, reading, reads: value };
      const resume = (): void => this.#service.pushes.markStale(connection);
      if (value === undefined) resume();
      else value.whenDone(resume);
      return null;
    }
  }

  #writeAll(connection: Connection, lines: readonly Line[], format: Format): void {
    let text = '';
    for (const line of lines) text += format(line);
    if (connection.lineCredit !== null) connection.lineCredit -= lines.length;
    if (text !== '') this.#service.writes.write(connection, text);
  }

  #isFull({ outbox, lineCredit }: Connection): boolean {
    return lineCredit === 0 || outbox.bufferedBytes >= this.#service.context.options.outputBytesPerConnection;
  }
}

const batchSizeFor = ({ lineCredit }: Connection): number => Math.min(BATCH, lineCredit ?? BATCH);

/** Reads a feed's next lines, and, if it `watchesActivity`, which of them are in the account's Activity. */
function* readBatch(
  views: ConversationViews,
  account: AccountIndex,
  after: number,
  query: LinesQuery,
  watchesActivity: boolean,
): Generator<Pause, Batch> {
  const { lines, upTo } = yield* views.loadLines(account, after, query);
  return { lines, upTo, matches: watchesActivity ? yield* activityMatches(views, account, lines) : null };
}
