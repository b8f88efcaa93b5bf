/* A node that is alone in its configuration, under the ID `chat`, and the folders beside its own. */

import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { otherChatProblems, refuseChangedId } from '../../../src/cli/node/other-chats.ts';
import type { ClusterConfig } from '../../../src/config/cluster-config.ts';
import { resolveConfig } from '../../../src/config/load-config.ts';
import { NodeDisk } from '../../../src/disk/node-disk.ts';
import { grownMarkerOf } from '../../../src/node/lone-founder.ts';
import { writeIdentity, type Identity } from '../../../src/raft/storage/folder-identity.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

let folder: string;

beforeEach(() => {
  folder = temporaryFolder();
});

function configOf(...ids: readonly string[]): ClusterConfig {
  const nodes = ids.map((id, at) => ({
    id,
    peer: `127.0.0.1:700${at}`,
    client: `127.0.0.1:600${at}`,
    http: `127.0.0.1:800${at}`,
  }));
  return resolveConfig(JSON.stringify({ dataDir: '.', nodes }), join(folder, 'c.json'));
}

/** Creates the data folder of n1, or of the node in `changes`, under this name. */
function addFolder(name: string, changes: Partial<Identity> = {}): void {
  mkdirSync(join(folder, name));
  writeIdentity(new NodeDisk(join(folder, name)), {
    nodeId: 'n1',
    folderId: 'f'.repeat(32),
    pastFolderIds: [],
    clusterId: 'a'.repeat(32),
    voters: ['n1'],
    forgotCluster: false,
    doubt: null,
    ...changes,
  });
}

function addFiles(name: string, ...files: readonly string[]): void {
  mkdirSync(join(folder, name));
  for (const file of files) writeFileSync(join(folder, name, file), 'garbage');
}

const start = (): void => refuseChangedId(configOf('chat'));

describe('a single node with a changed ID', () => {
  it('refuses, names the chat, and starts after the command that it prints', () => {
    addFolder('n1');
    expect(start).toThrow(`${join(folder, 'n1')} has the chat of n1. To continue that chat, change the id`);

    const [refusal = ''] = otherChatProblems(configOf('chat'));
    execFileSync('sh', ['-c', refusal.split('run: ')[1] ?? '']);
    expect(start).not.toThrow();
    expect(readdirSync(folder)).toEqual([expect.stringMatching(/^n1\.before-/)]);
  });

  it.each<[string, () => void]>([
    ['is empty', () => addFiles('chat')],
    ['has never been in a cluster', () => addFolder('chat', { nodeId: 'chat', clusterId: null })],
  ])('refuses if its own folder %s', (_, prepare) => {
    addFolder('n1');
    prepare();
    expect(start).toThrow('would start an empty chat');
  });

  it('refuses beside a log whose identity is damaged', () => {
    addFiles('n1', 'identity.json', 'log-0000000001.seg');
    expect(start).toThrow('has the chat of n1');
  });

  it.each<[string, () => void]>([
    ['n1.before', () => addFolder('n1.before')],
    ['n1.old-1', () => addFolder('n1.old-1')],
    ['a folder that was renamed to n1-old', () => addFolder('n1-old')],
    ['a folder without a cluster', () => addFolder('n1', { clusterId: null })],
    ['a member of its own cluster', () => addFolder('n1', { voters: ['n1', 'chat'] })],
    ["another program's folder", () => addFiles('backups', 'identity.json')],
    ['an unreadable identity', () => mkdirSync(join(folder, 'n1/identity.json'), { recursive: true })],
    ['a file', () => writeFileSync(join(folder, 'n1'), '')],
  ])('starts beside %s', (_, prepare) => {
    prepare();
    expect(start).not.toThrow();
    expect(otherChatProblems(configOf('chat'))).toEqual([]);
  });

  it('starts if it has other nodes to wait for', () => {
    addFolder('n1');
    expect(() => refuseChangedId(configOf('chat', 'n2'))).not.toThrow();

    writeFileSync(grownMarkerOf(configOf('chat').file), '');
    expect(start).not.toThrow();
  });

  it('starts with a chat of its own, and doctor names the other one', () => {
    addFolder('n1');
    addFolder('chat', { nodeId: 'chat', clusterId: 'b'.repeat(32) });

    expect(start).not.toThrow();
    expect(otherChatProblems(configOf('chat'))).toEqual([expect.stringContaining('has the chat of n1')]);
  });
});
