/* Uploads and nightly backups on real nodes whose clocks are wrong. The tests share a cluster. */

import { mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../src/base/units.ts';
import { nightlyName } from '../../src/cli/admin/nightly-rotation.ts';
import { formatAddress } from '../../src/config/address.ts';
import { Command } from '../support/command.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { programWithClock } from '../support/shifted-clock.ts';
import { until } from '../support/until.ts';

const CONTENT = 'invoice';

let cluster: RealCluster;

beforeAll(async () => {
  cluster = await RealCluster.launch();
  const ann = await cluster.connect('n1');
  for (const line of ['1|ann', '0|ann123', 'create|#hall']) await ann.ask(line);
  ann.destroy();
});
afterAll(() => cluster?.remove());

/** Restarts these nodes with clocks that are ahead by so much. */
async function boot(ids: readonly string[], aheadMs: number): Promise<void> {
  for (const id of ids) await cluster.kill(id, 'SIGTERM');
  for (const id of ids) cluster.start(id, programWithClock(cluster.folder, aheadMs));
  for (const id of ids) await cluster.untilVoting(id);
  await cluster.leader();
}

/** Sends Ann's request to the node, and returns the reply. */
async function ask(id: string, line: string): Promise<string> {
  const ann = await cluster.connect(id);
  onTestFinished(() => ann.destroy());
  await ann.askAll('0|ann123');
  return (await ann.askAll(line)).join('\n');
}

/** Gets a ticket from one node, and uploads to another. Returns the file's ID. */
async function upload(issuer: string, receiver: string): Promise<string> {
  const ticket = await until(
    `${issuer} issues an upload ticket`,
    async () => /ticket=([\w.-]+)/.exec(await ask(issuer, `upload|${CONTENT.length}`))?.[1],
  );

  const url = `http://${formatAddress(cluster.node(receiver).http)}/files?name=a.txt&ticket=${ticket}`;
  const reply = await (await fetch(url, { method: 'POST', body: CONTENT })).json();
  expect(reply).toMatchObject({ ok: true });
  return (reply as { id: string }).id;
}

/** Creates a folder with backups of the last seven nights, and returns it. */
async function folderWithWeek(name: string): Promise<string> {
  const folder = join(cluster.folder, name);
  const { clusterId } = await until('n1 responds', () => cluster.status('n1'));
  mkdirSync(folder);
  for (let days = 0; days < 7; days++)
    writeFileSync(join(folder, nightlyName(Date.now() - days * DAY_MS - HOUR_MS, clusterId!)), 'damaged');
  return folder;
}

/** Runs the nightly backup with a clock that is ahead by so much, and expects it to delete nothing. */
async function expectBackupsToStay(folder: string, aheadMs: number): Promise<void> {
  const before = readdirSync(folder);
  const args = ['backup', '--nightly', folder, '--config', cluster.config.file];
  const run = new Command(args, cluster.folder, programWithClock(cluster.folder, aheadMs));
  onTestFinished(() => run.kill());

  expect(await run.ended, run.stderr).toMatchObject({ code: 0 });
  expect(readdirSync(folder)).toEqual(expect.arrayContaining(before));
  expect(run.stderr).toContain('the date may be wrong');
}

describe('a node whose own clock is wrong', () => {
  it.each([
    ['a year ahead', 365 * DAY_MS],
    ['in 1970', MINUTE_MS - Date.now()],
  ])('issues tickets, and takes and sends uploads, if that is %s', async (_name, aheadMs) => {
    await boot(['n3'], aheadMs);
    onTestFinished(() => boot(['n3'], 0));
    await until('n3 knows both other clocks', async () => {
      const status = await cluster.status('n3');
      return status?.wrongClocks[0]?.node === 'n3' && status.isDateSettled;
    });

    for (const [issuer, receiver] of [
      ['n3', 'n3'],
      ['n3', 'n1'],
      ['n1', 'n3'],
    ] as const) {
      const id = await upload(issuer, receiver);
      expect(await ask('n3', `file|#hall|${id}|`)).toBe('[sent to #hall]');

      const { mtimeMs } = statSync(join(cluster.dataDir('n3'), 'files', id));
      expect(Math.abs(mtimeMs - Date.now())).toBeLessThan(HOUR_MS);
    }
  });

  it('deletes no nightly backup on its machine', async () => {
    await expectBackupsToStay(await folderWithWeek('one-wrong'), 3 * DAY_MS);
  });
});

describe('a boot of all nodes three days ahead', () => {
  it('deletes neither an unsent upload nor a nightly backup', async () => {
    const id = await upload('n1', 'n1');
    const folder = await folderWithWeek('all-wrong');

    await boot(cluster.ids, 3 * DAY_MS);
    // A node that has taken an upload has run its checks of files.
    for (const node of cluster.ids) await upload(node, node);
    await expectBackupsToStay(folder, 3 * DAY_MS);

    await boot(cluster.ids, 0);
    expect(await ask('n2', `file|#hall|${id}|`)).toBe('[sent to #hall]');
  });
});
