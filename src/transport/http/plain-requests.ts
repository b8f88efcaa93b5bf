/*
 * On a node with TLS ports, turns away unencrypted HTTP requests from outside the cluster (`PlainPorts`).
 * Monitoring stays open, pages and links are redirected to HTTPS, and everything else is refused. Operators'
 * commands pass, because they arrive encrypted with their keys.
 */

import type { IncomingMessage } from 'node:http';
import { TLSSocket } from 'node:tls';
import type { FastifyReply, FastifyRequest } from 'fastify';
import type { PlainPorts } from '../plain-ports.ts';
import { isThroughProxy } from './admin/admin-guard.ts';
import type { Refusal } from './web-sockets.ts';

/** The routes for monitoring. `*` has the cluster page, and the scripts and styles that it needs. */
const MONITORING_ROUTES: ReadonlySet<string> = new Set(
  '* /status /metrics /metrics/targets /healthz /readyz /settings /limits /events /nodes'.split(' '),
);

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
  const isChatPage = pathOf(raw) === '/';
  const isMonitoring = MONITORING_ROUTES.has(routeOptions.url ?? '') && !isChatPage;
  if (isMonitoring || !isRestricted(ports, raw)) return false;

  // Webhooks and the API get no redirect. They would follow it, and keep sending their secrets unencrypted.
  // Nor does a proxy. It may serve the HTTPS address itself, and its browsers would be redirected forever.
  const origin = httpsOriginFor(ports, raw);
  const isApi = routeOptions.url?.startsWith('/api/') === true;
  const isLink = (method === 'GET' || method === 'HEAD') && request.url.startsWith('/') && !isApi;
  if (origin !== null && isLink && !isThroughProxy(raw)) {
    void reply.redirect(origin + request.url, 307);
    return true;
  }

  // Warn the operator, unless the path is unknown and the request would have failed anyway.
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
