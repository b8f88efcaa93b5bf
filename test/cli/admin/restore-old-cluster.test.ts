/*
 * Before a restore, `possibleSurvivors` lists the voters that may still have the old cluster's data. They
 * could go on running as a second cluster. It takes the members, their answers to a status query (`up`,
 * `down` or `keyRejected`), and the nodes that have a data folder on this machine. The fake answers all name
 * the same address.
 */

import { describe, expect, it } from 'vitest';
import { possibleSurvivors } from '../../../src/cli/admin/recover.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { initialMember, type ClusterMember } from '../../../src/raft/driver/members-payload.ts';
import { down, keyRejected, up } from '../diagnose/node-answers.ts';

const member = (id: string, http: string): ClusterMember =>
  initialMember({ id: nodeId(id), peer: '', client: '', http }, 'folder');

const members = [
  member('n1', '192.0.2.11:8001'),
  member('n2', '192.0.2.12:8001'),
  member('n3', '192.0.2.13:8001'),
];
const localNodes = [nodeId('n3')];

describe('restore check for nodes of the old cluster', () => {
  it('reports every remote voter that does not answer, since it may only be partitioned', () => {
    expect(possibleSurvivors(members, [down('n1'), keyRejected('n2'), down('n3')], localNodes)).toEqual([
      { node: 'n1', what: 'does not answer (127.0.0.1:8003 refuses connections)' },
      { node: 'n2', what: "does not answer (127.0.0.1:8003 rejected this command's key)" },
    ]);
  });

  it('reports a running voter that has data, but not one that was emptied', () => {
    const answers = [up('n1', { lastIndex: 9 }), up('n2', { standing: 'starting', lastIndex: 0 })];
    expect(possibleSurvivors(members, answers, localNodes)).toEqual([
      { node: 'n1', what: 'is still running, and its log ends at entry 9' },
    ]);
  });

  it('reports a voter whose address is unknown, but not a learner', () => {
    const learner = { ...member('n2', '192.0.2.12:8001'), role: 'learner' } as const;
    expect(possibleSurvivors([member('n1', ''), learner], [], [])).toEqual([
      { node: 'n1', what: 'does not answer (its address is not known)' },
    ]);
  });

  it('ignores a node on this machine that is down and has no data folder', () => {
    expect(possibleSurvivors([member('n1', '127.0.0.1:8001')], [down('n1')], [])).toEqual([]);
  });
});
