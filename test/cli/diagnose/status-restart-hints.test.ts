/*
 * Some changes of a configuration file take effect only at the next restart. A node reports them as
 * `waitingSettings`, and `conclave status` then suggests the restart. `unit` is the node's systemd unit.
 */

import { describe, expect, it } from 'vitest';
import { restartHints } from '../../../src/cli/diagnose/status-hints.ts';
import type { NodeStatus } from '../../../src/status/node-status.ts';
import { statusWith } from '../../transport/http/stub-status.ts';

const changedTickMs = { key: 'timings.tickMs', inForce: '10', inFile: '20' };
/** The hints for the nodes n1, n2, …, given the status overrides of each. */
const hints = (...overridesByNode: Partial<NodeStatus>[]): readonly string[] =>
  restartHints(
    overridesByNode.map((overrides, index) => statusWith({ node: `n${index + 1}`, ...overrides })),
  );

describe('restartHints', () => {
  it('is empty if no setting needs a restart', () => {
    expect(hints({ waitingSettings: [] }, {})).toEqual([]);
  });

  it('lists the node, its changed settings and the restart command', () => {
    const https = { key: 'n2.https', inForce: null, inFile: '"chat.example.com:8443"' };
    const irc = { key: 'n2.irc', inForce: '"127.0.0.1:6667"', inFile: null };
    const unit = { unit: 'conclave@n1.service' };
    expect(hints(unit, { waitingSettings: [https, irc] })).toEqual([
      'restart n2: https is new in the file; irc was removed from the file. On the machine of n2: systemctl restart conclave@n2',
    ]);
    expect(hints({ waitingSettings: [changedTickMs] })).toEqual([
      'restart n1: timings.tickMs changed from 10 to 20. On the machine of n1: stop it, then npx --no conclave node n1',
    ]);
  });

  it('merges nodes with the same changes into one line, and shortens a long list', () => {
    const many = Array.from({ length: 9 }, (_, index) => ({ ...changedTickMs, key: `storage.a${index}` }));
    const [line, ...others] = hints({ waitingSettings: many }, { waitingSettings: many });
    expect(others).toEqual([]);
    expect(line).toMatch(
      /^restart n1 and n2, one at a time: .* storage\.a5 changed .*; and 3 more\. On the machine of n1: /,
    );
  });
});
