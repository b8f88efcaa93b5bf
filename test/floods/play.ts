/* Plays one flood against a node, from the first request until the node is at rest again. */

import { until } from '../support/until.ts';
import { leaksAt, memoryViolations, unemptiedQueues, violationsAt } from './bounds.ts';
import { Bystanders, RETRY_AFTER_S } from './bystanders.ts';
import { forgetBodies } from './entries/http-bodies.ts';
import { times, type Flood } from './flood.ts';
import type { Reading } from './node/reading.ts';
import { FLOODED_DOMAIN } from './population.ts';
import { Sender } from './sender.ts';
import type { Stage } from './stage.ts';

const GROWTH = 10;

const MINUTE_MS = 60_000;
/** After each wave of requests, the node's periodic work runs twice. */
const POLL_WAITS_MS = [110, 110];
/** Shorter than any idle timeout, and in all longer than the timeout for a body and the wait for a retry. */
const DRIP_WAITS_MS = times(8, () => (RETRY_AFTER_S * 1_000) / 6);
/** Some timeouts count their own checks, so the silence passes in several jumps. */
const SILENT_WAITS_MS = times(8, () => MINUTE_MS);
/** Longer than a node waits for any outside service, or keeps a notification. */
const GIVE_UP_MS = 11 * MINUTE_MS;
/** The clock's step while emails are sent. A reminder is recorded in the log first, which takes time. */
const SEND_STEP_MS = 10;
/** Enough for the seven retries of an email. */
const MAX_JUMPS = 10;
/** What one address may cause: 20 links for passwords, 20 reminders, and three emails for ten accounts. */
const MAX_EMAILS = 70;
/** Three links, and a reminder. */
const MAX_EMAILS_TO_ONE = 4;
/** The node's own commands, such as those that set its clock. */
const SPARE_COMMANDS = 10;

export class Play {
  readonly #stage: Stage;
  readonly #flood: Flood;
  readonly #sender: Sender;
  #commandsBefore = 0;
  /** The readings during the flood and after it. */
  readonly readings: Reading[] = [];

  constructor(stage: Stage, flood: Flood) {
    this.#stage = stage;
    this.#flood = flood;
    this.#sender = new Sender(stage, flood);
  }

  /**
   * Rejects at the first violation. Resolves with the reading at rest.
   * @param idle the node's reading before its first flood.
   * @param before its reading after the previous flood.
   */
  async run(idle: Reading, before: Reading): Promise<Reading> {
    const stage = this.#stage;
    const { size } = this.#sender;
    stage.services.mail.mails.length = 0;
    stage.services.push.notices.length = 0;

    await this.#sender.prepare();
    const bystanders = new Bystanders(stage, this.#flood);
    try {
      await bystanders.beforeFlood();
      this.#commandsBefore = (await stage.node.call('glance')).commands;
      await stage.setTrouble(this.#flood.trouble);

      await this.#wave('At N', Math.ceil(size.connections / GROWTH), before);
      await this.#wave('At 10 N', size.connections, before);

      // Nobody can be served while the disk stalls.
      await stage.node.call('setDisk', 'working');
      await bystanders.duringFlood();
      bystanders.leave();

      await this.#end(bystanders);
      const atRest = await this.#read('At rest', before, 'exact', (now) => leaksAt(now, idle));
      this.#checkEffects();
      return atRest;
    } finally {
      bystanders.leave();
      await this.#sender.leave().catch(() => undefined);
      forgetBodies();
    }
  }

  async #wave(when: string, connections: number, before: Reading): Promise<void> {
    await this.#sender.sendUpTo(connections);
    await this.#pass(POLL_WAITS_MS);

    const { group, senders, credential } = this.#flood;
    const { maxCommands = Infinity } = group;
    await this.#read(when, before, 'estimated', ({ applied }) => {
      const commands = applied.commands - this.#commandsBefore - SPARE_COMMANDS;
      const isOneSender = senders !== 'many' || credential !== 'valid';
      return isOneSender && commands > maxCommands
        ? [`one sender has added ${commands} commands to the log`]
        : [];
    });
  }

  /** Lets the node's timeouts pass, before or after the clients leave, until no socket is left. */
  async #end(bystanders: Bystanders): Promise<void> {
    const stage = this.#stage;
    const { lingers, pace, group, senders, trouble } = this.#flood;
    if (!lingers) await this.#sender.leave();

    if (group.calls === 'push' || (lingers && pace === 'never finished')) {
      for (const ms of DRIP_WAITS_MS) {
        this.#sender.drip();
        await stage.node.pass(ms);
      }
      await this.#expectSockets('While requests drip', this.#sender.allowedWhileDripping);
      await bystanders.afterFlood();
    }

    if (lingers) {
      await this.#pass(SILENT_WAITS_MS);
      await this.#expectSockets('After a long silence', this.#sender.allowedWhileSilent);
      await this.#sender.leave();
    }

    // The node gives up what waits for the troubled services. A long queue of email would take days.
    const isMailDropped = group.calls === 'mail' && senders === 'many' && trouble === 'silent services';
    if (isMailDropped) await stage.operate(['/mail', { server: 'off' }]);
    if (trouble.endsWith('services')) await stage.node.pass(GIVE_UP_MS);
    await stage.setTrouble('no trouble');
    await this.#untilQuiet();
    if (isMailDropped) await stage.operate(['/mail', { server: 'on' }]);

    // The last sockets have left timers behind, so time passes once more in any case.
    if (group.calls === 'mail') await bystanders.receiveEmail();
    await this.#untilQuiet();
  }

  /** Lets time pass until the node has no socket, and nothing in its queues. */
  async #untilQuiet(): Promise<void> {
    const { node, services } = this.#stage;
    for (let jumps = 0; jumps < MAX_JUMPS; jumps++) {
      await node.pass(GIVE_UP_MS);

      // The mail server takes real time, and another jump would make its sessions fail.
      const state = await until('the emails are sent', async () => {
        const glance = await node.call('glance');
        if (!glance.outgoingPorts.includes(services.mail.port)) return glance;
        return node.pass(SEND_STEP_MS).then(() => undefined);
      });
      if (state.acceptedSockets + state.outgoingPorts.length + unemptiedQueues(state).length === 0) return;
    }
  }

  /** What the flood must not have achieved. */
  #checkEffects(): void {
    const { credential, senders } = this.#flood;
    const guarded = this.#sender.entries.filter(({ needs }) => needs !== undefined).map(({ name }) => name);
    const accepted = this.readings
      .flatMap((reading) => reading.accepted)
      .filter((name) => guarded.includes(name));
    if (credential !== 'valid')
      fail(
        'Without a valid credential',
        accepted.map((name) => `${name} has succeeded`),
      );

    // Retries of an email share its ID.
    const emails = this.#stage.services.mail.mails.filter(({ to }) => to.join().endsWith(FLOODED_DOMAIN));
    const recipients = [
      ...new Map(emails.map(({ headers, to }) => [headers.get('message-id'), to.join()])).values(),
    ];
    if (senders === 'one' && recipients.length > MAX_EMAILS)
      fail('In all', [`one address has caused ${recipients.length} emails`]);

    const isFlooded = (to: string): boolean =>
      recipients.filter((it) => it === to).length > MAX_EMAILS_TO_ONE;
    fail(
      'In all',
      [...new Set(recipients)].filter(isFlooded).map((to) => `${to} has got too many emails`),
    );
  }

  async #pass(waitsMs: readonly number[]): Promise<void> {
    for (const ms of waitsMs) await this.#stage.node.pass(ms);
  }

  async #read(
    when: string,
    before: Reading,
    memory: 'exact' | 'estimated',
    check: (now: Reading) => string[],
  ): Promise<Reading> {
    const now = await this.#stage.node.call('read', memory);
    this.readings.push(now);
    fail(when, [...violationsAt(now, before, this.#flood), ...check(now)]);

    // A full collection is costly, and is needed only if the estimate is above the bound.
    const violations = memoryViolations(before, now);
    if (violations.length > 0 && memory === 'estimated') return this.#read(when, before, 'exact', check);
    fail(when, violations);
    return now;
  }

  async #expectSockets(when: string, allowed: number): Promise<void> {
    const { acceptedSockets: accepted } = await this.#stage.node.call('glance');
    if (accepted > allowed) fail(when, [`${accepted} connections stay open, but only ${allowed} may`]);
  }
}

function fail(when: string, violations: readonly string[]): void {
  if (violations.length > 0) throw new Error(`${when}, ${violations.join(';\n')}.`);
}
