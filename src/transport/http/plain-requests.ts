/*
 * Answers the unencrypted requests that `PlainPorts` restricts. Monitoring stays, pages and links are
 * redirected to HTTPS, and everything else is refused. Operators' commands are encrypted with their keys.
 */

import type { IncomingMessage } from 'node:http';
import { TLSSocket } from 'node:tls';
import type { FastifyReply, FastifyRequest } from 'fastify';
import type { PlainPorts } from '../plain-ports.ts';
import { isThroughProxy } from './admin/admin-guard.ts';
import type { Refusal } from './web-sockets.ts';

/** The routes for monitoring. `*` has the cluster page, and the scripts and styles that it needs. */
const MONITORING_ROUTE =
  /^(\*|\/(status|metrics|metrics\/targets|healthz|readyz|settings|limits|events|nodes))$/;

const pathOf = ({ url = '/' }: IncomingMessage): string => url.split('?')[0] ?? '';

const isRestricted = (ports: PlainPorts, { socket }: IncomingMessage): boolean =>
  !(socket instanceof TLSSocket) && ports.restrictsHttp(socket);

/** Sends the refusal or redirect of a request, if it needs one. Returns whether it did. */
export function turnAwayPlainRequest(
  ports: PlainPorts,
  request: FastifyRequest,
  reply: FastifyReply,
): boolean {
  const { raw, method, routeOptions } = request;
  const isMonitoring = MONITORING_ROUTE.test(routeOptions.url ?? '') && pathOf(raw) !== '/';
  if (isMonitoring || !isRestricted(ports, raw)) return false;

  // A sender that followed a redirect would go on sending its code unencrypted, and nobody would notice. A
  // proxy may stand behind the HTTPS address itself, so its browsers would be redirected forever.
  const origin = httpsOriginFor(ports, raw);
  const isApi = routeOptions.url?.startsWith('/api/') === true;
  const isLink = (method === 'GET' || method === 'HEAD') && request.url.startsWith('/') && !isApi;
  if (origin !== null && isLink && !isThroughProxy(raw)) {
    void reply.redirect(origin + request.url, 307);
    return true;
  }

  // A request for an unknown path would have failed anyway.
  if (!request.is404) ports.reportRefusal(raw.socket);
  void reply.code(403).send({ code: 'not-allowed', message: refusalText(raw, origin) });
  return true;
}

export function plainWebSocketRefusal(ports: PlainPorts, request: IncomingMessage): Refusal | null {
  if (pathOf(request) === '/events' || !isRestricted(ports, request)) return null;
  return [403, refusalText(request, httpsOriginFor(ports, request))];
}

function httpsOriginFor(ports: PlainPorts, { socket, headers }: IncomingMessage): string | null {
  const url = `http://${headers.host ?? ''}`;
  return ports.httpsOrigin(socket, URL.canParse(url) ? new URL(url).hostname : undefined);
}

function refusalText(request: IncomingMessage, origin: string | null): string {
  const advice = origin === null ? "Ask an operator to set this node's https address." : `Use ${origin}.`;
  const proxyAdvice = isThroughProxy(request) ? ' A proxy must be listed in strangers.httpProxies.' : '';
  return `This port is not encrypted, so it serves other machines only for monitoring. ${advice}${proxyAdvice}`;
}
