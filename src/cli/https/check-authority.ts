/* Checks that an ACME directory answers, before a cluster depends on it. It orders nothing. */

import { z } from 'zod';
import { failureFrom } from '../../transport/acme/order-failure.ts';

const TIMEOUT_MS = 20_000;
const Directory = z.object({ newOrder: z.string() });

/** One sentence if this machine cannot read the directory. */
export async function authorityProblems(directory: string): Promise<readonly string[]> {
  const { withAuthority } = await import('../../transport/acme/acme-library.ts');
  const authority = { directory, signal: AbortSignal.timeout(TIMEOUT_MS), nowMs: Date.now };

  try {
    const { data } = await withAuthority(authority, (acme) => acme.axios.get<unknown>(directory));
    return Directory.safeParse(data).success ? [] : [`${directory} is no ACME directory.`];
  } catch (error) {
    return [
      `the certificate authority is unusable: ${failureFrom(error).why}. If the nodes reach it through a proxy, export HTTPS_PROXY here too.`,
    ];
  }
}
