/*
 * Tests `renderMembers`, the table that `conclave members` prints. It takes the member list and each node's
 * answer to a status query (`up` or `down`). A node's `standing` is its own report of whether it may vote
 * yet.
 */

import { expect, it } from 'vitest';
import { renderMembers } from '../../../src/cli/admin/change-cluster.ts';
import { withoutColours } from '../../../src/cli/output.ts';
import type { MemberStatus } from '../../../src/status/node-status.ts';
import { down, up } from '../diagnose/node-answers.ts';
import { memberOf } from './member-fixtures.ts';

const render = (members: readonly MemberStatus[], answers: Parameters<typeof renderMembers>[1]): string =>
  `\n${renderMembers(members, answers, withoutColours)}\n`;

it("lists each member with its own reported state and the leader's match index for it", () => {
  const peer = (id: string, matchIndex: number) => ({ id, connected: true, matchIndex, lastContactMs: 10 });
  expect(
    render(
      [
        memberOf(1),
        memberOf(2),
        memberOf(3),
        { ...memberOf(4), role: 'learner', promote: true, replaces: 'n3', folderId: '', client: '' },
      ],
      [
        up('n1', { role: 'leader', durableIndex: 121, peers: [peer('n2', 120), peer('n4', 7)] }),
        up('n2', { standing: 'recovering' }),
        down('n3'),
        up('n4'),
      ],
    ),
  ).toBe(`
ID  ROLE     STANDING    MATCH  FOLDER    PEER            CLIENT          HTTP            NOTE
n1  voter    voting        121  01010101  127.0.0.1:7001  127.0.0.1:6661  127.0.0.1:8001  leads
n2  voter    recovering    120  02020202  127.0.0.1:7002  127.0.0.1:6662  127.0.0.1:8002
n3  voter    down            -  03030303  127.0.0.1:7003  127.0.0.1:6663  127.0.0.1:8003  127.0.0.1:8003 refuses connections
n4  learner  voting          7  -         127.0.0.1:7004  -               127.0.0.1:8004  becomes a voter once it has caught up; replaces n3
`);
});

it('shows no match index while there is no leader', () => {
  expect(render([memberOf(1)], [up('n1')])).toBe(`
ID  ROLE   STANDING  MATCH  FOLDER    PEER            CLIENT          HTTP            NOTE
n1  voter  voting        -  01010101  127.0.0.1:7001  127.0.0.1:6661  127.0.0.1:8001
`);
});
