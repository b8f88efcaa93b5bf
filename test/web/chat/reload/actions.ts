/* What can happen in a run besides one command of another user: what the page's user does, and faults. */

import { COMMANDS, type CommandBody } from '../../../../src/chat/commands/index.ts';
import { hasText } from '../../../../src/chat/text/whole-message.ts';
import { rawLine } from '../../../../src/client/request-lines.ts';
import {
  isRoom,
  keyOf,
  listedConversations,
  loadedLine,
} from '../../../../src/web/chat/model/conversation.ts';
import { search } from '../../../../src/web/chat/navigation/search.ts';
import { threadRootOf } from '../../../../src/web/chat/session/related-lines.ts';
import { outgoingCommand } from '../../../../src/web/chat/model/outgoing.ts';
import type { Dice } from '../../../chat/privacy/dice.ts';
import { writeOnBadLink } from './bad-link.ts';
import { COMMON_WORD, NAMES, ROOMS, type CommandDraw } from './commands.ts';
import { readThreads } from './reading-threads.ts';
import type { Place } from './screen.ts';
import { copiesOf, loadedLines } from './shown.ts';
import type { World } from './world.ts';

const HOUR_MS = 3_600_000;
/** More lines than the page loads at the end of a conversation and behind a linked line together. */
const LINES_FOR_AN_EXCERPT = 160;
/** About as many as the page needs to load its lists and the open conversation. */
const RACED_ROUND_TRIPS = 30;

const LEFT_UNREAD = 'a message is unread in the conversation that the user has just left';
const LOST_BOT = 'a room has lost an imported bot';
/** What the actions must achieve in some run. */
export const ACTION_OUTCOMES = [LEFT_UNREAD, LOST_BOT];

/** An action gets its own dice. `mine` draws commands of the page's user. */
type Action = (world: World, dice: Dice, mine: CommandDraw) => unknown;

/** The commands that a signed-in user can type, and so the page can send. */
const TYPED_COMMANDS = COMMANDS.filter(({ sender }) => sender === 'account');
/** The page applies these to its state before the cluster reports them, so they are drawn more often. */
const APPLIED_AT_ONCE = ['found', 'join', 'leave', 'room', 'notify', 'star', 'block', 'unblock', 'unread'];

/** The protocol line of a command. Those with uploads or proofs come out invalid, and are refused. */
function lineOf(syntax: string, { kind, ...fields }: CommandBody): string {
  const words = Object.values(fields).flatMap((value) => {
    if (typeof value === 'boolean') return value ? 'yes' : 'no';
    return value === undefined ? [] : String(value as string | number);
  });
  // `create` has no word for the defaults, and takes a display name in another way.
  const options = kind === 'found' ? words.filter((word) => /^#|^invited$|^all$/.test(word)) : words;
  return [syntax.split('|')[0], ...options].join('|');
}

/** One of the open conversation's messages. */
const messageOnScreen = ({ page }: World, dice: Dice) => dice.among(loadedLines(page).filter(hasText));

export const ACTIONS = {
  // ---- the page's user ----

  'open a conversation': ({ page }, _, mine) =>
    page.screen.go({ kind: 'conversation', name: mine.conversation(), thread: 0 }),

  'open a room': ({ page }, dice) => {
    const name = dice.among([...page.state.rooms.values()])?.name;
    if (name !== undefined) page.screen.go({ kind: 'conversation', name, thread: 0 });
  },

  'open Activity': ({ page }, dice) => page.screen.go({ kind: dice.pick('activity', 'threads', 'list') }),

  /** A message reaches the page after the user has left its conversation, and before the next render. */
  'leave as a message arrives': async (world, dice, mine) => {
    const { cluster, browser } = world;
    const name = mine.conversation();
    browser.hasFocus = true;
    world.page.screen.go({ kind: 'conversation', name, thread: 0 });
    if (!(await world.check())) return;

    const { page } = world;
    const sender = NAMES.find((it) => it === name) ?? dice.pick(...NAMES);
    const to = isRoom(name) ? name : page.user;
    const isSent = world.apply(sender, { kind: 'send', to, text: mine.text(), wallTimeMs: 0 });
    cluster.endBatch();
    browser.send();

    const places: Place[] = [{ kind: 'list' }, { kind: 'conversation', name: mine.room(), thread: 0 }];
    page.screen.go(dice.among(places)!);
    await browser.receive();
    await world.check();
    if (isSent && page.state.conversations.get(keyOf(name))?.unread === 1) world.note(LEFT_UNREAD);
  },

  'open a thread': (world, dice) => {
    const { page } = world;
    const replies = loadedLines(page).filter(({ about }) => about > 0);
    const line = dice.among(replies) ?? messageOnScreen(world, dice);
    if (line === undefined) return;

    const name = page.conversation;
    void threadRootOf(page.session, line).then(({ id }) => {
      if (name !== null && page.conversation === name)
        page.screen.go({ kind: 'conversation', name, thread: id });
    });
  },

  'follow a link': ({ page, cluster }, dice) => {
    const name = page.conversation;
    const id = 1 + dice.below(cluster.views.last + 1);
    if (name !== null && page.screen.open !== null && loadedLine(page.state, name, id) === undefined)
      void page.session.history.open(name, id);
  },

  /** Shows an excerpt, and compares it after some changes, because most other steps would close it. */
  'jump far back': async (world, dice, mine) => {
    const { cluster, browser } = world;
    const name = mine.room();
    const message = cluster.views.last;
    for (let count = 0; count < LINES_FOR_AN_EXCERPT; count += 1)
      cluster.apply(mine.sender, { kind: 'send', to: name, text: `${count}`, wallTimeMs: 0 });
    cluster.endBatch();

    await world.reconnect();
    await browser.exchange();
    await world.reload();
    world.page.screen.go({ kind: 'conversation', name, thread: 0 });
    await browser.exchange();
    if (world.page.screen.open !== null) void world.page.session.history.open(name, message);

    for (const kind of ['edit', 'erase', 'react', 'unsay', 'delete-before'] as const)
      await world.take({ kind, seed: dice.below(2 ** 30) });
    await world.compare();
  },

  scroll: ({ page }, dice) => {
    const { history } = page.session;
    const name = page.conversation;
    if (name === null) page.screen.activity?.loadOlder?.();
    else if (page.screen.open !== null)
      void (dice.oneIn(2) ? history.loadOlder(name) : history.loadNewer(name));
  },

  write: (world, dice, mine) => {
    const { page } = world;
    const to = page.screen.open?.conversation.name;
    if (to === undefined) return;

    const message = { to, text: mine.text(), about: 0 };
    const id = messageOnScreen(world, dice)?.id ?? 0;
    const own = loadedLines(page).findLast((line) => hasText(line) && line.from === page.user);
    page.session.history.showNewest(to);
    page.session.send(
      dice.pick(
        message,
        { ...message, about: id },
        id > 0 && to.startsWith('#') ? { ...message, about: id, isComment: true } : message,
        own === undefined ? message : { ...message, changes: own.id },
        own === undefined
          ? message
          : outgoingCommand(to, rawLine(dice.pick(`delete|${own.id}`, `react|${id}|🎉`))),
      ),
    );
  },

  'begin a reply': (world, dice) => {
    const { screen, conversation, user } = world.page;
    const line = messageOnScreen(world, dice);
    if (line === undefined || conversation === null || user === '' || screen.composer === null) return;
    screen.composer.replyTo(line);
    screen.repliedToId = line.id;
  },

  'send a command': ({ page }, dice, mine) => {
    const favourites = TYPED_COMMANDS.filter(({ kind }) => APPLIED_AT_ONCE.includes(kind));
    const { kind, protocol } = dice.among(dice.oneIn(2) ? favourites : TYPED_COMMANDS)!;
    void page.session.command(rawLine(lineOf(protocol.syntax, mine.command(kind as CommandBody['kind']))));
  },

  'mark as read': ({ page }, dice, mine) => {
    const { marks, activity } = page.session;
    const what = dice.pick('a conversation', 'a conversation', 'all entries', 'some entries');
    if (what === 'a conversation') marks.readAll(mine.conversation());
    else if (what === 'all entries') activity.readAll();
    else activity.markRead(() => dice.oneIn(2));
  },

  'read threads': readThreads,

  'mute a thread': ({ page }, dice) => {
    const { lines = [], muted = [] } = page.state.activity ?? {};
    const thread = dice.among([...muted, ...lines.map((line) => line.thread)]) ?? 0;
    if (thread > 0) page.session.activity.mute(thread, !muted.includes(thread));
  },

  search: ({ page }) => void search(page.session, COMMON_WORD),

  'switch windows': ({ browser }) => void (browser.hasFocus = !browser.hasFocus),

  reload: (world) => world.reload(),

  // ---- other users and operators ----

  'change a shown message': (world, dice) => {
    const kind = dice.pick('edit', 'edit', 'erase', 'react', 'unreact', 'reply', 'delete-before');
    world.applyToOneOf(dice.among(copiesOf(world.page)) ?? [], kind, dice);
  },

  /** A webhook posts to a room, and changes the post twice, so that parts come and go. */
  'post and edit': async (world, dice) => {
    const draw = world.draw(dice);
    const command = { kind: 'hook', room: draw.room(), name: 'disk', key: 'k1' } as const;
    world.applyAll([{ kind: 'operate', operator: 'root', command }], dice);
    for (const kind of ['post', 'edit-post', 'edit-post'] as const) {
      world.applyAll([draw.command(kind)], dice);
      if (dice.oneIn(2)) await world.browser.exchange();
    }
  },

  'delete by date': (world, dice) => world.applyAll(world.draw(dice).purge('a time'), dice),

  'purge an account': (world, dice) => world.applyAll(world.draw(dice).purge('an account'), dice),

  'name the team': (world, dice) => {
    const values = [{ name: 'teamName', value: dice.pick('"Acme"', '"Acme | Sons"', null) }];
    world.applyAll([{ kind: 'operate', operator: 'root', command: { kind: 'settings', values } }], dice);
  },

  'delete an account': (world, dice) => {
    const name = dice.pick(...NAMES);
    world.applyAll([{ kind: 'operate', operator: 'root', command: { kind: 'delete', name } }], dice);
  },

  /** The user opens an imported conversation before its last batch has come. */
  'import in batches': async (world, dice) => {
    const first = world.draw(dice).importBatch();
    world.applyAll([first], dice);
    if (!(await world.check())) return;

    const name = listedConversations(world.page.state)[0]?.name;
    if (name !== undefined) world.page.screen.go({ kind: 'conversation', name, thread: 0 });
    await world.browser.exchange();
    world.applyAll([world.draw(dice).importBatch(first)], dice);
  },

  /** An import adds a webhook's bot to the user's room. No line there reports the webhook's deletion. */
  'delete an imported bot': async (world, dice) => {
    const { cluster } = world;
    const [owner, room, name] = [dice.pick(...NAMES), '#builds', 'build'];
    world.apply(owner, { kind: 'found', room, entry: 'open', shows: 'all' });
    world.applyAll(
      [{ kind: 'operate', operator: 'root', command: { kind: 'hook', room, name, key: 'k2' } }],
      dice,
    );

    const members = [world.page.user, `${name}-bot`]
      .flatMap((it) => cluster.accountOf(it) ?? [])
      .map((account) => ({ account, rank: 'member' as const }));
    const isImported = world.apply('', {
      kind: 'bring',
      origin: 'slack T1 builds',
      beginning: { kind: 'room', name: '#old-builds', topic: '', aside: '' },
      after: 0,
      authors: [],
      lines: [],
      opening: { members, entry: 'open', shows: 'all', writes: 'all', topics: 'all' },
    });
    if (!(await world.check())) return;

    const isDeleted = world.apply(owner, { kind: 'unhook', room, name });
    await world.check();
    if (isImported && isDeleted && members.length === 2) world.note(LOST_BOT);
  },

  /** Changes the address or the display name of a room that the page lists, even if only as an invitation. */
  'rename a room': (world, dice) => {
    const room = dice.among([...world.page.state.rooms.values()])?.name ?? '';
    const setting = dice.pick('name', 'name', 'display');
    const to = setting === 'name' ? dice.pick(...ROOMS, '#attic') : `Room ${dice.below(9)}`;
    // Most users lack the right.
    for (const sender of NAMES) if (world.apply(sender, { kind: 'room', room, setting, to })) break;
  },

  /** Writes more than a page of history, and sometimes more than a request returns or a badge counts. */
  flood: (world, dice) => {
    const { cluster, browser } = world;
    const draw = world.draw(dice);
    const to = draw.room();
    for (let left = dice.pick(35, 50, 120); left > 0; left -= 1) {
      cluster.apply(draw.sender, { kind: 'send', to, text: draw.text(), wallTimeMs: 0 });
      // Each change of a profile is a batch with a notice, so a stalled connection's queue overflows.
      cluster.apply(draw.sender, { kind: 'profile', part: 'status', words: `${left}` });
      cluster.endBatch();
      if (left % 40 === 0) browser.send();
    }
  },

  'let history age': ({ cluster }, dice) => cluster.chat.advanceTime(dice.pick(1, 20, 50) * HOUR_MS),

  // ---- faults ----

  disconnect: ({ browser }) => browser.setNetwork('down'),

  stall: ({ browser }) => browser.setNetwork('stalled'),

  'go silent': ({ browser }) => browser.setNetwork('silent'),

  'write on a bad link': writeOnBadLink,

  /** The delays last until the next check. */
  'slow down': ({ browser }, dice) => {
    browser.delays = { toNodeMs: dice.pick(0, 50, 150), toPageMs: dice.pick(50, 100, 300) };
  },

  reconnect: (world) => world.reconnect(),

  /** The page loads everything, while a change overtakes each reply or follows directly behind it. */
  'race with replies': async (world, dice) => {
    const { cluster, browser } = world;
    const messages = loadedLines(world.page).filter(hasText);
    browser.setNetwork('down');
    if (dice.oneIn(2)) await world.reload();
    await browser.runTasks();
    await world.reconnect();

    // The node pushes a change either before the reply that it has begun, or after the one that it has sent.
    const [work, kind] = [dice.pick('fully', 'briefly'), dice.pick('reply', 'edit', 'erase', 'react')];
    for (let trips = 0; trips < RACED_ROUND_TRIPS; trips += 1) {
      browser.send(work);
      world.applyToOneOf(messages, kind, dice);
      cluster.endBatch();
      cluster.pipe.settle();
      await browser.receive();
    }
    await world.check();
  },

  /** The page's node falls behind, and never sees the next commands. */
  'load a snapshot': (world, dice) => {
    for (let left = 1 + dice.below(6); left > 0; left -= 1) {
      const kind = dice.pick('react', 'unreact', 'pin', 'unpin', 'delete-before', 'unsay', 'profile', 'file');
      world.applySome(kind, dice);
    }
    world.cluster.loadSnapshot();
  },

  wait: ({ browser }, dice) => browser.pass(dice.pick(200, 1_500, 7_000)),

  check: (world) => world.check(),

  compare: (world) => world.compare(),
} satisfies Record<string, Action>;

export type ActionName = keyof typeof ACTIONS;
