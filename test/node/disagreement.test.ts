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

const told = (
  members: readonly MemberAddresses[],
  places: readonly MemberAddresses[] = members,
  origin: 'file' | 'joined' = 'file',
) => disagreementWith({ ...config, origin }, n1, members, places);

describe('a configuration', () => {
  it('agrees with a log that names the same nodes, and with one that names none yet', () => {
    expect(told(members)).toBeNull();
    expect(told([])).toBeNull();
  });

  it('that is out of date is told with every correction', () => {
    const changed = [
      ...members.slice(0, 1),
      { ...memberAddresses(node(2)), client: '127.0.0.1:9999' },
      memberAddresses(node(4)),
    ];
    expect(told(changed)).toBe(
      '/x/c.json is out of date: add n4 (127.0.0.1:7004); remove n3; n2.client is 127.0.0.1:9999, not 127.0.0.1:6662. Not urgent: the node works without this change. To move n2 to the addresses in the file instead, restart that node.',
    );
  });

  it('of a node that was removed is not spoken of: the node itself is what is to be looked at', () => {
    expect(told(members.slice(1))).toBeNull();
  });

  it('is believed of a node that is not connected, whatever the log says: each node says itself where it is', () => {
    const old = [members[0]!, ...[2, 3].map((number) => memberAddresses(node(number, '192.0.2.9')))];
    expect(told(old, [])).toBeNull();
    expect(told(old, old.slice(2))).toContain('out of date: n3.peer is 192.0.2.9:7003, not 127.0.0.1:7003;');
  });

  it('says nothing of addresses that nobody knows', () => {
    expect(told(members.map((member) => ({ ...member, client: '', http: '' })))).toBeNull();
  });

  it('that a node kept when it joined is out of date by nature', () => {
    expect(told(members.slice(0, 2), undefined, 'joined')).toBeNull();
  });
});

describe('where a node is reached', () => {
  it('is its own host where it listens on all of them, and unknown where it takes any port', () => {
    const wide = {
      ...node(1, '192.0.2.11'),
      client: { host: '0.0.0.0', port: 6666 },
      http: { host: '::', port: 0 },
    };
    expect(memberAddresses(wide)).toEqual({
      id: 'n1',
      peer: '192.0.2.11:7001',
      client: '192.0.2.11:6666',
      http: '',
    });
  });
});
