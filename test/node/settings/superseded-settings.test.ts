/*
 * Shared settings are stored in the cluster and override the configuration file. A stale value in the file is
 * only logged, but a fresh edit that has no effect raises a warning.
 *
 * The tests use one setting, the abuse limit `strangers.wrongPasswords`, whose default is 5. At first, both
 * the file and the cluster have the value 7. `applyShared` delivers the cluster's values, and `alarms` holds
 * the warnings shown in the status.
 */

import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { loadConfig } from '../../../src/config/load-config.ts';
import { Alarms } from '../../../src/node/monitoring/operator-log.ts';
import { SettingsFile } from '../../../src/node/settings/settings-file.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const NAME = 'strangers.wrongPasswords';
const NODE = { id: 'n1', peer: '127.0.0.1:7001', client: '127.0.0.1:6666', http: '127.0.0.1:8001' };
const ERROR_LEVEL = 50;

let folder: string;
let file: string;
let settings: SettingsFile;
let alarms: Alarms;
let logged: { readonly level: number; readonly msg: string }[];

const write = (wrongPasswords?: number, more: object = {}): void =>
  writeFileSync(file, JSON.stringify({ nodes: [NODE], strangers: { wrongPasswords }, ...more }));

/** Changes the file of the running node. Without a value, the key is removed. */
function edit(wrongPasswords?: number, more?: object): void {
  write(wrongPasswords, more);
  settings.read(readFileSync(file));
}

/** Simulates the start of a node whose cluster stores this value for `wrongPasswords`. */
function start(stored: number): void {
  logged = [];
  const logger = pino({}, { write: (line) => logged.push(JSON.parse(line)) });
  alarms = new Alarms(logger);
  settings = new SettingsFile(loadConfig(file), nodeId('n1'), logger, alarms);
  settings.applyShared({ [NAME]: stored }, 'silently');
  settings.begin();
  settings.applyShared({ [NAME]: stored });
}

async function restart(stored: number): Promise<void> {
  await settings.close();
  start(stored);
}

beforeEach(() => {
  folder = temporaryFolder();
  mkdirSync(join(folder, 'data/n1'), { recursive: true });
  file = join(folder, 'cluster.config.json');
  write(7);
  start(7);
});

afterEach(async () => {
  await settings.close();
});

/**
 * Expects no warning or error, but one log line saying that the cluster's value 4 has superseded the file's.
 */
function expectOnlyOutdatedLogLine(): void {
  expect(alarms.list).toEqual([]);
  expect(logged.filter(({ level }) => level >= ERROR_LEVEL)).toEqual([]);
  expect(logged.map(({ msg }) => msg).filter((msg) => msg.includes(file))).toEqual([
    `${NAME} in ${file} is outdated, because the cluster stores 4. Remove it from the file, or a restore will bring it back`,
  ]);
}

describe('a value in the file that `conclave settings` has superseded', () => {
  it('is logged once, without a warning in the status or a command that undoes the change', () => {
    settings.applyShared({ [NAME]: 4 });
    settings.applyShared({ [NAME]: 4, openAccounts: 'nowhere' });
    edit(7, { log: { level: 'debug' } });
    expectOnlyOutdatedLogLine();
  });

  it('raises no warning after a restart', async () => {
    settings.applyShared({ [NAME]: 4 });
    await restart(4);
    expectOnlyOutdatedLogLine();
  });

  it('raises no warning on a new node that has copied the file', async () => {
    // A new node has no saved record of what the file contained before.
    rmSync(join(folder, 'data/n1/notes'), { recursive: true });
    await restart(4);
    expectOnlyOutdatedLogLine();
  });

  it('raises no warning if the file spells out the default', () => {
    edit(5);
    settings.applyShared({ [NAME]: 5 });
    logged = [];
    settings.applyShared({ [NAME]: 4 });
    expectOnlyOutdatedLogLine();
  });
});

describe('an edit of a shared setting in the file', () => {
  const warning = [expect.stringMatching(/has no effect.*Remove it.*settings strangers.wrongPasswords=9$/)];

  it('raises a warning that lasts across restarts, until the key is removed', async () => {
    edit(9);
    expect(alarms.list).toEqual(warning);
    await restart(7);
    expect(alarms.list).toEqual(warning);
    edit();
    expect(alarms.list).toEqual([]);
  });

  it('raises a warning if the node was stopped at the time', async () => {
    await settings.close();
    write(9);
    start(7);
    expect(alarms.list).toEqual(warning);
    await restart(7);
    expect(alarms.list).toEqual(warning);
  });

  it('stops warning once `conclave settings` supersedes the edit', () => {
    edit(9);
    logged = [];
    settings.applyShared({ [NAME]: 4 });
    expectOnlyOutdatedLogLine();
  });
});

describe('a misspelled dataDir', () => {
  it('logs only the warning against a restart, and no advice to restart', async () => {
    edit(7, { dataDir: 'dta' });
    await settings.close();
    expect(logged.map(({ msg }) => msg).filter((msg) => /restart this node/i.test(msg))).toEqual([
      expect.stringMatching(/^do not restart this node yet: dataDir changed/),
    ]);
  });
});
