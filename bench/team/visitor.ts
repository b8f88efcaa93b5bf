/*
 * Measures how long one user waits for the page. That user has unread lines in many conversations, from
 * colleagues with plain connections. No other page may be open, because all traffic counts as this one's.
 */

import { requestLine } from '../../src/client/request-lines.ts';
import type { NodeConfig } from '../../src/config/cluster-config.ts';
import type { Page } from '../../test/web/chat/reload/page.ts';
import { connectTo, type PlainConnection } from '../history/plain-connection.ts';
import type { Network } from './network.ts';
import { VISITED, type Visit } from './team-day.ts';
import type { Surroundings } from './team.ts';

const NAME = 'visitor';
const ROOMS = Array.from({ length: VISITED.rooms }, (_, room) => `#room${room}`);
const QUICK_MESSAGES = 5;
/**
 * A page is at rest after a round trip plus this time without traffic. It is over a second, because the page
 * postpones some queries by that much.
 */
const SILENCE_MS = 1_500;

export class Visitor {
  readonly #surroundings: Surroundings;
  readonly #network: Network;
  readonly #colleagues: readonly PlainConnection[];
  #storages: Page['storages'] | undefined;

  constructor(surroundings: Surroundings, network: Network, node: NodeConfig) {
    this.#surroundings = surroundings;
    this.#network = network;
    this.#colleagues = Array.from({ length: VISITED.directConversations }, () => connectTo(node));
  }

  /** Creates the accounts and the rooms. */
  async prepare(): Promise<void> {
    for (const [at, { ask }] of this.#colleagues.entries()) await ask(`1|colleague${at}`);
    for (const [at, room] of ROOMS.entries()) await this.#ownerOf(at).ask(`create|${room}`);

    const page = await this.#surroundings.load(0);
    this.#storages = page.storages;
    try {
      await page.session.createAccount({ account: NAME, displayName: '' }, '', '');
      for (const room of ROOMS) await page.session.request(requestLine('join', room));
      await this.#untilRest();
    } finally {
      page.close();
    }
  }

  /** Loads the page with a room open, switches to another, and posts there. `number` counts the visits. */
  async visit(number: number): Promise<Visit> {
    const news = `News ${number}`;
    for (const [at, room] of ROOMS.entries()) await this.#ownerOf(at).ask(`3|${room}|${news}`);
    for (const { ask } of this.#colleagues) await ask(`3|${NAME}|${news}`);

    // The number chooses the node, so the visits go to the leader and to the followers.
    const page = await this.#surroundings.load(number, this.#storages);
    try {
      const first = await this.#open(page, '#room0', news);
      const second = await this.#open(page, '#room1', news);
      return {
        'the open room shows after a load': first.showsMs,
        'the page rests after a load': first.restsMs,
        'another room shows': second.showsMs,
        'the page rests in that room': second.restsMs,
        [`${QUICK_MESSAGES} quick messages are through`]: await this.#sendQuickly(page, '#room1', number),
      };
    } finally {
      page.close();
    }
  }

  close(): void {
    for (const { close } of this.#colleagues) close();
  }

  #ownerOf(room: number): PlainConnection {
    return this.#colleagues[room % this.#colleagues.length]!;
  }

  /** Returns the times until the room shows its newest text, and until the page has its last reply. */
  async #open(page: Page, room: string, text: string): Promise<{ showsMs: number; restsMs: number }> {
    const beganMs = performance.now();
    page.screen.go({ kind: 'conversation', name: room, thread: 0 });
    await this.#untilShown(page, room, text);
    const showsMs = performance.now() - beganMs;

    await this.#untilRest();
    return { showsMs, restsMs: Math.max(showsMs, this.#network.lastReplyMs - beganMs) };
  }

  /** Returns the time until the last message has come back from the cluster. */
  async #sendQuickly(page: Page, room: string, visit: number): Promise<number> {
    const texts = Array.from({ length: QUICK_MESSAGES }, (_, at) => `Answer ${at} in visit ${visit}`);
    const beganMs = performance.now();
    for (const text of texts) page.session.send({ to: room, text, about: 0 });
    await this.#untilShown(page, room, texts.at(-1)!);
    const throughMs = performance.now() - beganMs;

    await this.#untilRest();
    return throughMs;
  }

  #untilShown({ screen }: Page, room: string, text: string): Promise<void> {
    return this.#surroundings.until(`${room} shows "${text}"`, () => {
      const shown = screen.open?.conversation;
      return shown?.name === room && shown.pages.some(({ lines }) => lines.some((it) => it.text === text));
    });
  }

  #untilRest(): Promise<void> {
    const beganMs = performance.now();
    return this.#surroundings.until('the page rests', () => {
      const { lastTrafficMs, latencyMs } = this.#network;
      return performance.now() - Math.max(beganMs, lastTrafficMs) > latencyMs + SILENCE_MS;
    });
  }
}
