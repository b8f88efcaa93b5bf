/* What reaches the observer without a connection: push notifications, emails, and the export of its data. */

import { getActiveResourcesInfo } from 'node:process';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { ChatMachine } from '../../../src/chat/chat-machine.ts';
import { messageId, type AccountIndex, type MessageId } from '../../../src/chat/ids.ts';
import { exportPage } from '../../../src/transport/http/admin/person-export.ts';
import { MissedMail } from '../../../src/transport/mail/missed-mail.ts';
import { PushNotices } from '../../../src/transport/push-notices.ts';
import type { SmallHistory } from '../../support/history-in-file.ts';
import type { Recorder } from './clients.ts';

const MINUTE_MS = 60_000;

interface OfflineParts {
  readonly machine: ChatMachine;
  readonly disk: SmallHistory;
  readonly observer: AccountIndex;
  readonly wallTimeMs: () => number;
  /** Completes the disk's pending reads. Returns false only if there were none. */
  readonly finishReads: () => boolean;
  readonly record: Recorder;
}

export class OfflineOutput {
  readonly #parts: OfflineParts;
  readonly #notices: PushNotices;
  readonly #notifications: string[] = [];
  /** The clock of the push notifications. */
  #noticesMs = 0;

  constructor(parts: OfflineParts) {
    this.#parts = parts;
    this.#notices = new PushNotices({
      views: parts.machine,
      sender: {
        send: async ({ account, address }, notice) => {
          if (account === parts.observer) this.#notifications.push(`${address} ${JSON.stringify(notice)}`);
          return { kind: 'sent' };
        },
      },
      submit: () => undefined,
      warn: () => undefined,
      nowMs: () => this.#noticesMs,
      wallTimeMs: parts.wallTimeMs,
    });
  }

  /** Must be called for each new line, which may cause push notifications. */
  onMessage(id: MessageId): void {
    this.#notices.onMessage(id);
  }

  async sendNotifications(): Promise<void> {
    this.#noticesMs += MINUTE_MS;
    this.#notices.poll();
    await this.#drain();
    // They are sent concurrently, so their order is timing.
    this.#parts.record('push notification', this.#notifications.splice(0).toSorted());
  }

  /** Sends the email that is due after an absence. It is not recorded in the log, so that more can follow. */
  async sendEmail(): Promise<void> {
    const { machine, disk, observer, wallTimeMs, record } = this.#parts;
    const address = machine.people().at(observer)?.mail;

    let nowMs = 0;
    const missed = new MissedMail({
      views: machine,
      recordMailed: () => undefined,
      send: async ({ to, subject, text }) => {
        if (to === address) record('email', [subject, ...text.split('\n')]);
        return 'taken';
      },
      unsubscribeUrlOf: () => 'https://chat.example/unsubscribe',
      site: () => 'https://chat.example',
      nowMs: () => nowMs,
      wallTimeMs,
    });
    // Poll at 0, 40 and 80 minutes of absence.
    for (; nowMs <= 80 * MINUTE_MS; nowMs += 40 * MINUTE_MS) {
      // One poll does a bounded part of a scan, and no new scan begins at the same time.
      for (let polls = 0; polls < 200; polls += 1) {
        missed.poll();
        disk.raw.settle();
      }
      await this.#drain();
    }
  }

  export({ isOfOwnRooms }: { readonly isOfOwnRooms?: true }): void {
    const { machine, disk, observer, record } = this.#parts;
    const people = machine.people();
    const person = people.at(observer);
    if (person === null) return;

    // A message has its own ID, and a reaction or a file that of its message.
    const isCompared = ({ id, message = id }: { id?: unknown; message?: unknown }): boolean =>
      !isOfOwnRooms ||
      typeof message !== 'number' ||
      machine.conversations().seesLine(observer, messageId(message));

    for (let after: number | null = 0; after !== null;) {
      const view = exportPage(person, machine.conversations(), people.webhooksBy(person.name), after);
      const { records, next }: { records: readonly object[]; next: number | null } = disk.finish(view);
      record('export', [...records.filter(isCompared).map((it) => JSON.stringify(it)), `next ${next}`]);
      after = next;
    }
  }

  /** Waits until asynchronous jobs have nothing left to do. */
  async #drain(): Promise<void> {
    do await nextTurn();
    while (this.#parts.finishReads() || getActiveResourcesInfo().includes('Immediate'));
  }
}
