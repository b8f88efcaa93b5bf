/* Runs `conclave recover` on the folder of a node that a planted bug has stopped. All run in this process. */

import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import pino from 'pino';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { NEWEST } from '../../../src/chat/version-table.ts';
import { run } from '../../../src/cli/main.ts';
import { explainBug } from '../../../src/cli/node/explain-bug.ts';
import { createClient } from '../../../src/client/index.ts';
import type { ClusterConfig } from '../../../src/config/cluster-config.ts';
import { loadConfig } from '../../../src/config/load-config.ts';
import { HistoryReadError } from '../../../src/disk/history-file.ts';
import { DAY_MS } from '../../../src/base/units.ts';
import { ChatMachine } from '../../../src/chat/chat-machine.ts';
import { readNodeFolder } from '../../../src/node/backups/saved-chat.ts';
import { THIS_RELEASE } from '../../../src/node/release.ts';
import { startNode, type RunningNode } from '../../../src/node/start-node.ts';
import { treeOf } from '../../operating/claims.ts';
import { LineClient } from '../../support/line-client.ts';
import { FAILS_TO_APPLY, FAILS_TO_LOAD, plantBugs } from '../../support/planted-bugs.ts';
import { ReservedPorts } from '../../support/reserved-ports.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { until, within } from '../../support/until.ts';

let folder: string;
let ports: ReservedPorts;
let config: ClusterConfig;
let node: RunningNode;
let ann: LineClient;
let removeBugs: () => void;

const dataPath = (name: string): string => join(config.dataDir, name);

async function start(): Promise<void> {
  const logger = pino({ level: 'silent' });
  node = await startNode({ config, nodeId: nodeId('n1'), logger, release: THIS_RELEASE });
}

async function conclave(line: string): Promise<{ readonly code: number; readonly output: string }> {
  let output = '';
  const spies = [process.stdout, process.stderr].map((stream) =>
    vi.spyOn(stream, 'write').mockImplementation((text) => {
      output += String(text);
      return true;
    }),
  );

  const code = await run(['node', 'conclave', ...line.split(' '), '--config', config.file]);
  for (const spy of spies) spy.mockRestore();
  return { code, output };
}

/** Waits until the node fails, and returns what it would log about a bug. */
async function untilFailed(): Promise<string | undefined> {
  const error = await within('the node failed', node.failed);
  await node.stop();
  return explainBug(error, 'n1', {})?.stack;
}

/** Sends three messages in one entry, of which the second triggers the bug. Returns the entry's index. */
async function stopAtEntry(): Promise<number> {
  ann.write(['same entry', FAILS_TO_APPLY, 'later'].map((text) => `3|#tea|${text}\n`).join(''));
  const log = (await untilFailed()) ?? '';

  expect(log).toMatch(/^n1 cannot apply entry (\d+) .* recover --before \1\nTypeError\n {4}at /);
  expect(log).not.toContain(FAILS_TO_APPLY);
  return Number(/entry (\d+)/.exec(log)?.[1]);
}

/** Checks that a command fails with this text, quotes no message, and changes no file. */
async function expectUnchanged(line: string, code: number, text: string | RegExp): Promise<void> {
  const before = treeOf(config.dataDir);
  const result = await conclave(line);

  expect(result.output).toMatch(text);
  expect(result.output).not.toMatch(new RegExp(`${FAILS_TO_APPLY}|${FAILS_TO_LOAD}`));
  expect(result.code).toBe(code);
  expect(treeOf(config.dataDir)).toEqual(before);
}

beforeEach(async () => {
  removeBugs = plantBugs();
  folder = temporaryFolder();
  ports = new ReservedPorts();
  const [peer, client, http] = (await ports.take(3)).map((port) => `127.0.0.1:${port}`);
  const file = join(folder, 'cluster.config.json');
  const settings = { storage: { segmentBytes: 2 ** 20 }, timings: { commandTimeoutMs: 60_000 } };
  writeFileSync(file, JSON.stringify({ nodes: [{ id: 'n1', peer, client, http }], ...settings }));
  config = loadConfig(file);

  await start();
  await until('the node uses the newest rules', () => node.status().versions.behaviour === NEWEST);
  ann = await LineClient.connect(node.addresses.client);
  for (const line of ['1|ann', 'create|#tea', '3|#tea|earlier']) await ann.askAll(line);
});

afterEach(async () => {
  vi.restoreAllMocks();
  ann.destroy();
  await node.stop();
  removeBugs();
  ports.release();
});

describe('recover after a bug in apply', () => {
  it('keeps the earlier messages, their files and the old folder, and drops the whole entry', async () => {
    const bob = createClient({ nodes: [{ id: 'n1', ...node.addresses.client }], as: 'device' });
    await bob.createAccount('bob', 'secret words');
    await bob.login('bob', 'secret words');
    await bob.sendFile('bob', { name: 'notes.txt', bytes: Buffer.from('notes') });
    await bob.close();
    const entry = await stopAtEntry();
    const oldData = treeOf(dataPath('n1'));

    const { code, output } = await conclave(`recover --before ${entry} --yes`);
    expect(output).toContain('with 3 messages');
    expect(output).toContain('It includes 1 file.');
    expect(output).not.toContain('Warning');
    expect(code).toBe(0);
    expect(treeOf(dataPath('n1.old-1'))).toEqual(oldData);

    await start();
    await until('the node has caught up', () => node.status().incarnation !== null);
    ann = await LineClient.connect(node.addresses.client);
    await ann.askAll('0|ann123');
    const history = (await ann.askAll('history|#tea')).join('\n');
    expect(history).toContain('earlier');
    expect(history).not.toMatch(/same entry|breaks apply|later/);
    await node.stop();

    // Clients may have seen the IDs of dropped messages, so those must not be used again.
    removeBugs();
    const [old, recovered] = await Promise.all(['n1.old-1', 'n1'].map((it) => readNodeFolder(dataPath(it))));
    expect(recovered!.machine.nextMessageId).toBeGreaterThan(old!.machine.nextMessageId);
  });

  it('names the entry, previews the loss, and refuses or warns of any other index', async () => {
    await conclave('snapshot');
    await ann.askAll('3|#tea|after the snapshot');
    expect((await conclave('recover --before 5 --yes')).output).toContain('n1 is still running');
    const entry = await stopAtEntry();

    const advice = new RegExp(`cannot apply entry ${entry} .* recover --before ${entry} --config `);
    await expectUnchanged('recover --yes', 2, advice);
    await expectUnchanged(`recover --before ${entry + 1} --yes`, 2, advice);

    const preview = `ends in term \\d+, at entry .*drops entr\\w+ ${entry}\\b.*3 messages.* --before ${entry} --yes`;
    await expectUnchanged(`recover --before ${entry}`, 1, new RegExp(preview, 's'));
    await expectUnchanged(`recover --before ${entry - 1}`, 1, `To keep more, pass --before ${entry}.`);

    await expectUnchanged('recover --before 2 --yes', 2, 'the snapshot of n1 includes everything up to');
    await expectUnchanged('recover --before 1 --yes', 2, 'nothing precedes entry 1');
    await expectUnchanged('recover --before 50000000 --yes', 2, 'n1 lacks entries before 50000000');
    await expectUnchanged('recover --before 1.5 --yes', 2, 'must be the number of a log entry');

    removeBugs();
    await expectUnchanged(`recover --before ${entry}`, 1, 'no entry in the log of n1 fails');
  });

  it('is not advised if apply fails because of the disk', async () => {
    vi.spyOn(ChatMachine.prototype, 'apply').mockImplementationOnce(() => {
      throw new HistoryReadError('EIO');
    });
    ann.send('3|#tea|hi');
    expect(await untilFailed()).toBeUndefined();
  });
});

describe('recover after a clock was ahead', () => {
  it('promises no messages up to a time in the future', async () => {
    await node.stop();
    vi.spyOn(Date, 'now').mockReturnValue(Date.now() - DAY_MS);

    const { output } = await conclave('recover');
    expect(output).toContain('That time is in the future');
    expect(output).not.toContain('All messages sent before');
  });
});

describe('a snapshot that cannot be loaded', () => {
  beforeEach(async () => {
    await ann.askAll(`3|#tea|${FAILS_TO_LOAD}`);
  });

  it('is explained by the node, by recover, and by the check of a backup', async () => {
    await conclave('snapshot');
    await node.stop();
    await start();

    expect(await untilFailed()).toMatch(/^n1 cannot load its snapshot, which ends at entry \d+/);
    await expectUnchanged('recover --yes', 2, 'n1 cannot load its snapshot');

    // A backup has the format of a snapshot.
    const snapshot = readdirSync(dataPath('n1')).find((name) => name.includes('snap'));
    await expectUnchanged(`backup --verify ${dataPath(`n1/${snapshot}`)}`, 1, 'Use an older backup');
  });

  it('does not replace a data folder, if recover has written it', async () => {
    await node.stop();
    await expectUnchanged('recover --yes', 2, 'a bug keeps a new cluster from starting');
  });
});
