/* The route for the methods of Slack's Web API, which take a webhook's code as the token. */

import type { FastifyInstance, FastifyRequest } from 'fastify';
import { z } from 'zod';
import { isCredential, type Fields } from '../../../chat/text/webhook-fields.ts';
import { admits } from '../../http/admin/admin-guard.ts';
import { TEXT, readArguments, slackId, tokenInHead } from './slack-arguments.ts';
import { postMessage, updateMessage } from './slack-chat.ts';
import { listConversations } from './slack-conversations.ts';
import { completeUpload, getUploadUrl } from './slack-files.ts';
import { validated } from '../webhook-bodies.ts';
import { HookError, onHookError } from '../webhook-errors.ts';
import type { Sender } from '../webhook-senders.ts';
import type { HookServices } from '../webhook-services.ts';

type Method = (services: HookServices, sender: Sender, args: Fields) => Promise<object>;

/** The only method that also works without a token. */
const API_TEST = 'api.test';

const METHODS = new Map<string, Method>([
  [API_TEST, async (_services, _sender, args) => testApi(args)],
  ['auth.test', testAuth],
  ['chat.postMessage', postMessage],
  ['chat.update', updateMessage],
  ['conversations.list', listConversations],
  ['files.getUploadURLExternal', getUploadUrl],
  ['files.completeUploadExternal', completeUpload],
]);

const TOKEN = z.object({ token: TEXT });

/** Anyone can call `api.test`, so its response is kept small. */
const MAX_ECHOED_ARGUMENTS = 10;
const MAX_ECHOED_CHARACTERS = 200;

/**
 * Slack's clients retry after any status but 200, and never after `ok: false`. So only temporary failures
 * have an error status.
 */
export function addSlackRoute(routes: FastifyInstance, services: HookServices): void {
  onHookError(routes, ({ isTemporary, apiStatus, slackError, message }, reply) =>
    reply
      .code(isTemporary ? apiStatus : 200)
      .send({ ok: false, error: slackError, response_metadata: { messages: [`[ERROR] ${message}`] } }),
  );

  routes.route<{ Params: { method: string } }>({
    ...admits('anyone'),
    method: ['GET', 'POST'],
    url: '/api/:method',
    exposeHeadRoute: false,
    handler: async (request) => ({ ok: true, ...(await call(services, request, request.params.method)) }),
  });
}

async function call(services: HookServices, request: FastifyRequest, name: string): Promise<object> {
  const method = METHODS.get(name);
  if (method === undefined)
    throw new HookError(
      'unsupported',
      `This method is not supported. Use ${[...METHODS.keys()].join(', ')}.`,
    );

  // A token in the header or query is checked before the body is read.
  const headToken = tokenInHead(request);
  const bearer = headToken === '' ? null : await services.senders.authorize(request, headToken);
  const args = await readArguments(request);
  if (bearer !== null) return method(services, bearer, args);

  const { token } = validated(TOKEN, args);
  if (token === '' && name === API_TEST) return testApi(args);
  return method(services, await services.senders.authorize(request, token), args);
}

/** Echoes its short arguments. As on Slack, the argument `error` makes it fail with that error. */
function testApi(args: Fields): object {
  const isEchoed = (name: string): boolean => {
    const value = args[name];
    const isShort = typeof value === 'string' && name.length + value.length <= MAX_ECHOED_CHARACTERS;
    return isShort && name !== '' && !isCredential(name);
  };
  const names = Object.keys(args).slice(0, MAX_ECHOED_ARGUMENTS).filter(isEchoed);
  const echo = Object.fromEntries(names.map((name) => [name, args[name]]));

  return echo['error'] ? { ok: false, error: echo['error'], args: echo } : { args: echo };
}

async function testAuth(services: HookServices, sender: Sender): Promise<object> {
  const { index, name } = sender.bot;
  const team = { url: `${services.senders.siteFor(sender)}/`, team: 'Conclave', team_id: slackId('T', 1) };
  return { ...team, user: name, user_id: slackId('U', index), bot_id: slackId('B', index) };
}
