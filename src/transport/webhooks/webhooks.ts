/*
 * Incoming webhooks, through which other programs post messages to a room. The secret code identifies the
 * webhook. It is part of the URL on `/hooks/`, and the bearer token in Slack's and Mattermost's APIs.
 */

import type { FastifyInstance, FastifyRequest } from 'fastify';
import { rateLimitKey } from '../../config/ip-address.ts';
import { hookKeyOf } from '../pipe/secret-hashes.ts';
import { admits } from '../http/admin/admin-guard.ts';
import type { ClientAddresses } from '../http/http-gate.ts';
import { addMattermostRoutes } from './mattermost/mattermost-api.ts';
import { addSlackRoute } from './slack/slack-api.ts';
import { threadOfTs, tokenInHead } from './slack/slack-arguments.ts';
import { boundWaitingBodies, type BodyLanes } from './waiting-bodies.ts';
import { badForm, readWithFiles } from './webhook-bodies.ts';
import { channelsIn } from './webhook-channels.ts';
import { HookError, onHookError } from './webhook-errors.ts';
import { withNamedUploads } from './webhook-file-links.ts';
import type { BodyFault } from './webhook-forms.ts';
import { convertWithNames } from './webhook-names.ts';
import type { HookSource } from './webhook-senders.ts';
import { hookServices, type HookServices } from './webhook-services.ts';
import { eventIn, postedText } from './webhook-text.ts';

const HOOK_PATH = '/hooks/:code';

const BODY_ERRORS: Readonly<Record<BodyFault, () => HookError>> = {
  'bad-form': badForm,
  file: () =>
    new HookError(
      'no-files',
      'Nothing was posted: send files in a form, as in curl -F file=@report.pdf URL.',
    ),
};

/**
 * Whether the request needs a webhook's code or an upload ticket. Those skip the `Host` check, because
 * senders may use any name for this node, and a browser never adds such a secret by itself.
 */
export const isHookRequest = ({ routeOptions: { url = '' }, query }: FastifyRequest): boolean =>
  url === HOOK_PATH || url.startsWith('/api/') || (url === '/files' && 'ticket' in Object(query));

/**
 * Removes doubled and final slashes from a path for webhooks, as senders make them from a base URL that ends
 * with one. Other paths stay as they are, so that `//status` cannot evade a proxy's rule for `/status`.
 */
export function withoutStraySlashes(url: string): string {
  if (!/^\/{1,9}(?:hooks|api)\//.test(url)) return url;

  const [path = ''] = url.split('?', 1);
  const segments = path.split('/').filter((segment) => segment !== '');
  return `/${segments.join('/')}${url.slice(path.length)}`;
}

export function addHookRoutes(
  app: FastifyInstance,
  source: HookSource,
  addresses: ClientAddresses,
  lanes: BodyLanes,
): void {
  const services = hookServices(source, addresses);
  app.get('/webhooks/refusals', admits('operators'), async () => ({
    refusals: await services.refusals.list(),
  }));

  void app.register((hooks, _options, registered) => {
    // The routes read the body themselves, because scripts send malformed JSON and wrong content types.
    hooks.removeAllContentTypeParsers();
    hooks.addContentTypeParser('*', (_request, _body, parsed) => parsed(null));

    // Bound the memory of the requests in progress. Each counts against the share of its owner, or without a
    // known code against that of its address.
    boundWaitingBodies(hooks, lanes, {
      codeOf: (request) => (request.params as { readonly code?: string }).code ?? tokenInHead(request),
      ownerOf(code) {
        const hook = source.views().hook(hookKeyOf(code));
        if (hook === null) return null;

        // A webhook that an operator created has no creator, and gets a share of its own.
        return hook.creator === null ? `code ${code}` : `user ${hook.creator}`;
      },
      addressOf: ({ raw }) => rateLimitKey(addresses.of(raw)),
    });

    // Each API has its own error handler.
    for (const addRoutes of [addHookRoute, addSlackRoute, addMattermostRoutes])
      void hooks.register(async (routes) => addRoutes(routes, services));
    registered();
  });
}

/**
 * `POST /hooks/CODE` posts to a webhook's room. Alertmanager and Grafana treat any response other than `ok`
 * with type `text/html` as an error.
 */
function addHookRoute(routes: FastifyInstance, services: HookServices): void {
  onHookError(routes, ({ hookStatus, message }, reply) =>
    reply.code(hookStatus).type('text/plain; charset=utf-8').send(message),
  );

  routes.post<{ Params: { code: string } }>(HOOK_PATH, admits('anyone'), async (request, reply) => {
    const sender = await services.senders.authorize(request, request.params.code);
    const { body, uploads } = await services.uploads.receive(sender, (receiver) =>
      readWithFiles(request, receiver),
    );

    // Slack's markup refers to users and rooms by ID, as in `<@U123>`. The conversion puts in their names.
    const { headers } = request;
    const converted = await convertWithNames(services.senders, sender, (namesById) =>
      postedText(
        body,
        headers['content-type'] ?? '',
        services.senders.isAccount,
        namesById,
        eventIn(headers),
      ),
    );
    if (converted.kind === 'refused') throw BODY_ERRORS[converted.why]();

    const { text, messages = [], settings = {}, channels: channelsInBody = [] } = converted;
    const content = await withNamedUploads(services.uploads, sender, { text, messages, files: uploads });

    // `channel` chooses the room. The post is refused if the request names another one anywhere.
    await services.poster.post(sender, {
      ...content,
      channel: typeof settings['channel'] === 'string' ? settings['channel'] : '',
      namedChannels: [...channelsInBody, ...channelsIn(Object(request.query))],
      thread: threadOfTs(settings),
    });
    return reply.type('text/html').send('ok');
  });
}
