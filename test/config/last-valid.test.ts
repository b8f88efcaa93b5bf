/*
 * A node saves the last valid configuration in its data folder, so that a later typo in the file does not
 * stop it from restarting.
 *
 * The `fault` of a returned configuration is the error in the file that forced this fallback.
 */

import { cpSync, mkdirSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { configToRun } from '../../src/cli/node/preflight.ts';
import {
  abandonedFolder,
  loadLeniently,
  saveSettings,
  savedSettingsFile,
} from '../../src/config/last-valid.ts';
import { loadConfig, resolveConfig, resolveJoined } from '../../src/config/load-config.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { validConfigJson } from './valid-config.ts';

let folder: string;
let file: string;

beforeEach(() => {
  folder = temporaryFolder();
  file = join(folder, 'cluster.config.json');
});

const configText = (dataDir: string): string =>
  JSON.stringify({ ...validConfigJson(), dataDir, openAccounts: 'nowhere', secretFile: './s.json' }, null, 2);
const VALID = configText('./my chat/store');

/**
 * Creates the data folder and saved settings of a node that ran with this configuration text. Returns the
 * folder.
 */
function simulateEarlierRun(text: string, node = 'n1'): string {
  const nodeFolder = join(resolveConfig(text, file).dataDir, node);
  mkdirSync(nodeFolder, { recursive: true });
  saveSettings({ file, folder: nodeFolder, text });
  return nodeFolder;
}

/**
 * Writes this text to the configuration file, and returns the configuration that the node would start with.
 */
function startWith(text: string, node = 'n1') {
  writeFileSync(file, text);
  return configToRun({ config: file }, folder, node);
}

/** Each row is a label, a piece of the `VALID` text, and the faulty text that replaces it. */
const TYPOS: readonly (readonly [string, string, string])[] = [
  ['a wrong type', '"nowhere"', 'false'],
  ['a misspelled value', '"nowhere"', '"nowere"'],
  ['an unknown key', '"openAccounts"', '"openAcounts"'],
  ['a missing comma', '"nowhere",', '"nowhere"'],
  ['a repeated key', '"nowhere",', '"nowhere", "openAccounts": "everywhere",'],
  ['a missing brace', '\n}', ''],
  ['a misspelled secretFile', '"secretFile"', '"secretFil"'],
  ['a misspelled dataDir', '"dataDir"', '"dataDri"'],
  ['another word for dataDir', '"dataDir"', '"folder"'],
  ['dataDir without a colon', '"dataDir":', '"dataDir"'],
  ['dataDir without a comma', 'store",', 'store"'],
  ['dataDir without a closing quote', 'store",', 'store,'],
  ['dataDir without quotes', '"./my chat/store"', './my chat/store'],
  ['dataDir in typographic quotes', '"./my chat/store"', '“./my chat/store”'],
  ['dataDir in a list', '"./my chat/store"', '["./my chat/store"]'],
  ['a second dataDir', '"nowhere",', '"nowhere", "dataDir": "./data",'],
];

describe('fallback to the last valid configuration', () => {
  it.each(TYPOS)('starts with its last valid settings despite %s', (_, right, wrong) => {
    simulateEarlierRun(VALID);
    expect(startWith(VALID.replace(right, wrong))).toEqual({
      ...resolveConfig(VALID, file),
      fault: expect.stringContaining(file),
    });
  });

  it.each(['', '{', '{ "dataDir": 5 }'])('finds the default data folder when the file is %j', (text) => {
    simulateEarlierRun(configText('./data'));
    expect(startWith(text).dataDir).toBe(join(folder, 'data'));
  });

  it('finds the data folder given with --data', () => {
    const nodeFolder = join(folder, 'elsewhere/n1');
    mkdirSync(nodeFolder, { recursive: true });
    saveSettings({ file, folder: nodeFolder, text: VALID });
    writeFileSync(file, '{');
    expect(configToRun({ config: file, data: 'elsewhere' }, folder, 'n1')).toMatchObject({
      dataDir: join(folder, 'elsewhere'),
      dataDirSource: 'option',
    });
  });

  it('picks the most recently used data folder if the file names two', () => {
    // Date the settings in ./old back to 1970.
    utimesSync(savedSettingsFile(simulateEarlierRun(configText('./old'))), 1, 1);
    simulateEarlierRun(VALID);
    expect(startWith(VALID.replace('{', '{ "dataDir": "./old",')).dataDir).toContain('store');
  });

  it('does not start from an abandoned data folder if the file names another', () => {
    simulateEarlierRun(configText('./data'));
    // A comment names the old folder. The real dataDir does not exist, and openAccounts is invalid.
    const text = `// "dataDir": "./data"\n${configText('/not/mounted').replace('"nowhere"', '1')}`;
    expect(() => startWith(text)).toThrow('openAccounts');
  });

  it('does not start from a copy of its data folder', () => {
    cpSync(simulateEarlierRun(VALID), join(folder, 'data/n1'), { recursive: true });
    expect(() => startWith('')).toThrow('is empty');
  });

  it('never uses the settings of another file or node', () => {
    simulateEarlierRun(VALID);
    expect(() => startWith(`${VALID}x`, 'n2')).toThrow('not valid JSON');

    file = join(folder, 'other.json');
    expect(() => startWith(`${VALID}x`)).toThrow('not valid JSON');
  });

  it('uses the last value of a repeated key if an older release saved no settings', () => {
    const text = VALID.replace('{', '{ "openAccounts": "everywhere",');
    expect(() => startWith(text)).toThrow('appears twice');

    // An older release has left a data folder, but no saved settings in it.
    mkdirSync(join(folder, 'my chat/store/n1'), { recursive: true });
    writeFileSync(join(folder, 'my chat/store/n1/identity.json'), '{}');
    expect(startWith(text)).toMatchObject({
      openAccounts: 'nowhere',
      fault: expect.stringContaining('appears twice'),
    });
  });

  it('detects that a misspelled dataDir would abandon the existing data folder', () => {
    const nodeFolder = simulateEarlierRun(VALID);
    expect(abandonedFolder(resolveConfig(configText('./my chat/stoer'), file), 'n1')).toBe(nodeFolder);
    expect(abandonedFolder(resolveConfig(VALID, file), 'n1')).toBeNull();
  });
});

it.each(TYPOS)('refuses to start a new node whose file has %s', (_, right, wrong) => {
  expect(() => startWith(VALID.replace(right, wrong))).toThrow(file);
});

it('reports a repeated key with its path and both line numbers', () => {
  writeFileSync(file, '{ "nodes": [{ "id": "n1" },\n{ "id": "n2",\n"id": "n3" }] }');
  expect(() => loadConfig(file)).toThrow(`nodes[1].id in ${file}: appears twice (lines 2 and 3).`);
});

it('rejects a misspelled key in joined.json instead of using the default', () => {
  const text = JSON.stringify({ nodes: validConfigJson().nodes, openAcounts: 'nowhere' });
  expect(() => resolveJoined(text, file, folder)).toThrow('did you mean "openAccounts"');
});

it.each(TYPOS)('loadLeniently finds the nodes and the secret file despite %s', (_, right, wrong) => {
  writeFileSync(file, VALID.replace(right, wrong));
  const faults: unknown[] = [];
  const { nodes, secretFile } = loadLeniently(file, (fault) => faults.push(fault));
  expect([nodes.length, secretFile, faults.length]).toEqual([3, join(folder, 's.json'), 1]);
});
