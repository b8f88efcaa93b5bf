/* The routes of Mattermost's API, which take a webhook's code as the token. */

import { extname } from 'node:path';
import type { FastifyInstance, FastifyReply } from 'fastify';
import { z } from 'zod';
import { admits } from '../../http/admin/admin-guard.ts';
import { isForm } from '../../http/file-routes.ts';
import { mattermostId } from './mattermost-ids.ts';
import { findChannelByTeamId, findChannelByTeamName, findTeam } from './mattermost-lookups.ts';
import { createPost, editPost } from './mattermost-posts.ts';
import { chunksOf, readWithFiles, validated } from '../webhook-bodies.ts';
import { HookError, onHookError } from '../webhook-errors.ts';
import { bearerToken, type Sender } from '../webhook-senders.ts';
import type { HookServices } from '../webhook-services.ts';

type Route = readonly [
  method: 'GET' | 'POST' | 'PUT',
  path: string,
  successStatus: number,
  handle: (services: HookServices, sender: Sender) => Promise<object>,
];

const ROUTES: readonly Route[] = [
  ['GET', '/users/me', 200, describeBot],
  ['POST', '/users/logout', 200, logOut],
  ['GET', '/teams/name/:team', 200, findTeam],
  ['GET', '/teams/name/:team/channels/name/:channel', 200, findChannelByTeamName],
  ['GET', '/teams/:team/channels/name/:channel', 200, findChannelByTeamId],
  ['POST', '/posts', 201, createPost],
  ['PUT', '/posts/:post', 200, editPost],
  ['PUT', '/posts/:post/patch', 200, editPost],
  ['POST', '/files', 201, uploadFiles],
];

export function addMattermostRoutes(routes: FastifyInstance, services: HookServices): void {
  onHookError(routes, ({ apiStatus, mattermostId: id, message }, reply) =>
    send(reply, apiStatus, { id, message, detailed_error: '', status_code: apiStatus }),
  );

  for (const [method, path, status, handle] of ROUTES)
    routes.route({
      ...admits('anyone'),
      method,
      url: `/api/v4${path}`,
      async handler(request, reply) {
        const sender = await services.senders.authorize(request, bearerToken(request));
        return send(reply, status, await handle(services, sender));
      },
    });

  routes.route({
    ...admits('anyone'),
    method: ['GET', 'POST', 'PUT', 'PATCH', 'DELETE'],
    url: '/api/v4/*',
    handler() {
      const supported = ROUTES.map(([method, path]) => `${method} /api/v4${path}`).join(', ');
      throw new HookError('unsupported', `This route is not supported. Use ${supported}.`);
    },
  });
}

/** Mattermost's clients parse a response only if its type has no charset. */
const send = (reply: FastifyReply, status: number, body: object): FastifyReply =>
  reply
    .code(status)
    .type('application/json')
    .send(Buffer.from(JSON.stringify(body)));

const FILE_NAME = z.object({ filename: z.string({ error: 'name the file in the query, or send a form' }) });

async function describeBot(_services: HookServices, sender: Sender): Promise<object> {
  const { index, name } = sender.bot;
  const profile = { first_name: '', last_name: '', nickname: '', email: '' };

  return {
    id: mattermostId('user', index),
    username: name,
    ...profile,
    roles: 'system_user',
    is_bot: true,
    delete_at: 0,
  };
}

/** Scripts log out when they are done. The token stays valid, because it is the code of a webhook. */
async function logOut(): Promise<object> {
  return { status: 'OK' };
}

/** The body is a form with files, or else the file itself. An upload has no room until it is posted. */
async function uploadFiles(services: HookServices, sender: Sender): Promise<object> {
  const { request } = sender;
  const { body, uploads } = await services.uploads.receive(sender, async (receiver) => {
    if (isForm(request)) return readWithFiles(request, receiver);

    const { filename: name } = validated(FILE_NAME, request.query);
    return { body: null, uploads: [await receiver.store({ name, body: chunksOf(request) })] };
  });
  if (uploads.length === 0) throw new HookError('invalid', 'Nothing was uploaded: the form has no file.');

  // A client may label its files with `client_ids`, and expects these labels back.
  const fields = body?.kind === 'form' ? body.form : [];
  const clientIds = fields.filter(([name]) => name === 'client_ids').map(([, id]) => id);
  return {
    file_infos: uploads.map(({ id, name, type, bytes }) => ({
      id,
      user_id: mattermostId('user', sender.bot.index),
      name,
      extension: extname(name).slice(1),
      size: bytes,
      mime_type: type,
    })),
    client_ids: clientIds,
  };
}
