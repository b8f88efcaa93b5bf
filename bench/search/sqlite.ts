/* The same texts in SQLite, through its program `sqlite3`: a plain table, and an FTS5 index of trigrams. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';

const END = 'end of output';

export interface Sqlite {
  readonly pid: number;
  /** Counts the texts that have all these parts, by scanning every one with `LIKE`. */
  countByScan(parts: readonly string[]): Promise<number>;
  /** Reads the newest texts that have all these parts from the index, and returns their number. */
  newestByIndex(parts: readonly string[], limit: number): Promise<number>;
  close(): void;
}

/** @param textsFile has one text on each line, none with a quotation mark. */
export async function openSqlite(database: string, textsFile: string): Promise<Sqlite> {
  const program = spawn('sqlite3', ['-bail', database], { stdio: ['pipe', 'pipe', 'inherit'] });
  await once(program, 'spawn');
  const output = createInterface({ input: program.stdout })[Symbol.asyncIterator]();

  const run = async (statements: string): Promise<readonly string[]> => {
    program.stdin.write(`${statements}\n.print ${END}\n`);
    const rows: string[] = [];
    for (let row = await output.next(); row.value !== END; row = await output.next()) {
      if (row.done === true) throw new Error(`sqlite3 failed at: ${statements}`);
      rows.push(row.value);
    }
    return rows;
  };

  await run('CREATE TABLE messages (text);');
  await run(`.import ${textsFile} messages`);
  await run(`CREATE VIRTUAL TABLE trigrams USING fts5(text, content=messages, tokenize=trigram);
    INSERT INTO trigrams (trigrams) VALUES ('rebuild');`);

  return {
    pid: program.pid!,
    async countByScan(parts) {
      const conditions = parts.map((part) => `text LIKE '%${part}%'`).join(' AND ');
      return Number(await run(`SELECT count(*) FROM messages WHERE ${conditions};`));
    },
    async newestByIndex(parts, limit) {
      const match = parts.map((part) => `"${part}"`).join(' ');
      return (await run(`SELECT text FROM trigrams('${match}') ORDER BY rowid DESC LIMIT ${limit};`)).length;
    },
    close: () => void program.kill(),
  };
}
