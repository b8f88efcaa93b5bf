/*
 * The nodes authenticate each other with a shared secret, and `conclave status` checks that they agree on it.
 * In a node's `keys`, `file` is a fingerprint of the secret file, and `secrets` counts the accepted secrets
 * (two during a rotation). `plainPeers: 'taken'` means that peers without a secret are still accepted.
 */

import { describe, expect, it } from 'vitest';
import { compareSecrets } from '../../../src/cli/diagnose/status-hints.ts';
import type { KeysStatus } from '../../../src/status/node-status.ts';
import { statusWith } from '../../transport/http/stub-status.ts';

const keys = { file: 'a1', secrets: 1, plainPeers: 'refused' } as const;
/** Compares the nodes n1, n2, … with these secrets. Null stands for a node without a secret. */
const compare = (...keysByNode: (KeysStatus | null)[]) =>
  compareSecrets(keysByNode.map((nodeKeys, index) => statusWith({ node: `n${index + 1}`, keys: nodeKeys })));

describe('compareSecrets', () => {
  it('reports nothing if all nodes have the same secret, or none has one', () => {
    expect(compare(keys, keys)).toEqual({ hints: [], warnings: [] });
    expect(compare(null, null)).toEqual({ hints: [], warnings: [] });
  });

  it('suggests "secret finish" once all nodes have the new secret', () => {
    expect(compare({ ...keys, secrets: 2 }, { ...keys, secrets: 2 }).hints.join()).toContain('secret finish');
    const acceptingPlain = { ...keys, plainPeers: 'taken' } as const;
    expect(compare(acceptingPlain, acceptingPlain).hints.join()).toContain('secret finish');
  });

  it('warns about nodes that lack the secret or have a different file', () => {
    expect(compare(keys, null, keys).warnings).toEqual([
      expect.stringContaining('n2 has no secret yet, but n1 and n3 have one'),
    ]);
    expect(compare(keys, { ...keys, file: 'b2' }, keys).warnings).toEqual([
      expect.stringContaining('(n1 and n3; n2)'),
    ]);
  });
});
