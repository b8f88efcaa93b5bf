/* Who holds the floating address of built-in HTTPS when all machines have a fault, or the members change. */

import { readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { applyEdits, modify, parse } from 'jsonc-parser';
import { describe, expect, it, onTestFinished } from 'vitest';
import { until } from '../../support/until.ts';
import { typeInto } from '../typing.ts';
import { begin, Deadline, expectMessage, expectPost, useSite } from './fault-table.ts';
import { giveShortCertificate, HUNG_DISK, NEARLY_FULL } from './faults.ts';
import type { Machine } from './machine.ts';
import { canRunSites, type Site } from './site.ts';

/** Longer than any fault takes to move the address. That nothing happens can only be seen by waiting. */
const WATCH_MS = 10_000;

/** The takeovers so far, and the pages' connections. Neither changes while the address stays. */
const tracesOf = ({ machines, pages }: Site) => ({
  takeovers: machines.flatMap(({ id, vrrpStates }) =>
    vrrpStates.filter((it) => it === 'MASTER').map(() => id),
  ),
  sockets: pages.map((page) => page.socketCount),
});

async function expectAddressStays(site: Site, before: ReturnType<typeof tracesOf>): Promise<void> {
  await sleep(WATCH_MS);
  expect(site.holders.map(({ id }) => id)).toEqual([site.home.id]);
  expect(tracesOf(site)).toEqual(before);
}

/** Waits until keepalived's file on each of these machines lists exactly the others. */
async function untilPeers(machines: readonly Machine[]): Promise<void> {
  for (const machine of machines) {
    const others = machines.filter((other) => other !== machine).map(({ address }) => address);
    await until(
      `${machine.id} has the peers ${others.join()}`,
      () => machine.vrrpPeers.join() === others.join(),
    );
  }
}

/** Lists n4 in the configuration, which the running machines do not read again. */
function configureFourthNode({ configFile }: Site): void {
  const text = readFileSync(configFile, 'utf8');
  const third = JSON.stringify((parse(text) as { readonly nodes: readonly unknown[] }).nodes[2]);
  const fourth: unknown = JSON.parse(third.replace('n3', 'n4').replaceAll('192.0.2.13', '192.0.2.14'));
  writeFileSync(configFile, applyEdits(text, modify(text, ['nodes', -1], fourth, {})));
}

describe.runIf(canRunSites())('the floating address of built-in HTTPS', () => {
  const getSite = useSite('built-in');

  it('stays while all certificates have expired, and serves again after one command', async () => {
    const site = getSite();
    await site.arrange(site.home);
    const before = tracesOf(site);

    const untilExpired = await giveShortCertificate(site);
    const repair = () => site.giveCertificate(site.certificates.valid);
    onTestFinished(repair);
    await untilExpired();
    await expectAddressStays(site, before);
    expect(await site.post('#ops', 'refused', AbortSignal.timeout(WATCH_MS))).toContain('has expired');

    await repair();
    await expectMessage(site, new Deadline());
    await expectPost(site);
  });

  it('stays while all disks are nearly full, and moves to the first that has space again', async () => {
    const site = getSite();
    await site.arrange(site.home);
    const before = tracesOf(site);

    const ends = new Map(site.machines.map((machine) => [machine, begin(NEARLY_FULL, site, machine)]));
    await expectAddressStays(site, before);
    await expectPost(site);

    const cleaned = site.othersThan(site.home)[1]!;
    ends.get(cleaned)!();
    await new Deadline().meet('it moves', () => cleaned.hasFloatingAddress && site.holders.length === 1);
    await expectPost(site);
  });

  it('costs no upload that waits for its response when it moves', async () => {
    const site = getSite();
    const { home, writer, reader } = site;
    await site.arrange(site.othersThan(home)[0]!);

    // The node has all bytes, but cannot store them.
    onTestFinished(() => home.startKeepalived());
    begin(HUNG_DISK, site, home);
    await writer.upload('waiting.zip');
    await writer.page.locator('.attached progress[value="1"]').waitFor();

    // With the text, the page gets a reset before it has missed a beat.
    await typeInto(writer.composer, 'after the move');
    await home.stopKeepalived();
    const deadline = new Deadline();
    await writer.page.keyboard.press('Enter');
    await deadline.meet('the file arrives', async () => (await reader.countOfFile('waiting.zip')) === 1);
  });

  it('stays while a machine joins and another is removed, and then fails over to the new one', async () => {
    const site = getSite();
    const { home } = site;
    const [removed, kept] = site.othersThan(home) as [Machine, Machine];
    await site.arrange(home);
    const before = tracesOf(site);

    configureFourthNode(site);
    const [added] = await Promise.all([site.boot(3), site.conclave('members', 'add', 'n4')]);
    await untilPeers(site.machines);
    await expectAddressStays(site, before);

    // The removed machine keeps running keepalived, as it does until the operator gets to it.
    await site.conclave('members', 'remove', removed.id);
    await untilPeers(site.othersThan(removed));
    await expectAddressStays(site, before);

    await Promise.all([kept.stopKeepalived(), home.stopKeepalived()]);
    const deadline = new Deadline();
    await deadline.meet('the new machine has the address', () => added.hasFloatingAddress);
    await expectMessage(site, deadline);
    await expectPost(site);
  });
});
