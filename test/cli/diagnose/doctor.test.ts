/*
 * `conclave doctor` examines the nodes' status and settings. Its findings are `toDo` (what is broken),
 * `toSetUp`, `unknown` (things that it could not check) and `known` (information).
 *
 * `up` and `down` build a node's answer to a status query. In a status, `disk.shrunk` is the recent loss of
 * free space, `files.mostBytes` is the limit for all uploads, and `slowSyncMs` is the 99th percentile of the
 * time to sync the disk. In `settings`, `of` is the node, and `strangers` is the section for abuse limits.
 *
 * By default, `up` is a follower of n2 in term 7, and runs version 1.2.0. `down` refuses connections at
 * 127.0.0.1:8003.
 */

import { describe, expect, it } from 'vitest';
import { unlinkedNote } from '../../../src/cli/diagnose/doctor.ts';
import { examine, type Examination } from '../../../src/cli/diagnose/examine.ts';
import { report, type Findings } from '../../../src/cli/diagnose/findings.ts';
import { comparedSettings, resolveConfig } from '../../../src/config/load-config.ts';
import type { MemberStatus, NodeStatus } from '../../../src/status/node-status.ts';
import { down, up } from './node-answers.ts';

const NOW = '2026-12-20T12:00:00.000Z';
const GB = 1e9;
const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const daysFromNow = (days: number): string => new Date(Date.parse(NOW) + days * DAY_MS).toISOString();

const membersAt = (host: string, ids: readonly string[]): readonly MemberStatus[] =>
  ids.map((id) => ({
    id,
    role: 'voter',
    folderId: 'ab',
    peer: `${host}:7001`,
    client: `${host}:6666`,
    http: `${host}:8001`,
    promote: false,
    replaces: null,
  }));
const IDS = ['n1', 'n2', 'n3'];
const members = membersAt('127.0.0.1', IDS);

const NIGHTLY = {
  at: daysFromNow(-0.5),
  outcome: 'saved',
  folder: '/mnt/b',
  sharesDisk: true,
  isCopiedElsewhere: false,
  copiedAt: daysFromNow(-1),
  overdue: null,
} as const;

/** The only backup was made by hand. */
const OLD_BACKUP = { backupAt: daysFromNow(-9), nightlyBackup: null };

const SET_UP = {
  administrators: 1,
  administratorsWithAddress: 1,
  isFirstInvitationOpen: false,
  isEmailOn: true,
  raisesAlarms: true,
};

const HEALTHY: Partial<NodeStatus> = {
  members,
  startedAt: daysFromNow(-30),
  keys: null,
  disk: { freeBytes: 50 * GB, sizeBytes: 100 * GB, shrunk: { bytes: 0.1 * GB, inMs: DAY_MS } },
  slowSyncMs: 10,
  certificateEndsAt: daysFromNow(60),
  openFiles: { limit: 65_536, clients: 20_000 },
  backupAt: daysFromNow(-1),
  nightlyBackup: NIGHTLY,
  backupsKnownSince: daysFromNow(-30),
};

/** The answers of three healthy nodes, with `changes` applied to n1. */
const answersWithN1 = (changes: Partial<NodeStatus> = {}): Examination['answers'] => [
  up('n1', { ...HEALTHY, ...changes }),
  up('n2', { ...HEALTHY, role: 'leader' }),
  up('n3', HEALTHY),
];

/** The answers of three healthy nodes, with `changes` applied to all. */
const answersWith = (changes: Partial<NodeStatus>): Examination['answers'] =>
  IDS.map((id) => up(id, { ...HEALTHY, role: id === 'n2' ? 'leader' : 'follower', ...changes }));

const runDoctor = (changes: Partial<Examination> = {}): Findings =>
  examine({
    answers: answersWithN1(),
    members,
    config: null,
    settings: [],
    setUp: SET_UP,
    nowMs: Date.parse(NOW),
    ...changes,
  });

/** The problems that the doctor reports when `changes` are applied to n1. */
const toDo = (changes: Partial<NodeStatus>): readonly string[] =>
  runDoctor({ answers: answersWithN1(changes) }).toDo;

/** What is still to set up, in a cluster in which nothing may be broken. */
function toSetUp(changes: Partial<Examination>): readonly string[] {
  const findings = runDoctor(changes);
  expect(findings.toDo).toEqual([]);
  return findings.toSetUp ?? [];
}

const noColours = (_style: unknown, text: string): string => text;

describe('conclave doctor', () => {
  it('reports nothing to do for a healthy cluster', () => {
    const findings = runDoctor();
    expect(findings).toEqual({ toDo: [], unknown: [] });
    expect(report(findings, answersWithN1(), noColours)).toBe(
      'Nothing to do: all 3 nodes are healthy (leader n2, term 7, can lose 1 more node).',
    );
  });

  it('suggests push notifications until an operator decides, without failing', () => {
    const undecided = IDS.map((id) =>
      up(id, { ...HEALTHY, role: id === 'n2' ? 'leader' : 'follower', pushUndecided: true }),
    );
    expect(runDoctor({ answers: undecided })).toEqual({
      toDo: [],
      unknown: [],
      toSetUp: [expect.stringContaining('conclave push on')],
    });

    // If only one node reports it, there is no suggestion.
    expect(runDoctor({ answers: answersWithN1({ pushUndecided: true }) }).toSetUp).toBeUndefined();
  });

  it("includes the nodes' own warnings", () => {
    expect(toDo({ alarms: ['the clock of n2 is 3 days ahead. Set it right'] })).toEqual([
      'n1: the clock of n2 is 3 days ahead. Set it right',
    ]);
  });

  it('reports a node that is down, with the command to start it', () => {
    const answers = [...answersWithN1().slice(0, 2), down('n3')];
    expect(runDoctor({ answers }).toDo).toEqual([
      'n3: does not answer (127.0.0.1:8003 refuses connections). Start it on its machine: npx --no conclave node n3',
    ]);
  });

  it('suggests systemctl to start a node if systemd runs the others', () => {
    const answers = [
      up('n1', { ...HEALTHY, unit: 'chat@n1.service' }),
      ...answersWithN1().slice(1, 2),
      down('n3'),
    ];
    expect(runDoctor({ answers }).toDo[0]).toContain('Start it on its machine: systemctl start chat@n3');
  });

  it('reports a cluster without a majority', () => {
    const answers = [up('n1', { ...HEALTHY, leader: null }), down('n2'), down('n3')];
    expect(runDoctor({ answers }).toDo).toContain(
      'The cluster does not accept messages: no majority, 1 of 3 nodes up, need 2 (missing: n2, n3)',
    );
  });

  it('reports every node and the missing majority if no node answers', () => {
    const findings = runDoctor({ answers: IDS.map(down), members: [] });
    // One problem for each of the three nodes, and one for the cluster.
    expect(findings.toDo).toHaveLength(4);
    expect(findings.toDo.at(-1)).toBe(
      'The cluster does not accept messages: no majority, 0 of 3 nodes up, need 2 (missing: n1, n2, n3)',
    );
    expect(findings.unknown).toEqual([]);
  });

  it('predicts when a disk will be full', () => {
    const disk = { freeBytes: 6 * GB, sizeBytes: 100 * GB, shrunk: { bytes: 2 * GB, inMs: DAY_MS } };
    expect(toDo({ disk })).toEqual([
      'n1: the disk has 6.0 GB free, 2.0 GB less than 24 hours ago. It will be full in about 3 days. Free up space, or use a larger disk',
    ]);
  });

  it('does not predict when a disk will be full from less than an hour of data', () => {
    const disk = { freeBytes: 6 * GB, sizeBytes: 100 * GB, shrunk: { bytes: 2 * GB, inMs: HOUR_MS / 2 } };
    expect(runDoctor({ answers: answersWithN1({ disk }) })).toEqual({
      toDo: [],
      unknown: ['when the disks of n1 will be full (needs an hour of data)'],
    });
  });

  it('reports a disk with too little space for the next snapshots', () => {
    const disk = { freeBytes: 2 * GB, sizeBytes: 100 * GB, shrunk: { bytes: 0, inMs: DAY_MS } };
    expect(toDo({ disk })).toEqual([]);
    // A node needs 1 GB, and room for two snapshots.
    expect(toDo({ disk, snapshot: { index: 1, bytes: GB, at: null } })).toEqual([
      'n1: the disk has 2.0 GB free, but needs 3.0 GB. Free up space',
    ]);
  });

  it('advises a change of limits only while a majority of the disks can store it', () => {
    const disk = { freeBytes: 5 * GB, sizeBytes: 100 * GB, shrunk: { bytes: 0, inMs: DAY_MS } };
    const smallDisk = { ...HEALTHY, disk, files: { count: 1, bytes: GB, missing: 0, mostBytes: 10 * GB } };
    const fullDisk = { ...smallDisk, diskFull: true, disk: { ...disk, freeBytes: 0 } };
    // n1's disk is full, and n2's is not, so n3 decides whether a majority can store a change.
    const advice = (third: Partial<NodeStatus>): string => {
      const answers = [up('n1', fullDisk), up('n2', { ...smallDisk, role: 'leader' }), up('n3', third)];
      return report(runDoctor({ answers }), answers, noColours);
    };
    expect(advice(smallDisk)).toContain('conclave limits');
    expect(advice(fullDisk)).toContain('read-only: disk full on n1 and n3');
    expect(advice(fullDisk)).not.toContain('conclave limits');
  });

  it('reports the size of uploaded files, and disks too small for the file limit', () => {
    const storedFiles = { count: 1_200, bytes: 3 * GB, missing: 0, mostBytes: 10 * GB };
    const answers = answersWith({ files: storedFiles });
    const findings = runDoctor({ answers });
    expect(findings.toDo).toEqual([]);
    expect(report(findings, answers, noColours).split('\n').at(-1)).toBe(
      'Each node stores 1,200 files (3.0 GB). The limit allows 7.0 GB more.',
    );

    // Files may exceed their limit by an eighth, so 11.25 − 3 = 8.25 GB more can arrive. The disk has room
    // for 3 + 5 GB of files, less 1 GB for the log. 5,900 MiB and its eighth fit into those 7 GB.
    const disk = { freeBytes: 5 * GB, sizeBytes: 100 * GB, shrunk: { bytes: 0, inMs: DAY_MS } };
    const toSetUpWith = (ofN1: NodeStatus['disk']): readonly string[] =>
      toSetUp({ answers: answers.with(0, up('n1', { ...HEALTHY, disk: ofN1, files: storedFiles })) });
    expect(toSetUpWith(disk)).toEqual([
      'n1: the disk has 5.0 GB free, but the file limit allows 8.3 GB more. Use a larger disk, or lower the limit: npx --no conclave limits filesMB=5900',
    ]);

    // Here the limit that fits would be below the 3 GB that are stored.
    expect(toSetUpWith({ ...disk, freeBytes: 1.2 * GB })).toEqual([
      expect.stringMatching(
        /Use a larger disk or free up space\. A limit that fits this disk would delete the oldest files$/,
      ),
    ]);
  });

  it.each([
    [[], /^No running node has 192.0.2.10/],
    [['n2'], null],
    [['n1', 'n3'], /^n1 and n3 each have 192.0.2.10. Allow VRRP/],
  ])('judges a floating address that is held by %j', (holders: readonly string[], problem) => {
    const answers = IDS.map((id) => {
      const floatingAddress = { address: '192.0.2.10', isHeld: holders.includes(id), isChecked: true };
      return up(id, { ...HEALTHY, floatingAddress, role: id === 'n2' ? 'leader' : 'follower' });
    });
    expect(runDoctor({ answers }).toDo).toEqual(problem === null ? [] : [expect.stringMatching(problem)]);
  });

  it.each([
    ['acme', 0],
    ['given', 1],
  ] as const)('asks to renew a certificate with 18 days left only if it was given (%s)', (source, count) => {
    const siteCertificate = { source, fingerprint: 'AB', isValid: true, order: null };
    const answers = answersWith({ siteCertificate, certificateEndsAt: daysFromNow(18) });
    expect(runDoctor({ answers }).toDo).toHaveLength(count);
  });

  it('reports uploaded files that are missing on one node or on all', () => {
    const storedFiles = { count: 3, bytes: 3_000, missing: 1, mostBytes: GB };
    expect(runDoctor({ answers: answersWith({ files: { ...storedFiles, lost: 1 } }) }).toDo[0]).toContain(
      'no node has 1 file attached to messages',
    );

    const others = { ...HEALTHY, files: { ...storedFiles, missing: 0 } };
    const answers = [
      up('n1', { ...HEALTHY, files: storedFiles }),
      up('n2', { ...others, role: 'leader' }),
      up('n3', others),
    ];
    expect(runDoctor({ answers }).toDo).toEqual([
      'Do not replace another disk or machine yet: n1 still lacks 1 file. Missing files are copied from the other nodes. If the number does not fall, check the log and start any nodes that are down',
    ]);
  });

  it('reports a certificate that expires in 20 days, but leaves the last week to the node', () => {
    // The doctor warns from 21 days before the end. In the last 7 days, the node's own warning replaces that.
    expect(toDo({ certificateEndsAt: daysFromNow(22) })).toEqual([]);
    expect(toDo({ certificateEndsAt: daysFromNow(20) })).toEqual([
      'n1: the TLS certificate expires in 20 days. Renew it',
    ]);
    expect(toDo({ certificateEndsAt: daysFromNow(6) })).toEqual([]);

    const withDoubtfulCertificate = runDoctor({
      answers: answersWithN1({ certificateDoubt: 'its issuer is not in the file' }),
    });
    expect(withDoubtfulCertificate).toEqual({
      toDo: [],
      unknown: ['whether all clients accept the certificate. n1: its issuer is not in the file'],
    });
  });

  it('reports slow disk syncs', () => {
    expect(toDo({ slowSyncMs: 250 })).toEqual([]);
    expect(toDo({ slowSyncMs: 500 })[0]).toContain('1% of disk writes take longer than 250 ms');
  });

  it('reports a low limit on open files', () => {
    expect(toSetUp({ answers: answersWithN1({ openFiles: { limit: 1_024, clients: 640 } }) })[0]).toContain(
      'n1: the limit of 1024 open files allows only 640 clients',
    );
    // Here the configuration limits the clients, not the system.
    expect(toSetUp({ answers: answersWithN1({ openFiles: { limit: 20_000, clients: 500 } }) })).toEqual([]);
  });

  it('reports an even number of voters', () => {
    expect(toSetUp({ members: membersAt('127.0.0.1', [...IDS, 'n4']) })).toEqual([
      '4 voting nodes tolerate no more failures than 3. Add or remove a node: npx --no conclave members --help',
    ]);
  });

  it('says that two voters stop if either one does', () => {
    expect(toSetUp({ members: membersAt('127.0.0.1', ['n1', 'n2']) })).toContainEqual(
      expect.stringContaining('With two voting nodes, the chat stops if either one does'),
    );
  });

  it('reports a node without an IRC port if other nodes have one', () => {
    const node = (id: string, index: number) => ({
      id,
      peer: `127.0.0.1:${7001 + index}`,
      client: `127.0.0.1:${6671 + index}`,
      http: `127.0.0.1:${8001 + index}`,
    });
    const withIrc = (ids: readonly string[]) =>
      resolveConfig(
        JSON.stringify({
          nodes: IDS.map((id, index) => ({
            ...node(id, index),
            ...(ids.includes(id) ? { irc: `127.0.0.1:${6681 + index}` } : {}),
          })),
        }),
        '/srv/chat/cluster.config.json',
      );
    const ircFindings = (ids: readonly string[]) =>
      toSetUp({ config: withIrc(ids) }).filter((line) => line.includes('IRC'));
    expect(ircFindings([])).toEqual([]);
    expect(ircFindings(IDS)).toEqual([]);
    expect(ircFindings(['n1', 'n2'])).toEqual([
      expect.stringMatching(/^n3: .* Add irc to the configuration/),
    ]);
  });

  it('reports nodes that run different versions', () => {
    expect(toDo({ version: '1.3.0' })).toEqual([
      'The nodes run different versions (n1: 1.3.0; n2 and n3: 1.2.0). Install the newest one on all machines',
    ]);
  });

  it('reports the lack of a recent backup, unless the nodes cannot know', () => {
    const old = runDoctor({ answers: answersWith(OLD_BACKUP) });
    expect(old.toDo).toEqual([
      'There has been no backup for at least 9 days. Create one, and store it on another machine: npx --no conclave backup FILE',
    ]);
    // Without any backup, the time counts from the start of the record, 30 days ago.
    const neverSaved = { backupAt: null, nightlyBackup: { ...NIGHTLY, outcome: 'failed' } } as const;
    expect(runDoctor({ answers: answersWith(neverSaved) }).toDo).toContainEqual(
      expect.stringContaining('no backup for at least 30 days'),
    );

    // A node that started with an empty folder has no record of earlier backups.
    const justEmptied = runDoctor({
      answers: answersWith({ ...OLD_BACKUP, backupsKnownSince: daysFromNow(-1) }),
    });
    expect(justEmptied).toEqual({
      toDo: [],
      unknown: [expect.stringContaining('whether there is a recent backup')],
      toSetUp: old.toSetUp,
    });

    // A restart keeps the record.
    const restarted = { ...OLD_BACKUP, startedAt: daysFromNow(-1) };
    expect(
      runDoctor({ answers: answersWith({ ...restarted, backupsKnownSince: daysFromNow(-40) }) }).toDo,
    ).toEqual(old.toDo);
  });

  it('counts the nightly backups of the other machines while the node that served them is down', () => {
    const withN1Down = (changes: Partial<NodeStatus>) =>
      runDoctor({ answers: answersWith(changes).with(0, down('n1')) });

    expect(withN1Down({ backupAt: null })).toEqual(withN1Down({}));
  });

  it.each([{ backupAt: daysFromNow(335) }, { backupsKnownSince: daysFromNow(335) }])(
    'reports a date in the future in the record of backups (%#)',
    (record) => {
      expect(runDoctor({ answers: answersWith({ ...OLD_BACKUP, ...record }) }).toDo).toEqual([
        expect.stringContaining('a date in the future'),
      ]);
    },
  );

  it('reports a data folder that is a mount point', () => {
    expect(toSetUp({ answers: answersWith({ folderIsMountPoint: true }) })[0]).toMatch(
      /^n1: the data folder is a mount point.* at dataDir/,
    );
  });

  it('reports settings that differ between nodes, except for the log level', () => {
    const settings = [
      { of: 'n1', settings: { timings: { tickMs: 10, heartbeatMs: 50 }, log: { level: 'debug' } } },
      // `later` stands for a setting that only a later release has. It is no difference either.
      { of: 'n2', settings: { timings: { tickMs: 10, heartbeatMs: 100 }, log: { level: 'info' }, later: 1 } },
    ];
    expect(runDoctor({ settings }).toDo).toEqual([
      'timings.heartbeatMs differs between nodes: 50 (n1), 100 (n2). Set the same value in all files',
    ]);
  });

  it('does not report defaults that have changed between releases', () => {
    const nodes = [{ id: 'n1', peer: '127.0.0.1:1', client: '127.0.0.1:2', http: '127.0.0.1:3' }];
    const former = { signUp: 'open', limits: { clientsPerAccount: 8, whenFull: 'delete-oldest' } };
    const settings = [former, {}, { limits: { whenFull: 'refuse' } }].map((keys, index) => ({
      of: `n${index + 1}`,
      settings: comparedSettings(resolveConfig(JSON.stringify({ nodes, ...keys }), '/c.json')),
    }));
    expect(runDoctor({ settings }).toDo).toEqual([]);
  });

  it('reports a page without an HTTPS address as a problem, and a missing clientTls as information', () => {
    const withPort = (key: string) =>
      runDoctor({ settings: [{ of: 'n1', settings: { [key]: { n1: 'chat.example.com:4' } } }] });

    expect(withPort('clientTls')).toEqual({
      toDo: [expect.stringMatching(/^n1: .* not HTTPS/)],
      unknown: [],
    });
    expect(withPort('https')).toMatchObject({ toDo: [], known: [expect.stringMatching(/^n1: .*clientTls/)] });
  });

  it('reports a publicUrl or a proxy that only one configuration file has', () => {
    const url = 'https://chat.example.com';
    const settings = [
      { of: 'n1', settings: { strangers: { httpProxies: ['10.0.0.5'] }, publicUrl: { n1: url } } },
      { of: 'n2', settings: { strangers: {}, publicUrl: { n1: null } } },
      // n3 stands for a release that does not report these settings, so it is not compared.
      { of: 'n3', settings: { strangers: {} } },
    ];
    expect(runDoctor({ settings }).toDo).toEqual([
      expect.stringContaining(
        'strangers.httpProxies differs between nodes: ["10.0.0.5"] (n1), not set (n2).',
      ),
      expect.stringContaining(`n1.publicUrl differs between nodes: "${url}" (n1), not set (n2).`),
    ]);
  });

  it('reports public addresses that one file lacks, and ignores the order of proxies', () => {
    const node = (id: string, port: number, more = {}) => {
      const [peer, client, http] = [1, 2, 3].map((offset) => `127.0.0.1:${port + offset}`);
      return { id, peer, client, http, ...more };
    };
    /** The settings that the node `of` reports if its file has these proxies and nodes. */
    const fileOf = (of: string, trustedProxies: string[], ...nodes: object[]) => {
      const file = {
        nodes,
        strangers: { trustedProxies },
        tls: { certFile: 'c', keyFile: 'k' },
      };
      return { of, settings: comparedSettings(resolveConfig(JSON.stringify(file), '/srv/c.json')) };
    };

    const [n1, n2] = [node('n1', 7000, { https: 'a.example:443' }), node('n2', 7010)];
    const n4 = node('n4', 7020, { publicUrl: 'https://d.example', clientTls: 'd.example:6697' });
    // n1's file lacks n4, and n4's file lacks the HTTPS address of n1.
    const settings = [
      fileOf('n1', ['10.0.0.1', '10.0.0.2'], n1, n2),
      fileOf('n4', ['10.0.0.2', '10.0.0.1'], node('n1', 7000), n2, n4),
    ];

    expect(runDoctor({ settings }).toDo.map((finding) => finding.replace(/\. Set .*/, ''))).toEqual([
      'n1.https differs between nodes: "a.example:443" (n1), not set (n4)',
      'n4.publicUrl differs between nodes: not set (n1), "https://d.example" (n4)',
      'n4.clientTls differs between nodes: not set (n1), "d.example:6697" (n4)',
    ]);
  });

  it('reports a local configuration file whose nodes differ from the members', () => {
    const configuredNodes = membersAt('127.0.0.1', ['n1', 'n4']).map(({ id }, index) => ({
      id,
      peer: `127.0.0.1:${7001 + index}`,
      client: `127.0.0.1:${6001 + index}`,
      http: `127.0.0.1:${8001 + index}`,
    }));
    const config = resolveConfig(JSON.stringify({ nodes: configuredNodes }), '/srv/cluster.config.json');
    expect(runDoctor({ config }).toDo).toEqual([
      '/srv/cluster.config.json is out of date: add n2 and n3, remove n4',
    ]);
  });
});

describe('what conclave doctor finds still to set up', () => {
  const NOT_COPIED = { ...NIGHTLY, copiedAt: undefined };
  const withUrl = (publicUrl: string | null) => ({
    settings: [{ of: 'n1', settings: { publicUrl: { n1: publicUrl } } }],
  });

  it.each<[string, Partial<Examination>, RegExp]>([
    ['HTTPS', withUrl(null), /^n1: the page has no HTTPS/],
    ['HTTPS at a proxy', withUrl('http://chat.example.com'), /^n1: the page has no HTTPS/],
    [
      'an administrator',
      { setUp: { ...SET_UP, administrators: 0 } },
      /no administrator\. Choose .* grant-admin/,
    ],
    [
      'the first sign-up',
      { setUp: { ...SET_UP, administrators: 0, isFirstInvitationOpen: true } },
      /the link that init/,
    ],
    ['email', { setUp: { ...SET_UP, isEmailOn: false } }, /^No alarm leaves the chat.* email setup/],
    [
      'an address',
      { setUp: { ...SET_UP, administratorsWithAddress: 0 } },
      /^No alarm leaves the chat.* set-email/,
    ],
    ['what older nodes do not report', { setUp: null }, /^No node said whether/],
    [
      'a copy, even of a second disk',
      { answers: answersWith({ nightlyBackup: { ...NOT_COPIED, sharesDisk: false } }) },
      /^Backups are not copied/,
    ],
  ])('includes %s, and then is not "Nothing to do"', (_title, changes, step) => {
    expect(toSetUp(changes)).toEqual([expect.stringMatching(step)]);
    expect(report(runDoctor(changes), answersWithN1(), noColours)).toMatch(
      /^Nothing is broken: all 3 nodes are healthy .*\n\nStill to set up:\n- .*$/,
    );
  });

  it('includes backups in a chat that has never had one, however old it is', () => {
    expect(toSetUp({ answers: answersWith({ backupAt: null, nightlyBackup: null }) })).toEqual([
      expect.stringMatching(/^No machine makes nightly backups.* conclave-backup\.timer/),
      expect.stringMatching(/^Backups are not copied/),
    ]);
  });

  it('omits HTTPS behind a proxy, and copies that one machine has or an operator has declared', () => {
    const declared = answersWith({ nightlyBackup: { ...NOT_COPIED, isCopiedElsewhere: true } });
    expect(toSetUp(withUrl('https://chat.example.com'))).toEqual([]);
    expect(toSetUp({ answers: answersWithN1({ nightlyBackup: NOT_COPIED }) })).toEqual([]);
    expect(runDoctor({ answers: declared })).toEqual({
      toDo: [],
      unknown: [],
      known: [expect.stringContaining('cannot check your copies')],
    });
  });

  it('follows what is broken, and omits backups while a node that may make them is down', () => {
    const answers = answersWith({ nightlyBackup: null }).with(2, down('n3'));
    const findings = runDoctor({ answers, setUp: { ...SET_UP, isEmailOn: false } });
    expect(report(findings, answers, noColours)).toMatch(
      /^Broken:\nn3: .*\n\nStill to set up:\n- No alarm .*$/,
    );
  });

  it('leaves out alarms that the rules lack, but mentions them', () => {
    const findings = runDoctor({ setUp: { ...SET_UP, raisesAlarms: false } });
    expect(findings).toEqual({ toDo: [], unknown: [], known: [expect.stringContaining('raises no alarms')] });
  });
});

describe('the note about unlinked accounts', () => {
  it('names the first accounts, and counts the rest', () => {
    expect(unlinkedNote({ count: 5, names: ['ann', 'bob'] })).toEqual([
      expect.stringContaining(': ann, bob and 3 more. '),
    ]);
  });

  it('says that they can log in, except under sso require all', () => {
    const unlinked = { count: 1, names: ['ann'] };
    expect(unlinkedNote(unlinked)[0]).toContain('can log in without it');
    expect(unlinkedNote({ ...unlinked, mustLink: true })[0]).toContain('cannot log in with a password');
  });

  it('is absent if there are none', () => {
    expect(unlinkedNote({ count: 0, names: [] })).toEqual([]);
  });
});
