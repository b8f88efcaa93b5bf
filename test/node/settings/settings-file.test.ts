import { pino } from 'pino';
import { beforeEach, describe, expect, it } from 'vitest';
import { resolveConfig } from '../../../src/config/load-config.ts';
import { SettingsFile } from '../../../src/node/settings/settings-file.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';

const FILE = '/x/cluster.config.json';
const node = (n: number, more: object = {}) => ({
  id: `n${n}`,
  peer: `192.0.2.${n}:7001`,
  client: `192.0.2.${n}:6666`,
  http: `192.0.2.${n}:8001`,
  ...more,
});
const sound = (more: object = {}): object => ({ nodes: [node(1), node(2)], ...more });

let said: string[];
let alarm: string | null;
let settings: SettingsFile;
let told: string[];

function start(file: object): void {
  [said, alarm, told] = [[], null, []];
  const level = 'log' in file ? (file.log as { level: string }).level : 'info';
  const logger = pino({ level }, { write: (line) => said.push((JSON.parse(line) as { msg: string }).msg) });
  settings = new SettingsFile(resolveConfig(JSON.stringify(file), FILE), nodeId('n1'), logger, {
    file: (_: string, problem: string | null) => (alarm = problem),
    restart: () => undefined,
    ignored: () => undefined,
  });
  void settings.close();
  settings.whenChanged((changed) => told.push(...changed));
}

const write = (file: object | string): void =>
  settings.read(Buffer.from(typeof file === 'string' ? file : JSON.stringify(file)));

beforeEach(() => start(sound()));

describe('a file that has changed', () => {
  it('is in force at once, and the log has a line for each change, with the old value and the new one', () => {
    const { inForce } = settings;
    write(
      sound({
        nodes: [node(1, { publicUrl: 'https://chat.example.com' }), node(2)],
        openAccounts: 'nowhere',
        strangers: { commandsPerSecond: 20_000, httpProxies: ['10.0.0.6'] },
      }),
    );
    expect(said).toEqual([
      'openAccounts changed from "loopback" to "nowhere"',
      'strangers.commandsPerSecond changed from 10000 to 20000',
      'strangers.httpProxies was set to ["10.0.0.6"]',
      'n1.publicUrl was set to "https://chat.example.com"',
    ]);
    expect(told).toEqual([
      'openAccounts',
      'strangers.commandsPerSecond',
      'strangers.httpProxies',
      'n1.publicUrl',
    ]);
    expect(inForce.strangers.commandsPerSecond).toBe(20_000);
    expect(inForce.nodes[0]?.publicUrl).toBe('https://chat.example.com');
    write(sound());
    expect(said.at(-1)).toBe('n1.publicUrl was removed (it was "https://chat.example.com")');
    expect(inForce.openAccounts).toBe('loopback');
  });

  it('says nothing if only its form is another', () => {
    write(`// The same\n${JSON.stringify(sound(), null, 4)}`);
    expect([said, told, settings.waiting]).toEqual([[], [], []]);
  });

  it('changes nothing while there is a fault in it, and the alarm names it', () => {
    write(sound({ openAccounts: 'nowhere', strangers: { commandsPerSecond: '20000' } }));
    expect(alarm).toBe(
      `strangers.commandsPerSecond in ${FILE}: must be a whole number from 1 to 10000000, without quotes, not "20000". The last valid settings are in use.`,
    );
    expect([settings.inForce.openAccounts, said]).toEqual(['loopback', []]);
    write('{');
    expect(alarm).toContain('is not valid JSON');
    write('');
    expect(alarm).toContain('is empty');
    write(sound({ nodes: [node(2)] }));
    expect(alarm).toContain('does not list n1 any more');
    write(sound({ openAccounts: 'nowhere' }));
    expect([settings.inForce.openAccounts, alarm]).toEqual(['nowhere', null]);
  });

  it('may change how much is logged, and says so at the more talkative of both levels', () => {
    write(sound({ log: { level: 'error' } }));
    expect(said).toEqual(['log.level changed from "info" to "error"']);
    write(sound({ log: { level: 'error' }, openAccounts: 'nowhere' }));
    expect(said).toHaveLength(1);
    write(sound({ log: { level: 'debug' }, openAccounts: 'nowhere' }));
    expect(said.at(-1)).toBe('log.level changed from "error" to "debug"');
  });
});

describe('what can only change when the node starts', () => {
  it('waits, and is told with both values: once in the log, and all the time in the status', () => {
    const file = sound({
      nodes: [node(1, { https: 'chat.example.com:8443' }), node(2)],
      timings: { tickMs: 20 },
      limits: { appendBytes: 2_048, lineBytes: 1_024 },
      tls: { certFile: 'cert.pem', keyFile: 'key.pem' },
    });
    write(file);
    write({ ...file, openAccounts: 'nowhere' });
    expect(settings.waiting).toEqual([
      { key: 'timings.tickMs', inForce: '10', inFile: '20' },
      { key: 'limits.appendBytes', inForce: '262144', inFile: '2048' },
      { key: 'tls.certFile', inForce: null, inFile: '"/x/cert.pem"' },
      { key: 'tls.keyFile', inForce: null, inFile: '"/x/key.pem"' },
      { key: 'n1.https', inForce: null, inFile: '"chat.example.com:8443"' },
    ]);
    expect(said.filter((line) => line.endsWith('This takes effect at the next start'))).toHaveLength(5);
    expect(settings.inForce).toMatchObject({ timings: { tickMs: 10 }, limits: { lineBytes: 1_024 } });
    write(sound());
    expect(settings.waiting).toEqual([]);
  });

  it('is a line that would not fit between the nodes yet', () => {
    const small = { peerFrameBytes: 1_048_576, lineBytes: 8_192 };
    start(sound({ limits: small }));
    write(sound({ limits: { peerFrameBytes: 67_108_864, lineBytes: 1_048_576 } }));
    expect(settings.inForce.limits).toMatchObject(small);
    expect(settings.waiting.map(({ key }) => key)).toEqual(['limits.lineBytes', 'limits.peerFrameBytes']);
  });

  it('is where other nodes listen, as long as that of this one waits: nobody is sent where nobody listens yet', () => {
    const https = (n: number) => ({ https: `chat${n}.example.com:8443` });
    const tls = { certFile: 'cert.pem', keyFile: 'key.pem' };
    start(sound({ tls }));
    write(sound({ tls, nodes: [node(1, https(1)), node(2, https(2)), node(3, https(3))] }));
    expect(settings.inForce.nodes.map((it) => it.https?.host)).toEqual([
      undefined,
      undefined,
      'chat3.example.com',
    ]);
    write(sound({ tls, nodes: [node(1), node(2, https(2))] }));
    expect(settings.inForce.nodes.map((it) => it.https?.host)).toEqual([undefined, 'chat2.example.com']);
  });
});

it('a limit that is for new clusters is told of as such', () => {
  write(sound({ limits: { historyDays: 30 } }));
  expect(said).toEqual([
    `limits.historyDays changed from 36500 to 30 in ${FILE}. This applies only to new clusters, so nothing changed here`,
  ]);
});
