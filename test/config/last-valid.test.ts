import { cpSync, mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { configToRun } from '../../src/cli/node/preflight.ts';
import {
  abandonedFolder,
  loadLeniently,
  saveSettings,
  savedSettingsFile,
} from '../../src/config/last-valid.ts';
import { loadConfig, resolveConfig, resolveJoined } from '../../src/config/load-config.ts';
import { soundFile } from './config-files.ts';

let folder: string;
let file: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'conclave-last-valid-'));
  file = join(folder, 'cluster.config.json');
});

afterEach(() => rmSync(folder, { recursive: true, force: true }));

const textWith = (dataDir: string): string =>
  JSON.stringify({ ...soundFile(), dataDir, openAccounts: 'nowhere', secretFile: './s.json' }, null, 2);
const VALID = textWith('./my chat/store');

/** Leaves what a node leaves that has run with this text. */
function ranWith(text: string, node = 'n1'): string {
  const own = join(resolveConfig(text, file).dataDir, node);
  mkdirSync(own, { recursive: true });
  saveSettings({ file, folder: own, text });
  return own;
}

function startWith(text: string, node = 'n1') {
  writeFileSync(file, text);
  return configToRun({ config: file }, folder, node);
}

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

describe('a node that has run before', () => {
  it.each(TYPOS)('starts with its last valid settings despite %s', (_, right, wrong) => {
    ranWith(VALID);
    expect(startWith(VALID.replace(right, wrong))).toEqual({
      ...resolveConfig(VALID, file),
      fault: expect.stringContaining(file),
    });
  });

  it.each(['', '{', '{ "dataDir": 5 }'])('finds the default folder when the file is %j', (text) => {
    ranWith(textWith('./data'));
    expect(startWith(text).dataDir).toBe(join(folder, 'data'));
  });

  it('finds the folder that --data names', () => {
    const own = join(folder, 'elsewhere/n1');
    mkdirSync(own, { recursive: true });
    saveSettings({ file, folder: own, text: VALID });
    writeFileSync(file, '{');
    expect(configToRun({ config: file, data: 'elsewhere' }, folder, 'n1')).toMatchObject({
      dataDir: join(folder, 'elsewhere'),
      dataDirBy: 'option',
    });
  });

  it('uses the folder that it used last, if the file names two', () => {
    utimesSync(savedSettingsFile(ranWith(textWith('./old'))), 1, 1);
    ranWith(VALID);
    expect(startWith(VALID.replace('{', '{ "dataDir": "./old",')).dataDir).toContain('store');
  });

  it('never starts from an abandoned folder while the file names another', () => {
    ranWith(textWith('./data'));
    const text = `// "dataDir": "./data"\n${textWith('/not/mounted').replace('"nowhere"', '1')}`;
    expect(() => startWith(text)).toThrow('openAccounts');
  });

  it('never starts from a copy of its folder', () => {
    cpSync(ranWith(VALID), join(folder, 'data/n1'), { recursive: true });
    expect(() => startWith('')).toThrow('is empty');
  });

  it('never uses the settings of another file or node', () => {
    ranWith(VALID);
    expect(() => startWith(`${VALID}x`, 'n2')).toThrow('not valid JSON');
    file = join(folder, 'other.json');
    expect(() => startWith(`${VALID}x`)).toThrow('not valid JSON');
  });

  it('uses the last value of a repeated key if it ran under a release that saved no settings', () => {
    const text = VALID.replace('{', '{ "openAccounts": "everywhere",');
    expect(() => startWith(text)).toThrow('appears twice');
    mkdirSync(join(folder, 'my chat/store/n1'), { recursive: true });
    writeFileSync(join(folder, 'my chat/store/n1/identity.json'), '{}');
    expect(startWith(text)).toMatchObject({
      openAccounts: 'nowhere',
      fault: expect.stringContaining('appears twice'),
    });
  });

  it('notices when a misspelled dataDir would give it an empty folder', () => {
    const own = ranWith(VALID);
    expect(abandonedFolder(resolveConfig(textWith('./my chat/stoer'), file), 'n1')).toBe(own);
    expect(abandonedFolder(resolveConfig(VALID, file), 'n1')).toBeNull();
  });
});

it.each(TYPOS)('a node that has never run refuses %s', (_, right, wrong) => {
  expect(() => startWith(VALID.replace(right, wrong))).toThrow(file);
});

it('a repeated key is named with its path and both lines', () => {
  writeFileSync(file, '{ "nodes": [{ "id": "n1" },\n{ "id": "n2",\n"id": "n3" }] }');
  expect(() => loadConfig(file)).toThrow(`nodes[1].id in ${file}: appears twice (lines 2 and 3).`);
});

it('a misspelled key in joined.json is an error, not a default', () => {
  const text = JSON.stringify({ nodes: soundFile().nodes, openAcounts: 'nowhere' });
  expect(() => resolveJoined(text, file, folder)).toThrow('did you mean "openAccounts"');
});

it.each(TYPOS)(
  'commands find the nodes and the secret without saved settings despite %s',
  (_, right, wrong) => {
    writeFileSync(file, VALID.replace(right, wrong));
    const faults: unknown[] = [];
    const { nodes, secretFile } = loadLeniently(file, (fault) => faults.push(fault));
    expect([nodes.length, secretFile, faults.length]).toEqual([3, join(folder, 's.json'), 1]);
  },
);
