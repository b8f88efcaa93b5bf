/*
 * The faults of one machine, and the promise that holds for each in every set-up. While two nodes work, both
 * pages send and receive again within ten seconds, and a webhook's post then succeeds. The same holds after
 * the fault ends, and no post is stored twice. Each set-up has a test file, whose rows share one cluster.
 *
 * The JSON report (`TEST_REPORT=FILE`) has each row's times in `meta`.
 *
 * Three machines, a proxy, and Chromium run in network namespaces. The deadline is the promise of
 * docs/guides/reverse-proxy.md, so these tests do measure time.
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
 */

import { afterAll, beforeAll, expect, it, onTestFinished, type TestContext } from 'vitest';
import { until, within } from '../../support/until.ts';
import { typeInto } from '../typing.ts';
import type { Machine } from './machine.ts';
import type { OfficePage } from './office-page.ts';
import type { SetUp } from './set-ups.ts';
import { Site } from './site.ts';

/** The guide promises this time, so it is the one limit in milliseconds. */
const PROMISED_MS = 10_000;
const PEER_PORT = 7001;

export interface Fault {
  readonly name: string;
  /** Starts the fault. Returns the steps that end it. */
  readonly begin: (site: Site, machine: Machine) => readonly (() => void)[];
}

export const SILENT: Fault = { name: 'is silent', begin: ({ network }, { host }) => [network.silence(host)] };

export const CUT_OFF: Fault = {
  name: 'is cut off from its peers',
  begin: (site, machine) =>
    site
      .othersThan(machine)
      .flatMap((peer) => [
        machine.host.drop(`--source ${peer.address}`),
        peer.host.drop(`--source ${machine.address}`),
      ]),
};

const FAULTS: readonly Fault[] = [
  SILENT,
  CUT_OFF,
  {
    // Its own connections to the peers still work, as behind a firewall with a wrong rule.
    name: 'has its peer port blocked',
    begin: (_site, { host }) => [host.drop(`--protocol tcp --destination-port ${PEER_PORT}`)],
  },
  { name: 'has a frozen node', begin: (_site, machine) => [machine.freezeNode()] },
];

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

/** Sends a text from the writer's page. Returns the seconds after which each page shows it as stored. */
export async function expectMessage({ writer, reader }: Site, deadline: Deadline) {
  const text = newText('text');
  const shows = (page: OfficePage) => async () => (await page.countOf(text)) === 1;
  await Promise.all([writer.send(text), reader.scrollToEnd()]);

  const [sent, read] = await Promise.all([
    deadline.meet('the writer has sent', shows(writer)),
    deadline.meet('the reader has received', shows(reader)),
  ]);
  return { sent, read };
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
async function expectFailover(site: Site, faulty: Machine) {
  const deadline = new Deadline();
  const first = await expectMessage(site, deadline);
  if (site.setUp !== 'keepalived') {
    await expectPost(site);
    return first;
  }

  await deadline.meet('only a sound machine has the address', async () => {
    const hasGivenUp = faulty.vrrpStates.at(-1) === 'FAULT';
    return hasGivenUp && site.holders.length === 1 && !faulty.hasFloatingAddress;
  });
  const settled = await expectMessage(site, deadline);
  await expectPost(site);
  return { ...first, settled: settled.read };
}

/** Checks the promise for a fault that has just ended, and again once the machine is back in service. */
async function expectRecovery(site: Site, healed: Machine): Promise<void> {
  await expectMessage(site, new Deadline());
  await expectPost(site);

  await until(`${healed.id} is ready`, () => healed.isReady());
  if (site.setUp === 'keepalived') await until('it stands by', () => healed.vrrpStates.at(-1) !== 'FAULT');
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

/** Starts a site for the tests of the current `describe`. */
export function useSite(setUp: SetUp): () => Site {
  let site: Site;
  beforeAll(() => (site = new Site(setUp)).start());
  afterAll(() => site.remove());
  return () => site;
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
  await posts.start();
  const end = begin(fault, site, faulty);
  void posts.start();
  Object.assign(task.meta, await expectFailover(site, faulty));

  end();
  await expectRecovery(site, faulty);
  await posts.expectNoneRepeated();
}

/** Adds a row for each fault that ends. The faulty machine's node is once the leader, and once a follower. */
export function testFaults(getSite: () => Site, choose: (site: Site) => Machine): void {
  const rows = FAULTS.flatMap((fault) =>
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
    if (site.setUp === 'keepalived') await reader.banner.getByText('No server can be reached').waitFor();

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
export function testServingMachine(getSite: () => Site): void {
  testFaults(getSite, ({ home }) => home);
  testElectionAndOutage(getSite);
  testRemoval(getSite, ({ home }) => home);
}
