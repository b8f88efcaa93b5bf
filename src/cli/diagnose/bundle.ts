/*
 * `conclave doctor --bundle` writes a diagnostic file for support requests. It has the output of `status` and
 * `doctor`, each node's settings and log, and its recording (the recent inputs of its Raft core). It reads
 * only sources that hold no messages, and `redacted` removes any secrets and personal data that remain.
 */

import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { release, totalmem } from 'node:os';
import { join } from 'node:path';
import { shellWord } from '../../base/shell-command.ts';
import { MIB } from '../../base/units.ts';
import { unlessFailed } from '../../base/unless-failed.ts';
import { ENDPOINTS } from '../../config/check-cluster.ts';
import { formatAddress } from '../../config/address.ts';
import { nodeDataDir, type ClusterConfig } from '../../config/cluster-config.ts';
import { settingsOf } from '../../config/load-config.ts';
import { RECENT_LINES, isAboutNode, savedLog } from '../../node/monitoring/recent-log.ts';
import { THIS_RELEASE } from '../../node/release.ts';
import type { NodeAnswer } from '../api/query-node.ts';
import { fetchJson } from './compare-settings.ts';
import { diagnose, type Diagnosis, type DoctorOptions } from './doctor.ts';
import { report } from './findings.ts';
import { formatLogLine } from '../node/node-log.ts';
import { CliError, EXIT, explainError, printLines, systemdTemplate, withoutColours } from '../output.ts';
import { replay } from '../replay/replay.ts';
import {
  fetchRecordings,
  recordingsElement,
  parseRecordings,
  type Recordings,
} from '../replay/recordings.ts';
import { judgeCluster } from './cluster-health.ts';
import { renderStatus } from './status.ts';

const JOURNAL_TIMEOUT_MS = 10_000;

/**
 * Writes the diagnostic file.
 * @returns the exit code: 0 once the file is written, even if the cluster is unhealthy.
 */
export async function bundleCommand(file: string, options: DoctorOptions): Promise<number> {
  const versions = `Conclave ${THIS_RELEASE.version}, Node.js ${process.version}, ${process.platform} ${release()} ${process.arch}, ${Math.round(totalmem() / MIB)} MB of memory`;
  const { sections, attachment } = await collect({ ...options, onFault: () => undefined }).catch(
    (error: unknown): Contents => ({ sections: [['doctor', explainError(error).sentence]], attachment: '' }),
  );

  const text = [['this machine', `${new Date().toISOString()}\n${versions}`], ...sections]
    .map(([title, body]) => `== ${title} ==\n${body}\n\n`)
    .join('');

  try {
    // `mode` applies only to a new file.
    if (statSync(file, { throwIfNoEntry: false })?.isFile() === true) chmodSync(file, 0o600);
    writeFileSync(file, redacted(text) + attachment, { mode: 0o600 });
  } catch (cause) {
    throw new CliError(`cannot write ${file} (${(cause as NodeJS.ErrnoException).code}).`);
  }

  printLines(
    `Wrote ${shellWord(file)}, with ${sections.length + 1} sections of plain text.`,
    'It has no messages, passwords or secrets. It does name hosts, addresses, paths and operators, so read it before you share it.',
  );
  return EXIT.ok;
}

interface Contents {
  readonly sections: readonly (readonly [title: string, body: string])[];
  /**
   * The recordings (recent inputs of each node's Raft core), in the form that `conclave replay --from` reads.
   */
  readonly attachment: string;
}

const json = (value: unknown): string => JSON.stringify(value, null, 2);

async function collect(options: DoctorOptions): Promise<Contents> {
  const diagnosis = await diagnose(options, 'nodes-only');
  const { config, findings, cluster } = diagnosis;
  const { answers } = cluster;
  const nodeSections = await Promise.all(answers.map((answer) => nodeSectionsFor(answer, diagnosis)));
  const recordings = await collectRecordings(options, diagnosis);
  return {
    sections: [
      ['status', renderStatus(answers, judgeCluster(answers), withoutColours)],
      ['doctor', report(findings, answers, withoutColours)],
      ...(config === null ? [] : [[`settings in ${config.file}`, json(localSettings(config))] as const]),
      ...nodeSections.flat(),
      ['replay', replayText(recordings)],
    ],
    attachment: recordings.recordings.length === 0 ? '' : `${recordingsElement(recordings.recordings)}\n`,
  };
}

/**
 * Returns the parsed settings. The file's text is not used, because a comment or a misspelled key in it could
 * hold anything.
 */
function localSettings(config: ClusterConfig): object {
  const { dataDir, secretFile, tls } = config;
  const nodes = config.nodes.map((node) => ({
    id: node.id,
    publicUrl: node.publicUrl,
    ...Object.fromEntries(ENDPOINTS.map((key) => [key, node[key] && formatAddress(node[key])])),
  }));
  return { nodes, dataDir, secretFile, tls, ...settingsOf(config) };
}

/** Returns one node's sections: its status, settings and log, or only the log if it is down. */
async function nodeSectionsFor(answer: NodeAnswer, diagnosis: Diagnosis): Promise<Contents['sections']> {
  const { node } = answer;
  const fetchPath = (path: string): Promise<unknown> =>
    fetchJson(answer, path, diagnosis.cluster, diagnosis.config);
  const { lines } = ((await fetchPath('/log')) ?? {}) as { readonly lines?: readonly string[] };
  const log = lines === undefined ? localLog(answer, diagnosis) : { from: 'the running node', lines };
  const logSection = [`${node}: log, from ${log.from}`, log.lines.map(logLine).join('\n')] as const;

  if (answer.kind === 'down') return [logSection];
  const settings = diagnosis.settings.find((report) => report.of === node)?.settings;
  return [
    [`${node}: status`, json(answer.status)],
    [`${node}: settings`, json({ settings, limits: await fetchPath('/limits') })],
    logSection,
  ];
}

/**
 * Reads a node's log from the systemd journal or its data folder on this machine. Used if the node is down
 * or rejects this command's key.
 */
function localLog(
  { node }: NodeAnswer,
  { config, cluster }: Diagnosis,
): { readonly from: string; readonly lines: readonly string[] } {
  const unitPrefix = systemdTemplate(cluster.answers.flatMap((it) => (it.kind === 'up' ? it.status : [])));
  const journal = unitPrefix === null ? [] : orEmpty(() => readJournal(`${unitPrefix}${node}`));
  if (journal.length > 0) return { from: 'the journal', lines: journal };

  // A node saves its last lines in its data folder when it exits, unless it is killed.
  const saved = config === null ? [] : orEmpty(() => savedLog(nodeDataDir(config, node)));
  return saved.length > 0
    ? { from: 'its last exit that was not a kill', lines: saved }
    : { from: 'nowhere', lines: [`Not available here. Also create a bundle on the machine of ${node}.`] };
}

/** Matches the journal's other useful lines: startup errors, fatal V8 errors, and systemd's own messages. */
const EXIT_LINE = /^(?:conclave: |FATAL ERROR: |\S+\.service: )/;

function readJournal(unit: string): readonly string[] {
  const args = ['--unit', unit, '--output=cat', '--no-pager', `--lines=${10 * RECENT_LINES}`];
  return execFileSync('journalctl', args, { timeout: JOURNAL_TIMEOUT_MS, maxBuffer: 2 ** 26, stdio: 'pipe' })
    .toString()
    .split('\n')
    .filter((line) => isAboutNode(line) || EXIT_LINE.test(line))
    .slice(-RECENT_LINES);
}

/** Returns an empty list if `read` throws. */
const orEmpty = <T>(read: () => readonly T[]): readonly T[] => unlessFailed(read) ?? [];

/**
 * Formats a log line with its date in UTC. An error contributes only its stack, because its message may quote
 * user input.
 */
function logLine(line: string): string {
  try {
    const { time, err, ...rest } = JSON.parse(line) as {
      time: number;
      err?: { stack?: string; code?: string };
      level: number;
    };

    const stack = (err?.stack ?? '').split('\n');
    // Keep the stack frames. Keep the message (line 0) only for errors with a code, which come from Conclave
    // or the system.
    const safeLines = stack.filter(
      (row, index) => (index === 0 && err?.code !== undefined) || /^ {4}at .*:\d+\)?$/.test(row),
    );

    // Replace the first word, a time of day, with the full date and time.
    const text = formatLogLine(JSON.stringify(rest), withoutColours).replace(
      /^\S+/,
      new Date(time).toISOString(),
    );
    return [text, ...safeLines.map((row) => `  ${formatLogLine(row, withoutColours)}`)].join('\n');
  } catch {
    return formatLogLine(line, withoutColours);
  }
}

/**
 * Fetches the recordings of running nodes. Adds the newest one that an invariant error left in each local
 * data folder, even if that node runs again, because its current recording lacks the error.
 */
async function collectRecordings(
  options: DoctorOptions,
  { config, cluster }: Diagnosis,
): Promise<Recordings> {
  const { recordings, missing } = await fetchRecordings(options).catch((error: unknown): Recordings => ({
    recordings: [],
    missing: [explainError(error).sentence],
  }));

  const saved = cluster.answers.flatMap(({ node }) => {
    if (config === null) return [];
    // A node saves at most three recordings, numbered from the oldest.
    const file = [3, 2, 1]
      .map((fileNumber) => join(nodeDataDir(config, node), `recording-${fileNumber}.json`))
      .find(existsSync);
    return file === undefined ? [] : orEmpty(() => parseRecordings(readFileSync(file, 'utf8'), file));
  });
  return { recordings: [...recordings, ...saved], missing };
}

function replayText(recordings: Recordings): string {
  try {
    const { title, warnings, violations } = replay(recordings);
    return [title, ...warnings, ...violations, 'To see every step: conclave replay --from THIS-FILE'].join(
      '\n',
    );
  } catch (error) {
    return explainError(error).sentence;
  }
}

/** Patterns of text that must not leave the machine, each with its replacement. */
const REDACTIONS: readonly (readonly [RegExp, string])[] = [
  // The string, list or object that a configuration error quotes, as in `must be a number, not "VALUE"`. It
  // extends to the end of the line, or to the next sentence. Inside JSON, a backslash precedes the quote.
  [/(?<=, not )\\?["[{].*?(?=\. The last valid|$)/gm, '[removed]'],
  // The text at a syntax error: `line 3, column 7: VALUE is not valid here`.
  [/(?<=, column \d{1,9}: ).{1,200}?(?= is not valid here)/g, '[removed]'],
  // The login in a URL: `smtp://USER:PASSWORD@mail.example.com`.
  [/(?<=:\/\/)[^\s/"]{1,500}@/g, '[removed]@'],
  // A URL's query: `/login/done?NAME=VALUE`.
  [/(?<=[\w/]\?)\w{1,50}=[^\s"]+/g, '[removed]'],
  // A secret or a key, perhaps pasted in place of a path. 32 bytes are 43 characters in base64url.
  [/[\w-]{43,}/g, '[removed]'],
  // Accounts, rooms and webhook codes in the paths of requests: `/people/NAME/ban`, `/hooks/CODE`.
  [/(?<=\/(?:people|rooms|hooks|webhooks)\/)[^\s"]+/g, '[removed]'],
  // Email addresses, but not systemd units such as `conclave@n1.service`.
  [/(?<![\w.+-])[\w.+-]{1,64}@(?![\w-]+\.service\b)[\w-]{1,63}\.[\w.-]+/g, '[email]'],
];

/** Removes secrets and personal data from a text. Pure. */
export const redacted = (text: string): string =>
  REDACTIONS.reduce((rest, [pattern, replacement]) => rest.replace(pattern, replacement), text);
