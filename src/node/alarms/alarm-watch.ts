/*
 * The leader's part in the alarms (`chat/state/alarms.ts`). It asks all members for their health, submits
 * what has changed, and sends administrators the resulting notices, as chat messages and as emails. Alarms
 * and unsent notices are replicated, so a new leader continues the work.
 */

import { MINUTE_MS } from '../../base/units.ts';
import type { AlarmViews, WaitingEmail } from '../../chat/views/alarm-views.ts';
import { noticeKey } from '../../chat/state/alarms.ts';
import type { ChatResult } from '../../chat/state/result.ts';
import type { Email, Outcome } from '../../transport/mail/mail.ts';
import type { ExternalCommand } from '../../transport/pipe/submissions.ts';
import { findingsOf, type HealthReport } from './findings.ts';

// Each job returns one of these pauses until its next run.
const UNTIL_NEXT_POLL = 0;
const QUIET_PAUSE_MS = 10_000;
const EMAIL_RETRY_MS = MINUTE_MS;

const DUE_NOW = -Infinity;
const RUNNING = Infinity;

export interface AlarmWatchParts {
  readonly alarms: () => AlarmViews;
  readonly members: () => readonly string[];
  /** Resolves within a bounded time, with null if the member is silent. */
  readonly ask: (member: string) => Promise<HealthReport | null>;
  /** Resolves within a bounded time, with undefined if the command may not have been applied. */
  readonly submit: (body: ExternalCommand) => Promise<ChatResult | undefined>;
  /** `isWanted` runs just before the text is sent, and can cancel the email. */
  readonly send: (email: Email, isWanted: () => Promise<boolean>) => Promise<Outcome>;
  readonly monotonicMs: () => number;
}

export class AlarmWatch {
  readonly #parts: AlarmWatchParts;
  /** The jobs run independently, so a silent node or mail server delays only one of them. */
  readonly #jobs = [() => this.#check(), () => this.#sendMessages(), () => this.#sendEmails()].map((run) => ({
    run,
    dueMs: DUE_NOW,
  }));
  /** The notices that this node has emailed, but that the log still lists as unsent. */
  #emailed = new Set<string>();

  constructor(parts: AlarmWatchParts) {
    this.#parts = parts;
  }

  /** Runs the jobs that are due, and not running yet. Call it every few seconds, on the leader only. */
  async poll(): Promise<void> {
    const { monotonicMs } = this.#parts;

    const due = this.#jobs.filter(({ dueMs }) => dueMs <= monotonicMs());
    await Promise.all(
      due.map(async (job) => {
        let pauseMs = QUIET_PAUSE_MS;
        job.dueMs = RUNNING;
        try {
          pauseMs = await job.run();
        } finally {
          job.dueMs = monotonicMs() + pauseMs;
        }
      }),
    );
  }

  async #check(): Promise<number> {
    const { alarms, members, ask, submit } = this.#parts;

    const reports = new Map(await Promise.all(members().map(async (it) => [it, await ask(it)] as const)));
    const news = findingsOf(reports, alarms().all).filter((it) => alarms().isNews(it));
    await Promise.all(news.map((finding) => submit({ kind: 'alarm', ...finding })));

    // Each finding records how long a fault has lasted. Submit them often, because a new leader loses the
    // time since the log's last entry.
    return news.length === 0 ? QUIET_PAUSE_MS : UNTIL_NEXT_POLL;
  }

  async #sendMessages(): Promise<number> {
    const { alarms, submit } = this.#parts;

    const results = await Promise.all(
      alarms().nextRecipients.map((account) => submit({ kind: 'alarm-message', account })),
    );
    // The result `noted` means that the chat had no space for the message.
    const isChatFull = results.length > 0 && results.every((it) => it?.kind === 'noted');
    return isChatFull ? QUIET_PAUSE_MS : UNTIL_NEXT_POLL;
  }

  /**
   * Sends first, and records afterwards, because a lost alarm is worse than a second copy. A copy goes out
   * only if the leader fails between the two steps, and has the same Message-ID.
   */
  async #sendEmails(): Promise<number> {
    const { alarms, submit } = this.#parts;
    const { emails } = alarms();
    this.#emailed = new Set(emails.map((it) => noticeKey(it)).filter((it) => this.#emailed.has(it)));

    // An administrator's later emails wait behind a failed one, so that "Alarm over" never comes first.
    const postponed = new Set<number>();
    for (const email of emails) {
      const { account, number } = email;
      if (postponed.has(account)) continue;

      if ((await this.#sendEmail(email)) === 'not-now') {
        postponed.add(account);
        continue;
      }

      const isRecorded = (await submit({ kind: 'alarm-emailed', account, number })) !== undefined;
      if (!isRecorded) return UNTIL_NEXT_POLL;
    }
    return postponed.size === 0 ? UNTIL_NEXT_POLL : EMAIL_RETRY_MS;
  }

  /** Resolves with `taken` if the mail server has accepted the email, or if there is nothing to send. */
  async #sendEmail(email: WaitingEmail): Promise<Outcome> {
    const { alarms, send } = this.#parts;
    const key = noticeKey(email);

    // This node may have lost its leadership meanwhile, and its successor may have sent the email.
    const isWanted = async (): Promise<boolean> => alarms().emails.some((it) => noticeKey(it) === key);
    if (email.to === '' || this.#emailed.has(key) || !(await isWanted())) return 'taken';

    const outcome = await send(emailOf(email), isWanted);
    if (outcome !== 'not-now') this.#emailed.add(key);
    return outcome;
  }
}

/** The subject is the text's first sentence. The body adds the time, because the email may be late. */
const emailOf = ({ to, text, account, number, wallTimeMs }: WaitingEmail): Email => ({
  to,
  id: `alarm-${account}-${number}-${wallTimeMs}`,
  subject: text.replace(/\.( .*)?$/s, ''),
  text: `${text}\n\nNoticed on ${new Date(wallTimeMs).toUTCString()}. You get this email because you are an administrator of the chat.`,
});
