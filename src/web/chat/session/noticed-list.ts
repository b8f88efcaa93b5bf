import type { RequestLine } from '../../../client/request-lines.ts';
import type { ChatState } from '../model/chat-state.ts';
import type { ChatSession } from './chat-session.ts';
import { QueuedTask, paced } from './scheduling.ts';

/** The least time between the loads after two notices. Any user can cause notices about user groups. */
const PAUSE_MS = 250;

/**
 * Keeps a list of the state current that has a notice of its own. A node sends that notice after each change,
 * and after `!rules` unless the list is empty. So a page whose list is empty never requests it.
 */
export class NoticedList<Field extends 'later' | 'userGroups'> {
  readonly #task: QueuedTask;
  readonly #loadSoon = paced(PAUSE_MS, () => this.load());
  readonly #isEmpty: () => boolean;
  /** Whether the notice has come since the last `!rules`. */
  #wasNoticed = false;

  constructor(
    session: Pick<ChatSession, 'state' | 'linesOf'>,
    field: Field,
    query: RequestLine,
    read: (line: string) => ChatState[Field][number],
  ) {
    const { state } = session;
    this.#isEmpty = () => state.value[field].length === 0;
    this.#task = new QueuedTask(async () => {
      const { account } = state.value;
      const lines = account === null ? null : await session.linesOf(query);
      if (lines !== null && state.value.account === account)
        state.change((now) => ({ ...now, [field]: lines.map(read) }));
    });

    // Signing in resets the state, and the notice may have come before that.
    let { account } = state.value;
    state.listen(() => {
      if (state.value.account !== account && this.#wasNoticed) void this.load();
      ({ account } = state.value);
    });
  }

  load(): Promise<void> {
    return this.#task.run();
  }

  onNotice(): void {
    this.#wasNoticed = true;
    this.#loadSoon();
  }

  /** Handles `!rules`. The last entry may have been removed while the page was disconnected. */
  onRules(): void {
    this.#wasNoticed = false;
    if (!this.#isEmpty()) void this.load();
  }
}
