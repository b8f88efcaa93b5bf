/* The lists and secrets that commands read from files. A mock replaces the cluster, and records requests. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { keyFromEnvironment } from '../../../src/cli/api/credentials.ts';
import { run } from '../../../src/cli/main.ts';
import { readFolderKey } from '../../../src/secrets/cluster-keys.ts';
import { ENCODINGS } from '../../support/encodings.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

/** The body of each request to the cluster. */
const bodies = vi.hoisted((): unknown[] => []);

vi.mock('../../../src/cli/api/query-cluster.ts', () => ({
  queryCluster: async () => ({ answers: [], members: [] }),
}));
vi.mock('../../../src/cli/api/credentials.ts', async (importOriginal) => ({
  ...(await importOriginal<object>()),
  operatorCredentials: () => [],
}));
vi.mock('../../../src/cli/api/admin-request.ts', () => ({
  pickNodeAddress: () => 'n1',
  async sendAdminRequest(_http: string, { body }: { body: unknown }) {
    bodies.push(body);
    return { code: 'done', message: 'Done.' };
  },
}));

const folder = temporaryFolder();
afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

/** Writes a file that only its owner can read, and returns its path. */
function save(contents: Buffer | string, name = 'input'): string {
  writeFileSync(join(folder, name), contents, { mode: 0o600 });
  return join(folder, name);
}

/** Runs a command in this process. Returns its exit code, its error output, and its requests. */
async function conclave(...words: readonly string[]) {
  bodies.length = 0;
  let errors = '';
  vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  vi.spyOn(process.stderr, 'write').mockImplementation((text) => {
    errors += String(text);
    return true;
  });

  return { exitCode: await run(['node', 'conclave', ...words]), errors, bodies };
}

const invite = (...options: readonly string[]) => conclave('invitations', 'create', ...options);

describe('conclave invitations create', () => {
  /** The third column has a manager's address, which must not be invited. */
  const LIST = 'Name;E-Mail;Chefin\r\nJörg;jo@müller.example;boss@example.com\r\nAnn;ann@example.com;\r\n';

  // `ENCODINGS` has the Unicode encodings in which a file may be saved, each with a function that encodes.
  it.each(ENCODINGS)('sends the node only the addresses of a file in %s', async (_, encode) => {
    expect(await invite('--to-file', save(encode(LIST)))).toMatchObject({
      exitCode: 0,
      // An international domain is sent in its ASCII form.
      bodies: [{ to: 'jo@xn--mller-kva.example,ann@example.com' }],
    });
  });

  it('invites the addresses of a list in Windows-1252, unless one of them cannot be decoded', async () => {
    const inviteAll = (list: string) => invite('--to-file', save(Buffer.from(list, 'latin1')));

    expect((await inviteAll(LIST.replace('müller', 'mueller'))).bodies).toEqual([
      { to: 'jo@mueller.example,ann@example.com' },
    ]);
    const { exitCode, errors, bodies } = await inviteAll(LIST);
    expect([exitCode, bodies]).toEqual([2, []]);
    expect(errors).toMatch(/^[^\ufffd]*line 2[^\ufffd]*UTF-8[^\ufffd]*$/);
  });

  it('collects repeated options, and reads each list with its own header', async () => {
    const files = [save('Email,Boss\nc@x.de,z@x.de', 'one'), save('Boss;Email\nz@x.de;a@x.de', 'two')];
    const options = ['--to', 'a@x.de', '--to', 'b@x.de', ...files.flatMap((file) => ['--to-file', file])];

    // z@x.de is in the column of bosses, and a@x.de is sent only once.
    expect((await invite(...options)).bodies).toEqual([{ to: 'a@x.de,b@x.de,c@x.de' }]);
  });

  it('names the faulty entries of all lists, and sends nothing', async () => {
    const file = save('Name,Email\nAnn,ann@x.de\nBen,ben.x.de');
    const { exitCode, errors, bodies } = await invite('--to', 'Bob <b@x.de>; Sales', '--to-file', file);

    expect([exitCode, bodies]).toEqual([2, []]);
    // The error lists the faulty entry of --to, and then that of the file, which is named "input".
    expect(errors).toMatch(/--to must .*\n {2}line 1: "Sales"[^]*input must .*\n {2}line 3: "Ben, ben.x.de"/);
  });

  it.each([
    ['is empty', '\r\n'],
    ['Save it as CSV', 'PK\x03\x04 ann@example.com'],
    ['is not UTF-8', Buffer.from('ann@example.com', 'utf16le')],
    ['is larger than 4 MB', ' '.repeat(4 * 2 ** 20 + 1)],
  ])('refuses a file with "%s"', async (reason, contents) => {
    const errors = expect.stringContaining(reason);
    expect(await invite('--to-file', save(contents))).toEqual({ exitCode: 2, errors, bodies: [] });
  });
});

describe('a file with a secret', () => {
  const KEY = 'k'.repeat(43);

  it.each(ENCODINGS)('is read in %s', async (_, encode) => {
    const file = save(encode('pä ß€"\r\n'));
    expect((await conclave('email', 'setup', 'smtp://mail', '--password-file', file)).bodies).toMatchObject([
      { password: 'pä ß€"' },
    ]);
    expect((await conclave('sso', 'setup', 'https://login', '--secret-file', file)).bodies).toMatchObject([
      { secret: 'pä ß€"' },
    ]);

    expect(readFolderKey(save(encode(`${KEY}\r\n`)))).toBe(KEY);
    vi.stubEnv('CONCLAVE_KEY', save(encode(JSON.stringify({ identity: 'ann', key: KEY }))));
    expect(keyFromEnvironment()?.key).toBe(KEY);
  });

  it.each(['email setup smtp://mail --password-file', 'sso setup https://login --secret-file'])(
    'is named in a warning of %s if it is empty',
    async (command) => {
      for (const contents of ['', ' \r\n', '\ufeff']) {
        const file = save(contents);
        expect((await conclave(...command.split(' '), file)).errors).toContain(`${file} is empty`);
      }
    },
  );

  it('is refused if its letters would be lost', async () => {
    const file = save(Buffer.from('pässword', 'latin1'));
    expect(await conclave('email', 'setup', 'smtp://mail', '--password-file', file)).toEqual({
      exitCode: 2,
      errors: expect.stringContaining('Save it as UTF-8'),
      bodies: [],
    });
  });
});
