/*
 * An upgrade moves shared settings from the nodes' configuration files into the cluster's state.
 * `movedSettings` compares the settings before and after, and reports the move to the operator.
 */

import { describe, expect, it } from 'vitest';
import { movedSettings } from '../../../src/cli/diagnose/compare-settings.ts';

const inFiles = [{ of: 'n1', settings: {} }];
const stored = (shared: object) => [{ of: 'n2', settings: { shared } }];

describe('movedSettings', () => {
  it('lists the moved settings and advises removing them from the files, even if a node lags', () => {
    const shared = { publicUrl: 'https://chat.example', 'strangers.httpProxies': ['10.0.0.5', '10.0.0.6'] };
    expect(movedSettings(inFiles, [...inFiles, ...stored(shared)]).slice(1)).toEqual([
      '  publicUrl=https://chat.example',
      '  strangers.httpProxies=10.0.0.5,10.0.0.6',
      expect.stringMatching(/^Remove them from the configuration file on every machine/),
    ]);
  });

  it('is empty if the files had only defaults, or the cluster stored its settings before', () => {
    expect(movedSettings(inFiles, stored({}))).toEqual([]);
    expect(movedSettings(stored({ openAccounts: 'nowhere' }), stored({ openAccounts: 'nowhere' }))).toEqual(
      [],
    );
  });
});
