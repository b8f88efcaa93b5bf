/*
 * The leader's part in the alarms (`chat/state/alarms.ts`): it asks all members how they are, submits what is
 * new, and delivers the notices. All that must outlast a leader is in the replicated state.
 */

import { MINUTE_MS } from '../../base/units.ts';
import type { AlarmViews, WaitingEmail } from '../../chat/views/alarm-views.ts';
import { noticeKey } from '../../chat/state/alarms.ts';
import type { ChatResult } from '../../chat/state/result.ts';
import type { Email, Outcome } from '../../transport/mail/mail.ts';
import type { ExternalCommand } from '../../transport/pipe/submissions.ts';
import { findingsOf, type HealthReport } from './findings.ts';

/**
 * The pause after a check that found nothing new. Otherwise the next poll checks again, because cluster time
 * counts a term only up to its last entry, and frequent elections would else delay an alarm.
 */
const QUIET_PAUSE_MS = 10_000;
const EMAIL_RETRY_MS = MINUTE_MS;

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
  /** The jobs run independently, so that neither a silent node nor a slow mail server delays the others. */
  readonly #jobs = [() => this.#check(), () => this.#sendMessages(), () => this.#sendEmails()].map((run) => ({
    run,
    dueMs: Number.NEGATIVE_INFINITY,
  }));
  /** The notices whose email has left this node, until the log has recorded that. */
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
        job.dueMs = Number.POSITIVE_INFINITY;
        try {
          pauseMs = await job.run();
        } finally {
          job.dueMs = monotonicMs() + pauseMs;
        }
      }),
    );
  }

  /** Like the other jobs, it resolves with the pause before its next run. */
  async #check(): Promise<number> {
    const { alarms, members, ask, submit } = this.#parts;

    const reports = new Map(await Promise.all(members().map(async (it) => [it, await ask(it)] as const)));
    const news = findingsOf(reports, alarms().all).filter((it) => alarms().isNews(it));

    await Promise.all(news.map((finding) => submit({ kind: 'alarm', ...finding })));
    return news.length === 0 ? QUIET_PAUSE_MS : 0;
  }

  async #sendMessages(): Promise<number> {
    const { alarms, submit } = this.#parts;

    const results = await Promise.all(
      alarms().nextRecipients.map((account) => submit({ kind: 'alarm-message', account })),
    );
    const isChatFull = results.length > 0 && results.every((it) => it?.kind === 'noted');
    return isChatFull ? QUIET_PAUSE_MS : 0;
  }

  /**
   * Sends first, and records afterwards, because a lost alarm is worse than a second copy. A copy goes out
   * only if the leader fails between the two steps, and has the same Message-ID.
   */
  async #sendEmails(): Promise<number> {
    const { alarms, submit } = this.#parts;
    const { emails } = alarms();
    this.#emailed = new Set(emails.map((it) => noticeKey(it)).filter((it) => this.#emailed.has(it)));

    // An administrator's later emails wait behind a failed one, so that no end arrives before its alarm.
    const postponed = new Set<number>();
    for (const email of emails) {
      const { account, number } = email;
      if (postponed.has(account)) continue;

      if ((await this.#sendEmail(email)) === 'not-now') postponed.add(account);
      else if ((await submit({ kind: 'alarm-emailed', account, number })) === undefined) return 0;
    }
    return postponed.size === 0 ? 0 : EMAIL_RETRY_MS;
  }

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

/** It has the time, because a mail server that was down makes it late. */
const emailOf = ({ to, text, account, number, wallTimeMs }: WaitingEmail): Email => ({
  to,
  id: `alarm-${account}-${number}-${wallTimeMs}`,
  subject: text.replace(/\.( .*)?$/s, ''),
  text: `${text}\n\nNoticed on ${new Date(wallTimeMs).toUTCString()}. You get this email because you are an administrator of the chat.`,
});
