/*
 * Decides who may download a file: operators, and the users who may read a message that carries it. A profile
 * picture is public.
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

/** Reads this node's replica. The result is valid only until the caller waits for something else. */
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

/** The message that the URL names with `in=ID`, as one that carries the file. */
export function carrierOf({ query }: FastifyRequest): number | undefined {
  const { in: id } = query as Readonly<Record<string, unknown>>;
  return typeof id === 'string' ? (parsePositive(id) ?? undefined) : undefined;
}

/**
 * Whether a browser opens the URL in a tab. Over plain HTTP it sends no `Sec-Fetch-Mode`. A `download` does
 * not count, because the browser would save the page under the file's name.
 */
export const isNavigation = ({ method, headers, query }: FastifyRequest): boolean =>
  method === 'GET' && headers.accept?.includes('text/html') === true && !('download' in Object(query));
