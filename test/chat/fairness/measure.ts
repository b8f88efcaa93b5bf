/*
 * Runs one trial: builds a hostile chat, sends every request as eve and as bob, and measures the turns. A
 * "turn" is the work between two yields. It runs in a `MeteredWorker`.
 */

import { createHash } from 'node:crypto';
import { ChatMachine } from '../../../src/chat/chat-machine.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { conversationIndex } from '../../../src/chat/ids.ts';
import { budgets } from '../../../src/chat/state/budgets.ts';
import { MessageHeap } from '../../../src/chat/state/messages/message-heap.ts';
import { searchTextsOf } from '../../../src/chat/state/messages/search-texts.ts';
import { n1 } from '../harness.ts';
import { piecesOf, restore } from '../snapshot/snapshot-helpers.ts';
import { NEXT_RULES } from '../../support/next-rules.ts';
import { withTicket } from '../../support/with-ticket.ts';
import { inOneTurn, noCost, type Cost } from './cost.ts';
import { ForgetfulHistory } from './forgetful-history.ts';
import { BYSTANDER, HOSTILE, HostileChat, type HostileOptions } from './hostile-chats.ts';
import { Requests, isCommand, isGenerator, type RequestName, type Write } from './requests.ts';
import type { Scenario } from './scenarios.ts';
import { $meter } from './step-meter.ts';

export interface Trial extends Pick<HostileOptions, 'limits' | 'conversationLimits'> {
  readonly scenario: Scenario;
  readonly size: number;
  /** The value of `budgets.turn`. */
  readonly turn: number;
  /** Measures only these. By default, all. */
  readonly only?: readonly RequestName[];
  /** Whether to fill in `Measurement.result`. */
  readonly wantsResults?: boolean;
}

export interface Measurement extends Cost {
  readonly name: RequestName;
  /** The same for corresponding requests of trials that differ only in size. */
  readonly key: string;
  /** Who sent it, and when. */
  readonly when: string;
  readonly detail: string;
  readonly canYield: boolean;
  /** A digest of the result and of the state's hash. */
  readonly result: string;
}

/** Batches are far smaller than a chat, so that their cost is the same at N and at 10 N. */
const SMALL_BUDGETS = {
  batchLines: 8,
  unfilteredBytes: 0,
  foundLines: 10,
  threadLines: 20,
  reactionLines: 20,
  indexRows: 16,
  indexCandidates: 4,
  cursorStep: 16,
} satisfies Partial<typeof budgets>;

const USERS = [HOSTILE, BYSTANDER];
/** After a command, the leader's own commands run at most this often. */
const FOLLOW_UPS = 2;

/**
 * Whichever command fills a slab moves an older one to the disk. That cost depends on the slab's contents and
 * not on the chat's size, but would look like growth. So a request's first slab takes no steps.
 */
let hasFreeSlab = false;
// oxlint-disable-next-line typescript/unbound-method -- it is called with its `this` below.
const { store } = MessageHeap.prototype;
MessageHeap.prototype.store = function (number, slab): void {
  const { steps } = $meter;
  store.call(this, number, slab);
  if (hasFreeSlab) $meter.steps = steps;
  hasFreeSlab = false;
};

export function measure(trial: Trial): readonly Measurement[] {
  Object.assign(budgets, SMALL_BUDGETS, { turn: trial.turn });
  return new TrialRun(trial).run();
}

class TrialRun {
  readonly #trial: Trial;
  readonly #disk = new ForgetfulHistory();
  readonly #hostile: HostileChat;
  readonly #measurements: Measurement[] = [];

  constructor(trial: Trial) {
    this.#trial = trial;
    const { scenario, size, limits = {}, conversationLimits = {} } = trial;
    const machine = new ChatMachine({
      rules: NEXT_RULES,
      cold: scenario.storage === 'memory' ? null : this.#disk,
    });
    this.#hostile = new HostileChat(scenario.shape, size, { machine, limits, conversationLimits });
  }

  get #machine(): ChatMachine {
    return this.#hostile.chat.machine;
  }

  run(): readonly Measurement[] {
    const { scenario, size, only } = this.#trial;
    this.#read('with cold caches', 1);
    this.#hostile.flood(scenario.later, size);
    this.#read('after the later flood', 2);
    // One command prepares for another, so all of them run or none.
    if (scenario.sender !== null && (only?.some(isCommand) ?? true)) this.#write(scenario.sender);
    return this.#measurements;
  }

  /** `salt` makes each phase of a trial draw other requests. */
  #requestsOf(user: string, salt: number): Requests {
    const seed = this.#trial.scenario.seed + 10 * salt + USERS.indexOf(user);
    return new Requests(this.#hostile, user, seed);
  }

  /** The first requests build the caches or bring them up to date, and the others find them warm. */
  #read(when: string, salt: number): void {
    // Prepare the history file for searches, as a node does in the background.
    while (
      this.#machine.coldMessages.prepareSearch(
        (slab, done) => done(searchTextsOf(slab)),
        () => undefined,
      )
    )
      for (const read of this.#disk.reads.splice(0)) read();

    const isEveFirst = (this.#trial.scenario.seed + salt) % 2 === 0;
    for (const user of isEveFirst ? USERS : USERS.toReversed())
      for (const { name, draw, detail, start } of this.#requestsOf(user, salt).reads()) {
        const request = { name, detail, key: `${name} ${draw} ${user} ${when}`, when: `as ${user} ${when}` };
        if (this.#trial.only?.includes(name) ?? true) this.#measure(request, start);
      }
  }

  /** Measures every command as this user, each followed by the cleanup that the leader would submit. */
  #write(sender: string): void {
    const machine = this.#machine;
    const pieces = piecesOf(machine);
    // The first change after a snapshot copies a record, once. A restored state shares none.
    restore(machine, pieces);

    // The longest post is undone, so that the other commands do not depend on its texts.
    for (const write of this.#requestsOf(sender, 0).postAndEdits('longest')) this.#apply(sender, write);
    restore(machine, pieces);

    const writes = this.#requestsOf(sender, 0).writes();
    const intact = this.#outline();
    for (const write of writes) {
      this.#apply(sender, write);
      for (let left = FOLLOW_UPS; left > 0; left--) {
        const { needsTrimming, hasDepartures } = machine.conversations();
        if (needsTrimming) this.#apply(sender, fromLeader({ kind: 'trim' }));
        if (hasDepartures) this.#apply(sender, fromLeader({ kind: 'depart' }));
      }
      // Undo a command that has dismantled the hostile chat, for example by deleting eve's account.
      if (this.#outline() !== intact) restore(machine, pieces);
    }
  }

  /** A summary of what later commands need in order to reach the hostile state, such as logins and limits. */
  #outline(): string {
    const views = this.#machine.conversations();
    const [place = ''] = this.#hostile.places;
    const users = USERS.map((user) => {
      const account = this.#hostile.chat.view(this.#hostile.connectionOf(user))?.account?.index;
      const person = this.#machine.people().byName(user);
      const { role, writes } = (account && views.room(account, place)) || {};
      return [account, role, writes, (person?.kept ?? 0) > this.#trial.size / 4, person?.ban];
    });
    return JSON.stringify([users, views.limits, this.#machine.limits, this.#machine.files().limits]);
  }

  #apply(user: string, { name, body, isFromNode, afterMs = 0 }: Write): void {
    this.#hostile.chat.advanceTime(afterMs);
    const connection = isFromNode ? { node: n1, number: 0 } : this.#hostile.connectionOf(user);
    // How many commands the leader adds depends on the size, so the commands of one kind share a key.
    const request = {
      name,
      key: name,
      detail: JSON.stringify(body),
      when: `as ${isFromNode ? 'a node' : user}`,
    };
    const submitted = withTicket(this.#machine, connection, body);
    this.#measure(request, () => this.#hostile.chat.do(connection, submitted));
  }

  /** Runs one request to its end with an empty disk cache, and records the cost of its turns. */
  #measure(request: Pick<Measurement, 'name' | 'key' | 'when' | 'detail'>, start: () => unknown): void {
    // The next read of any list files up to 4,096 buffered lines. That fixed cost would look like growth.
    this.#machine.exportViews().threadsIn(conversationIndex(0));
    const disk = this.#disk;
    disk.emptyCache();
    disk.blockingReads = 0;
    hasFreeSlab = true;

    // A view that can yield returns a generator. Each of its steps is a turn, and so is each finished disk
    // read.
    const cost = noCost();
    let result = inOneTurn(cost, start);
    const view = isGenerator(result) ? result : null;
    for (let isDone = view === null; !isDone;) {
      const step = inOneTurn(cost, () => view!.next());
      isDone = step.done === true;
      result = step.value;
      for (let read = disk.reads.pop(); read !== undefined; read = disk.reads.pop()) inOneTurn(cost, read);
    }

    cost.blockingReads = disk.blockingReads;
    const canYield = view !== null;
    this.#measurements.push({ ...request, ...cost, canYield, result: this.#digest(result) });
  }

  #digest(result: unknown): string {
    if (this.#trial.wantsResults !== true) return '';
    const text = JSON.stringify([result, this.#machine.stateHash()]);
    return createHash('sha256').update(text).digest('base64');
  }
}

const fromLeader = (body: CommandBody): Write => ({ name: `command ${body.kind}`, body, isFromNode: true });
