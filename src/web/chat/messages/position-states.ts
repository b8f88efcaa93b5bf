/*
 * Decides where a list of messages is scrolled to, without touching the DOM. A conversation and a thread both
 * open at a linked message, or else at the first unread one, or else stay at their end. `phaseOf` names the
 * progress, and `step` answers an event with effects, which `list-position.ts` carries out.
 *
 * The "divider" is the bar labeled "New" above the first unread message.
 */

/** For this long after the scroll to the divider, scroll events are not attributed to the user. */
const AUTO_SCROLL_MS = 1_000;

/** The list as it was last rendered. */
export interface List {
  readonly isThread: boolean;
  /** Whether `firstUnread` is known. */
  readonly isLoaded: boolean;
  /** The message below the divider; 0 if there is none. */
  readonly firstUnread: number;
  /** The newest line. */
  readonly lastId: number;
  /** A new object for each navigation to the list, so that the same link can be followed twice. */
  readonly visit: object;
  /** The message that this visit leads to; null if there is none. */
  readonly linkId: number | null;
  /** Set if the user has come to write a reply. The view then stays at the end. */
  readonly shouldFocusComposer?: true | undefined;
}

/** Who has moved the view. Once it is the user, it stays the user. */
type Mover =
  | { readonly kind: 'nobody' | 'user' }
  /**
   * This code has scrolled to the divider at `sinceMs`, when the newest line was `lastId`. `dividerTop` is
   * the divider's place on the screen at the last scroll event.
   */
  | { readonly kind: 'page'; readonly sinceMs: number; readonly lastId: number; readonly dividerTop: number };

export interface Position {
  readonly mover: Mover;
  /** Whether a conversation has loaded, and has made its jump to the first unread message or needed none. */
  readonly hasOpened: boolean;
  /** The list as it was when a linked or first unread message was last found; null before that. */
  readonly foundIn: List | null;
}

export const START: Position = { mover: { kind: 'nobody' }, hasOpened: false, foundIn: null };

export type Phase = 'loading' | 'seeking-link' | 'seeking-unread' | 'positioned';

/** Returns what the list is doing now. A link comes first, because it needs no unread counts. */
export function phaseOf({ mover, hasOpened, foundIn }: Position, list: List): Phase {
  const isFoundInThisVisit = foundIn?.visit === list.visit;
  if (list.linkId !== null && !isFoundInThisVisit) return 'seeking-link';
  if (!list.isLoaded) return 'loading';
  if (isFoundInThisVisit || list.firstUnread === 0 || list.shouldFocusComposer) return 'positioned';

  // A conversation jumps to its first unread message only as it opens, and not to one that arrives later.
  // A thread jumps unless it has jumped to a message before, or the user has scrolled.
  const isOpening = list.isThread ? foundIn === null && mover.kind !== 'user' : !hasOpened;
  return isOpening ? 'seeking-unread' : 'positioned';
}

/** Whether the messages on the screen count as seen. They do not while the view waits to go elsewhere. */
export function countsAsSeen(position: Position, list: List): boolean {
  const isPositioned = phaseOf(position, list) === 'positioned';
  if (list.isThread) return isPositioned;

  // A conversation's linked message may never load, so the user's scrolling counts meanwhile.
  return position.hasOpened && (isPositioned || position.mover.kind === 'user');
}

export type PositionEvent =
  | 'changed' // A conversation's lines or its divider have changed.
  | 'missed' // Like `changed`, but the user is away and has unread messages.
  | 'found' // The row that the list seeks has been rendered.
  | 'input' // The user has used the wheel, a pointer or a key in the list.
  | 'scroll' // The view has moved, for whatever reason.
  | 'timer' // A timer of the effect `hold` has expired.
  | 'to-unread' // The user has pressed the button for the first unread reply.
  | 'to-end'; // The user has sent a message, or pressed the button for the newest.

export type Effect =
  | 'skip' // Precedes each jump, so that the skipped messages do not count as seen.
  | 'highlight' // Scrolls to the row that was found.
  | 'divider' // Scrolls to the divider, if it is above the view.
  | 'hold' // Like `divider`, but also starts timers, because Safari may shift the view while it renders.
  | 'end' // Scrolls to the end.
  | 'render'; // Measures whether the view is at the end, and renders the new phase.

type Step = readonly [next: Position, ...effects: Effect[]];

/** Returns the next position, and what to do. `dividerTop` is NaN if the list has no divider. */
export function step(
  position: Position,
  event: PositionEvent,
  list: List,
  nowMs: number,
  dividerTop: number,
): Step {
  const { mover } = position;
  const isSeekingUnread = phaseOf(position, list) === 'seeking-unread';

  // The next position, if the user or this code moves the view now.
  const movedBy = (next: Mover): Position =>
    mover.kind === 'user' ? position : { ...position, mover: next };
  const byUser = movedBy({ kind: 'user' });
  const byPage = movedBy({ kind: 'page', sinceMs: nowMs, lastId: list.lastId, dividerTop });

  switch (event) {
    case 'changed':
    case 'missed':
      if (!list.isLoaded || isSeekingUnread) return [position];
      if (!position.hasOpened) return [{ ...position, hasOpened: true }, 'render'];

      // While the user is away, new lines must not push the first unread message out at the top.
      return event === 'missed' ? [position, 'divider', 'render'] : [position, 'render'];

    case 'found':
      if (isSeekingUnread) return [{ ...byPage, foundIn: list, hasOpened: true }, 'skip', 'hold', 'render'];

      // A link to a thread's first unread reply also shows the divider above it.
      if (list.isThread && list.linkId === list.firstUnread)
        return [{ ...byPage, foundIn: list }, 'skip', 'highlight', 'hold', 'render'];
      return [{ ...position, foundIn: list }, 'skip', 'highlight', 'render'];

    case 'input':
      return [byUser];

    // A screen reader scrolls without any `input`. In a conversation, that must still count as the user's
    // scrolling, or the messages on the way would not be marked as read.
    case 'scroll': {
      if (mover.kind !== 'page' || list.isThread) return [position];

      // When late replies make rows taller, the browser scrolls to keep the view still. That is not the user.
      const isStill = Math.abs(dividerTop - mover.dividerTop) < 1;
      if (!isStill && nowMs - mover.sinceMs > AUTO_SCROLL_MS) return [byUser];
      return [{ ...position, mover: { ...mover, dividerTop } }];
    }

    // Once the user scrolls or a line arrives, the view must not be pulled back to the divider.
    case 'timer':
      return mover.kind === 'page' && mover.lastId === list.lastId ? [position, 'divider'] : [position];

    case 'to-unread':
      return [byPage, 'skip', 'hold', 'render'];

    case 'to-end':
      return [byUser, 'skip', 'end'];
  }
}
