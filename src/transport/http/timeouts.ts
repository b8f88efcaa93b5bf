/* Time limits for HTTP routes that wait for the cluster. */

import type { FastifyReply } from 'fastify';

/**
 * The timeout for admin requests, shorter than a connection's idle timeout. A change that is not committed by
 * then may still take effect.
 */
export const ADMIN_TIMEOUT_MS = 8_000;
/** How long a route waits for its node to catch up before a linearizable read. */
export const CATCH_UP_TIMEOUT_MS = 3_000;

/** Shorter than the idle timeouts of nodes and their clients. */
const KEEP_ALIVE_MS = 3_000;

/**
 * Sends `102 Processing` periodically while `work` runs, to keep the connection open until the final status
 * is known.
 */
export async function withKeepAlive<Done>({ raw }: FastifyReply, work: () => Promise<Done>): Promise<Done> {
  const timer = setInterval(() => raw.writeProcessing(), KEEP_ALIVE_MS);
  try {
    return await work();
  } finally {
    clearInterval(timer);
  }
}
