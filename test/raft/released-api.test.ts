import { expect, it } from 'vitest';
import {
  ClusterNode,
  logIndex,
  NO_INDEX,
  NO_TERM,
  nodeId,
  openRaftFolder,
  Raft,
  replicaSettings,
  sealEntry,
  seededRandom,
  type ClusterNodeParts,
  type Effect,
  type RaftFolder,
  type RaftOptions,
} from '../../src/raft/index.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { RecordingMachine } from './driver/support/recording-machine.ts';

// These tests use the public API as a program written for version 0.3 would. That they still compile matters
// as much as that they pass.

it('Raft still accepts the options and effect types of earlier releases', () => {
  const options: RaftOptions = {
    id: nodeId('n1'),
    folderId: 'ab',
    formerFolderIds: ['cd'],
    settledMembersIndex: logIndex(0),
    electionTicks: 10,
    heartbeatTicks: 2,
    random: seededRandom(1),
    seal: sealEntry,
    readMembership: () => ({ members: [] }),
    hardState: { term: NO_TERM, votedFor: null, standing: 'voting' },
    snapshot: null,
    base: { index: NO_INDEX, term: NO_TERM },
    log: [],
    maxUncommittedBytes: 1_000,
    maxAppendBytes: 1_000,
    maxInflightBytes: 1_000,
  };
  const raft: Raft = new Raft(options);
  const effectLabel = (effect: Effect): string => {
    switch (effect.kind) {
      case 'standing-changed':
        return effect.standing;
      default:
        return effect.kind;
    }
  };
  expect(raft.step({ kind: 'tick' }).map(effectLabel)).toEqual([]);
  expect(raft).toBeInstanceOf(Raft);
});

/** Builds a node on a new folder, with all the obsolete fields. The caller closes the folder. */
async function nodeOfEarlierRelease(): Promise<{ node: ClusterNode<number>; folder: RaftFolder }> {
  const rethrow = (error: Error): never => {
    throw error;
  };
  const folder = await openRaftFolder({
    path: temporaryFolder(),
    nodeId: 'n1',
    segmentBytes: 65_536,
    configured: ['n1'],
    onAlarm: () => undefined,
    onFailure: rethrow,
  });
  const machine = new RecordingMachine();
  const id = nodeId('n1');
  const { folderId, formerFolderIds, forgotCluster, settledMembersIndex } = folder;
  const nodes = [{ id, peer: '', client: '', http: '' }];
  const parts: ClusterNodeParts<number> = {
    ...folder,
    self: { id, folderId, formerFolderIds, nodes, joining: false, forgotCluster },
    settledMembersIndex,
    rememberSettledMembers: (index) => folder.rememberSettledMembers(index),
    machine,
    genesis: new Uint8Array(),
    network: { send: () => undefined, setPeers: () => undefined },
    observer: () => undefined,
    settings: replicaSettings(),
    random: seededRandom(1),
    randomBytes: (count) => new Uint8Array(count),
    schedule: () => undefined,
    scheduleLater: () => undefined,
    nowMs: () => 0,
  };
  return { node: new ClusterNode(parts, () => machine), folder };
}

it('ClusterNode still accepts the obsolete folder fields of earlier releases', async () => {
  const { node, folder } = await nodeOfEarlierRelease();

  expect(node.status()).toMatchObject({ node: 'n1', role: 'follower' });
  folder.rememberSettledMembers(1);
  await folder.close();
});

it('ClusterNode still returns its status from snapshot()', async () => {
  const { node, folder } = await nodeOfEarlierRelease();

  expect(node.snapshot()).toEqual(node.status());
  await folder.close();
});
