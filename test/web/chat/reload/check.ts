/*
 * Checks the open page against the cluster, without a second page. That is cheap enough to follow single
 * commands, so a missed change is found before a later reload can hide it. The page's state is not touched.
 */

import { expect } from 'vitest';
import { hasText } from '../../../../src/chat/text/whole-message.ts';
import type { ClientReply } from '../../../../src/client/client-types.ts';
import { readPerson } from '../../../../src/client/people.ts';
import { rawLine } from '../../../../src/client/request-lines.ts';
import { fieldReader, readChat, readRoom, type Chat } from '../../../../src/client/rooms.ts';
import type { ConversationLine } from '../../../../src/client/server-line.ts';
import type { ThreadSummary } from '../../../../src/client/thread-summaries.ts';
import { entriesOf, unreadEntries } from '../../../../src/web/chat/model/activity.ts';
import { isRoom, keyOf, type Conversation } from '../../../../src/web/chat/model/conversation.ts';
import { isMemberOf } from '../../../../src/web/chat/model/membership.ts';
import { placeOf } from '../../../../src/web/chat/session/unsent.ts';
import type { Browser } from './browser.ts';
import type { Page } from './page.ts';
import {
  chatText,
  lineText,
  loadedLines,
  loadedRange,
  profileText,
  roomText,
  rowsOf,
  summariesOf,
  summaryText,
  undeliveredAmong,
} from './shown.ts';
import type { Stored } from './stored.ts';

export class Check {
  /** Everything that was checked, for the test of coverage. */
  readonly checked: string[] = [];
  readonly #browser: Browser;
  readonly #page: Page;
  readonly #stored: Stored;

  constructor(browser: Browser, page: Page, stored: Stored) {
    this.#browser = browser;
    this.#page = page;
    this.#stored = stored;
  }

  async run(): Promise<void> {
    await this.#checkLists();
    await this.#checkPeople();
    this.#checkConversation();
    this.#checkActivity();
    this.#checkSearchResults();
    this.#checkUnsent();
  }

  #expect(what: string, shown: readonly string[], stored: readonly string[]): void {
    this.checked.push(...shown);
    expect(shown, `${what}: the open page (+) differs from the cluster (-)`).toEqual(stored);
  }

  /** The lines of the replies to these queries. */
  async #ask(...queries: readonly string[]): Promise<readonly (readonly string[])[]> {
    const replies: ClientReply[] = [];
    for (const query of queries)
      void this.#page.session.request(rawLine(query)).then((reply) => replies.push(reply));
    await this.#browser.exchange();

    expect(
      replies.map(({ line }) => line),
      `the queries that got a reply while ${JSON.stringify(this.#page.state.connection)}`,
    ).toEqual(queries);
    return replies.map(({ lines }) => lines);
  }

  async #checkLists(): Promise<void> {
    const [chatLines = [], roomLines = []] = await this.#ask('chats', 'rooms');
    const { conversations, rooms } = this.#page.state;

    // `Comparison` finds the conversations that the page should no longer list.
    // Exempt: a direct conversation that an import has created without lines.
    const chats = chatLines.map(readChat).filter(({ name, last }) => last > 0 || isRoom(name));
    const shown = chats.flatMap(({ name }) => conversations.get(keyOf(name)) ?? []);
    this.#expect('the conversations', shown.map(chatText), chats.map(chatText));

    const undelivered = ({ name, receivedUpTo }: Chat | Conversation): readonly string[] =>
      isRoom(name) ? [] : undeliveredAmong(this.#stored.lines(name), this.#page.user, receivedUpTo);
    this.#expect('the receipts', shown.flatMap(undelivered), chats.flatMap(undelivered));

    // Exempt: rooms that the user is neither in nor invited to. The page loads them with the list of rooms.
    const [shownRooms = [], storedRooms = []] = [[...rooms.values()], roomLines.map(readRoom)].map((list) =>
      list.flatMap((room) => (room.role === 'none' ? [] : roomText(room))).sort(),
    );
    this.#expect('the rooms', shownRooms, storedRooms);
  }

  async #checkPeople(): Promise<void> {
    const [peopleLines = [], blockedNames = []] = await this.#ask('people|', 'blocked');
    const { people, online, blocked, quietUntil, quietHours, ownAccount } = this.#page.state;

    // Exempt: a new account that has not been online or written. The page loads it with the list of people.
    const profiles = peopleLines.map(readPerson);
    const known = profiles.filter(({ name, isOnline }) => isOnline || people.has(keyOf(name)));
    this.#expect('the profiles', [...people.values()].map(profileText).sort(), known.map(profileText).sort());

    const onlineNames = profiles.flatMap(({ name, isOnline }) => (isOnline ? name : []));
    this.#expect('who is online', [...online.values()].sort(), onlineNames.sort());
    this.#expect('who is blocked', [...blocked.values()].sort(), blockedNames.toSorted());

    // The user's own profile has the private settings.
    const field = fieldReader(
      peopleLines.find((it) => it.startsWith(`${this.#page.user}|`))?.split('|')[1] ?? '',
    );
    this.#expect(
      'the settings',
      [quietUntil, quietHours, ownAccount.mail],
      ['quiet', 'hours', 'mail'].map(field),
    );
  }

  /** A preview is not checked, because it is current only once a minute. */
  #checkConversation(): void {
    const page = this.#page;
    const conversation = page.screen.open?.conversation;
    if (page.conversation === null || conversation === undefined || !this.#isOwn(conversation.name)) return;

    const { name, pins } = conversation;
    const rows = this.#stored.rows(name, loadedRange(page));
    this.#expect(`the lines of ${name}`, rowsOf(page, loadedLines(page)), rows);
    this.#expect(`the pins of ${name}`, pins.map(lineText), this.#textsOf(this.#stored.pins(name)));
    this.#checkSummaries(name);

    const { thread, composer, repliedToId } = page.screen;
    this.#expect('the thread', thread.map(lineText), this.#textsOf(thread.map(({ id }) => id)));
    if (composer === null || repliedToId === 0) return;

    // The composer quotes the message that the user has chosen, for as long as that can be replied to.
    const quoteText = (line: ConversationLine | null): string =>
      line !== null && hasText(line)
        ? `the composer quotes ${lineText(line)}`
        : 'the composer has lost its quote';
    this.#expect(
      'the composer',
      [quoteText(composer.replyingTo)],
      [quoteText(this.#stored.line(repliedToId))],
    );
  }

  #checkSummaries(name: string): void {
    const page = this.#page;
    const lines = loadedLines(page);
    const summaries = summariesOf(page);
    const shown = lines.flatMap(({ id, about }) => {
      const summary = about === 0 ? summaries.get(id) : undefined;
      return summary === undefined ? [] : summaryText(id, summary);
    });

    // Exempt: a thread without a summary, whose one reply is in the room. Further ones are its files.
    const isInRoom = ({ id, count, lastReply }: ThreadSummary): boolean => {
      const reply = lines.find((line) => line.id === lastReply);
      return !summaries.has(id) && reply !== undefined && !reply.isComment && (count === 1 || !!reply.file);
    };
    const stored = this.#stored.summaries(name, loadedRange(page)).filter((it) => !isInRoom(it));
    this.#expect(
      `the summaries of ${name}`,
      shown,
      stored.map((it) => summaryText(it.id, it)),
    );
  }

  #checkActivity(): void {
    const { state } = this.#page;
    const { downTo = 0, muted = [] } = state.activity ?? {};
    const isInPages = ({ id }: ConversationLine): boolean => id >= downTo;
    const all = this.#stored.activity('entries');
    const entries = all.filter(isInPages);

    this.#expect('Activity', entriesOf(state).filter(isInPages).map(lineText), entries.map(lineText));
    this.#expect(
      'new entries',
      unreadEntries(state).filter(isInPages).map(lineText),
      this.#stored.unreadAmong(entries).map(lineText),
    );

    // The page also loads the unread entries below its pages. Exempt: those that it lacks. They can be read
    // ones that are unread again, so `reading-threads.ts` checks that no other is missing.
    const older = unreadEntries(state).filter((entry) => !isInPages(entry));
    const storedOlder = this.#stored.unreadAmong(all).filter(({ id }) => older.some((it) => it.id === id));
    this.#expect('older new entries', older.map(lineText), storedOlder.map(lineText));
    this.#expect('muted threads', muted.map(String).sort(), this.#stored.mutedThreads().map(String).sort());
  }

  /** A search is not repeated, so its results may be fewer than a new one's. They must be current, though. */
  #checkSearchResults(): void {
    // Exempt: results from rooms that the user has not joined. Nodes tell nobody else of their changes.
    const own = (this.#page.state.found ?? []).filter(
      (line) => hasText(line) && this.#isOwn(line.conversation),
    );
    this.checked.push(...own.map((line) => `result ${lineText(line)}`));
    this.#expect('search results', own.map(lineText), this.#textsOf(own.map(({ id }) => id)));
  }

  /** At rest, nothing is waiting any more, so only refused messages are marked. */
  #checkUnsent(): void {
    const { outgoing, refused, renamed } = this.#page.state;
    expect(outgoing, 'messages that are still being sent').toEqual([]);

    const marked = [...this.#page.session.unsent.shown.value.keys()].map((place) => `unsent in ${place}`);
    const { sent } = this.#page.session.files;
    for (const { files } of sent) expect(files[0].state.kind, 'a file that is not stored').toBe('failed');
    const places = [...refused, ...sent].map(
      ({ to }) => `unsent in ${placeOf(renamed.get(keyOf(to)) ?? to)}`,
    );
    this.#expect('the signs for unsent messages', marked.sort(), [...new Set(places)].sort());
  }

  #isOwn(conversation: string): boolean {
    return !isRoom(conversation) || isMemberOf(this.#page.state.rooms.get(keyOf(conversation)));
  }

  /** The stored lines with these IDs, without those that are gone. */
  #textsOf(ids: readonly number[]): readonly string[] {
    return ids.flatMap((id) => this.#stored.line(id) ?? []).map(lineText);
  }
}
