import { describe, expect, it } from 'vitest';
import { closedAccounts } from '../../../src/cli/diagnose/closed-accounts.ts';

const KEYS = { file: '0123abcd', secrets: 1, plainPeers: 'refused' } as const;

const findings = (keys: typeof KEYS | null, shared: object, withoutPassword = ['ann', 'ben']) =>
  closedAccounts({ settings: [{ of: 'n1', settings: { shared } }], withoutPassword }, [
    { keys, waitingSettings: [] },
  ]);

describe('conclave doctor', () => {
  it('lists the accounts without a password of a cluster with a secret', () => {
    expect(findings(KEYS, {})).toEqual([expect.stringMatching(/ann and ben.*users reset-password NAME/)]);
    expect(findings(KEYS, {}, [])).toEqual([]);
  });

  it('lists them before the restart that loads a first secret', () => {
    const up = [{ keys: null, waitingSettings: [{ key: 'secretFile', inForce: null, inFile: '"/s.json"' }] }];
    expect(closedAccounts({ settings: [], withoutPassword: ['ann'] }, up)).toHaveLength(1);
  });

  it('does not list them in a trial, or with openAccounts=everywhere', () => {
    expect(findings(null, {})).toEqual([]);
    expect(findings(KEYS, { openAccounts: 'everywhere' })).toEqual([]);
  });
});
