/*
 * The user writes in a conversation on a link that breaks, goes silent and returns, while others write there
 * too. The screen has room for a few lines only. The user also sends replies and files, and has a laptop
 * with a good link and a large screen. Three rules are checked:
 *
 * - A message that nobody saw stays unread, and one that another device has read stays read.
 * - Whatever the user sent is stored once, or marked as unsent.
 * - Nothing stays unread in a conversation that the user watches on the laptop.
 */

import { expect } from 'vitest';
import { messageId } from '../../../../src/chat/ids.ts';
import { MAX_COUNTED, isCountable, isRoom, keyOf } from '../../../../src/web/chat/model/conversation.ts';
import { placeOf } from '../../../../src/web/chat/session/unsent.ts';
import type { Dice } from '../../../chat/privacy/dice.ts';
import { NAMES } from './commands.ts';
import { secondDevice } from './compare.ts';
import type { Page } from './page.ts';
import { loadedLines } from './shown.ts';
import { Stored } from './stored.ts';
import type { World } from './world.ts';

const EVENTS = 14;
const MAX_FLOOD = 40;
const SCREEN_HEIGHT = 3;
/** The page marks a message as unsent within this time, and two round trips. */
const MARKED_WITHIN_MS = 2_500;

/** What the runs must have seen. */
export const BAD_LINK_OUTCOMES = [
  'an unseen text precedes a post, after a broken link',
  'an unseen text precedes a post, after a silent link',
  'an unseen text precedes a file',
  'an unseen text precedes a post of each device',
  'an unseen comment precedes a reply',
  'an unseen comment precedes a reply with a file',
  'the laptop watches a crossed post',
  'a text before a post was read on another device',
  'a waiting text is marked as unsent',
  'a refused text is marked as unsent',
] as const;

export async function writeOnBadLink(world: World, dice: Dice): Promise<void> {
  if (!(await world.check())) return;

  // Exempt: a short history, which may drop a text before the checks have seen it.
  const { views, chat } = world.cluster;
  if (Math.min(views.limits.historyLines, chat.machine.limits.storedMessages) < EVENTS * MAX_FLOOD) return;

  const own = [...world.page.state.conversations.values()].filter((it) => it.last > 0 && !it.isPreview);
  const name = dice.among(own)?.name;
  if (name !== undefined) await new Episode(world, dice, name).play();
}

/** A message of the user. */
interface Written {
  readonly text: string;
  readonly isReply: boolean;
  readonly isOnLaptop: boolean;
  /** The time of its Enter, and the newest line that was loaded then. */
  readonly atMs: number;
  readonly loadedUpTo: number;
  wasStored?: boolean;
}

class Episode {
  readonly #world: World;
  readonly #dice: Dice;
  readonly #name: string;
  readonly #user: string;
  /** Lines up to this one are from before the episode. */
  readonly #start: number;
  readonly #written: Written[] = [];
  #laptop: Page | null = null;
  /** The first message of the thread in which everybody replies; 0 if nobody does. */
  #rootId = 0;
  /** The lines that were on the screen of a page that has been reloaded since. */
  readonly #displayed = new Set<number>();
  #readElsewhereUpTo = 0;
  #slowestRoundTripMs = 0;
  #hasLinkBroken = false;

  constructor(world: World, dice: Dice, name: string) {
    this.#world = world;
    this.#dice = dice;
    this.#name = name;
    this.#user = world.page.user;
    this.#start = world.cluster.views.last;
  }

  async play(): Promise<void> {
    const world = this.#world;
    const { browser } = world;
    this.#laptop = await browser.onGoodLink(() => secondDevice(browser, world.page));
    this.#othersWrite(1);
    this.#rootId = this.#lines.find(isCountable)?.id ?? 0;

    await this.#playEvents();
    this.#laptop?.close();
    // The user removes the files that have failed.
    world.page.session.files.clear();
    world.page.screen.height = Infinity;
  }

  async #playEvents(): Promise<void> {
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
      await browser.exchangeOnGoodLinks();
      this.#checkUnsent();
    }

    // Only the laptop's first socket has a good link. After a timeout, it shares the phone's outages.
    if (await world.check(this.#laptop)) {
      this.#checkUnsent();
      await this.#checkLaptop();
      this.#checkUnread();
      this.#checkThread();
    }
  }

  readonly #events = {
    'the user writes': () => this.#write(this.#world.page),
    'the user writes on the laptop': () => this.#laptop && this.#write(this.#laptop),
    'the user opens it on the laptop, or leaves': () =>
      this.#laptop?.conversation === null
        ? this.#open(this.#laptop)
        : this.#laptop?.screen.go({ kind: 'list' }),
    'another user replies': () => this.#othersWrite(1, this.#rootId),
    'another user writes': () => this.#othersWrite(this.#dice.pick(1, 1, 2, 5, 25, MAX_FLOOD)),
    'the user leaves': () => this.#world.page.screen.go({ kind: 'list' }),
    'the user returns': () => this.#open(),
    'time passes': () => this.#world.browser.pass(this.#dice.pick(400, 1_100, 3_000, 20_000)),
    'another device reads': () => this.#readElsewhere(),

    'the link fails': () => {
      const network = this.#dice.pick('down', 'silent', 'stalled');
      this.#hasLinkBroken ||= network === 'down';
      this.#world.note(`the link is ${network}`);
      this.#world.browser.setNetwork(network);
    },
    'the link works for a moment': async () => {
      const { browser } = this.#world;
      await this.#world.reconnect();
      for (let trips = 1 + this.#dice.below(4); trips > 0; trips -= 1) {
        browser.send(this.#dice.pick('fully', 'briefly'));
        await browser.receive();
      }
    },
    'the user reloads': async () => {
      // Exempt: files, which a reload loses. The page asks first.
      if (this.#world.page.session.files.hasUnsent) return;
      for (const id of this.#world.page.screen.displayed) this.#displayed.add(id);
      await this.#world.reload();
    },
  };

  /** The link goes silent between the confirmation of a text, and the lines that were stored before it. */
  async #failBehindReply(): Promise<void> {
    const { browser } = this.#world;
    this.#world.note('the link goes silent behind a reply');
    await this.#write(this.#world.page);
    await browser.runTasks();
    this.#othersWrite(2 * SCREEN_HEIGHT);

    browser.send();
    await browser.receiveOneReply();
    browser.setNetwork('silent');
  }

  #open(page = this.#world.page): void {
    page.screen.go({ kind: 'conversation', name: this.#name, thread: 0 });
  }

  async #write(page: Page): Promise<void> {
    const [to, dice, { session }] = [this.#name, this.#dice, page];
    const hasFile = dice.oneIn(2);
    if (hasFile) session.files.add(to, [new File(['a'], 'a.zip')]);
    while (session.files.of(to).some(({ state }) => state.kind === 'being-prepared'))
      await this.#world.browser.runTasks();

    // From another conversation, the user forwards.
    const others = loadedLines(page).filter(({ from }) => from !== this.#user);
    const loadedUpTo = page.conversation === null ? 0 : (others.at(-1)?.id ?? 0);

    this.#slowestRoundTripMs = Math.max(this.#slowestRoundTripMs, session.roundTripMs);
    const isOnLaptop = page === this.#laptop;
    const text = `on the ${isOnLaptop ? 'laptop' : 'phone'} ${Date.now()} ${this.#written.length}.`;
    const about = dice.oneIn(2) ? this.#rootId : 0;
    this.#written.push({ text, isReply: about > 0, isOnLaptop, atMs: Date.now(), loadedUpTo });

    const target = about > 0 && isRoom(to) && dice.oneIn(2) ? { to, isComment: true as const } : { to };
    if (!hasFile) return session.send({ ...target, text, about });
    session.files.send(to, text, about > 0 ? { ...target, id: about } : null, session.sender.seenUpTo(to));
  }

  #othersWrite(count: number, rootId = 0): void {
    const name = this.#name;
    const sender = isRoom(name) ? this.#dice.pick(...NAMES) : NAMES.find((it) => keyOf(it) === keyOf(name));
    if (sender === undefined || sender === this.#user) return;

    const to = isRoom(name) ? name : this.#user;
    const text = `do not deploy @${this.#user}`;
    const post = { kind: 'send', to, text, wallTimeMs: 0 } as const;
    const comment = { kind: 'comment', message: messageId(rootId), text } as const;
    for (let left = count; left > 0; left -= 1) this.#world.apply(sender, rootId === 0 ? post : comment);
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
    const [lines, place] = [this.#lines, placeOf(this.#name)];

    for (const written of this.#written) {
      const { text, atMs, isOnLaptop } = written;
      const { state, session } = isOnLaptop ? this.#laptop! : this.#world.page;
      const copies = lines.filter((line) => line.text.startsWith(text)).length;
      expect(copies, `the stored copies of "${text}"`).toBeLessThanOrEqual(1);
      // Another limit may have dropped it since.
      written.wasStored ||= copies === 1;
      if (written.wasStored) continue;

      const isRefused = state.refused.some((it) => it.text === text);
      const isUploading = session.files.sent.some(({ files }) => files[0].caption === text);
      expect(
        isRefused || isUploading || state.outgoing.some((it) => it.text === text),
        `"${text}" is kept`,
      ).toBe(true);
      expect(session.unsent.all.has(place), `closing the tab asks because of "${text}"`).toBe(true);
      const waitedMs = Date.now() - Math.max(atMs, this.#world.page.loadedAtMs);
      if (!isRefused && waitedMs < Math.max(MARKED_WITHIN_MS, 2 * this.#slowestRoundTripMs)) continue;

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
    const posts = lines.filter(({ from, about }) => from === this.#user && about === 0);
    const lastPost = posts.at(-1)?.id ?? 0;
    const skippedUpTo = this.#loadedAtEnter(({ isReply }) => !isReply);
    const screens = [this.#displayed, page.screen.displayed, this.#laptop?.screen.displayed];
    const wasSeen = (id: number): boolean => browser.hasFocus && screens.some((it) => it?.has(id));
    const firstUnseen = notReadElsewhere.find(({ id }) => id > skippedUpTo && !wasSeen(id))?.id ?? Infinity;
    const expected = Math.min(texts.filter(({ id }) => id >= firstUnseen).length, MAX_COUNTED);
    expect(unread, `unread texts, of which ${firstUnseen} is the first unseen`).toBeGreaterThanOrEqual(
      expected,
    );

    const later = posts.filter(({ id }) => id > firstUnseen);
    if (later.some(({ file }) => file)) this.#world.note('an unseen text precedes a file');
    if (['laptop', 'phone'].every((device) => later.some(({ text }) => text.includes(device))))
      this.#world.note('an unseen text precedes a post of each device');

    if (firstUnseen < lastPost)
      this.#world.note(
        `an unseen text precedes a post, after a ${this.#hasLinkBroken ? 'broken' : 'silent'} link`,
      );
    if (texts.some(({ id }) => id <= this.#readElsewhereUpTo && id < lastPost))
      this.#world.note('a text before a post was read on another device');
  }

  /** No device opens the thread, so only the user's replies read its comments. */
  #checkThread(): void {
    const stored = this.#stored;
    const skippedUpTo = Math.max(
      this.#start,
      this.#loadedAtEnter(({ isReply }) => isReply),
    );
    const unseen = stored.activity('entries').filter(({ id, isComment }) => isComment && id > skippedUpTo);
    expect(stored.unreadAmong(unseen), 'unread comments').toEqual(unseen);

    for (const { id, from, about, file } of this.#lines)
      if (from === this.#user && about > 0 && unseen.some((comment) => comment.id < id))
        this.#world.note(`an unseen comment precedes a reply${file ? ' with a file' : ''}`);
  }

  async #checkLaptop(): Promise<void> {
    const [laptop, { browser }] = [this.#laptop, this.#world];
    if (laptop === null) return;
    laptop.session.marks.flush();
    await browser.exchange();

    const unread = this.#stored.unread().get(this.#name) ?? 0;
    const badge = laptop.state.conversations.get(keyOf(this.#name))?.unread ?? 0;
    expect(Math.min(badge, MAX_COUNTED), 'the badge on the laptop').toBe(unread);
    if (!browser.hasFocus || laptop.conversation === null) return;

    expect(unread, 'unread texts, while the laptop shows them').toBe(0);
    if (this.#lines.some(({ isCrossed }) => isCrossed)) this.#world.note('the laptop watches a crossed post');
  }

  /** The newest line that was loaded at the Enter of any such message that was stored. */
  #loadedAtEnter(counts: (written: Written) => boolean): number {
    return Math.max(0, ...this.#written.map((it) => (it.wasStored && counts(it) ? it.loadedUpTo : 0)));
  }
}

const WEIGHTS = {
  'the user writes': 5,
  'the user writes on the laptop': 2,
  'the user opens it on the laptop, or leaves': 1,
  'another user writes': 5,
  'another user replies': 2,
  'the user leaves': 1,
  'the user returns': 1,
  'time passes': 3,
  'another device reads': 1,
  'the link fails': 2,
  'the link works for a moment': 2,
  'the user reloads': 1,
};
