/* `POST /certificate`, which sets the source of the certificate that the cluster holds for its `site`. */

import type { FastifyInstance } from 'fastify';
import { z } from 'zod';
import { MAX_PEM_LENGTH } from '../../../secrets/site-certificate.ts';
import { markSubmitted, refuseOnException } from '../route-exceptions.ts';
import { withKeepAlive } from '../timeouts.ts';
import { badRequest } from './admin-bodies.ts';
import { admits } from './admin-guard.ts';
import { send, type AdminReply } from './admin-replies.ts';
import type { AdminSource } from './admin-source.ts';
import { certificateAuditEntry } from './audit-notes.ts';
import { writeAuditEntry } from './write-audit-entry.ts';

/** The URL appears in the status and in warnings, so it must have no login. */
function isDirectoryUrl(text: string): boolean {
  const url = URL.parse(text);
  return url?.protocol === 'https:' && url.username + url.password === '' && /^[!-~]{1,500}$/.test(text);
}

const directoryError = 'must be an HTTPS URL without a user or password';
const Body = z.discriminatedUnion(
  'source',
  [
    z.strictObject({
      source: z.literal('acme'),
      directory: z.string({ error: directoryError }).refine(isDirectoryUrl, { error: directoryError }),
    }),
    z.strictObject({
      source: z.literal('given'),
      pem: z.string({ error: 'must be the chain and its private key, as one text' }),
    }),
  ],
  { error: 'must be "acme" or "given"' },
);
export type SourceRequest = z.output<typeof Body>;

const NO_SITE: AdminReply = {
  code: 'refused',
  message: 'Nothing was done: this node runs without the key site. Set it up: npx --no conclave https --help',
};

export function addCertificateRoute(app: FastifyInstance, source: AdminSource): void {
  // An operator's connection is always encrypted, by the key that authenticates it.
  const options = { ...admits('operators'), bodyLimit: 2 * MAX_PEM_LENGTH };

  app.post('/certificate', options, async (request, reply) => {
    refuseOnException(request);
    const body = Body.safeParse(request.body ?? {});
    if (!body.success) return send(reply, badRequest(body.error));

    const { certificate } = source;
    if (certificate === undefined) return send(reply, NO_SITE);

    const choice =
      body.data.source === 'acme' ? `ordered from ${new URL(body.data.directory).host}` : 'given';
    source.logRequest(request.operator, `POST /certificate (${choice})`);
    markSubmitted(request);

    const answer = await withKeepAlive(reply, async (): Promise<AdminReply> => {
      const result = await certificate.chooseSource(body.data);
      if (result.code === 'refused') return result;

      const note = result.code === 'done' ? choice : `${choice}, unconfirmed`;
      const warning = await writeAuditEntry(source, certificateAuditEntry(request.operator, note));
      return warning === null ? result : { ...result, message: `${result.message}\nWarning: ${warning}` };
    });
    return send(reply, answer);
  });
}
