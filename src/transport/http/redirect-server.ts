/* Port 80 of a `site`. It answers a certificate authority's challenges, and redirects all else to HTTPS. */

import { createServer, type Server, type ServerResponse } from 'node:http';
import type { SocketSlots } from '../socket-slots.ts';

/** Each connection carries one short request. Beyond this, the address with the most loses its oldest. */
export const MAX_REDIRECT_CONNECTIONS = 128;
const CONNECTION_LIFE_MS = 10_000;

const CHALLENGE_PREFIX = '/.well-known/acme-challenge/';
/** The answer repeats the token, so it must be base64url (RFC 8555 §8.3), which cannot be markup. */
const TOKEN = /^[\w-]{1,256}$/;
/** A path with its query. A request for a proxy has a whole URL in its place. */
const PATH = /^\/[!-~]*$/;

interface RedirectOptions {
  /** The site's URL, without a slash at its end. The request's `Host` is never used. */
  readonly url: string;
  readonly answerChallenge: (token: string) => string | null;
  readonly slots: SocketSlots;
}

/** Creates a server that does not listen yet. */
export function createRedirectServer(options: RedirectOptions): Server {
  const server = createServer(({ url = '' }, response) => respond(url, response, options));

  return server.on('connection', (socket) => {
    options.slots.admit(socket);
    const timer = setTimeout(() => socket.destroy(), CONNECTION_LIFE_MS);
    socket.once('close', () => clearTimeout(timer));
  });
}

function respond(path: string, response: ServerResponse, options: RedirectOptions): void {
  response.setHeader('connection', 'close');
  if (!path.startsWith(CHALLENGE_PREFIX))
    return void response.writeHead(308, { location: options.url + (PATH.test(path) ? path : '/') }).end();

  const token = path.slice(CHALLENGE_PREFIX.length);
  const answer = TOKEN.test(token) ? options.answerChallenge(token) : null;
  if (answer === null) return void response.writeHead(404).end();

  response.writeHead(200, { 'content-type': 'text/plain', 'x-content-type-options': 'nosniff' }).end(answer);
}
