import { describe, expect, it } from 'vitest';
import { compareSecrets } from '../../../src/cli/diagnose/status-hints.ts';
import type { KeysStatus } from '../../../src/status/node-status.ts';
import { memberOf } from '../admin/some-members.ts';
import { statusWith } from '../../transport/http/statuses.ts';

const keys = { file: 'a1', secrets: 1, plainPeers: 'refused' } as const;
const judge = (...all: (KeysStatus | null)[]) =>
  compareSecrets(all.map((own, place) => statusWith({ node: `n${place + 1}`, keys: own })));

describe('what status says of the secret of a cluster', () => {
  it('is nothing if all nodes have the same, or none', () => {
    expect(judge(keys, keys)).toEqual({ hints: [], warnings: [] });
    expect(judge(null, null)).toEqual({ hints: [], warnings: [] });
  });

  it('is how to get one if nodes on several machines have none', () => {
    const members = [{ ...memberOf(1), peer: '192.0.2.11:7001' }];
    expect(compareSecrets([statusWith({ keys: null, members })]).hints.join()).toContain(
      'conclave secret new',
    );
    expect(compareSecrets([statusWith({ members })]).hints).toEqual([]);
  });

  it('is what to type when all have the new one', () => {
    expect(judge({ ...keys, secrets: 2 }, { ...keys, secrets: 2 }).hints.join()).toContain('secret finish');
    const taking = { ...keys, plainPeers: 'taken' } as const;
    expect(judge(taking, taking).hints.join()).toContain('secret finish');
  });

  it('is who lacks it, or has another file', () => {
    expect(judge(keys, null, keys).warnings).toEqual([
      expect.stringContaining('n2 has no secret yet, but n1 and n3 have one'),
    ]);
    expect(judge(keys, { ...keys, file: 'b2' }, keys).warnings).toEqual([
      expect.stringContaining('(n1 and n3; n2)'),
    ]);
  });
});
