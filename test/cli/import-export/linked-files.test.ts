import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { LinkedFiles, isAtSlack } from '../../../src/cli/import-export/linked-files.ts';

const MOST = 1_000;
const CAT = 'a picture of a cat';

let server: Server;
let at: string;
let answer: (request: IncomingMessage, response: ServerResponse) => void;
let asked: string[];
let files: LinkedFiles;

beforeEach(async () => {
  asked = [];
  server = createServer((request, response) => {
    asked.push(request.url ?? '');
    answer(request, response);
  });
  await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening));
  const { port } = server.address() as AddressInfo;
  at = `http://127.0.0.1:${port}`;
  const isTrusted = ({ pathname }: URL): boolean => !pathname.startsWith('/elsewhere');
  files = new LinkedFiles({ isTrusted, retryDelayMs: 1, idleTimeoutMs: 200 });
});
afterEach(() => {
  server.closeAllConnections();
  server.close();
});

/** What comes of a link: a text, null, or why it broke off. */
async function fetched(path: string): Promise<string | null> {
  const body = await files.open(`${at}${path}`, MOST);
  return body === null ? null : (await buffer(body)).toString();
}

describe('a file that an export links', () => {
  it('comes as it is, also where the server leads on', async () => {
    answer = ({ url }, response) =>
      url === '/cat' ? response.writeHead(302, { location: '/there/cat' }).end() : response.end(CAT);
    expect(await fetched('/cat')).toBe(CAT);
    expect(asked).toEqual(['/cat', '/there/cat']);
  });

  it.each([
    [
      'its link has ended, and a page to sign in is shown',
      200,
      { 'content-type': 'text/html; charset=utf-8' },
    ],
    ['it is gone', 404, {}],
    ['the token is missing', 403, {}],
    ['the link leads in a circle', 302, { location: '/cat' }],
    ['the link leads to somebody else', 302, { location: '/elsewhere/cat' }],
    ['it is larger than the cluster takes', 200, { 'content-length': `${MOST + 1}` }],
  ])('is missing if %s', async (_, status, headers) => {
    answer = (_request, response) => response.writeHead(status, headers).end(status === 200 ? undefined : '');
    expect(await fetched('/cat')).toBeNull();
    expect(asked).not.toContain('/elsewhere/cat');
  });

  it('is asked for again while the server is busy', async () => {
    answer = (_, response) =>
      asked.length < 3 ? response.writeHead(asked.length === 1 ? 429 : 502).end() : response.end(CAT);
    expect(await fetched('/cat')).toBe(CAT);
  });

  it('fails if it breaks off, is too long, or the server falls silent', async () => {
    answer = ({ url }, response) => {
      if (url === '/short') response.writeHead(200, { 'content-length': '500' });
      if (url === '/long') response.write('x'.repeat(MOST + 1), () => response.end());
      else response.write(CAT, () => url === '/short' && response.destroy());
    };
    for (const path of ['/short', '/long', '/silent']) await expect(fetched(path)).rejects.toThrow();
  });

  it('ends the import if nobody answers: it is not the file that is missing', async () => {
    answer = (_, response) => response.destroy();
    await expect(fetched('/cat')).rejects.toThrow(
      /so the files of the export cannot be downloaded.*--no-files/,
    );
  });

  it.each([
    ['https://files.slack.com/files-pri/T1-F1/download/cat.png?t=xoxe-1', true],
    ['https://acme.slack-files.com/cat.png', true],
    ['https://slack.com.example.org/cat.png', false],
    ['https://myslack.com/cat.png', false],
    ['https://slack.com@example.org/cat.png', false],
    ['https://files.slack.com:8443/cat.png', false],
    ['http://files.slack.com/cat.png', false],
  ])('is fetched from Slack only: %s', (link, isAt) => {
    expect(isAtSlack(new URL(link))).toBe(isAt);
  });
});
