/* Plays one flood against a node, from the first request until the node is at rest again. */

import { excessAt, leaksAt, unemptiedQueues, violationsAt } from './bounds.ts';
import { Bystanders } from './bystanders.ts';
import { forgetBodies } from './entries/http-bodies.ts';
import { times, type Flood } from './flood.ts';
import type { Reading } from './node/reading.ts';
import { FLOODED_DOMAIN, INVITED_DOMAIN } from './population.ts';
import { Sender } from './sender.ts';
import type { Stage } from './stage.ts';

const GROWTH = 10;
/** An estimate of the memory, and two full collections. */
const MAX_READINGS = 3;

const MINUTE_MS = 60_000;
/** After each wave of requests, the node's periodic work runs twice. */
const POLL_WAITS_MS = [110, 110];
/** Each is shorter than any idle timeout. In all, they are twice the timeouts for a head and for a body. */
const DRIP_WAITS_MS = times(6, () => 3_500);
/** Some timeouts count their own checks, so a silence passes in jumps of at most a minute. */
const SILENT_MINUTES = 8;
/** Longer than a node waits for any outside service, or keeps a notification. */
const GIVE_UP_MS = 11 * MINUTE_MS;
/** Enough for the seven retries of an email. */
const MAX_JUMPS = 10;
/** What one address may cause: 20 links for passwords, 20 reminders, and three emails for ten accounts. */
const MAX_EMAILS = 70;
/** An administrator may make this many changes in a day. */
const MAX_INVITATIONS = 100;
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

      // A streamed file reaches the phase in which it stalls only after the throttle has let it through.
      if (this.#flood.body === 'streamed') {
        await this.#drainThrottles();
        await this.#read('Once the files stall', before, 'estimated', () => []);
      }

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
    for (const ms of POLL_WAITS_MS) await this.#stage.node.pass(ms);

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
    await bystanders.afterFlood();

    if (lingers && pace === 'never finished') await this.#drip();
    if (lingers) await this.#beSilent();
    await this.#sender.leave();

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

  /** Continues the unfinished requests byte by byte. The node must end them anyway. */
  async #drip(): Promise<void> {
    for (const ms of DRIP_WAITS_MS) {
      this.#sender.drip();
      await this.#stage.node.pass(ms);
    }
    fail('While requests drip', await this.#overdue('dripping'));
  }

  /** Sends nothing more. The node must close each connection that may not idle. */
  async #beSilent(): Promise<void> {
    for (let minute = 0; minute < SILENT_MINUTES; minute++) await this.#passSilentMinute();

    // A connection is not idle while it has pipelined requests, and each may wait for a timeout of its own.
    let overdue = await this.#overdue('silence');
    for (let request = 1; request < this.#sender.size.requestsEach && overdue.length > 0; request++) {
      await this.#passSilentMinute();
      overdue = await this.#overdue('silence');
    }
    fail('After a long silence', overdue);
  }

  /** A connection is not idle while the node still reads what the client sent earlier. */
  async #passSilentMinute(): Promise<void> {
    const drainedMs = await this.#drainThrottles();
    await this.#stage.node.pass(MINUTE_MS - drainedMs);
  }

  /**
   * Lets time pass until no throttle is waiting, and returns that time. A throttle begins a new pause after
   * each chunk or body, so one jump of any length would let only one through.
   */
  async #drainThrottles(): Promise<number> {
    const { node } = this.#stage;
    for (let drainedMs = 0; ;) {
      const ms = await node.call('throttledMs');
      if (ms === 0) return drainedMs;

      drainedMs += ms;
      if (drainedMs > MINUTE_MS) throw new Error('A throttle still holds back requests after a minute.');
      await node.pass(ms);
    }
  }

  /** Lets time pass until the node has no socket, and nothing in its queues. */
  async #untilQuiet(): Promise<void> {
    for (let jumps = 0; jumps < MAX_JUMPS; jumps++) {
      await this.#drainThrottles();
      await this.#stage.passAndSendEmails(GIVE_UP_MS);

      const state = await this.#stage.node.call('glance');
      if (state.acceptedNames.length + state.outgoingPorts.length + unemptiedQueues(state).length === 0)
        return;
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

    const recipients = this.recipientsAt(FLOODED_DOMAIN);
    if (senders === 'one' && recipients.length > MAX_EMAILS)
      fail('In all', [`one address has caused ${recipients.length} emails`]);
    const invited = this.recipientsAt(INVITED_DOMAIN);
    if (senders === 'one' && invited.length > MAX_INVITATIONS)
      fail('In all', [`one administrator has emailed ${invited.length} invitations`]);

    const isFlooded = (to: string): boolean =>
      recipients.filter((it) => it === to).length > MAX_EMAILS_TO_ONE;
    fail(
      'In all',
      [...new Set(recipients)].filter(isFlooded).map((to) => `${to} has got too many emails`),
    );
  }

  /** The recipient of each email that has arrived at this domain. Retries share an ID, and count once. */
  recipientsAt(domain: string): readonly string[] {
    const emails = this.#stage.services.mail.mails.filter(({ to }) => to.join().endsWith(domain));
    return [...new Map(emails.map(({ headers, to }) => [headers.get('message-id'), to.join()])).values()];
  }

  /**
   * Reads the node, and rejects if it violates a bound. While it seems to hold too much, it is read again
   * after a full collection, which is costly. Some garbage takes two, and a socket may be about to close.
   */
  async #read(
    when: string,
    before: Reading,
    first: 'exact' | 'estimated',
    check: (now: Reading) => string[],
  ): Promise<Reading> {
    for (let attempt = 1; ; attempt++) {
      const now = await this.#stage.node.call('read', attempt === 1 ? first : 'exact');
      this.readings.push(now);
      fail(when, violationsAt(now, this.#flood));

      const violations = [...check(now), ...excessAt(now, before, this.#flood)];
      if (violations.length === 0) return now;
      if (attempt === MAX_READINGS) fail(when, violations);
      await this.#stage.node.pass(0);
    }
  }

  async #overdue(after: 'dripping' | 'silence'): Promise<readonly string[]> {
    const { acceptedNames } = await this.#stage.node.call('glance');
    const entries = new Set(this.#sender.overdue(acceptedNames, after));
    return [...entries].map((entry) => `a connection to ${entry} stays open`);
  }
}

function fail(when: string, violations: readonly string[]): void {
  if (violations.length > 0) throw new Error(`${when}, ${violations.join(';\n')}.`);
}
