import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { nodeId } from '../../src/base/ordered-log.ts';
import { LoneFounderGuard } from '../../src/node/lone-founder.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const ADDRESS = { host: '127.0.0.1', port: 1 };

function guardOf(
  folder: string,
  { ids = ['n1'], listenMs = 0, nowMs = (): number => 0 } = {},
): LoneFounderGuard {
  const nodes = ids.map((id) => ({ id: nodeId(id), peer: ADDRESS, client: ADDRESS, http: ADDRESS }));
  const config = { file: join(folder, 'c.json'), nodes };
  return new LoneFounderGuard({ config, logger: { debug: () => undefined }, listenMs, nowMs });
}

describe('LoneFounderGuard', () => {
  it('objects after the cluster has grown, until it shrinks or the file lists the others', () => {
    const folder = temporaryFolder();
    guardOf(folder).recordMembers(3);
    expect(guardOf(folder).objection()).toContain(`delete ${join(folder, 'c.json.grown')}`);
    expect(guardOf(folder, { ids: ['n1', 'n2'] }).objection()).toBeNull();

    guardOf(folder).recordMembers(1);
    expect(guardOf(folder).objection()).toBeNull();
  });

  it('objects while it listens, and for good once a member has connected', () => {
    let nowMs = 500;
    const guard = guardOf(temporaryFolder(), { listenMs: 100, nowMs: () => nowMs });
    expect(guard.objection()).toContain('a moment');

    guard.begin();
    expect(guard.objection()).toContain('a moment');
    nowMs += 100;
    expect(guard.objection()).toBeNull();

    guard.onEvent({ kind: 'peer-connected', peer: nodeId('n2') });
    expect(guard.objection()).toContain('n2, part of a cluster');
  });

  it('survives a folder in which it cannot write', () => {
    expect(() => guardOf(join(temporaryFolder(), 'missing')).recordMembers(3)).not.toThrow();
  });
});
