import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { switchSite } from '../../../src/cli/https/switch-site.ts';
import { resolveConfig } from '../../../src/config/load-config.ts';
import type { NodeStatus } from '../../../src/status/node-status.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const NODE = { id: 'n1', peer: '192.0.2.11:7001', client: '192.0.2.11:6666', http: '192.0.2.11:8001' };
const TEXT = JSON.stringify({ nodes: [NODE], secretFile: 'secret.json' });

it("switchSite changes no machine if a later one's configuration cannot be edited", async () => {
  // If this test fails, it must not restart a node that is installed on this machine.
  vi.stubEnv('PATH', '');
  onTestFinished(() => void vi.unstubAllEnvs());

  const machines = [TEXT, `// B\ufffdro\n${TEXT}`].map((text) => {
    const file = join(temporaryFolder(), 'c.json');
    writeFileSync(file, text);
    const status = { node: 'n1', waitingSettings: [] } as unknown as NodeStatus;
    return { host: '127.0.0.1', status, config: resolveConfig(text, file) };
  });

  const switching = switchSite(machines, { name: 'chat.example.com' }, () => Promise.resolve());

  await expect(switching).rejects.toThrow(/line 1 of the configuration is not UTF-8/);
  expect(readFileSync(machines[0]!.config.file, 'utf8')).toBe(TEXT);
});
