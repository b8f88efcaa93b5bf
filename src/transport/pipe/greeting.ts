import type { Request } from '../../chat/protocol/requests.ts';
import type { PendingRequest, Steps } from './connection.ts';
import type { PipeService } from './pipe-service.ts';
import { clientKeyOf } from './secret-hashes.ts';

/**
 * Handles `hello`, with which a client identifies itself, confirms replies, or checks its node. One that
 * changes nothing is a ping, and is answered after a linearizable read. Like a commit, that read needs a
 * majority, so a node that is cut off fails the ping by the same deadline. But it writes nothing.
 */
export function* greet(
  { context, reads, runner }: PipeService,
  pending: PendingRequest,
  { clientId, floor, as }: Extract<Request, { readonly kind: 'hello' }>,
): Steps {
  const { connection } = pending;
  const client = clientKeyOf(clientId);
  const isPing = (): boolean =>
    connection.role.kind === 'client' &&
    context.views.isPing(context.node, connection.number, { client, floor, as });

  if (isPing()) {
    yield* reads.untilReadable(pending);
    // The replica may have been behind. For example, the client may have moved to another node.
    if (isPing()) return { kind: 'hello' };
  }

  // A `hello` has no command number.
  const kind = as === 'device' ? 'hello-device' : 'hello';
  return yield* runner.submitAndWait(pending, { kind, client, floor }, null);
}
