/*
 * The table of faults (fault-table.ts) for a machine that runs keepalived, but serves nobody. The
 * other ways in which the floating address moves are here too.
 */

import { describe, expect, it, onTestFinished } from 'vitest';
import { until } from '../../support/until.ts';
import {
  begin,
  Deadline,
  expectMessage,
  expectPost,
  expectRow,
  testFaults,
  testRemoval,
  useSite,
} from './fault-table.ts';
import { CUT_OFF, SILENT, type Fault } from './faults.ts';
import type { Machine } from './machine.ts';
import { canRunSites, type Site } from './site.ts';

const spareOf = (site: Site): Machine => site.othersThan(site.home)[0]!;

describe.runIf(canRunSites()).for([
  ['built-in HTTPS', 'built-in'],
  ['nginx and keepalived', 'keepalived'],
] as const)('a spare machine with %s', ([, setUp]) => {
  const getSite = useSite(setUp);
  // The deep run counts a skipped test as failed, so these are not declared at all without nginx.
  const withNginx = setUp === 'keepalived' ? it : () => undefined;
  testFaults(getSite, spareOf);

  withNginx(
    "serves the office while the pages' node is cut off, and another machine has the address",
    async (context) => {
      const site = getSite();
      await site.arrange(site.home);
      await site.giveAddressTo(spareOf(site));
      await expectRow(context, site, CUT_OFF, site.home);
    },
  );

  it('leads the office back to the holder after a short silence, in which two had the address', async () => {
    const site = getSite();
    const first = site.machines[0]!;
    await site.arrange(spareOf(site));
    await site.giveAddressTo(first);

    // The first machine has the highest priority, so its stand-in gives up. If the stand-in's last
    // advertisement happened to arrive, the holder would announce the address again. So none arrives.
    const deaf: Fault = { name: 'hears no VRRP', begin: (_, { host }) => [host.drop('--protocol 112')] };

    // keepalived repeats its announcement five seconds after a takeover, which can rescue the first round.
    for (let round = 0; round < 3; round++) {
      const [endDeafness, endSilence] = [begin(deaf, site, first), begin(SILENT, site, first)];
      await until('two machines have the address', () => site.holders.length === 2);
      // A reply confirms the office's ARP entry, which then lasts for half a minute.
      await site.post('#alerts', 'through the stand-in', AbortSignal.timeout(5_000));
      endSilence();

      const deadline = new Deadline();
      await deadline.meet('one machine has the address', () => site.holders.length === 1);
      endDeafness();
      await expectMessage(site, deadline);
      await expectPost(site);
      await until('its node is ready', () => first.isReady());
    }
  });

  it('takes the address after a power cut, and keeps it when that machine has booted', async () => {
    const site = getSite();
    const first = site.machines[0]!;
    await site.arrange(first);
    await site.giveAddressTo(first);

    site.network.silence(first.host);
    await first.host.remove();
    await expectMessage(site, new Deadline());
    await expectPost(site);

    const booted = await site.boot(first.index);
    await until('its node is ready', () => booted.isReady());
    await expectMessage(site, new Deadline());
    await expectPost(site);
    expect(site.holders).toHaveLength(1);
    expect(booted.vrrpStates).not.toContain('MASTER');
    expect(await site.conclave('status')).not.toContain('httpProxies');
  });

  withNginx('takes the address when only nginx dies', async () => {
    const site = getSite();
    await site.arrange(site.home);

    await site.home.killNginx();
    onTestFinished(() => site.home.startNginx());
    await expectMessage(site, new Deadline());
    await expectPost(site);
    expect(site.home.hasFloatingAddress).toBe(false);
  });

  testRemoval(getSite, spareOf);
});
