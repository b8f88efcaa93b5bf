/* A chat whose three nodes run `AlarmWatch` on simulated time. A test sets their faults, and the leader. */

import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { accountIndex } from '../../../src/chat/ids.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import type { ChatLimits } from '../../../src/chat/state/records.ts';
import { AlarmWatch } from '../../../src/node/alarms/alarm-watch.ts';
import type { HealthReport } from '../../../src/node/alarms/findings.ts';
import type { Email, Outcome } from '../../../src/transport/mail/mail.ts';
import { Chat, n1, type TestConnection } from '../../chat/harness.ts';
import { copyOf } from '../../chat/snapshot/snapshot-helpers.ts';

export const HEALTHY: HealthReport = { down: 'well', disk: 'well', backup: 'well', renewal: 'well' };
export const FAULT = { detail: 'Repair it.' };
const POLL_MS = 2_000;

/** The first sentences of the two messages about each fault of n3. */
export const HEADLINES = {
  down: ['Alarm: node n3 has been down for ten minutes', 'Alarm over: node n3 is up again'],
  disk: ['Alarm: the disk of n3 is nearly full', 'Alarm over: the disk of n3 has enough space again'],
  backup: [
    'Alarm: the nightly backup of n3 has failed',
    'Alarm over: the nightly backup of n3 no longer fails',
  ],
  renewal: [
    'Alarm: renewing the certificate has failed for three days',
    'Alarm over: renewing the certificate no longer fails',
  ],
};

export class WatchedChat {
  chat: Chat;
  /** The members. Null is a silent one. */
  readonly reports = new Map<string, HealthReport | null>(['n1', 'n2', 'n3'].map((it) => [it, HEALTHY]));
  readonly emails: Email[] = [];
  isMailServerUp = true;
  /** What a mail server that is up answers to the next email for this address. */
  outcomeFor: (address: string) => Outcome = () => 'taken';
  /** Whether the log loses the next command of a watch. */
  losesCommand: (kind: string) => boolean = () => false;
  commandCount = 0;
  nowMs = 0;
  #lastEntryMs = 0;
  #watch = this.#newWatch();

  constructor(limits: Partial<ChatLimits> = {}) {
    this.chat = new Chat(limits);
    const server = { server: 'smtp://mail.example.com', from: 'chat@example.com', user: '', password: '' };
    this.operate({ kind: 'mail', mail: 'on', ...server });
  }

  asNode(body: CommandBody) {
    return this.chat.do({ node: n1, number: 0 }, body);
  }

  operate(command: OperatorCommand) {
    return this.asNode({ kind: 'operate', operator: 'root', command });
  }

  /** Adds one who is online, and has unsubscribed from emails about missed messages. */
  addAdministrator(name: string): TestConnection {
    const connection = this.chat.createUser(name, n1, 'hash');
    const account = accountIndex(this.chat.machine.credentialById(`${name}123`)!.account);
    this.asNode({ kind: 'set-mail', account, mail: `${name}@example.com` });
    this.asNode({ kind: 'mailed', account, upTo: 0 });
    this.operate({ kind: 'grant-admin', name });
    return connection;
  }

  /** The new leader knows only a snapshot. Cluster time loses what has passed since the last entry. */
  elect(): void {
    this.chat = this.chat.withMachine(copyOf(this.chat.machine));
    this.#watch = this.#newWatch();
    this.#lastEntryMs = this.nowMs;
  }

  async pass(minutes: number, afterPoll = (): void => {}): Promise<void> {
    for (const endMs = this.nowMs + minutes * 60_000; this.nowMs < endMs; afterPoll()) {
      this.nowMs += POLL_MS;

      // The timer does not wait for a poll, so the second one finds the jobs running.
      await Promise.all([this.#watch.poll(), this.#watch.poll()]);
    }
  }

  /** The first sentence of each direct message that this connection was sent. */
  headlines(connection: TestConnection): readonly string[] {
    return this.chat.textsInFlight(connection).map((it) => it.split('.')[0]!);
  }

  subjects(name: string): readonly string[] {
    return this.emails.filter(({ to }) => to === `${name}@example.com`).map(({ subject }) => subject);
  }

  #newWatch(): AlarmWatch {
    return new AlarmWatch({
      alarms: () => this.chat.machine.people().alarms,
      members: () => [...this.reports.keys()],
      ask: async (member) => this.reports.get(member) ?? null,
      submit: async (body) => {
        if (this.losesCommand(body.kind)) return undefined;

        // `Chat` counts a millisecond for each entry, but those of one poll have the same time in a real log.
        this.chat.advanceTime(this.nowMs - this.#lastEntryMs - 1);
        this.#lastEntryMs = this.nowMs;
        this.commandCount += 1;
        return this.asNode(body);
      },
      send: async (email, isWanted) => {
        if (!this.isMailServerUp || !(await isWanted())) return 'not-now';

        const outcome = this.outcomeFor(email.to);
        if (outcome === 'taken') this.emails.push(email);
        return outcome;
      },
      monotonicMs: () => this.nowMs,
    });
  }
}
