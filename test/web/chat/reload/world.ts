/* Plays a plan: one page stays open, while its user and others use the chat, and the network fails. */

import type { CommandBody } from '../../../../src/chat/commands/index.ts';
import { messageId } from '../../../../src/chat/ids.ts';
import { budgets } from '../../../../src/chat/state/budgets.ts';
import { markLimit } from '../../../../src/chat/text/entry-marks.ts';
import type { Line } from '../../../../src/chat/views/conversation-types.ts';
import { isRoom } from '../../../../src/web/chat/model/conversation.ts';
import { Dice } from '../../../chat/privacy/dice.ts';
import { restoreBudgets } from '../../../chat/privacy/small-budgets.ts';
import { FLOOR } from '../../../../src/chat/version-table.ts';
import { NEXT_RULES } from '../../../support/next-rules.ts';
import { ACTIONS, type ActionName } from './actions.ts';
import { Browser } from './browser.ts';
import { Check } from './check.ts';
import { Cluster } from './cluster.ts';
import { CommandDraw, HASH_PREFIX, NAMES, ON_OWN_MESSAGES } from './commands.ts';
import { Comparison, rest } from './compare.ts';
import { Page } from './page.ts';
import type { Plan, Step } from './plan.ts';
import { FEW_MARKS } from './reading-threads.ts';
import { copiesOf } from './shown.ts';
import { Stored } from './stored.ts';

/** A command that changes nothing is drawn again, up to this many times. */
const MAX_DRAWS = 8;
/** The kinds of the commands that fill the chat before the page is loaded. */
const FIRST_COMMANDS = ['send', 'send', 'send', 'reply', 'comment', 'file', 'files', 'react', 'pin'] as const;
const FIRST_COMMAND_COUNT = 30;
/** These change only what their sender sees, so most come from another device of the page's user. */
const OWN_SETTINGS: ReadonlySet<string> = new Set([
  'read',
  'unread',
  'activity-read',
  'thread-read',
  'close',
  'mute',
  'follow',
  'star',
  'notify',
  'block',
  'unblock',
]);
/** These steps make the page show messages in more places than the history. */
const FILLING_STEPS = ['open a room', 'open a thread', 'begin a reply', 'search'] as const;
/** The password that replaces a one-time password. */
const NEW_PASSWORD = 'another long password';

/** Plays a plan, and adds what it has reached to `reached`. Throws if a comparison fails. */
export async function play(plan: Plan, reached: Set<string>): Promise<void> {
  const dice = new Dice(plan.seed);
  const cluster = new Cluster(dice.oneIn(5) ? NEXT_RULES.slice(0, FLOOR) : NEXT_RULES);
  const browser = new Browser(cluster, dice);
  const log: string[] = [];

  // In most runs, the node answers in small pages, so that the page has to continue its queries.
  // Those runs have few marks in Activity too.
  const { perList } = markLimit;
  if (!dice.oneIn(3)) {
    Object.assign(budgets, { foundLines: 5, threadLines: 3, reactionLines: 20 });
    markLimit.perList = FEW_MARKS;
  }
  try {
    const world = new World(cluster, browser, await Page.load(), { log, reached });
    await world.begin(dice);
    for (const step of plan.steps) await world.take(step);
    await world.take({ kind: 'compare', seed: 0 });
    await world.changeEachPlace(dice);
    for (const notice of browser.notices) reached.add(notice);
  } catch (error) {
    if (error instanceof Error) error.message += `\n\nThe run:\n${log.join('\n')}`;
    throw error;
  } finally {
    browser.restore();
    restoreBudgets();
    markLimit.perList = perList;
  }
}

export class World {
  readonly cluster: Cluster;
  readonly browser: Browser;
  page: Page;
  /** What has happened, for the report of a failure. */
  readonly #log: string[];
  readonly #reached: Set<string>;

  constructor(
    cluster: Cluster,
    browser: Browser,
    page: Page,
    notes: { log: string[]; reached: Set<string> },
  ) {
    this.cluster = cluster;
    this.browser = browser;
    this.page = page;
    this.#log = notes.log;
    this.#reached = notes.reached;
  }

  /** Creates accounts, rooms, an invitation and some history, and opens a room in the page. */
  async begin(dice: Dice): Promise<void> {
    for (const room of ['#hall', '#Den']) {
      const shows = dice.pick('all', 'all', 'joining');
      this.cluster.apply(dice.pick(...NAMES), { kind: 'found', room, entry: 'open', shows });
      for (const name of NAMES) if (!dice.oneIn(6)) this.cluster.apply(name, { kind: 'join', room });
    }
    if (!dice.oneIn(4)) {
      this.cluster.apply(NAMES[1], { kind: 'found', room: '#nook', entry: 'invited', shows: 'all' });
      this.cluster.apply(NAMES[1], { kind: 'invite', room: '#nook', name: NAMES[0] });
    }
    if (dice.oneIn(2)) this.applySome('limit-files', dice);
    for (let count = 0; count < FIRST_COMMAND_COUNT; count += 1)
      this.applySome(dice.pick(...FIRST_COMMANDS), dice);
    this.cluster.endBatch();

    // Without the focus, the page reads nothing, so its badges have something to count.
    this.browser.hasFocus = dice.oneIn(2);
    await this.#signIn();
    this.page.screen.go({ kind: 'conversation', name: '#hall', thread: 0 });
    await this.browser.exchange();
  }

  async take({ kind, seed }: Step): Promise<void> {
    const dice = new Dice(seed);
    this.#reached.add(kind);
    for (const what of this.browser.underWay) this.#reached.add(`${kind} while ${what} is under way`);

    if (kind in ACTIONS) {
      await ACTIONS[kind as ActionName](this, dice, this.draw(dice, this.page.user || NAMES[0]));
      await this.browser.runTasks();
      this.#log.push(`${kind}, as ${this.page.user} at ${JSON.stringify(this.page.screen.place.value)}`);
    } else {
      this.applySome(kind as CommandBody['kind'], dice);
    }
    await this.#proceed(dice);
  }

  draw(dice: Dice, sender?: string, message?: Line): CommandDraw {
    const { user, conversation } = this.page;
    return new CommandDraw(this.cluster, dice, { user: user || NAMES[0], conversation, message }, sender);
  }

  /** Applies a command of this kind to one of these messages of the page, if the cluster still has it. */
  applyToOneOf(lines: readonly { readonly id: number }[], kind: CommandBody['kind'], dice: Dice): void {
    const account = this.cluster.accountOf(this.page.user);
    const id = dice.among(lines)?.id;
    if (account === undefined || id === undefined) return;
    const message = this.cluster.views.line(account, messageId(id));
    if (message === null) return;

    // Exempt: a change by an imported author who is neither side of the direct conversation. The rules report
    // it in another conversation.
    const isByOutsider =
      !isRoom(message.conversation) && ![message.conversation, this.page.user].includes(message.from);
    if (isByOutsider && ON_OWN_MESSAGES.has(kind)) return;

    const author = ON_OWN_MESSAGES.has(kind) ? NAMES.find((name) => name === message.from) : undefined;
    const draw = this.draw(dice, author, message);
    this.apply(draw.sender, draw.command(kind));
  }

  /** Fills the places where the page shows messages. Then edits a message in each, and deletes one. */
  async changeEachPlace(dice: Dice): Promise<void> {
    for (const kind of FILLING_STEPS) {
      await this.take({ kind, seed: dice.below(2 ** 30) });
      await this.browser.exchange();
    }
    for (const lines of copiesOf(this.page)) this.applyToOneOf(lines, 'pin', dice);
    await this.check();

    for (const kind of ['edit', 'erase'] as const) {
      for (const lines of copiesOf(this.page)) this.applyToOneOf(lines, kind, dice);
      await this.check();
    }
  }

  /** Applies a command of this kind that has an effect, if one is found. */
  applySome(kind: CommandBody['kind'], dice: Dice): void {
    for (let draws = 0; draws < MAX_DRAWS; draws += 1) {
      const isOwn = OWN_SETTINGS.has(kind) && this.page.user !== '' && !dice.oneIn(4);
      const draw = this.draw(dice, isOwn ? this.page.user : undefined);
      if (this.apply(draw.sender, draw.command(kind))) return;
    }
  }

  /** Applies an operator's commands, in batches of any size. */
  applyAll(bodies: readonly CommandBody[], dice: Dice): void {
    for (const body of bodies) {
      this.apply('', body);
      if (dice.oneIn(2)) this.cluster.endBatch();
    }
  }

  /** Ends a fault of the network, and waits until the page tries again. */
  async reconnect(): Promise<void> {
    this.browser.setNetwork('up');
    await this.browser.waitForSocket();
  }

  async reload(): Promise<void> {
    const { screen, storages } = this.page;
    this.page.close();
    this.page = await Page.load(storages);
    this.page.screen.height = screen.height;
    this.page.screen.go(screen.place.value);
  }

  /**
   * Lets the cluster and the page come to rest, and checks the page. Returns false if it was signed out.
   * @param laptop a second device that must come to rest too.
   */
  async check(laptop: Page | null = null): Promise<boolean> {
    const { cluster, browser } = this;
    browser.delays = null;
    cluster.finishUpkeep();
    await this.reconnect();
    await rest(browser);

    // If one device had a socket, the other's attempt may have begun and timed out within the last pause.
    for (const page of [this.page, laptop]) {
      if (page?.state.connection.kind !== 'alone') continue;
      await browser.waitForConnection(page);
      await rest(browser);
    }

    // A message that the page has now received may expire.
    if (cluster.finishUpkeep()) await rest(browser);
    if (this.page.user === '') {
      await this.#signIn();
      return false;
    }

    const check = new Check(browser, this.page, new Stored(cluster, this.page.user));
    await check.run();
    for (const text of check.checked) this.#reached.add(`shown: ${text}`);
    return true;
  }

  async compare(): Promise<void> {
    const { cluster, browser } = this;
    if (!(await this.check())) return;

    // Without the focus, looking at a conversation does not mark it as read.
    const { hasFocus } = browser;
    browser.hasFocus = false;
    const comparison = await Comparison.begin(cluster, browser, this.page);
    await comparison?.run();
    for (const text of comparison?.compared ?? []) this.#reached.add(`shown: ${text}`);
    browser.hasFocus = hasFocus;
  }

  /** Notes an event for the report of a failure, and for the test of coverage. */
  note(event: string): void {
    this.#reached.add(event);
    this.#log.push(`  ${event}`);
  }

  /** Applies a command, and records it if it has an effect. Returns whether it has. */
  apply(sender: string, body: CommandBody): boolean {
    const hasEffect = this.cluster.apply(sender, body);
    if (!hasEffect) return false;

    this.#reached.add(
      `${body.kind === 'operate' ? `operate ${body.command.kind}` : body.kind} has an effect`,
    );
    this.#log.push(`  ${sender} (last ID now ${this.cluster.views.last}): ${JSON.stringify(body)}`);
    return true;
  }

  /**
   * Lets the node and the page do some of their work, or all of it, before the next step. So requests,
   * replies and the commands of others overtake each other.
   */
  async #proceed(dice: Dice): Promise<void> {
    const { cluster, browser } = this;
    if (browser.delays !== null) return this.#proceedSlowly(dice);

    const pace = dice.weighted({ 'not at all': 2, partly: 4, fully: 3 });
    if (pace === 'not at all') return;

    cluster.endBatch();
    if (pace === 'fully') await browser.exchange();
    // An odd number of moves leaves replies on their way to the page.
    const moves = pace === 'partly' ? dice.below(8) : 0;
    for (let move = 0; move < moves; move += 1) {
      if (move % 2 === 0) browser.send();
      else await browser.receive();
    }
    const pausesQuery = pace === 'partly' && moves % 2 === 0 && dice.oneIn(2);
    if (pausesQuery) browser.send('briefly');
    this.#log.push(
      `    proceed ${pace === 'fully' ? pace : `by ${moves}`}${pausesQuery ? ' and a half' : ''}`,
    );
  }

  /** Lets less time pass than most round trips take, so that several steps fall within each. */
  async #proceedSlowly(dice: Dice): Promise<void> {
    const ticks = dice.below(6);
    this.cluster.endBatch();
    for (let left = ticks; left > 0; left -= 1) await this.browser.tick(dice.oneIn(4) ? 'briefly' : 'fully');
    this.#log.push(`    ${ticks} ticks with ${JSON.stringify(this.browser.delays)}`);
  }

  /** Signs in as the first user for whom that works. Without a connection, no attempt would get its reply. */
  async #signIn(): Promise<void> {
    await this.browser.exchange();
    if (this.page.state.connection.kind !== 'connected') return;

    for (const name of NAMES) {
      const credential = this.cluster.chat.machine.credentialById(`${name}123`);
      if (credential === undefined) continue;

      const password = credential.passwordHash?.slice(HASH_PREFIX.length) ?? '';
      void this.page.session.signIn(name, password).then(async ({ kind }) => {
        if (kind === 'needs-own-password')
          await this.page.session.signIn(name, `${password}|${NEW_PASSWORD}`);
      });
      await this.browser.exchange();
      if (this.page.user === '') continue;

      this.#log.push(`signed in as ${name}`);
      return;
    }
  }
}
