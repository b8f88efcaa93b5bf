/*
 * Shared settings are stored in the Raft log and override the configuration file of each node. These tests
 * run in order on one real three-node cluster, and each builds on the state that the previous one left.
 *
 * The `strangers` group holds the abuse limits, and `alarms` in the status are its warnings.
 */

import { readFileSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import pino from 'pino';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { queryCluster } from '../../../src/cli/api/query-cluster.ts';
import {
  differentSettings,
  redundantSettings,
  settingsOfNodes,
} from '../../../src/cli/diagnose/compare-settings.ts';
import { examine } from '../../../src/cli/diagnose/examine.ts';
import { sendOperatorCommand } from '../../../src/cli/admin/people.ts';
import { parseChanges } from '../../../src/cli/admin/settings.ts';
import { loadConfig } from '../../../src/config/load-config.ts';
import { THIS_RELEASE } from '../../../src/node/release.ts';
import { startNode, type RunningNode } from '../../../src/node/start-node.ts';
import { newSecret } from '../../../src/secrets/cluster-keys.ts';
import { SECRET_FILE_NAME, writeSecretFile } from '../../../src/secrets/secret-file.ts';
import { conclave } from '../../support/conclave.ts';
import { until } from '../../support/until.ts';
import { ReservedPorts } from '../../support/reserved-ports.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const IDS = ['n1', 'n2', 'n3'];
const OUTDATED =
  'Remove publicUrl from the files of n1, n2 and n3. The cluster uses other values, and a restore would bring back those in the files';

const folder = temporaryFolder();
let configFile: string;
let ports: readonly number[];
const running = new Map<string, RunningNode>();
const warnings: string[] = [];

/**
 * Writes the configuration file that all nodes use. `nodeKeys` are added to each node, and `extraKeys` at the
 * top level.
 */
function writeConfig(nodeKeys: object, extraKeys: object): void {
  const nodes = IDS.map((id, at) => {
    const [peer, client, http] = ports.slice(3 * at).map((port) => `127.0.0.1:${port}`);
    return { id, peer, client, http, ...nodeKeys };
  });
  writeFileSync(
    configFile,
    JSON.stringify({ nodes, dataDir: folder, secretFile: SECRET_FILE_NAME, ...extraKeys }),
  );
}

async function start(id: string, file = configFile): Promise<void> {
  const logger = pino({ level: 'warn' }, { write: (line) => warnings.push(line) });
  running.set(
    id,
    await startNode({ config: loadConfig(file), nodeId: nodeId(id), logger, release: THIS_RELEASE }),
  );
}

async function stopAll(): Promise<void> {
  await Promise.all([...running.values()].map((node) => node.stop()));
  running.clear();
}

/** Whether a node accepts HTTP requests with this Host header. */
const acceptsHost = (id: string, host: string): Promise<boolean> =>
  new Promise((resolve, reject) => {
    const { port } = running.get(id)!.addresses.http;
    request({ host: '127.0.0.1', port, path: '/healthz', headers: { host }, agent: false }, (reply) =>
      resolve(reply.resume().statusCode === 200),
    )
      .on('error', reject)
      .end();
  });

const untilAllAcceptHost = (host: string): Promise<true> =>
  until(`all nodes accept the host ${host}`, async () =>
    (await Promise.all(IDS.map((id) => acceptsHost(id, host)))).every(Boolean),
  );

/**
 * Changes shared settings. Retries because a busy host may cause an election, and repeating a change is
 * harmless.
 */
async function change(...changes: readonly string[]) {
  let answer = { code: '', message: '' };
  await until('the cluster has answered', async () => {
    answer = await sendOperatorCommand(
      { config: configFile },
      { method: 'POST', path: '/settings', body: parseChanges(changes) },
    );
    return answer.code === 'done' || answer.code === 'bad-request';
  });
  return answer;
}

/** Waits until the settings of every node satisfy `isReady`, and returns them. */
async function waitForSettings(isReady: (settings: Record<string, unknown>) => boolean) {
  let all: Awaited<ReturnType<typeof settingsOfNodes>> = [];
  await until('all nodes report the expected settings', async () => {
    all = await settingsOfNodes(await queryCluster({ config: configFile }), null);
    return all.length === IDS.length && all.every(({ settings }) => isReady(settings as never));
  });
  return all;
}

/** The warnings of all nodes about shared settings. */
const warningsInStatus = async (): Promise<readonly string[]> =>
  (await queryCluster({ config: configFile })).answers
    .flatMap((answer) => (answer.kind === 'up' ? answer.status.alarms : []))
    .filter((alarm) => alarm.includes('has no effect'));

beforeAll(async () => {
  configFile = join(folder, 'cluster.config.json');
  const keys = { secrets: [newSecret()], plainPeers: 'refused', operators: [] } as const;
  writeSecretFile(join(folder, SECRET_FILE_NAME), keys);
  ports = await new ReservedPorts().take(9);
  writeConfig({ publicUrl: 'https://old.example' }, { strangers: { httpProxies: ['10.0.0.5'] } });
  await Promise.all(IDS.map((id) => start(id)));
});

afterAll(async () => {
  await stopAll();
});

it('migrates the shared settings from the files into the log', async () => {
  const all = await waitForSettings(({ shared }) => shared !== undefined);
  expect(all[0]?.settings).toMatchObject({
    shared: { publicUrl: 'https://old.example', 'strangers.httpProxies': ['10.0.0.5'] },
  });
  expect(all[0]?.settings, 'the settings for joining nodes omit shared values').toHaveProperty(
    'strangers',
    {},
  );

  // `conclave doctor` finds no difference between the nodes, and only advises removing the migrated keys.
  expect(differentSettings(all, [])).toEqual([]);
  expect(redundantSettings(all)).toEqual([
    expect.stringContaining('remove publicUrl and strangers.httpProxies from the files of n1, n2 and n3'),
  ]);
  expect(await warningsInStatus()).toEqual([]);
  await untilAllAcceptHost('old.example');
});

it('applies a change on all nodes without a restart, and reports the files that it overrides', async () => {
  expect((await change('publicUrl=https://new.example')).message).toMatch(
    /^Set publicUrl to https:\/\/new\.example\.\nTo undo: .* settings publicUrl=https:/,
  );
  await untilAllAcceptHost('new.example');
  expect(await acceptsHost('n2', 'old.example')).toBe(false);
  expect(await warningsInStatus()).toEqual([]);

  // `examine` is `conclave doctor`. It lists urgent findings in `toDo`, and harmless ones in `known`.
  const { toDo, known } = examine({
    ...(await queryCluster({ config: configFile })),
    config: null,
    settings: await waitForSettings(() => true),
    nowMs: Date.now(),
  });
  expect(toDo.join()).not.toContain('publicUrl');
  expect(known).toContain(OUTDATED);
});

it('lists outdated keys on stderr when `conclave settings` shows or changes settings', async () => {
  for (const changes of [[], ['publicUrl=https://new.example']]) {
    const { stdout, stderr } = await until('the cluster has answered', async () => {
      const result = await conclave.attempt({ folder }, 'settings', ...changes);
      return result.code === 0 && result;
    });
    expect(stdout).toContain('https://new.example');
    expect(stderr).toBe(`note: ${OUTDATED}.\n`);
  }
});

it('changes nothing if one of several values is invalid', async () => {
  expect(await change('openAccounts=nowhere', 'n9.publicUrl=https://a.example')).toEqual({
    code: 'bad-request',
    message: 'Unknown node n9 (nodes: n1, n2, n3).',
  });
  const [first] = await waitForSettings(() => true);
  expect(first?.settings).not.toHaveProperty('shared.openAccounts');
});

it('still accepts operator commands under the strictest settings', async () => {
  const strictest = [
    'limits.connections=1',
    'limits.connectionsPerAddress=1',
    'limits.commandsPerSecond=1',
    'limits.lineBytes=256',
    'strangers.commandsPerSecond=1',
    'strangers.trustedProxies=0.0.0.0/0',
    'strangers.httpProxies=127.0.0.1,0.0.0.0/0',
  ];
  await change(...strictest, 'publicUrl=http://127.0.0.1', 'n1.publicUrl=https://strict.example');
  await until('the strict settings apply', () => acceptsHost('n1', 'strict.example'));

  // `NAME=` resets a setting.
  const reset = strictest.map((setting) => setting.replace(/=.*/, '='));
  expect((await change(...reset, 'publicUrl=https://new.example', 'n1.publicUrl=')).code).toBe('done');
  await untilAllAcceptHost('new.example');
});

it('ignores an edit of the file, and shows the command to run in the log and the status', async () => {
  writeConfig({}, { openAccounts: 'everywhere' });
  await until('all nodes warn of this key alone', async () => {
    const all = await warningsInStatus();
    return (
      all.length === IDS.length &&
      all.every((warning) => warning.includes('settings openAccounts=everywhere'))
    );
  });
  expect(warnings.join()).toContain('settings openAccounts=everywhere');
  await untilAllAcceptHost('new.example');
});

it('logs that a key stays in force when it is removed from the file', async () => {
  writeConfig({ publicUrl: 'https://new.example' }, {});
  await until('no node warns', async () => (await warningsInStatus()).length === 0);
  writeConfig({}, {});
  await until('a node has read the file', () =>
    warnings.some((line) => /publicUrl was removed from .* but stays https:..new.example/.test(line)),
  );
});

it('starts with the last shared settings while there is no majority', async () => {
  await stopAll();
  await start('n3');
  expect(await acceptsHost('n3', 'new.example')).toBe(true);
});

it("keeps per-node URLs that appear only in each node's own file at bootstrap", async () => {
  await stopAll();
  // A second cluster, in new data folders. Each node's file has a publicUrl only for that node.
  const fileOf = (id: string): string => join(folder, `${id}.config.json`);
  for (const id of IDS) {
    writeConfig({}, { dataDir: join(folder, 'second') });
    const written = JSON.parse(readFileSync(configFile, 'utf8')) as { nodes: { id: string }[] };
    const nodes = written.nodes.map((node) =>
      node.id === id ? { ...node, publicUrl: `https://${id}.example` } : node,
    );
    writeFileSync(fileOf(id), JSON.stringify({ ...written, nodes }));
  }

  await Promise.all(IDS.map((id) => start(id, fileOf(id))));
  for (const id of IDS) expect(await acceptsHost(id, `${id}.example`)).toBe(true);

  // The three URLs then become shared settings, so every node accepts each of them.
  await waitForSettings(({ shared }) => Object.keys(shared ?? {}).length === IDS.length);
  for (const id of IDS) await untilAllAcceptHost(`${id}.example`);
  expect(await warningsInStatus()).toEqual([]);
});
