/*
 * `SettingsFile` applies edits of the configuration file to a running node. The `strangers` group holds the
 * abuse limits.
 *
 * `inForce` is the configuration in use, and `waiting` lists the changes that need a restart.
 */

import { pino } from 'pino';
import { beforeEach, describe, expect, it } from 'vitest';
import { isStrict } from '../../../src/config/cluster-config.ts';
import { resolveConfig } from '../../../src/config/load-config.ts';
import { SettingsFile } from '../../../src/node/settings/settings-file.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';

const FILE = '/x/cluster.config.json';
const node = (n: number, extraKeys: object = {}) => ({
  id: `n${n}`,
  peer: `192.0.2.${n}:7001`,
  client: `192.0.2.${n}:6666`,
  http: `192.0.2.${n}:8001`,
  ...extraKeys,
});
const validFile = (extraKeys: object = {}): object => ({
  nodes: [node(1), node(2)],
  secretFile: 'secret.json',
  ...extraKeys,
});
/** A file that needs no secret. */
const TRIAL = { nodes: [{ id: 'n1', peer: '127.0.0.1:1', client: '127.0.0.1:2', http: '127.0.0.1:3' }] };

let logLines: string[];
let warning: string | null;
let settings: SettingsFile;
let changedKeys: string[];

/**
 * Simulates the start of n1 with this configuration. File watching is stopped, because the tests call `read`
 * themselves.
 */
function start(file: object): void {
  [logLines, warning, changedKeys] = [[], null, []];
  const level = 'log' in file ? (file.log as { level: string }).level : 'info';
  const logger = pino(
    { level },
    { write: (line) => logLines.push((JSON.parse(line) as { msg: string }).msg) },
  );
  settings = new SettingsFile(resolveConfig(JSON.stringify(file), FILE), nodeId('n1'), logger, {
    setFileAlarm: (_: string, problem: string | null) => (warning = problem),
    setRestartAlarm: () => undefined,
    isRestartInDoubt: false,
    setIgnoredAlarms: () => undefined,
  });
  void settings.close();
  settings.whenChanged((changed) => changedKeys.push(...changed));
}

/** Simulates an edit of the file. */
const write = (file: object | string): void =>
  settings.read(Buffer.from(typeof file === 'string' ? file : JSON.stringify(file)));

beforeEach(() => start(validFile()));

describe('SettingsFile live reload', () => {
  it('makes a node strict as soon as its file names a secret, and notifies the listeners', () => {
    start(TRIAL);
    const seen: boolean[] = [];
    settings.whenChanged(() => seen.push(isStrict(settings.inForce)));
    write(validFile(TRIAL));
    expect(seen).toEqual([true]);
  });

  it('keeps a node strict whose file no longer names its secret', () => {
    start(validFile(TRIAL));
    write(TRIAL);
    expect(isStrict(settings.inForce)).toBe(true);
  });

  it('applies changes at once, and logs the old and new value of each', () => {
    const { inForce } = settings;
    write(
      validFile({
        nodes: [node(1, { publicUrl: 'https://chat.example.com' }), node(2)],
        openAccounts: 'nowhere',
        strangers: { commandsPerSecond: 20_000, httpProxies: ['10.0.0.6'] },
      }),
    );
    expect(logLines).toEqual([
      'openAccounts changed from "loopback" to "nowhere"',
      'strangers.commandsPerSecond changed from 10000 to 20000',
      'strangers.httpProxies was set to ["10.0.0.6"]',
      'n1.publicUrl was set to "https://chat.example.com"',
    ]);
    expect(changedKeys).toEqual([
      'openAccounts',
      'strangers.commandsPerSecond',
      'strangers.httpProxies',
      'n1.publicUrl',
    ]);
    expect(inForce.strangers.commandsPerSecond).toBe(20_000);
    expect(inForce.nodes[0]?.publicUrl).toBe('https://chat.example.com');

    // Removing the keys restores the defaults.
    write(validFile());
    expect(logLines.at(-1)).toBe('n1.publicUrl was removed (it was "https://chat.example.com")');
    expect(inForce.openAccounts).toBe('loopback');
  });

  it('logs nothing if only formatting or comments change', () => {
    write(`// The same\n${JSON.stringify(validFile(), null, 4)}`);
    expect([logLines, changedKeys, settings.waiting]).toEqual([[], [], []]);
  });

  it('keeps the last valid settings and warns while the file is invalid', () => {
    write(validFile({ openAccounts: 'nowhere', strangers: { commandsPerSecond: '20000' } }));
    expect(warning).toBe(
      `strangers.commandsPerSecond in ${FILE}: must be a whole number from 1 to 10000000, without quotes, not "20000". The last valid settings are in use.`,
    );
    expect([settings.inForce.openAccounts, logLines]).toEqual(['loopback', []]);

    write('{');
    expect(warning).toContain('is not valid JSON');
    write('');
    expect(warning).toContain('is empty');
    write(validFile({ nodes: [node(2)] }));
    expect(warning).toContain('does not list n1 any more');

    write(validFile({ openAccounts: 'nowhere' }));
    expect([settings.inForce.openAccounts, warning]).toEqual(['nowhere', null]);
  });

  it('applies a new log level, and logs the change at the more verbose of the two', () => {
    write(validFile({ log: { level: 'error' } }));
    expect(logLines).toEqual(['log.level changed from "info" to "error"']);

    // At the level `error`, a change of another key is not logged.
    write(validFile({ log: { level: 'error' }, openAccounts: 'nowhere' }));
    expect(logLines).toHaveLength(1);
    write(validFile({ log: { level: 'debug' }, openAccounts: 'nowhere' }));
    expect(logLines.at(-1)).toBe('log.level changed from "error" to "debug"');
  });
});

describe('SettingsFile changes that need a restart', () => {
  it('lists them as pending with both values, and logs each once', () => {
    const file = validFile({
      nodes: [node(1, { https: 'chat.example.com:8443' }), node(2)],
      timings: { tickMs: 20 },
      limits: { appendBytes: 2_048, lineBytes: 1_024 },
      tls: { certFile: 'cert.pem', keyFile: 'key.pem' },
    });
    // The second edit repeats the same pending changes, which must not be logged again.
    write(file);
    write({ ...file, openAccounts: 'nowhere' });

    // `limits.lineBytes` is not listed, because it applies at once.
    expect(settings.waiting).toEqual([
      { key: 'timings.tickMs', inForce: '10', inFile: '20' },
      { key: 'limits.appendBytes', inForce: '262144', inFile: '2048' },
      { key: 'tls.certFile', inForce: null, inFile: '"/x/cert.pem"' },
      { key: 'tls.keyFile', inForce: null, inFile: '"/x/key.pem"' },
      { key: 'n1.https', inForce: null, inFile: '"chat.example.com:8443"' },
    ]);
    expect(logLines.filter((line) => line.endsWith('This takes effect at the next start'))).toHaveLength(5);
    expect(settings.inForce).toMatchObject({ timings: { tickMs: 10 }, limits: { lineBytes: 1_024 } });

    write(validFile());
    expect(settings.waiting).toEqual([]);
  });

  it('defers a lineBytes that exceeds the peer frame size in use', () => {
    const small = { peerFrameBytes: 1_048_576, lineBytes: 8_192 };
    start(validFile({ limits: small }));
    write(validFile({ limits: { peerFrameBytes: 67_108_864, lineBytes: 1_048_576 } }));
    expect(settings.inForce.limits).toMatchObject(small);
    expect(settings.waiting.map(({ key }) => key)).toEqual(['limits.lineBytes', 'limits.peerFrameBytes']);
  });

  it('defers the HTTPS addresses of existing peers while its own is pending', () => {
    const https = (n: number) => ({ https: `chat${n}.example.com:8443` });
    const tls = { certFile: 'cert.pem', keyFile: 'key.pem' };
    start(validFile({ tls }));
    write(validFile({ tls, nodes: [node(1, https(1)), node(2, https(2)), node(3, https(3))] }));

    // The address of n1 is pending, and so is that of n2. The new node n3 gets its address at once.
    expect(settings.inForce.nodes.map((entry) => entry.https?.host)).toEqual([
      undefined,
      undefined,
      'chat3.example.com',
    ]);

    // Once the address of n1 is no longer pending, that of n2 applies.
    write(validFile({ tls, nodes: [node(1), node(2, https(2))] }));
    expect(settings.inForce.nodes.map((entry) => entry.https?.host)).toEqual([
      undefined,
      'chat2.example.com',
    ]);
  });
});

it('logs that a changed chat limit applies only to new clusters', () => {
  write(validFile({ limits: { historyDays: 30 } }));
  expect(logLines).toEqual([
    `limits.historyDays changed from 36500 to 30 in ${FILE}. This applies only to new clusters, so nothing changed here`,
  ]);
});
