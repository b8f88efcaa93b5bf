/* Tests what `conclave join` leaves behind if it fails. A script stands in for `ssh`. */

import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { joinCommand, rollBack } from '../../../src/cli/setup/join.ts';
import { replacementCommand } from '../../../src/cli/setup/system.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

let folder: string;

beforeEach(() => {
  folder = temporaryFolder();
});
afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

describe('conclave join', () => {
  it('removes the copied configuration again if it cannot copy the secret', async () => {
    const nodes = [{ id: 'n1', peer: '127.0.0.1:7001', client: '127.0.0.1:6666', http: '127.0.0.1:8001' }];
    const config = JSON.stringify({ dataDir: 'data', secretFile: 'secret.json', nodes });
    const script = `#!/bin/sh\ncase "$5" in *secret.json*) exit 1;; *) echo '${config}';; esac\n`;
    writeFileSync(join(folder, 'ssh'), script, { mode: 0o755 });
    vi.stubEnv('PATH', `${folder}${delimiter}${process.env['PATH']}`);
    vi.stubEnv('CONCLAVE_UNIT', 'conclave@');
    const etc = join(folder, 'etc');
    mkdirSync(etc);

    const joining = joinCommand('127.0.0.1', { config: join(etc, 'cluster.config.json') });
    await expect(joining).rejects.toThrow(/cannot copy \S+secret\.json/);
    expect(readdirSync(etc)).toEqual([]);
  });

  it('finishes its rollback and warns if one step of it fails', () => {
    const warn = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
    const undone: string[] = [];
    const fail = (): never => {
      throw new Error('no space left');
    };

    rollBack([() => undone.push('first'), fail, () => undone.push('last')]);
    expect(undone).toEqual(['last', 'first']);
    expect(warn).toHaveBeenCalledWith(expect.stringContaining('could not be undone (no space left)'));
  });

  it("replaces another machine's configuration only if the whole text has arrived", () => {
    const file = join(folder, "ann's.json");
    writeFileSync(file, 'old');
    const text = 'naïve and new';
    const send = (input: string) => {
      const { status } = spawnSync('sh', ['-c', replacementCommand(file, text)], { input });
      return [status === 0, readFileSync(file, 'utf8')];
    };

    expect(send('')).toEqual([false, 'old']);
    expect(send(text.slice(0, -1))).toEqual([false, 'old']);
    expect(send(text)).toEqual([true, text]);
  });
});
