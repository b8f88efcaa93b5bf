/*
 * Decides who may download a file: operators, and the users who may read a message that "carries" it, such as
 * its own message or a forward. Users prove their login by signing the URL. Profile pictures are public.
 */

import type { FastifyRequest } from 'fastify';
import { runView } from '../../base/run-view.ts';
import { parsePositive } from '../../base/whole-number.ts';
import type { FileViews } from '../../chat/views/file-views.ts';
import { signerOf } from '../file-keys.ts';

export interface DownloadAccessSource {
  readonly views: () => FileViews;
  readonly isFromOperator: (request: FastifyRequest) => boolean;
}

/** Only an operator learns whether a file is missing, or merely `hidden`. */
export type DownloadAccess = 'allowed' | 'needs-login' | 'hidden';

/** Whether the request needs no user's rights. */
export const needsNoLogin = (request: FastifyRequest, id: string, source: DownloadAccessSource): boolean =>
  source.isFromOperator(request) || source.views().isProfilePicture(id);

/** Decides by this node's current state. Rights can end at any time, so call it again after each wait. */
export async function downloadAccess(
  request: FastifyRequest,
  id: string,
  source: DownloadAccessSource,
): Promise<DownloadAccess> {
  if (needsNoLogin(request, id, source)) return 'allowed';

  const query = request.query as Readonly<Record<string, unknown>>;
  const carrier = carrierOf(request);
  const decide = (): DownloadAccess => {
    const views = source.views();
    const account = signerOf(views, id, query);
    if (account === null) return 'needs-login';
    return views.mayOpen(account, id, carrier) ? 'allowed' : 'hidden';
  };
  return runView(source.views().read(decide));
}

/** The message through which the user claims the file, which the URL names with `in=ID`. */
export function carrierOf({ query }: FastifyRequest): number | undefined {
  const { in: id } = query as Readonly<Record<string, unknown>>;
  return typeof id === 'string' ? (parsePositive(id) ?? undefined) : undefined;
}

/**
 * Whether a browser opens the URL in a tab, and so can show a page in place of the file. This uses `Accept`,
 * because plain HTTP gets no `Sec-Fetch-Mode`. With `?download`, the browser would save that page instead.
 */
export const isNavigation = ({ method, headers, query }: FastifyRequest): boolean =>
  method === 'GET' && headers.accept?.includes('text/html') === true && !('download' in Object(query));
