/*
 * Writes `welcome.csv`, which has the only copy of each imported account's one-time password. The operator
 * may have edited it since the last import, or saved it from a spreadsheet.
 */

import { isUtf8 } from 'node:buffer';
import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { parse } from 'csv-parse/sync';
import { visibleText } from '../../chat/text/visible-text.ts';
import { diskErrorCode, systemCode } from '../../disk/disk.ts';
import { replaceFile } from '../../disk/durable-files.ts';
import { CliError } from '../output.ts';

export type WelcomeRow = readonly [
  mail: string,
  name: string,
  account: string,
  password: string,
  page: string,
];
type Cells = readonly string[];

/** Without this prefix, Excel does not read the file as UTF-8. */
const BYTE_ORDER_MARK = '\ufeff';
const HEADINGS: WelcomeRow = ['mail', 'name', 'account', 'one-time password', 'page'];
const PASSWORD_COLUMN = 3;

/**
 * Adds rows to `welcome.csv`, and creates it if needed. They are on disk when it returns. A file that is in
 * another form than ours is left alone, and `welcome-2.csv` is used.
 * @returns the name of the file.
 * @throws {CliError} if the folder is not writable.
 */
export function writeWelcome(rows: readonly WelcomeRow[], folder: string): string {
  const added = rows.map((row) => row.map(safeCell));

  for (let number = 1; ; number += 1) {
    const name = number === 1 ? 'welcome.csv' : `welcome-${number}.csv`;
    const path = join(folder, name);
    const oldRows = existsSync(path) ? readRows(path) : [];
    if (oldRows === null) continue;

    const kept = oldRows.filter((old) => !added.some((row) => isReplacedBy(old, row)));
    const lines = [HEADINGS, ...kept, ...added].map((row) => `${row.map(quoted).join(',')}\n`);
    try {
      replaceFile(path, BYTE_ORDER_MARK + lines.join(''));
      return name;
    } catch (cause) {
      if (diskErrorCode(cause) !== 'not-allowed') throw cause;
      const problem = systemCode(cause) === 'EROFS' ? 'is read-only' : 'is not writable for you';
      throw new CliError(
        `cannot save the one-time passwords in ${name}, because the folder ${resolve(folder)} ${problem}. Run the command in another folder.`,
        { cause },
      );
    }
  }
}

/** The rows below the headings. Null unless the file is valid CSV in UTF-8, with our headings. */
function readRows(path: string): readonly Cells[] | null {
  try {
    const bytes = readFileSync(path);
    if (!isUtf8(bytes)) return null;

    const [headings, ...rows] = parse(bytes, {
      bom: true,
      record_delimiter: ['\r\n', '\n', '\r'],
      relax_column_count: true,
    });
    return isDeepStrictEqual(headings, HEADINGS) ? rows : null;
  } catch {
    return null;
  }
}

/**
 * A row is written before its account is created. So an interrupted import can leave one whose password never
 * worked. It equals the new row except for that password, unless the operator has edited it.
 */
const isReplacedBy = (old: Cells, row: Cells): boolean =>
  old.length === row.length &&
  old.every((cell, column) => (column === PASSWORD_COLUMN ? PASSWORD.test(cell) : cell === row[column]));

const PASSWORD = /^[a-z0-9]{4}-[a-z0-9]{4}-[a-z0-9]{4}$/;

/**
 * Escapes control characters and formulas. A cell that starts with `=`, `+`, `@` or `-` would run as one, so
 * `'` is put before it. A spreadsheet may also start a cell after a semicolon: `=1;=2` becomes `'=1;'=2`.
 */
const safeCell = (text: string): string => visibleText(text).replaceAll(/(^|;)(?=[ "]*[=+@-])/g, "$1'");

const quoted = (cell: string): string => (/[",;\r\n]/.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell);
