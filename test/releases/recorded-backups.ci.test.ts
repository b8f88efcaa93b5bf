/* Today's commands must verify, export and restore the backups that earlier releases wrote. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { FLOOR, VERSION_WITH, snapshotFormatOf } from '../../src/chat/version-table.ts';
import { openFiles } from '../../src/import-export/archive-files.ts';
import { readBackup } from '../../src/node/backups/saved-chat.ts';
import { piecesOf } from '../chat/snapshot/snapshot-helpers.ts';
import { Command } from '../support/command.ts';
import { newFileSigner } from '../support/file-signer.ts';
import { downloadAsOperator } from '../support/operator-download.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { IS_DEEP } from '../support/test-depth.ts';
import { Dialogue } from './dialogue.ts';
import { expectStoredChat } from './expect-stored-data.ts';
import {
  ARCHIVIST,
  BACKUP,
  FIRST_TEXT,
  LAST_TEXT,
  NIGHTLY,
  RELEASES_WITH_BACKUP,
  UPLOADS,
  unpackBackup,
} from './recorded-backups.ts';
import type { Contents, StoredConversations } from './release-contents.ts';
import { linesOf, stateOf } from './snapshot-contents.ts';
import { contentsOf } from './stored-release.ts';

/** The format of release 0.3.0, which was the first with `conclave backup`. */
const FIRST_FORMAT = 5;
/** The first release with `conclave backup --nightly`. */
const NIGHTLY_RELEASE = '0.8.0';

/** These lists have gained the added room and its user, or the audit entries of the backups. */
const EXTENDED_LISTS = /^(rooms|administration(\|rooms|\|audit)?)$/;
/** A restore pauses scheduled posts, and tells their authors in a direct message. */
const PAUSED_LISTS = /^(later|chats)$/;
/** A stored client has read these without confirming that. A restore expires it, so they return. */
const RETURNED_MAIL = ['ann sends: for whoever opens it', 'ann sends: 🎁'];

/** The replies that a release's data still gives after a backup and a restore. */
function contentsAfterRestore(version: string): Contents {
  const contents = contentsOf(version);
  const without = (lists: RegExp, asked: StoredConversations['asked'] = []): StoredConversations['asked'] =>
    asked.filter(({ command }) => !lists.test(command));

  return {
    ...contents,
    accounts: contents.accounts.map((it) =>
      it.name === contents.chat.to ? { ...it, mail: [...RETURNED_MAIL, ...it.mail] } : it,
    ),
    talk: { ...contents.talk!, asked: without(EXTENDED_LISTS, contents.talk!.asked) },
    version7: without(EXTENDED_LISTS, contents.version7),
    version8: without(EXTENDED_LISTS, contents.version8),
    version11: without(PAUSED_LISTS, contents.version11),
  };
}

/** Runs `conclave …`, which must succeed. Returns its output. */
async function conclave(folder: string, ...args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await Command.run(args, folder);
  expect(code, stdout + stderr).toBe(0);
  return stdout;
}

function unpacked(version: string): string {
  const folder = temporaryFolder();
  unpackBackup(version, folder);
  return folder;
}

/** Restores a backup as a cluster of one node, and starts that. */
async function restored(source: string): Promise<RealCluster> {
  const cluster = await RealCluster.prepare({ nodes: 1 });
  onTestFinished(() => cluster.remove());

  await conclave(cluster.folder, 'restore', source);
  cluster.startAll();
  await cluster.untilReady();
  return cluster;
}

/** Checks the room that was added for the backup, and downloads its files. */
async function expectAddedRoom(cluster: RealCluster, uploads: readonly Buffer[]): Promise<void> {
  const { name, password, room } = ARCHIVIST;
  const user = new Dialogue(await cluster.connect('n1'));
  await user.ask(`0|${name}123|${password}`);

  const history = (await user.ask(`history|${room}`)).join('\n');
  expect(history).toContain(FIRST_TEXT);
  expect(history).toContain(LAST_TEXT);

  const paths = history.match(/\/files\/\S+/g) ?? [];
  const sign = await newFileSigner(await cluster.connect('n1'), `${name}123|${password}`);
  expect(await Promise.all(paths.map((path) => download(cluster, sign(path))))).toEqual(uploads);
}

async function download(cluster: RealCluster, path: string): Promise<Buffer> {
  const { host, port } = cluster.node('n1').http;
  const response = await fetch(`http://${host}:${port}${path}`);
  expect(response.status, path).toBe(200);
  return Buffer.from(await response.arrayBuffer());
}

it('every format of the snapshot up to the floor has a recorded backup', async () => {
  const formats: number[] = [];
  for (const version of RELEASES_WITH_BACKUP) {
    const { machine } = await readBackup(join(unpacked(version), BACKUP));
    formats.push(snapshotFormatOf(machine.rulesVersion));
  }

  for (let format = FIRST_FORMAT; format <= snapshotFormatOf(FLOOR); format += 1)
    expect(formats).toContain(format);
});

/** Each restore starts a cluster, so only the deep run tries the releases between the first and the last. */
const RESTORED = IS_DEEP ? RELEASES_WITH_BACKUP : [RELEASES_WITH_BACKUP[0]!, RELEASES_WITH_BACKUP.at(-1)!];

describe.each(RESTORED)('a backup of release %s', (version) => {
  let folder: string;
  let uploads: readonly Buffer[];
  let lines: ReturnType<typeof linesOf>;

  beforeAll(async () => {
    folder = unpacked(version);
    const { machine } = await readBackup(join(folder, BACKUP));
    uploads = machine.rulesVersion >= VERSION_WITH.files ? UPLOADS : [];
    lines = linesOf(stateOf(piecesOf(machine)));
  });

  it('passes backup --verify', async () => {
    expect(await conclave(folder, 'backup', '--verify', BACKUP)).toContain('is complete');
  });

  it('is exported with its accounts, messages and files', async () => {
    await conclave(folder, 'export', BACKUP, 'chat.zip');
    const zip = await openFiles(join(folder, 'chat.zip'));
    onTestFinished(() => zip.close());
    const read = async (name: string): Promise<Buffer> => buffer(await zip.open(name));

    const records = (await read('import.jsonl')).toString();
    for (const { name } of [...contentsOf(version).accounts, ARCHIVIST])
      expect(records).toContain(`"username":"${name.toLowerCase()}"`);
    for (const text of ['is there tea?', 'tea is served', FIRST_TEXT, LAST_TEXT])
      expect(records).toContain(text);

    const files = await Promise.all([...zip.names].filter((name) => name.startsWith('data/')).map(read));
    expect(uploads.map((upload) => files.some((file) => file.equals(upload)))).not.toContain(false);
  });

  it('is restored with all its data and files', async () => {
    const cluster = await restored(join(folder, BACKUP));

    await expectAddedRoom(cluster, uploads);
    for (const { id, name } of lines.flatMap(({ file }) => file ?? [])) {
      const saved = readFileSync(join(folder, `${BACKUP}.files`, id));
      expect(
        (await downloadAsOperator(cluster, 'n1', `/files/${id}/${encodeURIComponent(name)}`)).equals(saved),
        name,
      ).toBe(true);
    }

    await expectStoredChat(
      contentsAfterRestore(version),
      async () => new Dialogue(await cluster.connect('n1')),
    );
  });
});

describe.each([NIGHTLY_RELEASE, RELEASES_WITH_BACKUP.at(-1)!])(
  'the nightly folder of release %s',
  (version) => {
    it('has two backups that pass backup --verify and are exported', async () => {
      const folder = join(unpacked(version), NIGHTLY);
      const names = readdirSync(folder).filter((name) => name.endsWith('.backup'));
      expect(names).toHaveLength(2);

      for (const name of names) {
        expect(await conclave(folder, 'backup', '--verify', name)).toContain('is complete');
        expect(await conclave(folder, 'export', name, `../${name}.zip`)).toContain('bulk import format');
      }
    });

    it('is restored from its later backup', async () => {
      const cluster = await restored(join(unpacked(version), NIGHTLY));

      await expectAddedRoom(cluster, UPLOADS);
    });
  },
);
