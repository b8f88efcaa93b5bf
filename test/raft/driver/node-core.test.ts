import { describe, expect, it } from 'vitest';
import { nodeId, type NodeId } from '../../../src/base/ordered-log.ts';
import { logIndex, term } from '../../../src/raft/core/ids.ts';
import { NodeCore, nodeOf } from '../../../src/raft/driver/node-core.ts';
import { membersPayload, voter } from '../core/support/memberships.ts';
import { effectsOf, ELECTION_TICKS, n1, n2, n3, optionsOf, sent } from '../core/support/server.ts';

const folderOf = (id: NodeId): string => `f-${id}`;

/** n1 of three, and with which folders the others are here. */
function coreOf(): { readonly core: NodeCore; readonly here: Map<NodeId, string> } {
  const here = new Map([n2, n3].map((id) => [id, folderOf(id)]));
  const members = membersPayload([n1, n2, n3].map((id) => voter(id, folderOf(id))));
  const folder = (peer: NodeId): string | undefined => here.get(peer);
  const core = new NodeCore({
    ...optionsOf({ snapshot: { index: logIndex(0), term: term(0), clusterTimeMs: 0, members } }),
    folderId: folderOf(n1),
    folders: { incomingFolder: folder, outgoingFolder: folder },
  });
  return { core, here };
}

const tick = (core: NodeCore, times: number) =>
  Array.from({ length: times }, () => core.step({ kind: 'tick' })).flat();

describe('the core of a node', () => {
  it('is asked and answers by names', () => {
    const { core } = coreOf();
    expect([core.id, core.membership.members.map(({ id }) => id)]).toEqual([n1, [n1, n2, n3]]);
    const asked = tick(core, ELECTION_TICKS);
    expect(effectsOf(asked, 'send').map(({ to }) => to)).toEqual([n2, n3]);
  });

  it('gives its vote to a server, and writes it so', () => {
    const { core, here } = coreOf();
    const message = {
      kind: 'request-vote',
      term: term(3),
      lastLogIndex: logIndex(0),
      lastLogTerm: term(0),
    } as const;
    const ask = () => core.step({ kind: 'receive', from: n2, message: { ...message, reason: 'timeout' } });
    const [persisted] = effectsOf(ask(), 'persist');
    expect([core.votedFor, persisted?.hardState?.votedFor]).toEqual([n2, 'n2@f-n2']);
    core.step({ kind: 'persisted', ticket: persisted!.ticket });
    expect(sent(ask(), 'request-vote-response')).toMatchObject([{ granted: true }]);
    here.set(n2, 'another');
    expect(sent(ask(), 'request-vote-response'), 'it is another one now').toMatchObject([{ granted: false }]);
  });

  it('says nothing to a folder that is not here any more', () => {
    const { core, here } = coreOf();
    here.set(n3, 'another');
    expect(effectsOf(tick(core, ELECTION_TICKS), 'send').map(({ to }) => to)).toEqual([n2]);
  });

  it('takes a snapshot for that of the leader who sent it, whoever has its name by now', () => {
    const { core, here } = coreOf();
    const heartbeat = { kind: 'heartbeat', term: term(3), commitIndex: logIndex(0), readSeq: 0 } as const;
    const [persisted] = effectsOf(core.step({ kind: 'receive', from: n2, message: heartbeat }), 'persist');
    core.step({ kind: 'persisted', ticket: persisted!.ticket });
    here.set(n2, 'another');
    const members = membersPayload([n1, n2, n3].map((id) => voter(id, folderOf(id))));
    const meta = { index: logIndex(50), term: term(3), clusterTimeMs: 0, members };
    const effects = core.step({ kind: 'snapshot-received', from: n2, term: term(3), meta });
    expect([core.leader, core.commitIndex]).toEqual([n2, 50]);
    expect(sent(effects, 'append-entries-accepted')).toEqual([]);
  });

  it('takes a vote of an earlier release for one that was given to somebody else', () => {
    expect(nodeOf(nodeId('n2'))).toBe('n2');
    expect(nodeOf(nodeId('a@b@f0'))).toBe('a@b');
  });
});
