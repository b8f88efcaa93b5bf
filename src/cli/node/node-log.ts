/*
 * A node's log output. `openNodeLog` creates the pino logger, and `formatLogLine` turns its JSON lines into
 * readable ones.
 */

import type { Writable } from 'node:stream';
import type { Logger } from 'pino';
import pino from 'pino';
import { MIB } from '../../base/units.ts';
import { unlessFailed } from '../../base/unless-failed.ts';
import type { ClusterConfig } from '../../config/cluster-config.ts';
import type { NodeId } from '../../base/ordered-log.ts';
import type { RecentLog } from '../../node/monitoring/recent-log.ts';
import { rewriteCommands, coloursFor, visibleJson, type Colours, type Style } from '../output.ts';
import { journalPrefix } from './systemd.ts';

/** pino writes levels as numbers. */
const LEVEL = { debug: 20, info: 30, warn: 40, error: 50, fatal: 60 } as const;
const STDOUT_FD = 1;
/** How much log output is buffered for a slow reader. Further lines are dropped. */
const MAX_BUFFERED_BYTES = MIB;

/**
 * Opens a node's log on standard output. If the reader stalls or exits, lines are dropped, and the node never
 * blocks.
 * @param form `lines`: readable, for a terminal. `json`: one JSON object a line, for programs.
 */
export function openNodeLog(
  config: ClusterConfig,
  node: NodeId,
  form: 'lines' | 'json',
  recent?: RecentLog,
): Logger {
  const options = { level: config.log.level, base: { node } };
  const paint = coloursFor(process.stdout);
  const formatLine =
    form === 'json'
      ? jsonLogLine
      : (line: string) => `${formatLogLine(rewriteCommands(line.trimEnd()), paint)}\n`;
  return pino(options, {
    write(line) {
      recent?.add(line);
      writeIfRoom(process.stdout, formatLine(line));
    },
  });
}

/**
 * Formats a JSON log line for standard output, with its priority as a prefix if that goes to the systemd
 * journal. Control characters are escaped, because `journalctl` omits lines that contain them.
 */
function jsonLogLine(line: string): string {
  const level = Number(/^\{"level":(\d+)/.exec(line)?.[1]);
  return journalPrefix(level, STDOUT_FD) + visibleJson(rewriteCommands(line));
}

/** Writes the text, unless the stream is closed or its own buffer would exceed the limit. */
export function writeIfRoom(stream: Writable, text: string): void {
  if (stream.writable && stream.writableLength + text.length <= MAX_BUFFERED_BYTES) stream.write(text);
}

/** Fields that are not printed as `key=value`. The node's name is clear from the prefix or the terminal. */
const HIDDEN_FIELDS = new Set(['level', 'time', 'pid', 'hostname', 'msg', 'node', 'name']);

/**
 * Formats a JSON log line for reading. Fields whose values already appear in the message are omitted. Any
 * other line is only sanitized.
 */
export function formatLogLine(line: string, paint: Colours): string {
  const record = parseRecord(line);
  if (record === null) return sanitized(line);

  const { word, style } = levelOf(record['level']);
  const message = typeof record['msg'] === 'string' ? sanitized(record['msg']) : '';
  const messageWords = new Set(message.split(/[\s,.:;()]+/));

  const fields = Object.entries(record)
    .filter(([key, value]) => !HIDDEN_FIELDS.has(key) && !messageWords.has(String(value)))
    .map(([key, value]) => paint('gray', `${sanitized(key)}=`) + fieldText(value))
    .join(' ');
  const head = `${paint('dim', timeOfDay(record['time']))} ${paint(style, word.padEnd(5))}`;
  return [head, message, fields].filter((part) => part !== '').join(' ');
}

/** Whether a log line's level is below `warn`. */
export const isRoutine = (line: string): boolean => Number(parseRecord(line)?.['level']) < LEVEL.warn;

/** Whether a log line records a successful login. */
export const isLogin = (line: string): boolean => parseRecord(line)?.['event'] === 'login';

function parseRecord(line: string): Readonly<Record<string, unknown>> | null {
  if (!line.startsWith('{')) return null;
  return unlessFailed(() => JSON.parse(line) as Record<string, unknown>);
}

/** Returns the name and colour of one of pino's numeric levels. */
function levelOf(level: unknown): { readonly word: string; readonly style: Style } {
  const number = typeof level === 'number' ? level : LEVEL.info;
  if (number >= LEVEL.fatal) return { word: 'fatal', style: 'red' };
  if (number >= LEVEL.error) return { word: 'error', style: 'red' };
  if (number >= LEVEL.warn) return { word: 'warn', style: 'yellow' };
  if (number >= LEVEL.info) return { word: 'info', style: 'green' };
  return number >= LEVEL.debug ? { word: 'debug', style: 'gray' } : { word: 'trace', style: 'gray' };
}

/** Local time of day to the millisecond. */
function timeOfDay(time: unknown): string {
  const date = new Date(typeof time === 'number' ? time : 0);
  const twoDigits = (n: number): string => String(n).padStart(2, '0');
  const ms = String(date.getMilliseconds()).padStart(3, '0');
  return `${twoDigits(date.getHours())}:${twoDigits(date.getMinutes())}:${twoDigits(date.getSeconds())}.${ms}`;
}

/** Formats a field's value. A string is quoted only if it has spaces, quotes or `=`. */
function fieldText(value: unknown): string {
  if (typeof value === 'string') return sanitized(/^[^\s"=]+$/.test(value) ? value : JSON.stringify(value));
  if (isLoggedError(value)) return sanitized(JSON.stringify(value.message));
  return sanitized(JSON.stringify(value) ?? 'undefined');
}

function isLoggedError(value: unknown): value is { readonly message: string } {
  return (
    typeof value === 'object' &&
    value !== null &&
    'stack' in value &&
    'message' in value &&
    typeof value.message === 'string'
  );
}

/** Replaces control characters, which could control the terminal or start a second line. */
function sanitized(text: string): string {
  return text.replace(/\p{C}/gu, '?');
}
