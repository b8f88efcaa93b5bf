/* What the leader needs to know about the alarms (`state/alarms.ts`), to submit only useful commands. */

import type { AccountIndex } from '../ids.ts';
import { alarmRecipients, isNews, type Alarm, type AlarmNotice, type Finding } from '../state/alarms.ts';
import type { ChatState } from '../state/chat-state.ts';
import { mailServerOf } from '../state/login-and-mail.ts';

export interface WaitingEmail extends AlarmNotice {
  /** Empty if it is no longer to be sent, as when email was turned off, or a backup was restored. */
  readonly to: string;
}

/** Use the results before the next command is applied. */
export class AlarmViews {
  readonly #state: ChatState;

  constructor(state: ChatState) {
    this.#state = state;
  }

  /** Those that are not raised yet are included. */
  get all(): readonly Alarm[] {
    return [...this.#state.alarms.values()];
  }

  isNews(finding: Finding): boolean {
    return isNews(this.#state, finding);
  }

  /** The accounts for which a message waits. */
  get nextRecipients(): readonly AccountIndex[] {
    const { alarmNoticesOf } = this.#state;
    return alarmNoticesOf
      .fields()
      .filter((account) => alarmNoticesOf.of(account).some((it) => it.needsMessage));
  }

  /** Oldest first. */
  get emails(): readonly WaitingEmail[] {
    const state = this.#state;
    const waiting = [...state.alarmNotices.values()].filter((it) => it.needsEmail);
    const recipients = mailServerOf(state) === null ? [] : alarmRecipients(state);

    return waiting
      .sort((a, b) => a.number - b.number)
      .map((it) => ({
        ...it,
        to: recipients.includes(it.account) ? state.people.personOf(it.account).mail : '',
      }));
  }
}
