/*
 * Counts a page's round trips in a real browser. A wrapper around `WebSocket.send` holds what the page sends.
 * Once all replies have arrived and the page is idle, the test releases it together, which is one round trip.
 * So a count does not depend on the machine's speed.
 */

import type { Page } from 'playwright-core';
import { until } from '../../support/until.ts';

interface Holder {
  /** Whether a socket is open, and has the replies to all that was released. */
  isAnswered(): boolean;
  /** Whether a timer is running that may send a request. */
  hasTimers(): boolean;
  /** Sends what is held, and returns it. */
  release(): string;
}

declare const holder: Holder;

/** Runs in the page, before its own scripts. */
function installHolder(): void {
  // Longer timers are for pings, and for the read marks of a room that the user is watching.
  const MAX_TIMER_MS = 5_000;
  const setTimeout = window.setTimeout.bind(window);
  const clearTimeout = window.clearTimeout.bind(window);
  const RealSocket = WebSocket;
  const timers = new Set<number>();
  const sockets: HeldSocket[] = [];
  let trips = 0;

  class HeldSocket extends RealSocket {
    held = '';
    sent = '';
    received = '';

    constructor(url: string) {
      super(url);
      sockets.unshift(this);
      this.addEventListener('message', ({ data }) => (this.received += data));
    }

    override send(text: string): void {
      // A probe of a silent node is not the page's connection.
      if (text.startsWith('#1|reach|')) {
        sockets.splice(sockets.indexOf(this), 1);
        super.send(text);
      } else this.held += text;
    }

    release(): string {
      const text = this.held;
      this.held = '';
      this.sent += text;
      if (text === '') return text;

      trips += 1;
      super.send(text);
      return text;
    }

    get isAnswered(): boolean {
      const requests = this.sent.match(/^(#\d+|hello)\|/gm)?.length;
      const replies = this.received.match(/^(#\d+|!hello)\|[a-z]/gm)?.length;
      return this.readyState === RealSocket.OPEN && requests === replies;
    }
  }

  // For the page, each trip takes over a second, also on a fast machine.
  const realNow = Date.now;
  Date.now = () => realNow() + trips * 1_100;

  Object.assign(window, {
    WebSocket: HeldSocket,
    setTimeout: (task: () => void, ms = 0): number => {
      const timer = setTimeout(() => {
        timers.delete(timer);
        task();
      }, ms);

      // The wait for the next beat never ends, because each beat restarts it.
      const awaitsBeat = ms > 1_000 && event instanceof MessageEvent && event.data === '!beat|\n';
      if (ms <= MAX_TIMER_MS && !awaitsBeat) timers.add(timer);
      return timer;
    },
    clearTimeout: (timer: number): void => {
      timers.delete(timer);
      clearTimeout(timer);
    },
    holder: {
      isAnswered: () => sockets[0]?.isAnswered === true,
      hasTimers: () => timers.size > 0,
      release: () => sockets[0]?.release() ?? '',
    } satisfies Holder,
  });
}

/** Holds what the page sends, from its next load on. */
export async function holdSockets(page: Page): Promise<void> {
  await page.addInitScript(installHolder);
}

/** Waits until the page has handled all replies, and has seen which rows are on the screen. */
async function untilIdle(page: Page): Promise<void> {
  await until('the page has all its replies', () => page.evaluate(() => holder.isAnswered()));
  await page.evaluate(async () => {
    for (let frame = 0; frame < 3; frame += 1) {
      await scheduler.postTask(() => undefined, { priority: 'background' });
      await new Promise(requestAnimationFrame);
    }
  });
}

/** Makes one round trip, and returns its lines without their numbers; none if the page is at rest. */
export async function roundTrip(page: Page): Promise<readonly string[]> {
  let text = '';
  await until('the page sends something, or is at rest', async () => {
    const hasTimers = await page.evaluate(() => holder.hasTimers());
    await untilIdle(page);
    text = await page.evaluate(() => holder.release());
    return text !== '' || !(hasTimers || (await page.evaluate(() => holder.hasTimers())));
  });

  await untilIdle(page);
  return text.replaceAll(/^#\d+\|/gm, '').match(/.+/g) ?? [];
}

/** Makes round trips until the page is at rest, and returns the lines of each. */
export async function roundTripsUntilRest(page: Page): Promise<readonly (readonly string[])[]> {
  const lines = await roundTrip(page);
  return lines.length === 0 ? [] : [lines, ...(await roundTripsUntilRest(page))];
}
