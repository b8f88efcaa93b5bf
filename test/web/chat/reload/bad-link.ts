/*
 * The user writes in a conversation on a link that breaks, goes silent and returns, while others write there
 * too. The screen has room for a few lines only. Two rules are checked:
 *
 * - A message that nobody saw stays unread, and one that another device has read stays read.
 * - Whatever the user sent is stored once, or marked as unsent.
 */

import { expect } from 'vitest';
import { messageId } from '../../../../src/chat/ids.ts';
import { MAX_COUNTED, isCountable, isRoom, keyOf } from '../../../../src/web/chat/model/conversation.ts';
import { placeOf } from '../../../../src/web/chat/session/unsent.ts';
import type { Dice } from '../../../chat/privacy/dice.ts';
import { NAMES } from './commands.ts';
import { loadedLines } from './shown.ts';
import { Stored } from './stored.ts';
import type { World } from './world.ts';

const EVENTS = 14;
const MAX_FLOOD = 40;
const SCREEN_HEIGHT = 3;
/** The page marks a message as unsent within this time. */
const MARKED_WITHIN_MS = 2_500;

/** What the runs must have seen. */
export const BAD_LINK_OUTCOMES = [
  'an unseen text precedes a post, after a broken link',
  'an unseen text precedes a post, after a silent link',
  'a text before a post was read on another device',
  'a waiting text is marked as unsent',
  'a refused text is marked as unsent',
] as const;

export async function writeOnBadLink(world: World, dice: Dice): Promise<void> {
  // Exempt: a short history, which may drop a text before the checks have seen it.
  if (!(await world.check()) || world.cluster.views.limits.historyLines < EVENTS * MAX_FLOOD) return;

  const own = [...world.page.state.conversations.values()].filter((it) => it.last > 0 && !it.isPreview);
  const name = dice.among(own)?.name;
  if (name !== undefined) await new Episode(world, dice, name).play();
}

class Episode {
  readonly #world: World;
  readonly #dice: Dice;
  readonly #name: string;
  readonly #user: string;
  /** Lines up to this one are from before the episode. */
  readonly #start: number;
  /** The user's texts, each with the time of its Enter, and the newest line that was loaded then. */
  readonly #written: { text: string; atMs: number; loadedUpTo: number; wasStored?: boolean }[] = [];
  /** The lines that were on the screen of a page that has been reloaded since. */
  readonly #displayed = new Set<number>();
  #readElsewhereUpTo = 0;
  #hasLinkReturned = false;
  #hasLinkBroken = false;

  constructor(world: World, dice: Dice, name: string) {
    this.#world = world;
    this.#dice = dice;
    this.#name = name;
    this.#user = world.page.user;
    this.#start = world.cluster.views.last;
  }

  async play(): Promise<void> {
    const [world, dice] = [this.#world, this.#dice];
    const { browser, cluster } = world;
    this.#readElsewhere();
    world.page.screen.height = SCREEN_HEIGHT;
    this.#open();
    if (!(await world.check())) return;

    await (dice.oneIn(4) ? this.#failBehindReply() : this.#events['the link fails']());
    this.#checkUnsent();

    for (let count = 0; count < EVENTS; count += 1) {
      const event = dice.weighted(WEIGHTS);
      world.note(`${event} in ${this.#name}`);
      await this.#events[event]();
      cluster.endBatch();
      await browser.runTasks();
      this.#checkUnsent();
    }

    if (await world.check()) {
      this.#checkUnsent();
      this.#checkUnread();
    }
    world.page.screen.height = Infinity;
  }

  readonly #events = {
    'the user writes': () => this.#write(),
    'another user writes': () => this.#othersWrite(this.#dice.pick(1, 1, 2, 5, 25, MAX_FLOOD)),
    'the user leaves': () => this.#world.page.screen.go({ kind: 'list' }),
    'the user returns': () => this.#open(),
    'time passes': () => this.#world.browser.pass(this.#dice.pick(400, 1_100, 3_000, 20_000)),
    // Exempt: reading elsewhere while the page's own `unread` is under way, which undoes that.
    'another device reads': () => void (this.#hasLinkReturned || this.#readElsewhere()),

    'the link fails': () => {
      const network = this.#dice.pick('down', 'silent', 'stalled');
      this.#hasLinkBroken ||= network === 'down';
      this.#world.note(`the link is ${network}`);
      this.#world.browser.setNetwork(network);
    },
    'the link works for a moment': async () => {
      const { browser } = this.#world;
      this.#hasLinkReturned = true;
      await this.#world.reconnect();
      for (let trips = 1 + this.#dice.below(4); trips > 0; trips -= 1) {
        browser.send(this.#dice.pick('fully', 'briefly'));
        await browser.receive();
      }
    },
    'the user reloads': () => {
      for (const id of this.#world.page.screen.displayed) this.#displayed.add(id);
      return this.#world.reload();
    },
  };

  /** The link goes silent between the confirmation of a text, and the lines that were stored before it. */
  async #failBehindReply(): Promise<void> {
    const { browser } = this.#world;
    this.#world.note('the link goes silent behind a reply');
    this.#write();
    await browser.runTasks();
    this.#othersWrite(2 * SCREEN_HEIGHT);

    browser.send();
    await browser.receiveOneReply();
    browser.setNetwork('silent');
  }

  #open(): void {
    this.#world.page.screen.go({ kind: 'conversation', name: this.#name, thread: 0 });
  }

  #write(): void {
    const { page } = this.#world;
    const text = `on a bad link ${this.#start} ${this.#written.length}`;
    const others = loadedLines(page).filter(({ from }) => from !== this.#user);
    const { last = 0 } = page.state.conversations.get(keyOf(this.#name)) ?? {};
    const loadedUpTo = page.conversation === null ? last : (others.at(-1)?.id ?? 0);

    this.#written.push({ text, atMs: Date.now(), loadedUpTo });
    page.session.send({ to: this.#name, text, about: 0 });
  }

  #othersWrite(count: number): void {
    const name = this.#name;
    const sender = isRoom(name) ? this.#dice.pick(...NAMES) : NAMES.find((it) => keyOf(it) === keyOf(name));
    if (sender === undefined || sender === this.#user) return;

    const to = isRoom(name) ? name : this.#user;
    for (let left = count; left > 0; left -= 1)
      this.#world.apply(sender, { kind: 'send', to, text: `do not deploy @${this.#user}`, wallTimeMs: 0 });
  }

  #readElsewhere(): void {
    const message = messageId(this.#world.cluster.views.last);
    this.#world.apply(this.#user, { kind: 'read', conversation: this.#name, message, seen: true });
    this.#readElsewhereUpTo = message;
  }

  get #stored(): Stored {
    return new Stored(this.#world.cluster, this.#user);
  }

  get #lines() {
    return this.#stored.lines(this.#name, { first: this.#start + 1, last: Infinity });
  }

  #checkUnsent(): void {
    const { state, session } = this.#world.page;
    const [lines, place] = [this.#lines, placeOf(this.#name)];

    for (const written of this.#written) {
      const { text, atMs } = written;
      const copies = lines.filter((line) => line.text === text).length;
      expect(copies, `the stored copies of "${text}"`).toBeLessThanOrEqual(1);
      // Another limit may have dropped it since.
      written.wasStored ||= copies === 1;
      if (written.wasStored) continue;

      const isRefused = state.refused.some((it) => it.text === text);
      expect(isRefused || state.outgoing.some((it) => it.text === text), `"${text}" is kept`).toBe(true);
      expect(session.unsent.all.has(place), `closing the tab asks because of "${text}"`).toBe(true);
      if (!isRefused && Date.now() - Math.max(atMs, this.#world.page.loadedAtMs) < MARKED_WITHIN_MS) continue;

      expect(session.unsent.shown.value.get(place), `the sign for "${text}"`).toMatch(
        isRefused ? 'failed' : /./,
      );
      this.#world.note(`a ${isRefused ? 'refused' : 'waiting'} text is marked as unsent`);
    }
  }

  #checkUnread(): void {
    const { page, browser } = this.#world;
    const lines = this.#lines;
    const texts = lines.filter((line) => isCountable(line) && keyOf(line.from) !== keyOf(this.#user));
    const unread = this.#stored.unread().get(this.#name) ?? 0;

    const notReadElsewhere = texts.filter(({ id }) => id > this.#readElsewhereUpTo);
    expect(unread, 'unread texts, without those that were read').toBeLessThanOrEqual(notReadElsewhere.length);

    // Posting reads what the page had loaded at the user's Enter. Unread texts have no read one behind them.
    const skippedUpTo = Math.max(0, ...this.#written.map((it) => (it.wasStored ? it.loadedUpTo : 0)));
    const wasSeen = (id: number): boolean =>
      browser.hasFocus && (this.#displayed.has(id) || page.screen.displayed.has(id));
    const firstUnseen = notReadElsewhere.find(({ id }) => id > skippedUpTo && !wasSeen(id))?.id ?? Infinity;
    const expected = Math.min(texts.filter(({ id }) => id >= firstUnseen).length, MAX_COUNTED);
    expect(unread, `unread texts, of which ${firstUnseen} is the first unseen`).toBeGreaterThanOrEqual(
      expected,
    );

    const lastPost = lines.findLast(({ from }) => from === this.#user)?.id ?? 0;
    if (firstUnseen < lastPost)
      this.#world.note(
        `an unseen text precedes a post, after a ${this.#hasLinkBroken ? 'broken' : 'silent'} link`,
      );
    if (texts.some(({ id }) => id <= this.#readElsewhereUpTo && id < lastPost))
      this.#world.note('a text before a post was read on another device');
  }
}

const WEIGHTS = {
  'the user writes': 5,
  'another user writes': 5,
  'the user leaves': 1,
  'the user returns': 1,
  'time passes': 3,
  'another device reads': 1,
  'the link fails': 2,
  'the link works for a moment': 2,
  'the user reloads': 1,
};
