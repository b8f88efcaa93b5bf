/* Tests how `restore` and `recover` replace a data folder. Each folder has one file here, with a label. */

import fs, { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import {
  buildDraft,
  publishDraft,
  refuseHalfPublished,
  refuseUnfinished,
  removeDrafts,
  reserveDraft,
} from '../../../src/cli/node/folder-draft.ts';
import { preflight } from '../../../src/cli/node/preflight.ts';
import { resolveConfig } from '../../../src/config/load-config.ts';
import { NodeDisk } from '../../../src/disk/node-disk.ts';
import { writeIdentity } from '../../../src/raft/storage/folder-identity.ts';
import { snapshotFileName } from '../../../src/raft/storage/snapshot-file.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

let dataDir: string;
let n1: string;

beforeEach(() => {
  dataDir = temporaryFolder();
  n1 = join(dataDir, 'n1');
  createFolder(n1, 'survivor');
});

function createFolder(path: string, label: string): void {
  mkdirSync(path, { recursive: true });
  writeFileSync(join(path, 'label'), label);
}

/** The label of each folder, by the folder's name. */
const labels = () =>
  Object.fromEntries(
    readdirSync(dataDir).map((name) => [name, readFileSync(join(dataDir, name, 'label'), 'utf8')]),
  );

const buildNew = (path: string) => buildDraft(path, async (draft) => createFolder(draft, 'new'));

/** Leaves what a command leaves if it is killed between its last two renames. */
async function publishHalf(): Promise<void> {
  await buildNew(n1);
  renameSync(n1, `${n1}.old-1`);
}

describe('replacing a data folder', () => {
  it('renames the old folders only when the draft is published, and deletes none', async () => {
    const n2 = join(dataDir, 'n2');
    createFolder(n2, 'neighbor');
    createFolder(`${n1}.old-1`, 'earlier');

    await buildNew(n1);
    expect(labels()).toMatchObject({ n1: 'survivor', n2: 'neighbor' });

    expect(publishDraft(n1, [n1, n2])).toEqual([`${n1}.old-2`, `${n2}.old-1`]);
    expect(labels()).toEqual({
      n1: 'new',
      'n1.old-1': 'earlier',
      'n1.old-2': 'survivor',
      'n2.old-1': 'neighbor',
    });
  });

  it('leaves only the old folder if the draft cannot be finished', async () => {
    const building = buildDraft(n1, async (draft) => {
      createFolder(draft, 'half');
      throw new Error('the disk is full');
    });

    await expect(building).rejects.toThrow('the disk is full');
    expect(labels()).toEqual({ n1: 'survivor' });
  });

  it('replaces the draft of a killed command', async () => {
    await buildDraft(n1, async (draft) => createFolder(draft, 'abandoned'));
    await buildNew(n1);

    publishDraft(n1, [n1]);
    expect(labels()).toEqual({ n1: 'new', 'n1.old-1': 'survivor' });
  });
});

describe('an interruption between the two renames', () => {
  it("names the survivor's folder, even if an earlier one has a higher number", async () => {
    createFolder(`${n1}.old-2`, 'earlier');
    await publishHalf();
    expect(() => refuseHalfPublished(n1)).toThrow(/: mv \S+n1\.old-1 \S+n1$/);
  });

  it('keeps the node from starting with an empty folder', async () => {
    const nodes = [{ id: 'n1', peer: '127.0.0.1:7001', client: '127.0.0.1:6666', http: '127.0.0.1:8001' }];
    const config = resolveConfig(JSON.stringify({ dataDir, nodes }), join(dataDir, 'cluster.config.json'));

    await publishHalf();
    await expect(preflight(config, config.nodes)).rejects.toThrow('was interrupted');
  });

  it('is not confused with an abandoned draft next to the folder of an earlier recovery', async () => {
    renameSync(n1, `${n1}.old-1`);
    await buildNew(n1);
    expect(() => refuseHalfPublished(n1)).not.toThrow();
  });

  it("is not confused with an abandoned draft of a node that another node's recovery has emptied", async () => {
    const n2 = join(dataDir, 'n2');
    await buildNew(n1);
    await buildNew(n2);

    publishDraft(n2, [n1]);
    expect(() => refuseHalfPublished(n1)).not.toThrow();
  });
});

describe('a node next to an unfinished restore', () => {
  const REFUSAL =
    /was interrupted.*another machine has the chat.*conclave restore FILE.*rm -r \S+n1\.restoring-/;
  const start = () => refuseUnfinished(n1);
  const reserve = () => reserveDraft(n1);

  beforeEach(() => rmSync(n1, { recursive: true }));

  it.each(['n1.restoring-1', 'n1.restoring-1.unfinished', 'n1.restoring-3'])(
    'refuses to start until %s is removed',
    (name) => {
      createFolder(join(dataDir, name), 'half');
      expect(start).toThrow(REFUSAL);

      removeDrafts(n1);
      expect(start).not.toThrow();
    },
  );

  it('refuses from the reading of the backup until the draft is published', async () => {
    reserve();
    expect(start).toThrow(REFUSAL);
    await buildDraft(n1, async () => expect(start).toThrow(REFUSAL));

    publishDraft(n1, []);
    expect(start).not.toThrow();
  });

  it('refuses after a full disk, although the files of the draft are removed', async () => {
    reserve();
    const building = buildDraft(n1, async (draft) => {
      createFolder(draft, 'half');
      throw new Error('the disk is full');
    });

    await expect(building).rejects.toThrow('the disk is full');
    expect(readdirSync(`${n1}.restoring-1`)).toEqual([]);
    expect(start).toThrow(REFUSAL);
  });

  const id = 'a'.repeat(32);
  const identity = {
    nodeId: 'n1',
    folderId: id,
    pastFolderIds: [],
    voters: [],
    forgotCluster: false,
    doubt: null,
  };

  it('starts in an existing folder only if that belongs to a cluster', () => {
    reserve();
    mkdirSync(n1);
    expect(start).toThrow(REFUSAL);

    writeIdentity(new NodeDisk(n1), { ...identity, clusterId: null });
    expect(start).toThrow(REFUSAL);

    writeIdentity(new NodeDisk(n1), { ...identity, clusterId: id });
    expect(start).not.toThrow();
  });

  it.each([
    ['damaged', () => writeFileSync(join(n1, 'identity.json'), '{ damaged')],
    ['missing', () => undefined],
  ])('starts with a %s identity only if the folder has data', (_, spoilIdentity) => {
    reserve();
    mkdirSync(n1);
    spoilIdentity();
    expect(start).toThrow(REFUSAL);

    writeFileSync(join(n1, snapshotFileName({ index: 1, term: 1, checksum: 0 })), '');
    expect(start).not.toThrow();
  });

  /** Runs the checks before a start of n1. */
  function runPreflight(): Promise<void> {
    const nodes = [{ id: 'n1', peer: '127.0.0.1:7001', client: '127.0.0.1:6666', http: '127.0.0.1:8001' }];
    const config = resolveConfig(JSON.stringify({ dataDir, nodes }), join(dataDir, 'cluster.config.json'));
    const free = { host: '127.0.0.1', port: 0 };
    return preflight(config, [{ ...config.nodes[0]!, peer: free, client: free, http: free }]);
  }

  it("removes only an empty draft when it starts with a cluster's data", async () => {
    reserve();
    createFolder(`${n1}.restoring-3`, 'half');
    mkdirSync(n1);
    writeIdentity(new NodeDisk(n1), { ...identity, clusterId: id });

    await runPreflight();
    expect(readdirSync(dataDir).sort()).toEqual(['n1', 'n1.restoring-3']);
  });

  it('leaves a damaged identity to the node, which repairs it, if there is no draft', async () => {
    mkdirSync(n1);
    writeFileSync(join(n1, 'identity.json'), '{ damaged');
    await expect(runPreflight()).resolves.toBeUndefined();
  });

  it('decides the same if it may not list the folder above its own', () => {
    function startWithoutListing(): void {
      // Real permissions would not apply to root.
      const listing = vi.spyOn(fs, 'readdirSync').mockImplementation(() => {
        throw Object.assign(new Error('permission denied'), { code: 'EACCES' });
      });
      syncBuiltinESMExports();
      try {
        start();
        expect(listing).toHaveBeenCalled();
      } finally {
        listing.mockRestore();
        syncBuiltinESMExports();
      }
    }

    expect(startWithoutListing).not.toThrow();
    reserve();
    expect(startWithoutListing).toThrow(REFUSAL);
  });

  it('starts clean once the whole data folder is deleted', () => {
    reserve();
    rmSync(dataDir, { recursive: true });
    expect(start).not.toThrow();
  });
});
