/*
 * HTTP. Every route in the running node's table gets an example, from its path and the parameters of its
 * operator command. If the node refuses the example of a new route, complete it in `route-examples.ts`.
 */

import { expect } from 'vitest';
import { OPERATOR_COMMANDS } from '../../src/chat/operator/index.ts';
import { offeredCommands } from '../../src/chat/operator/offered-commands.ts';
import { NEWEST } from '../../src/chat/version-table.ts';
import type { Parameter } from '../../src/chat/operator/operator-command.ts';
import type { Route } from '../../src/transport/http/admin/admin-guard.ts';
import type { Example, Protocol } from './request-fuzzer.ts';
import { DETAILS, SAMPLES, type RouteFields } from './route-examples.ts';
import { GIF } from './scene.ts';

/** A user sends the code of a webhook as the bearer token. An operator proves the cluster's key. */
const SENDERS = ['visitor', 'user', 'operator'] as const;
type Sender = (typeof SENDERS)[number];

/** The path for `GET *`. It is fixed, because from source a node bundles its pages for each unknown one. */
const SITE_FILE = '/service-worker.js';

/** Sign-up can open again only after this is undone. */
const MAKE_GUEST = 'POST /people/:name/guest';

const PATH_PARAMETER = /:\w+|\*/g;
const nameOfParameter = (placeholder: string): string => placeholder.replace(':', '');

function sampleOf(name: string, { type, words, defaultValue }: Parameter<unknown>): unknown {
  if (type === 'number' || type === 'flag') return defaultValue;
  if (type === 'new-name') return '{newName}';
  return words?.[0] ?? SAMPLES[name] ?? name;
}

function senderOf({ url, admits }: Route): Sender {
  if (admits !== 'anyone') return 'operator';
  return url.startsWith('/api/') ? 'user' : 'visitor';
}

function examplesOf(route: Route): readonly Example<RouteFields, Sender>[] {
  const { method, url } = route;
  const name = `${method} ${url}`;

  const commands = offeredCommands(Object.values(OPERATOR_COMMANDS), NEWEST);
  const { parameters = {} } = commands.find((it) => it.method === method && it.path === url) ?? {};
  const body = Object.entries(parameters).map(([key, parameter]) => [key, sampleOf(key, parameter)]);
  const inPath = (url.match(PATH_PARAMETER) ?? []).map(nameOfParameter);
  const derived: RouteFields = {
    params: Object.fromEntries(inPath.map((key) => [key, SAMPLES[key] ?? key])),
    // This gives even a route without parameters a field to change.
    headers: { accept: '*/*' },
    ...(body.length > 0 && { json: Object.fromEntries(body) }),
  };

  return (DETAILS[name] ?? [{}]).map(({ before = [], refusal, admitsGuest = false, ...parts }) => ({
    name,
    fields: { ...derived, ...parts },
    sender: senderOf(route),
    before,
    admitsGuest,
    isQuery: method === 'GET',
    ...(refusal && { refusal }),
  }));
}

/** Percent-encodes a text, except for `%`, so that invalid escapes reach the node. */
const escaped = (text: string | number): string =>
  encodeURIComponent(Buffer.from(`${text}`).toString()).replaceAll('%25', '%');

/** A comma repeats the parameter, which the node's parser turns into a list. */
const queryText = (query: Readonly<Record<string, string>>): string =>
  Object.entries(query)
    .flatMap(([key, values]) => values.split(',').map((value) => `${key}=${escaped(value)}`))
    .join('&');

/** Returns the text's UTF-8 bytes, without the control characters that Node refuses to send. */
const headerValue = (text: string): string => Buffer.from(text.replaceAll(/\p{Cc}/gu, '')).toString('latin1');

function bodyOf({ json, form, file }: RouteFields): {
  readonly type?: string;
  readonly body: string | Buffer;
} {
  if (form !== undefined) return { type: 'application/x-www-form-urlencoded', body: queryText(form) };
  if (json !== undefined) return { type: 'application/json', body: JSON.stringify(json) };
  if (file === undefined) return { body: '' };

  const disposition = `form-data; name="${file.field}"; filename="${file.name}"`;
  const head = `--part\r\nContent-Disposition: ${disposition}\r\nContent-Type: ${file.type}\r\n\r\n`;
  const body = Buffer.concat([Buffer.from(head), GIF, Buffer.from('\r\n--part--\r\n')]);
  return { type: 'multipart/form-data; boundary=part', body };
}

export const ROUTES: Protocol<RouteFields, Sender> = {
  senders: SENDERS,
  transports: ['TCP'],

  // Fastify derives each HEAD route from a GET route, with the same handler.
  examples: ({ routes }) => routes.filter(({ method }) => method !== 'HEAD').flatMap(examplesOf),

  async send(scene, sender, name, fields) {
    const [method = '', route = ''] = name.split(' ');
    const { params = {}, query } = fields;
    const path = route
      .replace(/^\*/, SITE_FILE)
      .replaceAll(PATH_PARAMETER, (it) => escaped(params[nameOfParameter(it)]!));
    const url = query === undefined ? path : `${path}?${queryText(query)}`;

    const { type, body } = bodyOf(fields);
    const headers: Record<string, string> = type === undefined ? {} : { 'content-type': type };
    if (sender === 'user') headers['authorization'] = await scene.expand('Bearer {hookCode}');
    for (const [key, value] of Object.entries(fields.headers ?? {})) headers[key] = headerValue(value);

    const response = await scene.node.http(method, url, { headers, body, isOperator: sender === 'operator' });
    const { status, text } = response;

    // 501 is Mattermost's "not supported". With 503, a node asks for a later retry.
    if (status >= 500) expect([501, 503], text).toContain(status);
    const isJson = response.headers['content-type']?.startsWith('application/json') === true;
    const isSlackRefusal = isJson && JSON.parse(text)?.ok === false;
    const isAccepted = status < 400 && !isSlackRefusal;

    // A path with the number 1.5 must not act on item 1.
    if (isAccepted && 'number' in params) expect(Number(params['number']) % 1).toBe(0);

    if (isAccepted && method === 'POST') await scene.node.undo(route);
    if (isAccepted && name === MAKE_GUEST) await scene.node.http('DELETE', url, { isOperator: true });
    return { isAccepted, text: `${status} ${text}` };
  },
};
