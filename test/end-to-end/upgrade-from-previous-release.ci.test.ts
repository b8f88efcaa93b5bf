/*
 * Starts the previous release on its own stored data, and upgrades it to the current version under load. It
 * goes back once, and its terminal client stays connected throughout. The tests run in order, on one cluster.
 */

import { readdirSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createCommandClient, type CommandClient } from '../../src/client/create-client.ts';
import type { PushedMessage } from '../../src/client/server-line.ts';
import { formatAddress } from '../../src/config/address.ts';
import { THIS_RELEASE } from '../../src/node/release.ts';
import { PREVIOUS_RELEASE } from '../releases/stored-release.ts';
import { Command } from '../support/command.ts';
import { conclave } from '../support/conclave.ts';
import { NO_PROBLEMS, checkDelivery } from '../support/delivery-check.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { NumberedSender, PlainSender, startUnderLoad, untilNextAcknowledged } from '../support/senders.ts';
import { until } from '../support/until.ts';
import {
  prepareStoredCluster,
  removeStoredCluster,
  transferLeadership,
  unpackPreviousProgram,
  type StoredCluster,
} from './stored-cluster.ts';
import { takeSnapshot, testUpgradedData } from './upgraded-data.ts';

const LISTENER = 'listener';
/** The user of the old release's terminal client. */
const VETERAN = 'veteran';

describe(`a rolling upgrade from release ${PREVIOUS_RELEASE}`, () => {
  const received: PushedMessage[] = [];
  let stored: StoredCluster;
  let cluster: RealCluster;
  let oldProgram: string;
  let terminal: Command;
  let listener: CommandClient;
  let numberedSender: NumberedSender;
  let plainSender: PlainSender;

  beforeAll(async () => {
    stored = await prepareStoredCluster(PREVIOUS_RELEASE);
    ({ cluster } = stored);
    oldProgram = unpackPreviousProgram(cluster);
    for (const id of cluster.ids) cluster.start(id, oldProgram);
    await cluster.untilReady();
    listener = createCommandClient({
      nodes: cluster.clientNodes('n2'),
      onMessage: (message) => received.push(message),
    });
    await listener.send(`1|${LISTENER}`);

    const nodes = cluster.ids.map((id) => formatAddress(cluster.node(id).client));
    terminal = new Command(['chat', '--nodes', nodes.join()], cluster.folder, oldProgram);
    terminal.type(`/create ${VETERAN}`);
    await terminal.untilPrinted(new RegExp(`${VETERAN}123`));

    const recipients = [LISTENER, VETERAN];
    numberedSender = new NumberedSender('program-1', recipients, cluster, 'n1');
    plainSender = new PlainSender('person-3', recipients, cluster, 'n3');
    await numberedSender.createAccount();
    await plainSender.createAccount();
  });

  afterAll(async () => {
    terminal?.kill();
    for (const sender of [numberedSender, plainSender]) sender?.stop();
    await Promise.all([listener?.close(0), numberedSender?.close(0)]);
    await removeStoredCluster(stored);
  });

  /** Stops a node cleanly, and restarts it with this program. It leaves and rejoins under load. */
  async function restart(id: string, program: string): Promise<void> {
    expect(await cluster.kill(id, 'SIGTERM')).toEqual({ code: 0, signal: null });
    await untilNextAcknowledged([numberedSender, plainSender]);
    await startUnderLoad([numberedSender, plainSender], cluster, id, program);
    await cluster.untilNodeReady(id);
    await untilNextAcknowledged([numberedSender, plainSender]);
  }

  /**
   * Runs `conclave upgrade` until the cluster writes the newest format. It retries because the leader may
   * change. Both senders send before and after the switch, and the load continues during the command.
   */
  async function activateNewestVersion(): Promise<void> {
    const senders = [numberedSender, plainSender];
    const acknowledged = (): number => senders.flatMap(({ outcomes }) => outcomes.acknowledged).length;
    for (const sender of senders) await untilNextAcknowledged([sender]);

    const acknowledgedBefore = acknowledged();
    const successText = `the cluster writes version ${THIS_RELEASE.program.reads.highest}`;
    await until(successText, async () => {
      const { stdout } = await conclave.attempt(cluster, 'upgrade');
      return stdout.startsWith(successText);
    });
    expect(acknowledged()).toBeGreaterThan(acknowledgedBefore);

    await cluster.untilNewestRules();
    for (const sender of senders) await untilNextAcknowledged([sender]);
  }

  it('loses and duplicates no message under load, also on the way back', async () => {
    const senders = [numberedSender, plainSender];
    const running = senders.map((sender) => sender.run());
    const { program } = stored.clocks;

    // n1 is upgraded while old nodes lead. It then leads the old nodes while they are upgraded.
    await restart('n1', program);
    await transferLeadership(cluster, 'n1');
    await untilNextAcknowledged(senders);
    await restart('n2', program);
    await restart('n3', program);

    // The old release reads what the current one has written: a snapshot on n2, and every log.
    await takeSnapshot(cluster, 'n2');
    for (const next of [oldProgram, program]) for (const id of cluster.ids) await restart(id, next);

    await activateNewestVersion();
    for (const sender of senders) sender.stop();
    await Promise.all(running);

    // A final message marks the end. Texts must end in a rising sequence number, hence the large one.
    const last = { to: LISTENER, text: 'program-1 1000000' };
    await numberedSender.send(last);
    await until('everything has been read', () => received.some(({ text }) => text === last.text));
    expect(checkDelivery(senders, LISTENER, received)).toEqual(NO_PROBLEMS);
    expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);
  });

  it("shows each message once in the old release's terminal client, which can still send", async () => {
    await numberedSender.send({ to: VETERAN, text: 'program-1 1000001' });
    await terminal.untilPrinted(/program-1 1000001\n/);

    // The first line is about the new account. Every other one must be a message, as in `ann: hello`.
    const shown = terminal.stdout.trimEnd().split('\n').slice(1);
    const messages = shown.map((line) => {
      const [from = '', text = line] = line.split(': ');
      return { from, text };
    });
    expect(checkDelivery([numberedSender, plainSender], VETERAN, messages)).toEqual(NO_PROBLEMS);

    terminal.type(`3|${LISTENER}|still here`);
    await until('the message arrives', () => received.some(({ text }) => text === 'still here'));
  });

  it('copies no data folder', () => {
    const names = cluster.ids.flatMap((id) => readdirSync(cluster.dataDir(id)));
    expect(names.filter((name) => name.startsWith('before-upgrade'))).toEqual([]);
  });

  testUpgradedData(PREVIOUS_RELEASE, () => stored);
});

// A backup adds an audit entry, so it needs a cluster whose replies are not recorded.
it(`release ${PREVIOUS_RELEASE} verifies a backup that the current one saves before \`conclave upgrade\``, async () => {
  const cluster = await RealCluster.prepare({ nodes: 1 });
  onTestFinished(() => cluster.remove());
  const oldProgram = unpackPreviousProgram(cluster);
  cluster.start('n1', oldProgram);
  await cluster.untilReady();
  await cluster.kill('n1', 'SIGTERM');

  cluster.start('n1');
  await cluster.untilReady();
  await (await cluster.connect('n1')).ask('1|ann');
  await conclave(cluster, 'backup', 'new.backup');

  const verification = new Command(['backup', '--verify', 'new.backup'], cluster.folder, oldProgram);
  expect(await verification.ended, verification.stderr).toMatchObject({ code: 0 });
});
