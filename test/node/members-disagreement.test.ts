/*
 * The cluster's members are stored in the Raft log, and also listed in each node's configuration file.
 * `disagreementWith` returns a warning if the file is out of date. Each node has a `peer`, a `client` and an
 * `http` address.
 */

import { describe, expect, it } from 'vitest';
import { disagreementWith, memberAddresses } from '../../src/node/members.ts';
import { nodeId } from '../../src/base/ordered-log.ts';
import type { MemberAddresses } from '../../src/raft/driver/members-payload.ts';

const node = (number: number, host = '127.0.0.1') => ({
  id: nodeId(`n${number}`),
  peer: { host, port: 7000 + number },
  client: { host, port: 6660 + number },
  http: { host, port: 8000 + number },
});
const config = { file: '/x/c.json', nodes: [node(1), node(2), node(3)] } as const;
const n1 = nodeId('n1');
const members = config.nodes.map(memberAddresses);

/**
 * Returns the warning of n1 if its configuration differs from the `members` in the log, or null.
 * `reportedAddresses` are those that the nodes have reported themselves. The origin `joined` is a
 * configuration that a node saved when it joined.
 */
const warningFor = (
  members: readonly MemberAddresses[],
  reportedAddresses: readonly MemberAddresses[] = members,
  origin: 'file' | 'joined' = 'file',
) => disagreementWith({ ...config, origin }, n1, members, reportedAddresses);

describe('disagreementWith', () => {
  it('returns null if the log lists the same nodes, or none yet', () => {
    expect(warningFor(members)).toBeNull();
    expect(warningFor([])).toBeNull();
  });

  it('lists every correction for an outdated file', () => {
    // In the log, n2 has another client port, and n4 has replaced n3.
    const changed = [
      ...members.slice(0, 1),
      { ...memberAddresses(node(2)), client: '127.0.0.1:9999' },
      memberAddresses(node(4)),
    ];
    expect(warningFor(changed)).toBe(
      '/x/c.json is out of date: add n4 (127.0.0.1:7004); remove n3; n2.client is 127.0.0.1:9999, not 127.0.0.1:6662. Not urgent: the node works without this change. To add n3 to the cluster instead, use conclave members add. To move n2 to the addresses in the file instead, restart that node.',
    );
  });

  it('is urgent if the file lists only this node', () => {
    const alone = { ...config, nodes: [node(1)], origin: 'file' } as const;
    expect(disagreementWith(alone, n1, members, members)).toContain(
      'Correct it now, because n1 could start a second',
    );
  });

  it('returns null on a node that was removed', () => {
    expect(warningFor(members.slice(1))).toBeNull();
  });

  it('compares addresses only for nodes that have reported them', () => {
    const onOtherHost = [members[0]!, ...[2, 3].map((number) => memberAddresses(node(number, '192.0.2.9')))];
    expect(warningFor(onOtherHost, [])).toBeNull();
    expect(warningFor(onOtherHost, onOtherHost.slice(2))).toContain(
      'out of date: n3.peer is 192.0.2.9:7003, not 127.0.0.1:7003;',
    );
  });

  it('ignores unknown addresses', () => {
    expect(warningFor(members.map((member) => ({ ...member, client: '', http: '' })))).toBeNull();
  });

  it('returns null for the saved configuration of a joined node', () => {
    expect(warningFor(members.slice(0, 2), undefined, 'joined')).toBeNull();
  });
});

describe('memberAddresses', () => {
  it('uses the peer host for a wildcard host, and an empty address for port 0', () => {
    const wildcardNode = {
      ...node(1, '192.0.2.11'),
      client: { host: '0.0.0.0', port: 6666 },
      http: { host: '::', port: 0 },
    };
    expect(memberAddresses(wildcardNode)).toEqual({
      id: 'n1',
      peer: '192.0.2.11:7001',
      client: '192.0.2.11:6666',
      http: '',
    });
  });
});

describe('the warning in a cluster of more than seven nodes', () => {
  it('suggests no more entries than the file may have', () => {
    const nodes = [1, 2, 3, 4, 5, 6, 7, 8, 9].map((number) => node(number));
    const warning = (listed: number): string | null =>
      disagreementWith(
        { ...config, nodes: nodes.slice(0, listed), origin: 'file' },
        n1,
        nodes.map(memberAddresses),
        [],
      );

    expect(warning(7)).toBeNull();
    expect(warning(6)).toContain('out of date: add n7 (127.0.0.1:7007). ');
  });
});
