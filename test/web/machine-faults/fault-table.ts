/*
 * The faults of one machine, and the promise that holds for each in every set-up. While two nodes work, both
 * pages send and receive again within ten seconds, and a webhook's post then succeeds. The same holds after
 * the fault ends, and no post is stored twice. Each set-up has a test file, whose rows share one cluster.
 *
 * The JSON report (`TEST_REPORT=FILE`) has each row's times in `meta`.
 *
 * The machines, any proxy, and Chromium run in network namespaces. The deadline is the promise of
 * docs/guides/https.md and reverse-proxy.md, so these tests do measure time.
 *
 * These are the seconds until a message from one page shows on another. Each is the slower of a leader's
 * fault and a follower's, or a leader's removal. Chromium and all nodes shared two cores, at a load average
 * of 7 to 14. The guide's figures for a power cut are medians of eight trials.
 *
 *   set-up                cut off from its peers  peer port blocked  node frozen  node removed
 *   no proxy                                 5.2                4.9          3.4           1.0
 *   nginx and keepalived                     5.8                4.4          2.9           2.1
 *   one nginx                                4.8                5.3          2.8           2.2
 *   one Caddy                                5.1                4.7          6.4           1.6
 *   one HAProxy                              5.2                5.9          6.8           2.6
 *
 * With a floating address, a row also uploads a file, and repeats everything once the address has settled.
 * With built-in HTTPS, bots take part over TLS. These are the seconds until all of that has arrived, in one
 * run of both set-ups at once, at a load average of 3 to 8. Above about 15, a slow row can miss the deadline.
 *
 *   fault                    built-in HTTPS  nginx and keepalived
 *   silent                              4.1                   3.8
 *   cut off from its peers              5.8                   6.0
 *   peer port blocked                   5.1                   5.7
 *   node frozen                         6.4                   6.0
 *   node removed                        4.1                   3.5
 *   certificate expired                 4.7                   3.8
 *   disk hung                           5.7                     -
 *   nginx hung                            -                   7.5
 *   disk nearly full                    5.2                   1.8
 */

import { afterAll, beforeAll, expect, it, onTestFinished, type TestContext } from 'vitest';
import { until, within } from '../../support/until.ts';
import { typeInto } from '../typing.ts';
import type { Bot } from './bot.ts';
import { faultsOf, SILENT, type Fault } from './faults.ts';
import type { Machine } from './machine.ts';
import type { OfficePage } from './office-page.ts';
import type { SetUp } from './set-ups.ts';
import { Site } from './site.ts';

/** The guide promises this time, so it is the one limit in milliseconds. */
const PROMISED_MS = 10_000;

let textCount = 0;
const newText = (kind: string): string => `${kind} ${++textCount}`;

/** The ten seconds that begin now. */
export class Deadline {
  readonly #startMs = performance.now();

  /** Waits for a condition, and fails once the time is over. Returns the seconds since the start. */
  async meet(what: string, isMet: () => Promise<boolean> | boolean): Promise<number> {
    await until(what, async () => {
      const hasMet = await isMet();
      expect(performance.now() - this.#startMs, `milliseconds until ${what}`).toBeLessThan(PROMISED_MS);
      return hasMet;
    });
    return Math.round((performance.now() - this.#startMs) / 100) / 10;
  }
}

/**
 * Sends a text from the writer's page. With a floating address, a file follows, and bots take part if they
 * use that address too. Returns the seconds after which each has arrived.
 */
export async function expectMessage(site: Site, deadline: Deadline) {
  const { writer, reader } = site;
  const text = newText('text');
  const shows = (page: OfficePage) => async () => (await page.countOf(text)) === 1;
  const typed = Promise.all([writer.send(text), reader.scrollToEnd()]);

  const [sent, read, upload, bots] = await Promise.all([
    typed.then(() => deadline.meet('the writer has sent', shows(writer))),
    typed.then(() => deadline.meet('the reader has received', shows(reader))),
    site.hasFloatingAddress ? typed.then(() => expectUpload(site, deadline)) : undefined,
    site.setUp === 'built-in' ? expectBots(site, text, deadline) : undefined,
  ]);
  return { sent, read, upload, bots };
}

async function expectUpload({ writer, reader }: Site, deadline: Deadline): Promise<number> {
  const name = `file-${++textCount}.zip`;
  await writer.upload(name);
  return deadline.meet('the reader has the file', async () => (await reader.countOfFile(name)) === 1);
}

/** One bot sends a message, and both receive the writer's text. */
function expectBots({ bot, readingBot }: Site, text: string, deadline: Deadline): Promise<number> {
  let hasSent = false;
  void bot.send('#alerts', newText('bot')).then(
    () => (hasSent = true),
    () => undefined,
  );

  const hasReceived = ({ received }: Bot): boolean => received.filter((it) => it === text).length === 1;
  return deadline.meet('the bots are served', () => hasSent && [bot, readingBot].every(hasReceived));
}

/** Posts to the webhook once. The post must succeed, and reach both pages. */
export async function expectPost(site: Site): Promise<void> {
  const text = newText('post');
  const deadline = new Deadline();
  expect(await site.post('#ops', text, AbortSignal.timeout(PROMISED_MS))).toBe(200);
  for (const page of site.pages)
    await deadline.meet('the post is shown', async () => (await page.countOf(text)) === 1);
}

/**
 * Checks the promise for a fault that has just begun, and returns the times of a message. A fault can take
 * seconds to move the floating address, so a second message follows once the address has settled.
 */
async function expectFailover(site: Site, faulty: Machine, fault?: Fault) {
  const deadline = new Deadline();
  const mayKeepAddress = site.setUp === 'keepalived' && fault?.isHiddenByProxy === true;

  const expectSettled = async (): Promise<number> => {
    await deadline.meet('only a sound machine has the address', async () => {
      const hasGivenUp = faulty.vrrpStates.at(-1) === 'FAULT';
      return hasGivenUp && site.holders.length === 1 && !faulty.hasFloatingAddress;
    });
    const { read, upload = 0, bots = 0 } = await expectMessage(site, deadline);
    return Math.max(read, upload, bots);
  };

  const [first, settled] = await Promise.all([
    expectMessage(site, deadline),
    site.hasFloatingAddress && !mayKeepAddress ? expectSettled() : undefined,
  ]);
  await expectPost(site);
  return { ...first, settled };
}

/** Checks the promise for a fault that has just ended, and again once the machine is back in service. */
async function expectRecovery(site: Site, healed: Machine): Promise<void> {
  await expectMessage(site, new Deadline());
  await expectPost(site);

  await until(`${healed.id} is ready`, () => healed.isReady());
  if (site.hasFloatingAddress) await until('it stands by', () => healed.vrrpStates.at(-1) !== 'FAULT');
  await expectMessage(site, new Deadline());
  await expectPost(site);
}

/** Posts that are under way when a fault begins. They may fail or hang, but must not be repeated. */
class RiskyPosts {
  readonly #site: Site;
  readonly #statuses = new Map<string, Promise<number | string>>();
  readonly #abort = new AbortController();

  constructor(site: Site) {
    this.#site = site;
    onTestFinished(() => this.#abort.abort());
  }

  /** Starts a few posts, and resolves when the first has its reply, so that the others are under way. */
  async start(): Promise<void> {
    const texts = Array.from({ length: 4 }, () => newText('risky'));
    for (const text of texts) this.#statuses.set(text, this.#site.post('#alerts', text, this.#abort.signal));
    await within('a post has its reply', Promise.race(texts.map((text) => this.#statuses.get(text)!)));
  }

  async expectNoneRepeated(): Promise<void> {
    const { bot } = this.#site;
    this.#abort.abort();

    // Messages arrive in order, so the bot has all earlier ones once it has this one.
    const last = newText('last');
    expect(await this.#site.post('#alerts', last, AbortSignal.timeout(PROMISED_MS))).toBe(200);
    await until('the bot has the last post', () => bot.received.includes(last));

    for (const [text, status] of this.#statuses) {
      const copies = bot.received.filter((other) => other === text).length;
      expect((await status) === 200 ? [1] : [0, 1], `copies of ${text}`).toContain(copies);
    }
  }
}

/** Returns the site of the running test. */
type SiteGetter = (() => Site) & { readonly setUp: SetUp };

/** Starts a site for the tests of the current `describe`. */
export function useSite(setUp: SetUp): SiteGetter {
  let site: Site;
  beforeAll(() => (site = new Site(setUp)).start());
  afterAll(() => site.remove());
  return Object.assign(() => site, { setUp });
}

/** Begins a fault. Returns a function that ends it, which also runs if the test fails before. */
export function begin(fault: Fault, site: Site, machine: Machine): () => void {
  const steps = [...fault.begin(site, machine)];
  const end = (): void => steps.splice(0).forEach((step) => step());
  onTestFinished(end);
  return end;
}

/** Runs one row: the fault begins and ends. */
export async function expectRow({ task }: TestContext, site: Site, fault: Fault, faulty: Machine) {
  const posts = new RiskyPosts(site);
  await (fault.prepare?.(site, faulty) ?? posts.start());
  const end = begin(fault, site, faulty);
  void posts.start();
  Object.assign(task.meta, await expectFailover(site, faulty, fault));

  end();
  await expectRecovery(site, faulty);
  await posts.expectNoneRepeated();
}

/** Adds a row for each fault that ends. The faulty machine's node is once the leader, and once a follower. */
export function testFaults(getSite: SiteGetter, choose: (site: Site) => Machine): void {
  const rows = faultsOf(getSite.setUp).flatMap((fault) =>
    ['leader', 'follower'].map((role) => [role, fault.name, fault] as const),
  );

  it.for(rows)('serves the office while a %s %s, and afterwards', async ([role, , fault], context) => {
    const site = getSite();
    const faulty = choose(site);
    await site.arrange(role === 'leader' ? faulty : site.othersThan(faulty)[0]!);
    await expectRow(context, site, fault, faulty);
  });
}

/** Adds the row of a removal. It leaves two nodes, so it must come last. */
export function testRemoval(getSite: () => Site, choose: (site: Site) => Machine): void {
  it('serves the office while a removed node keeps running', async ({ task }) => {
    const site = getSite();
    const removed = choose(site);
    await site.arrange(removed);

    const posts = new RiskyPosts(site);
    const removal = site.conclave('members', 'remove', removed.id);
    await posts.start();
    await removal;
    Object.assign(task.meta, await expectFailover(site, removed));

    await posts.expectNoneRepeated();
    await until('the node fails its check', async () => !(await removed.isReady('?election=ok')));
    expect(await removed.isReady()).toBe(false);
  });
}

/** Adds the tests of what must not move a page, and of what no set-up can hide. */
export function testElectionAndOutage(getSite: () => Site): void {
  it('moves no page and no address in elections under load, although /readyz fails', async () => {
    const site = getSite();
    const { home } = site;
    const [leader, follower] = site.othersThan(home) as [Machine, Machine];
    await site.arrange(leader);
    const traces = () => ({
      sockets: site.pages.map((page) => page.socketCount),
      holderStates: home.vrrpStates,
      takeovers: site.machines.map(({ vrrpStates }) => vrrpStates.filter((state) => state === 'MASTER')),
    });
    const before = traces();

    const stopLoad = startLoad(site);
    for (let round = 0; round < 5; round++) {
      // The election cannot end before the follower is back, so the failing check cannot be missed.
      const [resumeLeader, resumeFollower] = [leader.freezeNode(), follower.freezeNode()];
      await until('/readyz fails', async () => !(await home.isReady())).finally(resumeFollower);
      const post = expectPost(site);
      await until('a new leader is known', () => home.isReady()).finally(resumeLeader);

      await post;
      await expectMessage(site, new Deadline());
      await until(`${leader.id} leads`, () => site.conclave('transfer', leader.id).catch(() => null));
    }

    expect(await stopLoad()).toBeGreaterThan(100);
    expect(traces()).toEqual(before);
  });

  it('shows the outage without a majority, and keeps what is typed', async () => {
    const site = getSite();
    const { home, writer, reader } = site;
    await site.arrange(home);
    const [unsent, draft] = [newText('unsent'), newText('draft')];

    const ends = site.othersThan(home).map((machine) => begin(SILENT, site, machine));
    await writer.send(unsent);
    await typeInto(writer.composer, draft);
    for (const page of site.pages) await page.banner.getByText(/will be sent/).waitFor();
    await until('nobody has the address', () => site.holders.length === 0);
    if (site.hasFloatingAddress) await reader.banner.getByText('No server can be reached').waitFor();

    for (const end of ends) end();
    await until('a majority is back', () => home.isReady());
    const deadline = new Deadline();
    for (const page of site.pages)
      await deadline.meet('the waiting message is shown', async () => (await page.countOf(unsent)) === 1);
    expect(await writer.composer.inputValue()).toBe(draft);
    await expectPost(site);
  });
}

/** Keeps eight messages under way, up to a limit. Returns a function that stops, and counts those sent. */
function startLoad({ bot }: Site): () => Promise<number> {
  let [sentCount, limit] = [0, 20_000];
  const senders = Array.from({ length: 8 }, async () => {
    for (; sentCount < limit; sentCount++) await bot.send('#alerts', 'load');
  });

  const stop = async (): Promise<number> => {
    limit = 0;
    await Promise.all(senders);
    return sentCount;
  };
  onTestFinished(async () => void (await stop()));
  return stop;
}

/** Adds the whole table for the machine that serves the office. */
export function testServingMachine(getSite: SiteGetter): void {
  testFaults(getSite, ({ home }) => home);
  testElectionAndOutage(getSite);
  testRemoval(getSite, ({ home }) => home);
}
