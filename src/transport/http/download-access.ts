/* Decides who may download a file, by the setting `fileAccess` and by this node's own replica. */

import type { FastifyRequest } from 'fastify';
import type { FileViews } from '../../chat/views/file-views.ts';
import { isSignedByLogin } from '../file-keys.ts';

export interface DownloadAccessSource {
  readonly views: () => FileViews;
  /**
   * What a download needs now; `link` if absent. It is `unknown` while a node that may need logins has not
   * caught up since its start, and on a removed node. Its replica may then still have logins that have
   * ended.
   */
  readonly fileAccess?: () => 'link' | 'login' | 'unknown';
  readonly isFromOperator: (request: FastifyRequest) => boolean;
}

export type DownloadAccess = 'allowed' | 'needs-login' | 'unknown';

/** The result is valid only until the caller waits for something, because a login can end meanwhile. */
export function downloadAccess(
  request: FastifyRequest,
  id: string,
  source: DownloadAccessSource,
): DownloadAccess {
  const needed = source.fileAccess?.() ?? 'link';
  if (needed === 'link' || source.isFromOperator(request)) return 'allowed';

  const views = source.views();
  if (views.isProfilePicture(id)) return 'allowed';
  if (needed === 'unknown') return 'unknown';

  const query = request.query as Readonly<Record<string, unknown>>;
  return isSignedByLogin(views, id, query) ? 'allowed' : 'needs-login';
}

/**
 * Whether a browser opens the URL in a tab. Over plain HTTP it sends no `Sec-Fetch-Mode`. A `download` does
 * not count, because the browser would save the page under the file's name.
 */
export const isNavigation = ({ method, headers, query }: FastifyRequest): boolean =>
  method === 'GET' && headers.accept?.includes('text/html') === true && !('download' in Object(query));
