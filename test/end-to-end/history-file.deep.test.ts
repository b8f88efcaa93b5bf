/*
 * Nodes move old messages from memory to a history file. These tests share one cluster, run in order, and
 * inject disk faults with faulty-history.js.
 */

import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { conclave } from '../support/conclave.ts';
import type { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

const FAULTY_PROGRAM = join(import.meta.dirname, 'faulty-history.js');
/** At 8,000 characters each, this many messages exceed what a node keeps in memory by a third. */
const LINES = 2_800;

/** Sends a request with the tag `#q`, and returns the lines of its reply, which carry the same tag. */
async function ask(client: LineClient, request: string): Promise<readonly string[]> {
  return (await client.askAll(`#q|${request}`)).filter((line) => line.startsWith('#q|'));
}

describe('history file', () => {
  let cluster: RealCluster;
  /** The ID of the oldest message, "the needle", which the later ones push into the history file. */
  let needleId: string;
  /** The path of the marker file that turns a fault on for a node. */
  const faultFile = (id: string, name: string): string => `${cluster.dataDir(id)}.${name}`;

  async function logInAnn(id: string): Promise<LineClient> {
    const ann = await cluster.connect(id);
    await ask(ann, '0|ann123');
    return ann;
  }

  /**
   * Searches for "needle", and returns the first hit. A reply `#q|ok|more|CURSOR` without a hit means that
   * the search must continue at the cursor.
   */
  async function findNeedle(id: string): Promise<string> {
    const ann = await logInAnn(id);
    for (let cursor = ''; ;) {
      const [line = ''] = await ask(ann, `search|needle||${cursor}`);
      if (!line.startsWith('#q|ok|more|')) return line;
      cursor = line.split('|')[3]!;
    }
  }

  beforeAll(async () => {
    cluster = await RealCluster.prepare();
    for (const id of cluster.ids) cluster.start(id, FAULTY_PROGRAM);
    await cluster.untilReady();
    // A new cluster stores its initial limits, which keep history for 100 years.
    await until('the limits are set', async () =>
      (await conclave(cluster, 'limits')).includes('historyDays=36500'),
    );

    // n2's disk is full from the start.
    writeFileSync(faultFile('n2', 'full'), '');
    const ann = await cluster.connect('n1');
    for (const request of ['1|ann', 'create|#tea', '3|#tea|the needle']) await ask(ann, request);
    needleId = (await ask(ann, 'search|needle'))[0]!.split('|')[2]!;
    for (let line = 0; line < LINES; line++) ann.send(`3|#tea|${line} ${'x'.repeat(8_000)}`);
    // This reply comes only after all messages above have been processed.
    await ask(ann, 'chats');
  });

  afterAll(() => cluster?.remove());

  it('keeps old messages in memory while the disk is full, warns, and writes them later', async () => {
    await until('n2 warns', async () => (await cluster.status('n2'))?.alarms.join().includes('history file'));
    expect(await findNeedle('n2')).toContain('the needle');

    rmSync(faultFile('n2', 'full'));
    await until('n2 has written and indexed the old messages', async () => {
      const { history, alarms = [] } = (await cluster.status('n2')) ?? {};
      return (
        history?.unwrittenBytes === 0 && history.unpreparedBytes === 0 && !alarms.join().includes('history')
      );
    });
    // Of the 22 MB that were sent, a large part is now in the file.
    expect((await cluster.status('n2'))?.history?.fileBytes).toBeGreaterThan(10_000_000);
    expect(await findNeedle('n2')).toContain('the needle');
  });

  it('stops a node that reads corrupt bytes while applying a command; a restart repairs it', async () => {
    await until(
      'n3 has written its file',
      async () => (await cluster.status('n3'))?.history?.unwrittenBytes === 0,
    );
    writeFileSync(faultFile('n3', 'damaged'), '');

    // To apply the edit, every node must read the old message from its history file.
    await cluster.leader();
    (await logInAnn('n1')).send(`edit|${needleId}|the new needle`);
    expect(await cluster.untilEnded('n3')).toMatchObject({ code: 1 });
    expect(cluster.process('n3').failure?.sentence).toMatch(
      /history file \(wrong checksum.*start the node again/,
    );

    rmSync(faultFile('n3', 'damaged'));
    cluster.start('n3', FAULTY_PROGRAM);
    await cluster.untilVoting('n3');
    expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);
    expect(await findNeedle('n3')).toContain('the new needle');
  });

  it('warns about the damage in status and doctor after the restart', async () => {
    for (const command of ['status', 'doctor'])
      expect(await conclave.report(cluster, command)).toMatch(
        /n3: this node stopped once .* could not read its history file/,
      );
  });

  it('stops a node with the same error if a search reads corrupt bytes', async () => {
    await until('n3 has written its file', async () => {
      const { history } = (await cluster.status('n3')) ?? {};
      return history?.unwrittenBytes === 0 && history.unpreparedBytes === 0;
    });

    const ann = await logInAnn('n3');
    const logStart = cluster.linesOf('n3').length;
    writeFileSync(faultFile('n3', 'damaged'), '');
    // Each search matches an old message and less than a page of newer ones, so it reads the file.
    for (let search = 100; search < 120; search++) ann.send(`search|${search} xxx`);
    expect(await cluster.untilEnded('n3')).toMatchObject({ code: 1 });
    expect(cluster.process('n3').failure?.sentence).toMatch(/history file \(wrong checksum/);
    // The node prints no stack trace.
    expect(cluster.linesOf('n3').slice(logStart).join('\n')).not.toMatch(/^\s+at /m);

    rmSync(faultFile('n3', 'damaged'));
    cluster.start('n3', FAULTY_PROGRAM);
    await cluster.untilVoting('n3');
    // The first stop was in an earlier test.
    expect(await conclave.report(cluster, 'doctor')).toContain('n3: this node stopped 2 times');
  });

  it('reports that lower limits delete history, until the operator sets history=keep', async () => {
    // The history has the 2,800 messages of `LINES`, and a few more.
    expect(await conclave.report(cluster, 'status')).toMatch(/History: 2,8\d\d lines.*history file/);
    await conclave(cluster, 'limits', 'historyDays=365', 'storedMessages=2000000');
    for (const command of ['status', 'doctor', 'upgrade'])
      expect(await conclave.report(cluster, command)).toMatch(/deleted after 365 days.*limits history=keep/);

    await conclave(cluster, 'limits', 'history=keep');
    expect(await conclave(cluster, 'limits')).toMatch(/historyDays=36500[^]*storedMessages=50000000/);
    expect(await conclave.report(cluster, 'status')).not.toContain('history=keep');
  });
});
