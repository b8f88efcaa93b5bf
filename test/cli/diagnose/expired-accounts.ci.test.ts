/* Tests what `conclave doctor` prints about expired accounts. The node is real, but its list is replaced. */

import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { readAsOperator } from '../../../src/cli/admin/people.ts';
import { diagnose } from '../../../src/cli/diagnose/doctor.ts';
import type { Findings } from '../../../src/cli/diagnose/findings.ts';
import { RealCluster } from '../../support/real-cluster.ts';

vi.mock('../../../src/cli/admin/people.ts', { spy: true });

let cluster: RealCluster;
beforeAll(async () => void (cluster = await RealCluster.launch({ nodes: 1 })));
afterAll(() => cluster?.remove());

const findings = async (scope: 'all' | 'nodes-only'): Promise<Findings> =>
  (await diagnose({ config: cluster.config.file }, scope)).findings;

it('doctor names expired accounts as information, but not in a support bundle', async () => {
  expect(JSON.stringify(await findings('all'))).not.toContain('users ban');

  const actual = await vi.importActual<{ readAsOperator: typeof readAsOperator }>(
    '../../../src/cli/admin/people.ts',
  );
  const expired = { count: 1, first: [{ name: 'lee', isAdministrator: false, lastSignOnMs: 0 }] };
  vi.mocked(readAsOperator).mockImplementation(async (options, path) =>
    path === '/login/expired' ? expired : actual.readAsOperator(options, path),
  );
  const [all, ofNodes] = [await findings('all'), await findings('nodes-only')];

  expect(all.known).toContainEqual(expect.stringContaining('):\n    npx --no conclave users ban lee'));
  expect(JSON.stringify(ofNodes)).not.toContain('users ban');
});

it('doctor reports that it could not list them', async () => {
  vi.mocked(readAsOperator).mockRejectedValue(new Error('the node is behind'));

  const { known } = await findings('all');

  expect(known).toContain('Could not check for expired single sign-ons: the node is behind');
});
