import { describe, expect, it } from 'vitest';
import { rivalsOf } from '../../../src/cli/admin/restore.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { foundingMember, type ClusterMember } from '../../../src/raft/driver/members-payload.ts';
import { down, unproved, up } from '../diagnose/answers.ts';

const member = (id: string, http: string): ClusterMember =>
  foundingMember({ id: nodeId(id), peer: '', client: '', http }, 'folder');

const members = [
  member('n1', '192.0.2.11:8001'),
  member('n2', '192.0.2.12:8001'),
  member('n3', '192.0.2.13:8001'),
];
const here = [nodeId('n3')];

describe('who may still have the data of the old cluster', () => {
  it('is every voter that is silent: it may only be cut off from here', () => {
    expect(rivalsOf(members, [down('n1'), unproved('n2'), down('n3')], here)).toEqual([
      { node: 'n1', what: 'does not answer (127.0.0.1:8003 refuses connections)' },
      { node: 'n2', what: "does not answer (127.0.0.1:8003 rejected this command's key)" },
    ]);
  });

  it('is a voter that runs with data, and none that was emptied', () => {
    const answers = [up('n1', { lastIndex: 9 }), up('n2', { standing: 'starting', lastIndex: 0 })];
    expect(rivalsOf(members, answers, here)).toEqual([
      { node: 'n1', what: 'is still running, and its log ends at entry 9' },
    ]);
  });

  it('is a voter of which nobody has said where it is, and no learner', () => {
    const learner = { ...member('n2', '192.0.2.12:8001'), role: 'learner' } as const;
    expect(rivalsOf([member('n1', ''), learner], [], [])).toEqual([
      { node: 'n1', what: 'does not answer (its address is not known)' },
    ]);
  });

  it('is no node of this machine that neither answers nor has a folder', () => {
    expect(rivalsOf([member('n1', '127.0.0.1:8001')], [down('n1')], [])).toEqual([]);
  });
});
