/*
 * Some routes need no key, but show the cluster's addresses, settings and load.
 * A node with a secret refuses them on the two ways in from outside: a proxy, and its `https` port.
 */

import type { IncomingMessage } from 'node:http';
import { TLSSocket } from 'node:tls';
import { isAuthenticated, isThroughProxy } from './admin/admin-guard.ts';

const REVEALING_PATH = /^\/(status|metrics|settings|limits|events|cluster)([/?]|$)/;

export const HIDDEN_REFUSAL =
  "This cluster's details are hidden here. Use a node's http address with HTTP/1.1.";

/** Whether a request has no operator key, and came through a proxy or the `https` port. */
export const isFromOutside = (request: IncomingMessage): boolean =>
  !isAuthenticated(request) && (isThroughProxy(request) || request.socket instanceof TLSSocket);

/**
 * Whether a node with a secret refuses this request.
 * @param route the route that matched, which also covers spellings such as `/%73tatus`. Pages and WebSockets
 *   have no route of their own, and only one spelling.
 */
export const isHidden = (request: IncomingMessage, route = ''): boolean =>
  (REVEALING_PATH.test(route) || REVEALING_PATH.test(request.url ?? '')) && isFromOutside(request);
