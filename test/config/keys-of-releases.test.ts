/*
 * Configuration files are data, so those of every release must load. `keys-of-releases.json` has the keys
 * that each release added to `cluster.schema.json`, or whose default it changed, with that default or an
 * example.
 */

import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { nodeId } from '../../src/base/ordered-log.ts';
import {
  SettingsSchema,
  comparedSettings,
  loadJoined,
  resolveConfig,
  resolveJoined,
  saveJoined,
} from '../../src/config/load-config.ts';
import { RETIRED_KEYS, retiredSettingsIn } from '../../src/config/retired-keys.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const ADDED_KEYS = Object.entries<object>(
  JSON.parse(readFileSync(new URL('keys-of-releases.json', import.meta.url), 'utf8')),
);

/** A file with all keys of the releases up to this position in the list. */
function fileOf(position: number): object {
  const file: Record<string, unknown> = {};
  for (const [path, value] of ADDED_KEYS.slice(0, position + 1).flatMap(([, keys]) => Object.entries(keys))) {
    const [group = '', key] = path.split('.');
    file[group] = key === undefined ? value : { ...Object(file[group]), [key]: value };
  }
  return { ...file, nodes: [file['nodes']] };
}

const nodes = [{ id: 'n1', peer: '127.0.0.1:1', client: '127.0.0.1:2', http: '127.0.0.1:3' }];
const LOADERS = [
  (keys: object) => resolveConfig(JSON.stringify({ nodes, ...keys }), '/x/cluster.config.json'),
  (keys: object) => resolveJoined(JSON.stringify({ nodes, ...keys }), '/x/n1/joined.json', '/x'),
];

describe('configuration files of earlier releases', () => {
  it.each(ADDED_KEYS.map(([release], position) => [release, fileOf(position)] as const))(
    'load with every key of %s',
    (_release, file) => {
      expect(resolveConfig(JSON.stringify(file), '/x/cluster.config.json').nodes).toHaveLength(1);
    },
  );

  it.each(RETIRED_KEYS)('ignore any value of %s, but refuse a misspelling', (key) => {
    for (const load of LOADERS) {
      for (const value of [true, false, null, 'yes', { a: 1 }])
        expect({ ...load({ [key]: value }), retired: {}, text: '' }).toEqual({ ...load({}), text: '' });
      expect(() => load({ [`${key}x`]: true })).toThrow('is not a known key');
      expect(() => load({ limits: { [key]: true } })).toThrow('is not a known key');
    }
  });

  it('pass the retired keys on to a joining node, for a return to 1.2.0', () => {
    const retired = { hideCluster: true, strictPasswords: true };
    const member = LOADERS[0]!(retired);
    const report: unknown = JSON.parse(JSON.stringify(comparedSettings(member)));

    const [dataDir, self] = [temporaryFolder(), nodeId('n1')];
    const settings = { ...SettingsSchema.parse(report), retired: retiredSettingsIn(report) };
    const { file } = saveJoined({ dataDir, self, nodes: member.nodes, settings });

    expect(JSON.parse(readFileSync(file, 'utf8'))).toMatchObject(retired);
    expect(comparedSettings(loadJoined(dataDir, self)!)).toMatchObject(retired);
  });
});
