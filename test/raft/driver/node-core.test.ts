/*
 * Inside the Raft core, a server's ID is `name@folderId`, so a node with a new data folder is a different
 * server. `NodeCore` translates between these IDs and plain node names.
 *
 * A core's `step` takes one input and returns its effects. `effectsOf(effects, kind)` picks effects, and
 * `sent(effects, kind)` picks messages. After `ELECTION_TICKS`, the core sends a pre-vote to each peer.
 */

import { describe, expect, it } from 'vitest';
import { nodeId, type NodeId } from '../../../src/base/ordered-log.ts';
import { logIndex, term } from '../../../src/raft/core/ids.ts';
import { NodeCore, nodeOf } from '../../../src/raft/driver/node-core.ts';
import { membersPayload, voter } from '../core/support/memberships.ts';
import { effectsOf, ELECTION_TICKS, n1, n2, n3, optionsOf, sent } from '../core/support/server.ts';

const folderOf = (id: NodeId): string => `f-${id}`;

/**
 * Creates the core of n1 in a cluster of three. `peerFolders` holds the data folder with which each peer is
 * connected.
 */
function createCore(): { readonly core: NodeCore; readonly peerFolders: Map<NodeId, string> } {
  const peerFolders = new Map([n2, n3].map((id) => [id, folderOf(id)]));
  const members = membersPayload([n1, n2, n3].map((id) => voter(id, folderOf(id))));
  const folder = (peer: NodeId): string | undefined => peerFolders.get(peer);
  const core = new NodeCore({
    ...optionsOf({ snapshot: { index: logIndex(0), term: term(0), clusterTimeMs: 0, members } }),
    folderId: folderOf(n1),
    folders: { incomingFolder: folder, outgoingFolder: folder },
  });
  return { core, peerFolders };
}

const tick = (core: NodeCore, times: number) =>
  Array.from({ length: times }, () => core.step({ kind: 'tick' })).flat();

describe('NodeCore', () => {
  it('uses plain node names in its state and its messages', () => {
    const { core } = createCore();
    expect([core.id, core.membership.members.map(({ id }) => id)]).toEqual([n1, [n1, n2, n3]]);
    const electionEffects = tick(core, ELECTION_TICKS);
    expect(effectsOf(electionEffects, 'send').map(({ to }) => to)).toEqual([n2, n3]);
  });

  it('persists its vote with the candidate’s folder, and denies it to another folder', () => {
    const { core, peerFolders } = createCore();
    const message = {
      kind: 'request-vote',
      term: term(3),
      lastLogIndex: logIndex(0),
      lastLogTerm: term(0),
    } as const;
    const requestVote = () =>
      core.step({ kind: 'receive', from: n2, message: { ...message, reason: 'timeout' } });

    const [persisted] = effectsOf(requestVote(), 'persist');
    expect([core.votedFor, persisted?.hardState?.votedFor]).toEqual([n2, 'n2@f-n2']);
    core.step({ kind: 'persisted', ticket: persisted!.ticket });

    // A repeated request is granted again, but only while it comes from the same folder.
    expect(sent(requestVote(), 'request-vote-response')).toMatchObject([{ granted: true }]);
    peerFolders.set(n2, 'another');
    expect(sent(requestVote(), 'request-vote-response'), 'a new folder is a different server').toMatchObject([
      { granted: false },
    ]);
  });

  it('sends nothing to a peer that is connected with an unknown folder', () => {
    const { core, peerFolders } = createCore();
    peerFolders.set(n3, 'another');
    expect(effectsOf(tick(core, ELECTION_TICKS), 'send').map(({ to }) => to)).toEqual([n2]);
  });

  it('installs a leader’s snapshot, but does not acknowledge it to that node’s new folder', () => {
    const { core, peerFolders } = createCore();

    // n1 follows n2 in term 3.
    const heartbeat = { kind: 'heartbeat', term: term(3), commitIndex: logIndex(0), readSeq: 0 } as const;
    const [persisted] = effectsOf(core.step({ kind: 'receive', from: n2, message: heartbeat }), 'persist');
    core.step({ kind: 'persisted', ticket: persisted!.ticket });

    // n2 reconnects with a new folder just before its snapshot is complete.
    peerFolders.set(n2, 'another');
    const members = membersPayload([n1, n2, n3].map((id) => voter(id, folderOf(id))));
    const meta = { index: logIndex(50), term: term(3), clusterTimeMs: 0, members };
    const effects = core.step({ kind: 'snapshot-received', from: n2, term: term(3), meta });

    expect([core.leader, core.commitIndex]).toEqual([n2, 50]);
    expect(sent(effects, 'append-entries-accepted')).toEqual([]);
  });

  it('extracts the node name from IDs with and without a folder suffix', () => {
    expect(nodeOf(nodeId('n2'))).toBe('n2');
    expect(nodeOf(nodeId('a@b@f0'))).toBe('a@b');
  });
});
