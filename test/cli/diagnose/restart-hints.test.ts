import { describe, expect, it } from 'vitest';
import { restartHints } from '../../../src/cli/diagnose/status-hints.ts';
import type { NodeStatus } from '../../../src/status/node-status.ts';
import { statusWith } from '../../transport/http/statuses.ts';

const tick = { key: 'timings.tickMs', inForce: '10', inFile: '20' };
const hints = (...all: Partial<NodeStatus>[]): readonly string[] =>
  restartHints(all.map((it, place) => statusWith({ node: `n${place + 1}`, ...it })));

describe('what status says of settings that wait for a restart', () => {
  it('is nothing where none do, or where a node of an earlier release does not say', () => {
    expect(hints({ waitingSettings: [] }, {})).toEqual([]);
  });

  it('is which node, why, and what to type there', () => {
    const https = { key: 'n2.https', inForce: null, inFile: '"chat.example.com:8443"' };
    const irc = { key: 'n2.irc', inForce: '"127.0.0.1:6667"', inFile: null };
    const unit = { unit: 'conclave@n1.service' };
    expect(hints(unit, { waitingSettings: [https, irc] })).toEqual([
      'restart n2: https is new in the file; irc was removed from the file. On the machine of n2: systemctl restart conclave@n2',
    ]);
    expect(hints({ waitingSettings: [tick] })).toEqual([
      'restart n1: timings.tickMs changed from 10 to 20. On the machine of n1: stop it, then npx --no conclave node n1',
    ]);
  });

  it('is one line for all nodes of which the same is to be said, and no longer than it can be read', () => {
    const many = Array.from({ length: 9 }, (_, place) => ({ ...tick, key: `storage.a${place}` }));
    const [line, ...others] = hints({ waitingSettings: many }, { waitingSettings: many });
    expect(others).toEqual([]);
    expect(line).toMatch(
      /^restart n1 and n2, one at a time: .* storage\.a5 changed .*; and 3 more\. On the machine of n1: /,
    );
  });
});
