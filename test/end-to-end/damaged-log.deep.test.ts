/*
 * Kills n2 (the victim), damages its Raft log on disk, and checks how it recovers after a restart. The log
 * consists of batches of records. A torn tail is a last batch that a crash left half written. The durable
 * mark records how far the log was synced. A node that finds other damage logs its kind as `doubt`.
 */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { reserveDraft } from '../../src/cli/node/folder-draft.ts';
import { RECORD_HEADER_BYTES } from '../../src/raft/storage/records.ts';
import { endOfData } from '../../src/raft/storage/segments.ts';
import { overwrite, readLogFile } from '../support/log-file.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

const VICTIM = 'n2';

/** Shared by all tests. Each test starts with three healthy nodes, and 20 messages in wayne's mailbox. */
let cluster: RealCluster;

beforeAll(async () => {
  cluster = await RealCluster.launch({ timings: { commandTimeoutMs: 500 } });
  // wayne stays offline, so nothing is pushed, and the log stops growing after the last reply.
  const setup = await cluster.connect('n1');
  await setup.ask('1|wayne');
  await setup.ask('1|mason');
  await setup.ask('bye');
  await setup.closed;
  await send(1, 20);
});

afterAll(() => cluster?.remove());

/** Sends wayne the messages with the numbers `first` to `last`. */
async function send(first: number, last: number): Promise<void> {
  const client = await cluster.connect('n1');
  await client.ask('0|mason123');
  for (let count = first; count <= last; count += 1) {
    expect(await client.ask(`3|wayne|${count}`)).toBe(
      "message from mason has been delivered to wayne's mailbox",
    );
  }
}

/** Kills the victim once it has all entries. Returns the number of lines that it has printed so far. */
async function killVictim(): Promise<number> {
  await cluster.hashesAtOneIndex();
  await cluster.kill(VICTIM);
  return cluster.linesOf(VICTIM).length;
}

/** Reads wayne's mailbox through the node, and expects the messages 1 to `last`. This empties the mailbox. */
async function expectMessages(node: string, last: number): Promise<void> {
  const client = await cluster.connect(node);
  await client.ask('0|wayne123');
  expect(await client.ask('4|wayne123')).toBe('undelivered message for user ID wayne123: ');
  for (let count = 1; count <= last; count += 1)
    expect(await client.nextLine()).toBe(`mason sends: ${count}`);
  await client.ask('bye');
  await client.closed;
}

/** Checks that the victim recovers by itself, and can form a majority with n1. Then refills the mailbox. */
async function expectRepaired(): Promise<void> {
  await cluster.untilVoting(VICTIM);
  expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);
  await cluster.kill('n3');
  await until('n1 and n2 agree on a leader', async () => {
    const [one, two] = await Promise.all(['n1', VICTIM].map((id) => cluster.status(id)));
    return one?.leader !== null && one?.leader !== 'n3' && one?.leader === two?.leader;
  });
  await expectMessages(VICTIM, 20);
  cluster.start('n3');
  await cluster.untilReady();
  await send(1, 20);
}

describe('a torn log tail', () => {
  const tails: [string, (next: Uint8Array) => Uint8Array][] = [
    ['half of a record', (next) => next.subarray(0, next.length / 2)],
    ['garbage', () => Buffer.from('not a record of any kind, but as long as some of them are')],
  ];
  it.each(tails)('is truncated and logged once, and the node rejoins (%s)', async (_what, tailOf) => {
    const logStart = await killVictim();
    const { path, end, nextBatch } = await readLogFile(cluster.dataDir(VICTIM));
    const tail = tailOf(nextBatch);
    overwrite(path, end, tail);

    cluster.start(VICTIM);
    const line = await cluster.untilLogged(VICTIM, 'torn tail', logStart);
    // The reported length leaves out zeros at the end of the tail, which look like unused space.
    expect(JSON.parse(line)).toMatchObject({ file: path, offset: end, bytes: endOfData(tail, 0) });
    await cluster.untilReady();
    expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);

    // A second restart finds no torn tail, so the line from above stays the only one.
    await cluster.kill(VICTIM);
    cluster.start(VICTIM);
    await cluster.untilReady();
    expect(
      cluster
        .linesOf(VICTIM)
        .slice(logStart)
        .filter((entry) => entry.includes('torn tail')),
    ).toEqual([line]);
  });
});

describe('a damaged identity.json', () => {
  it.each([
    ['alone', () => undefined],
    ['next to the draft of a refused restore', reserveDraft],
  ])('is repaired by peers (%s)', async (_, prepare) => {
    const logStart = await killVictim();
    prepare(cluster.dataDir(VICTIM));
    writeFileSync(join(cluster.dataDir(VICTIM), 'identity.json'), '{ damaged');

    cluster.start(VICTIM);
    await cluster.untilLogged(VICTIM, 'identity.json is invalid', logStart);
    await expectRepaired();
  });
});

describe('log damage that a crash cannot cause', () => {
  it('reports the offset of a flipped byte before valid records, and is repaired by peers', async () => {
    const logStart = await killVictim();
    const { path, batches } = await readLogFile(cluster.dataDir(VICTIM));
    // Flips one bit just after the first record header of a batch in the middle of the log.
    const { start } = batches[Math.floor(batches.length / 2)] ?? { start: 0 };
    const offset = start + RECORD_HEADER_BYTES + 1;
    const [byte = 0] = readFileSync(path).subarray(offset);
    overwrite(path, offset, Uint8Array.of(byte ^ 0x10));

    cluster.start(VICTIM);
    expect(JSON.parse(await cluster.untilLogged(VICTIM, '"doubt":"damaged"', logStart))).toMatchObject({
      offset: start,
    });
    await expectRepaired();
  });

  it('reports the offset if the log ends before its durable mark, and is repaired by peers', async () => {
    const logStart = await killVictim();
    const { path, end, markedEnd, batches } = await readLogFile(cluster.dataDir(VICTIM));
    // The damage starts in the last marked batch. Damage after the mark would look like a torn tail.
    const { start } = batches.findLast((batch) => batch.start < markedEnd) ?? { start: 0 };
    const half = start + Math.floor((markedEnd - start) / 2);
    // Not zeros: the second half of a small record may be zeros already, and then nothing would be damaged.
    overwrite(path, half, new Uint8Array(end - half).fill(0xee));

    cluster.start(VICTIM);
    expect(JSON.parse(await cluster.untilLogged(VICTIM, '"doubt":"suspect"', logStart))).toMatchObject({
      offset: start,
    });
    await expectRepaired();
  });

  it('loses no acknowledged message if one log is truncated, one node lags and one is down', async () => {
    // n3 is frozen, so only n1 and the victim store the messages 21 to 60.
    cluster.signal('n3', 'SIGSTOP');
    await until('n1 or n2 leads', async () => {
      const leader = (await cluster.status('n1'))?.leader;
      return leader === 'n1' || leader === 'n2';
    });
    await send(21, 60);

    // Both die, and the last third of the victim's log is overwritten with zeros.
    await cluster.kill('n1');
    await cluster.kill(VICTIM);
    const logStart = cluster.linesOf(VICTIM).length;
    const { path, end, batches } = await readLogFile(cluster.dataDir(VICTIM));
    const { start } = batches[Math.floor((batches.length * 2) / 3)] ?? { start: end };
    overwrite(path, start, new Uint8Array(end - start));

    cluster.start(VICTIM);
    cluster.signal('n3', 'SIGCONT');
    await cluster.untilLogged(VICTIM, 'recovering: ', logStart);
    await until('both nodes report no leader', async () => {
      const both = await Promise.all([VICTIM, 'n3'].map((id) => cluster.status(id)));
      return both.every((status) => status !== undefined && status.leader === null);
    });
    // The lagging node and the truncated one must wait for n1, which alone has all entries.
    const early = await cluster.connect('n3');
    expect(await early.ask('2')).toMatch(/^The service is unavailable, nothing was done: /);

    cluster.start('n1');
    await cluster.untilVoting(VICTIM);
    await expectMessages(VICTIM, 60);
  });
});
