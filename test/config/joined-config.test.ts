/*
 * A node that joins a cluster has no configuration file. It saves the cluster's settings in its data folder.
 */

import { readFileSync, writeFileSync } from 'node:fs';
import { beforeEach, describe, expect, it } from 'vitest';
import {
  SettingsSchema,
  comparedSettings,
  joinedFilePath,
  saveJoined,
  loadJoined,
  settingsOf,
} from '../../src/config/load-config.ts';
import { nodeId } from '../../src/base/ordered-log.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

let dataDir: string;
const n4 = nodeId('n4');
const localAddress = (port: number) => ({ host: '127.0.0.1', port });
const nodes = [
  { id: nodeId('n1'), peer: localAddress(7001), client: localAddress(6661), http: localAddress(8001) },
  { id: n4, peer: localAddress(7004), client: localAddress(6664), http: { host: '::1', port: 8004 } },
];

beforeEach(() => {
  dataDir = temporaryFolder();
});

describe('saveJoined and loadJoined', () => {
  it('round-trips the nodes and settings of a joined node', () => {
    const settings = SettingsSchema.parse({ timings: { tickMs: 5 }, openAccounts: 'everywhere' });
    const saved = saveJoined({ dataDir, self: n4, nodes, settings });
    expect(saved).toMatchObject({ nodes, origin: 'joined', dataDir, openAccounts: 'everywhere' });
    expect(saved.timings.tickMs).toBe(5);
    expect(loadJoined(dataDir, n4)).toEqual(saved);
    expect(settingsOf(saved)).toEqual(settings);
  });

  it('passes no whenFull on to joining nodes, because it applies only to a new cluster', () => {
    const settings = SettingsSchema.parse({ limits: { whenFull: 'refuse' } });
    const config = saveJoined({ dataDir, self: n4, nodes, settings });
    expect(comparedSettings(config).limits).not.toHaveProperty('whenFull');
  });

  it('returns null before the node has joined', () => {
    expect(loadJoined(dataDir, n4)).toBeNull();
  });

  it.each([
    ['{', 'is not valid JSON'],
    ['{"nodes": []}', 'nodes in'],
    ['{"nodes": [{"id":"n4","peer":"x","client":"a:1","http":"a:2"}]}', 'nodes[0].peer in'],
  ])('reports the corrupt file %s and leaves it unchanged', (text, why) => {
    saveJoined({ dataDir, self: n4, nodes, settings: SettingsSchema.parse({}) });
    const file = joinedFilePath(dataDir, n4);
    writeFileSync(file, text);
    expect(() => loadJoined(dataDir, n4)).toThrow(why);
    expect(readFileSync(file, 'utf8')).toBe(text);
  });
});
