/*
 * Checks that a node makes before it submits a command, mostly against misleading names. They cover what
 * versions 1 to 3 of the "rules", the replicated code that decides commands, wrongly allow. Released rules
 * cannot change, because all replicas must decide alike.
 */

import {
  NOT_LOGGED_IN,
  conversationReply,
  invalidReply,
  oneLine,
  type Reply,
} from '../../chat/protocol/replies.ts';
import type { Request } from '../../chat/protocol/requests.ts';
import { endsInServ, isService, looksOfficial } from '../../chat/protocol/names-and-passwords.ts';
import { skeleton } from '../../chat/text/look-alikes.ts';
import { refused } from '../../chat/state/result.ts';
import type { ChatViews } from '../../chat/views/chat-views.ts';
import type { Connection } from './connection.ts';
import type { PipeContext, PipeOptions } from './pipe-context.ts';
import { refusalText } from '../../chat/text/refusals.ts';
import type { ConfusableNames } from './confusable-names.ts';

/**
 * Returns the refusal of a request, or null if it may continue. `list` lists accounts, `collect` reads an
 * account's mailbox, and `hook` creates a webhook.
 */
export function guard(
  { node, views, options }: PipeContext,
  confusableNames: ConfusableNames,
  connection: Connection,
  request: Request,
): Reply | null {
  switch (request.kind) {
    case 'list':
      return isOpenToNetwork(connection, options) && !isLoggedIn(views, node, connection)
        ? NOT_LOGGED_IN
        : null;
    case 'collect':
    case 'delete': {
      const ban = banOf(views, request.id);
      return ban === null ? null : conversationReply(refused('banned', ban));
    }
    case 'create':
    case 'register':
      if (endsInServ(request.name))
        return invalidReply(refusalText('name-reserved', { subject: request.name }));
      return isOpenToNetwork(connection, options)
        ? refuseMisleadingName(confusableNames, request.name)
        : null;
    case 'hook':
      return isOpenToNetwork(connection, options) && looksOfficial(request.name)
        ? invalidReply(refusalText('name-reserved', { subject: request.name }))
        : null;
    case 'profile': {
      if (request.part !== 'name') return null;
      if (isOpenToNetwork(connection, options) && looksOfficial(request.words))
        return invalidReply(refusalText('name-reserved', { subject: request.words }));
      const ownName = views.connection(node, connection.number)?.account?.name ?? '';
      const resemblesOwnName = skeleton(ownName) === skeleton(request.words);
      // The rules only refuse an exact match with another account's name.
      return resemblesOwnName || confusableNames.find(request.words) === undefined
        ? null
        : conversationReply(refused('name-of-another', request.words));
    }
    default:
      return null;
  }
}

/**
 * Refuses names that can be mistaken for another person's. Existing accounts keep such names, and operators
 * may assign any name.
 */
function refuseMisleadingName(confusableNames: ConfusableNames, name: string): Reply | null {
  if (looksOfficial(name) || isService(name))
    return invalidReply(refusalText('name-reserved', { subject: name }));
  const lookAlike = confusableNames.find(name);
  // An exact match is left to the rules, which refuse it as taken.
  return lookAlike !== undefined && lookAlike.toLowerCase() !== name.toLowerCase()
    ? oneLine('taken', refusalText('name-confusable', { subject: name }))
    : null;
}

/**
 * Whether untrusted users can connect through this listener. Loopback listeners need no protection. Nor do
 * nodes that allow accounts without a password everywhere (`openAccounts`), because they trust their network.
 */
export const isOpenToNetwork = ({ listener }: Connection, { openAccounts }: PipeOptions): boolean =>
  listener.reach === 'network' && openAccounts !== 'everywhere';

const isLoggedIn = (views: ChatViews, node: PipeContext['node'], { number }: Connection): boolean =>
  (views.connection(node, number)?.account ?? null) !== null;

/**
 * Returns the ban reason of an account without a password, or null. An account with a password needs a login,
 * which a ban refuses anyway.
 */
function banOf(views: ChatViews, id: string): string | null {
  const credential = views.credentialById(id);
  if (credential === undefined || credential.passwordHash !== null) return null;
  return views.people()?.at(credential.account)?.ban ?? null;
}

/** Whether `guard` compares the request's name with all others. */
export const comparesNames = (connection: Connection, request: Request, options: PipeOptions): boolean =>
  request.kind === 'create' || request.kind === 'register'
    ? isOpenToNetwork(connection, options)
    : request.kind === 'profile' && request.part === 'name';
