/* The operators' routes that count and delete the messages from before a day. */

import type { FastifyInstance } from 'fastify';
import { z } from 'zod';
import { runView } from '../../../base/run-view.ts';
import { dayOf, deleteMessages, messageCount } from '../../../chat/operator/delete-messages.ts';
import { refuse } from '../../../chat/rules/command.ts';
import { parseUtcTime } from '../../../chat/text/search-terms.ts';
import { totalOf } from '../../../chat/views/authored-lines.ts';
import { withKeepAlive } from '../timeouts.ts';
import { badRequest } from './admin-bodies.ts';
import { admits } from './admin-guard.ts';
import { refusalOf, send } from './admin-replies.ts';
import type { AdminSource } from './admin-source.ts';
import { PeopleRequests } from './people-requests.ts';

const error = 'must be a day, such as 2025-01-01';
/** Turns the day `before` into its start in milliseconds since 1970. */
const BeforeBody = z.strictObject({
  before: z
    .string({ error })
    .refine((text) => parseUtcTime(text) !== null, { error })
    .transform((text) => Math.max(0, parseUtcTime(text) ?? 0)),
});

/**
 * Adds `POST /messages/count`, which previews a deletion, and the route of the operator command
 * `deleteMessages`.
 */
export function addMessageRoutes(app: FastifyInstance, source: AdminSource): void {
  const requests = new PeopleRequests(source.people, source);

  app.post('/messages/count', admits('operators'), async (request, reply) => {
    const body = BeforeBody.safeParse(request.body ?? {});
    if (!body.success) return send(reply, badRequest(body.error));
    const { before: beforeMs } = body.data;
    if (beforeMs > source.people.wallTimeMs())
      return send(reply, refusalOf(refuse('future-day', dayOf(beforeMs)).result));

    // Given only a time, `writtenBy` finds everybody's messages. `runView` runs it in small steps.
    const found = await withKeepAlive(reply, () => runView(source.people.views().writtenBy({ beforeMs })));
    // Only `texts` count as messages. The other lines are events, or were deleted already.
    const { texts: count, files, pinned, undelivered } = totalOf(found);
    const message =
      `Found ${messageCount(count)} from before ${dayOf(beforeMs)} (UTC), including ` +
      `${files} with a file, ${pinned} pinned and ${undelivered} undelivered.`;
    return { code: 'done', message, count, files, pinned, undelivered };
  });

  // `toFields` turns the body into the command's fields. Its second argument is the hash of a generated
  // secret, which this command lacks. A declared command's argument types are erased, hence `never`.
  const secretHash = '';
  app.post(deleteMessages.path, admits('operators'), (request, reply) =>
    requests.handleCommand(
      request,
      reply,
      BeforeBody,
      (body) => ({
        kind: deleteMessages.kind,
        ...deleteMessages.toFields(body as never, secretHash),
      }),
      (result, body) => ({
        code: 'done',
        message: deleteMessages.formatReply(result as never, body as never),
        count: result.count,
      }),
    ),
  );
}
