/*
 * Imports and exports are complete, or say what is not. One real node with a secret serves all tests, and
 * each test imports a workspace of its own. The commands run in this process, where Slack's downloads can be
 * replaced, and connections recorded.
 */

import { once } from 'node:events';
import { readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { Socket, createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { MIB } from '../../src/base/units.ts';
import { LinkedFiles } from '../../src/cli/import-export/linked-files.ts';
import { encodeLostFiles, lostFilesNote } from '../../src/node/backups/backup-files.ts';
import { newSecret } from '../../src/secrets/cluster-keys.ts';
import { ScratchFolder, mattermostWith, type Contents } from '../import-export/export-fixtures.ts';
import { conclave } from '../support/conclave.ts';
import { RealCluster } from '../support/real-cluster.ts';

const DELETE_ADVICE = 'Delete it when you no longer need it.';

let cluster: RealCluster;
let scratch: ScratchFolder;
beforeAll(async () => {
  cluster = await RealCluster.launch({
    nodes: 1,
    secret: newSecret(),
    limits: { whenFull: 'delete-oldest' },
  });
  scratch = new ScratchFolder();
});
afterEach(() => vi.restoreAllMocks());
afterAll(() => cluster.remove());

async function importCompletely(exitCode: number, path: string, ...options: readonly string[]) {
  const result = await conclave.exits(exitCode, cluster, 'import', path, '--yes', ...options);
  return result.stdout + result.stderr;
}

/** Runs the commands that an output suggests, and returns the output of the last. */
async function followAdvice(output: string): Promise<string> {
  let last = '';
  for (const [, words = ''] of output.matchAll(/^ .*conclave\S* ((?:limits|import) [^"\n]*)$/gm))
    last = await conclave(cluster, ...words.split(' '));
  return last;
}

/** A Slack export whose only user and only channel have this name. */
const workspace = (name: string, messages: readonly object[], others: Contents = {}): string =>
  scratch.unpacked(name, {
    'users.json': [{ id: 'U1', team_id: `T${name}`, name }],
    'channels.json': [{ id: `C${name}`, name, members: ['U1'] }],
    [`${name}/2020-09-13.json`]: messages.map((it, at) => ({
      user: 'U1',
      ts: `${1_600_000_000 + at}.1`,
      ...it,
    })),
    ...others,
  });

const texts = (count: number): readonly object[] =>
  Array.from({ length: count }, (_, at) => ({ text: `${at}` }));

/** A message with a file, which is a link unless the export has it in `__uploads/ID`. */
const withFile = (id: string, name: string): object => ({
  files: [{ id, name, url_private: `https://files.invalid/${name}` }],
});

/** Slack has lost gone.txt. It refuses the links to these files, and delivers all others. */
function slackRefuses(...names: readonly string[]): void {
  vi.spyOn(LinkedFiles.prototype, 'open').mockImplementation(async (link) => {
    if (link.endsWith('gone.txt')) return { cause: 'it is gone', remedy: null };
    if (names.some((name) => link.endsWith(name))) return { cause: 'it was refused', remedy: 'Export again' };
    return Readable.from([Buffer.from(link)]);
  });
}

describe('import', () => {
  it('writes nothing while limits are exceeded, and names the commands that raise them', async () => {
    const words = 'limits historyLines=20 fileMB=1 filesMB=2 filesOfSenderMB=2'.split(' ');
    await conclave(cluster, ...words);
    // A file that two messages share is stored twice.
    const messages = [...texts(30), withFile('F012AB', 'a.bin'), withFile('F012AB', 'a.bin')];
    const path = workspace('large', messages, { '__uploads/F012AB/a.bin': Buffer.alloc(MIB + 1) });
    expect(await conclave(cluster, 'import', path)).toMatch(/Fix the problems above first.*--yes\n$/);

    const refusal = await importCompletely(2, path);
    expect(refusal).toMatch(/historyLines=[^]*fileMB=[^]*filesMB=[^]*filesOfSenderMB=/);
    expect(refusal).toContain('add --accept-loss. A later import cannot add a skipped file');
    expect(await importCompletely(2, path, '--complete')).toBe(refusal);
    expect(await conclave(cluster, 'users', 'list')).not.toContain('large');

    await followAdvice(refusal);
    expect(await importCompletely(0, path)).toMatch(/^Imported 32 messages[^]*Delete it when/);
  });

  it("stops if a newer export would displace an earlier one's messages", async () => {
    await conclave(cluster, 'limits', 'historyLines=40');
    await importCompletely(0, workspace('weekly', texts(30)));

    const nextWeek = texts(30).map((it, at) => ({ ...it, ts: `${1_700_000_000 + at}.1` }));
    expect(await importCompletely(2, workspace('weekly', nextWeek))).toContain('#weekly has 60 messages');
  });

  it('stops at unreadable messages and absent attachments, but not at an empty message', async () => {
    const damaged = workspace('damaged', texts(1), { 'damaged/2020-09-14.json': '[{"user":' });
    expect(await importCompletely(2, damaged)).toContain('damaged/2020-09-14.json is not valid JSON');

    const bare = scratch.unpacked(
      'bare',
      mattermostWith({ attachments: [{ path: 'a.png' }] }, { message: '' }),
    );
    expect(await importCompletely(2, bare)).toContain('The export lacks 1 file');
    expect(await importCompletely(0, bare, '--no-files')).not.toContain(DELETE_ADVICE);
  });

  it('passes a file that is gone, stops at a refused link, and continues there', async () => {
    const path = workspace('links', [withFile('F1', 'gone.txt'), withFile('F2', 'late.txt')]);
    slackRefuses('late.txt');
    expect(await importCompletely(2, path)).toMatch(
      /stopped at the file late.txt, because it was refused.*--accept-loss. A later import cannot/,
    );

    slackRefuses();
    expect(await importCompletely(0, path)).toMatch(/^Imported 1 message[^]*left out 1 file: gone\.txt/);
    expect(await conclave(cluster, 'users', 'export', 'links')).toMatch(/"kind":"file".*late\.txt/);
  });

  it('fails if messages are dated in the future', async () => {
    const path = workspace('future', [{ text: 'soon', ts: `${Math.floor(Date.now() / 1_000) + 86_400}.1` }]);
    expect(await importCompletely(1, path)).toContain("Check the nodes' clocks");
  });
});

describe('import --accept-loss', () => {
  it('prints the causes, and commands that get the rest', async () => {
    await conclave(cluster, 'limits', 'historyLines=40');
    const path = workspace('lossy', [...texts(50), withFile('F1', 'a.txt')]);
    slackRefuses('a.txt');
    const output = await conclave(cluster, 'import', path, '--yes', '--accept-loss');
    expect(output).toMatch(/historyLines=[^]*because it was refused: a\.txt[^]*--undo/);
    expect(output).not.toContain(DELETE_ADVICE);

    slackRefuses();
    expect(await conclave(cluster, 'import', path, '--yes', '--accept-loss')).toMatch(
      /left out 1 file: a\.txt[^]*keep the export/,
    );
    expect(await importCompletely(2, path)).toContain('left out 1 file: a.txt');
    expect(await followAdvice(output)).toMatch(/^Imported 51 messages[^]*Delete it when/);
  });
});

/** Sends this process's connections to the node through a proxy. Returns what has passed so far. */
async function recordTraffic(): Promise<() => string> {
  const { port } = cluster.config.nodes[0]!.http;
  let recorded = '';
  const connect = Reflect.get(Socket.prototype, 'connect');

  const proxy = createServer((client) => {
    const node = Reflect.apply(connect, new Socket(), [port, '127.0.0.1']) as Socket;
    for (const [from, to] of [
      [client, node],
      [node, client],
    ] as const) {
      from.on('data', (bytes) => (recorded += bytes.toString('latin1')));
      from.on('error', () => to.destroy()).pipe(to);
    }
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void proxy.close());

  // `net.connect` passes its arguments as a list.
  vi.spyOn(Socket.prototype, 'connect').mockImplementation(function (this: Socket, ...args: unknown[]) {
    const [options] = args.flat() as [{ port: unknown }];
    if (Number(options.port) === port) options.port = (proxy.address() as AddressInfo).port;
    return Reflect.apply(connect, this, args) as Socket;
  });
  return () => recorded;
}

describe('files', () => {
  const CONTENT = 'confidential '.repeat(20_000);

  it('travel encrypted in both directions, and are saved privately under safe names', async () => {
    await conclave(cluster, 'limits', 'filesMB=100');
    const name = `../salaries${'😀'.repeat(80)}.txt`;
    const path = workspace('secret', [withFile('F012AB', name)], { '__uploads/F012AB/a.txt': CONTENT });
    const folder = join(scratch.folder, 'saved');
    const traffic = await recordTraffic();

    await importCompletely(0, path);
    const output = await conclave(cluster, 'users', 'export', 'secret', '--files', folder);
    expect(traffic().length).toBeGreaterThan(2 * CONTENT.length);
    expect(/confidential|salaries|ticket/.exec(traffic())?.[0]).toBeUndefined();

    const [saved = ''] = readdirSync(folder);
    expect(saved).toMatch(/^\d+-salaries😀+\.txt$/u);
    expect(output).toContain(`"savedAs":"${saved}"`);
    expect(readFileSync(join(folder, saved), 'utf8')).toBe(CONTENT);
    expect([folder, join(folder, saved)].map((it) => statSync(it).mode & 0o077)).toEqual([0, 0]);
  });

  it('fail an export if their copy is damaged or absent, unless the loss is accepted or listed', async () => {
    await importCompletely(
      0,
      workspace('rot', [withFile('F012AB', 'rot.txt')], { '__uploads/F012AB/a': 'fresh' }),
    );
    const [, id = ''] = /"id":"(\w{32})"/.exec(await conclave(cluster, 'users', 'export', 'rot')) ?? [];
    const [backup, zip] = [join(scratch.folder, 'a.backup'), join(scratch.folder, 'a.zip')];
    await conclave(cluster, 'backup', backup);
    writeFileSync(join(`${backup}.files`, id), 'stale');

    const exportWarning = async (code: number, ...flags: readonly string[]) => {
      rmSync(zip, { force: true });
      return (await conclave.exits(code, cluster, 'export', backup, zip, ...flags)).stderr;
    };
    expect(await exportWarning(1)).toContain('Damaged files: rot.txt.');
    expect(readFileSync(zip).includes('stale')).toBe(false);
    expect(await exportWarning(0, '--accept-loss')).toContain('Damaged files: rot.txt.');

    rmSync(join(`${backup}.files`, id));
    expect(await exportWarning(1)).toMatch(/Missing files: rot.txt.[^]*--accept-loss/);
    expect(await exportWarning(0, '--accept-loss')).toContain('Missing files: rot.txt.');

    writeFileSync(lostFilesNote(backup), encodeLostFiles([{ id, name: 'rot.txt' }]));
    expect(await exportWarning(0)).toContain('no node had when the backup was made: rot.txt.');
  });
});
