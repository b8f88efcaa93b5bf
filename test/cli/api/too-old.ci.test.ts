/* Tests the commands against a node whose release predates the floor, and whose status has few fields. */

import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { removeMember } from '../../../src/cli/admin/change-members.ts';
import { judgeCluster } from '../../../src/cli/diagnose/cluster-health.ts';
import { doctorCommand } from '../../../src/cli/diagnose/doctor.ts';
import { statusCommand } from '../../../src/cli/diagnose/status.ts';
import { memberOf } from '../admin/member-fixtures.ts';
import { up } from '../diagnose/node-answers.ts';

const OLD = { version: '0.1.0', versions: { writes: 1, behaviour: 1, highestReadable: 1 } };
const TOO_OLD = 'runs Conclave 0.1.0, which is too old for this release. See docs/guides/upgrading.md';

describe('a leader that is too old', () => {
  let ask: string;
  let printed: string;
  let requests: Set<string | undefined>;

  beforeEach(async () => {
    printed = '';
    for (const stream of [process.stdout, process.stderr]) {
      const write = vi
        .spyOn(stream, 'write')
        .mockImplementation((text) => Boolean((printed += String(text))));
      onTestFinished(() => write.mockRestore());
    }

    requests = new Set();
    const server = createServer(({ url }, reply) => {
      requests.add(url);
      const members = [{ ...memberOf(1), http: ask }];
      reply.end(JSON.stringify({ ...OLD, node: 'n1', role: 'leader', leader: 'n1', term: 1, members }));
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    ask = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    onTestFinished(() => server.close().closeAllConnections());
  });

  it('is named by status, which does not call the cluster down', async () => {
    expect(await statusCommand({ ask })).toBe(1);
    expect(printed).toContain('unknown: n1 is too old for this release');
    expect(printed).toContain(TOO_OLD);
  });

  it('is the only finding of doctor', async () => {
    expect(await doctorCommand({ ask })).toBe(1);
    expect(printed.trim().split('\n')).toEqual(['Broken:', expect.stringContaining(`n1: ${TOO_OLD}`)]);
  });

  it('is not asked to remove a node', async () => {
    await expect(removeMember('n2', { ask })).rejects.toThrow(TOO_OLD);
    expect([...requests]).toEqual(['/status']);
  });
});

it('a node that is too old does not count toward the majority of the others', () => {
  const members = [memberOf(1), memberOf(2), memberOf(3)];
  const answers = [
    up('n1', { members }),
    up('n2', { members, role: 'leader' }),
    up('n3', { members, ...OLD }),
  ];
  expect(judgeCluster(answers)).toMatchObject({ healthy: true, spare: 0, hints: [] });
});
