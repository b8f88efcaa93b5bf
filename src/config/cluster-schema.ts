/*
 * The schema of `cluster.config.json`. Its descriptions are published in `cluster.schema.json` and in
 * docs/reference/settings.md. The "pipe protocol" is the chat's line protocol, whose fields are separated by
 * `|`.
 */

import { z } from 'zod';
import { MAX_NODES } from './cluster-size.ts';
import {
  LimitsSchema,
  AbuseLimitsSchema,
  TimingsSchema,
  addressText,
  oneOf,
  originText,
  wholeNumber,
} from './limits-schema.ts';
import { withScope } from './scope.ts';
import { SiteSchema } from './site.ts';

const fileError = 'must be the path of a file';
const optionalPath = (description: string) =>
  z.string({ error: fileError }).min(1, { error: fileError }).nullable().default(null).describe(description);

/** The secret that authenticates a cluster's nodes and operators. */
export const SecretFileSchema = withScope(
  'restart',
  optionalPath(
    'Path of the cluster secret, which conclave init creates. The file must be the same on every machine. The secret encrypts traffic between nodes and authenticates operators. Without it, all addresses must be on loopback, and there can be no publicUrl. A relative path starts from the configuration file. New contents apply immediately, and a new path after a restart.',
  ),
);

/** The certificate that a node presents to clients. */
export const TlsSchema = z
  .strictObject({
    certFile: optionalPath(
      'Path of the certificate chain (PEM) for clientTls, https and ircTls. It is reloaded when it changes. A relative path starts from the configuration file.',
    ),
    keyFile: optionalPath("Path of the certificate's private key (PEM)."),
  })
  .describe(
    "This machine's TLS certificate for clients. Set both keys or neither. Turning TLS on needs a restart.",
  );

/** A node's TLS addresses. Clients are sent to them, so the certificate should cover their hosts. */
const TlsEndpoints = {
  clientTls: addressText(
    'host:port for the pipe protocol over TLS, in addition to client. The certificate must cover the host.',
  ).optional(),
  https: addressText('host:port for HTTPS, in addition to http.').optional(),
  ircTls: addressText('host:port for IRC over TLS. The certificate must cover the host.').optional(),
};

/** The syntax of a node ID. */
export const NODE_ID_PATTERN = /^[a-z0-9-]{1,16}$/;
const LOG_LEVELS = ['trace', 'debug', 'info', 'warn', 'error', 'fatal', 'silent'] as const;
const OPEN_ACCOUNTS = ['loopback', 'everywhere', 'nowhere'] as const;

/** An "open" account is one without a password. */
export const OpenAccountsSchema = withScope('shared', z.enum(OPEN_ACCOUNTS, oneOf(OPEN_ACCOUNTS)))
  .default('loopback')
  .describe(
    'Where accounts can be created without a password. loopback: only in a trial, which has no secret. everywhere: on all nodes. nowhere: on none. With a secret, only everywhere lets anybody use such an account. The cluster stores this at its first start; after that, use conclave settings.',
  );

export const SIGN_UP_MODES = ['open', 'invited'] as const;

export const SignUpSchema = withScope('new-cluster', z.enum(SIGN_UP_MODES, oneOf(SIGN_UP_MODES)))
  .optional()
  .describe(
    'Who can create an account from the first start on. open: anyone. invited: people with an invitation. Without this key, the variable CONCLAVE_SIGN_UP decides, and otherwise a cluster with a secret needs invitations. Applies only to new clusters, and when a cluster is first switched to invitations; after that, use conclave users registration.',
  );

const hashError = 'must be the 32 hexadecimal digits that conclave init wrote';
const FirstInvitationSchema = withScope(
  'new-cluster',
  z.string({ error: hashError }).regex(/^[0-9a-f]{32}$/, { error: hashError }),
)
  .optional()
  .describe(
    'The hash of the invitation that conclave init printed. It does not reveal the code. Applies only to new clusters that need invitations.',
  );

const nodeIdError = 'must be 1 to 16 of the characters a-z, 0-9 and -';
const nodesError = `must be a list of 1 to ${MAX_NODES} nodes`;
const dataDirError = 'must be the path of a folder';
/** Forbidden in `dataDir`, because the path appears in messages, and no system accepts a NUL in it. */
const CONTROL_CHARACTER = /\p{Cc}/u;
const FolderSchema = z
  .string({ error: dataDirError })
  .min(1, { error: dataDirError })
  .refine((path) => !CONTROL_CHARACTER.test(path), { error: `${dataDirError}, without control characters` });

export const NodeSchema = z
  .strictObject(
    {
      id: z
        .string({ error: nodeIdError })
        .regex(NODE_ID_PATTERN, { error: nodeIdError })
        .describe(
          'The name of the node: 1 to 16 of the characters a-z, 0-9 and -. Its data is stored in the subfolder of dataDir with this name.',
        ),
      peer: addressText('host:port where the other nodes reach this one. The port must be fixed.'),
      client: addressText(
        "host:port for clients of the pipe protocol. If the node has TLS ports, this one serves only the cluster's machines and trusted proxies. Port 0 picks a free port.",
      ),
      http: addressText(
        "host:port for HTTP: the web pages, /status, /healthz and /readyz. If the node has TLS ports, only the cluster's machines and trusted proxies can chat here. Port 0 picks a free port.",
      ),
      publicUrl: originText(
        'The URL that browsers use if it differs from the http address, such as https://chat.example.com behind a proxy. Nodes can share one URL. Accounts created there need a password, unless openAccounts is everywhere. The cluster stores this at its first start; after that, use conclave settings.',
      ).optional(),
      irc: addressText(
        'host:port for local IRC clients, without TLS. The host must be a loopback address, such as 127.0.0.1. For remote clients, use ircTls.',
      ).optional(),
      ...TlsEndpoints,
      redirect: addressText(
        'host:port for plain HTTP that only redirects to the site and answers ACME challenges. It needs site.',
      ).optional(),
    },
    // Unknown keys keep zod's message. `explainIssues` replaces it with the nearest known key.
    {
      error: (issue) =>
        issue.code === 'invalid_type' ? 'must be an object with id, peer, client and http' : undefined,
    },
  )
  .describe('One node.');

export const LogSchema = z
  .strictObject({
    level: withScope('reload', z.enum(LOG_LEVELS, oneOf(LOG_LEVELS)))
      .default('info')
      .describe('The lowest level that is logged.'),
  })
  .describe('What a node writes to its standard output.');

export const StorageSchema = z
  .strictObject({
    segmentBytes: wholeNumber({
      scope: 'restart',
      min: 65_536,
      max: 1_073_741_824,
      description: 'Size of one log segment in bytes. Each segment is preallocated.',
    }).default(16_777_216),
    snapshotBytes: wholeNumber({
      scope: 'restart',
      min: 65_536,
      max: 17_179_869_184,
      description:
        'Bytes of log after which a node takes a snapshot and truncates its log. The threshold is at least a quarter of the last snapshot, plus up to 50% jitter, and doubles while the node catches up or is under heavy load. Lower values speed up starts; higher values reduce disk writes.',
    }).default(134_217_728),
    trailingBytes: wholeNumber({
      scope: 'restart',
      min: 0,
      max: 17_179_869_184,
      description:
        'Bytes of log to keep after a snapshot. A node that is no further behind than this catches up without a snapshot.',
    }).default(16_777_216),
  })
  .describe('How a node stores its log. A change needs a restart.');

/**
 * The configuration file, `cluster.config.json`. Constraints between keys are checked in `check-cluster.ts`.
 */
export const ClusterFileSchema = z
  .strictObject({
    $schema: z.string().optional().describe('Where editors find the JSON Schema of the configuration file.'),
    dataDir: withScope('restart', FolderSchema)
      .default('./data')
      .describe(
        'The folder for all data. Each node uses a subfolder named after its id. A relative path starts from the configuration file. A leading ~ or $HOME means the home folder. A change needs a restart.',
      ),
    nodes: z
      .array(NodeSchema, { error: nodesError })
      .min(1, { error: nodesError })
      .max(MAX_NODES, { error: nodesError })
      .describe(
        "The initial nodes: 1 to 7, preferably an odd number. A cluster of 3 or 4 tolerates one failure, and a cluster of 5 tolerates two. After the first start, the log defines membership (conclave members), and this list locates the cluster and gives the nodes' addresses. A change to a node's own addresses needs its restart.",
      ),
    openAccounts: OpenAccountsSchema,
    signUp: SignUpSchema,
    firstInvitationHash: FirstInvitationSchema,
    timings: TimingsSchema.prefault({}),
    limits: LimitsSchema.prefault({}),
    // The abuse limits, which apply per client address.
    strangers: AbuseLimitsSchema.prefault({}),
    log: LogSchema.prefault({}),
    storage: StorageSchema.prefault({}),
    secretFile: SecretFileSchema,
    tls: TlsSchema.prefault({}),
    site: SiteSchema.optional(),
  })
  .describe('The configuration of a Conclave cluster.');

/** The file after its defaults were filled in. */
export type ClusterFile = z.output<typeof ClusterFileSchema>;

/** The JSON Schema of the configuration file, for editors. `npm run reference` saves it. */
export function clusterJsonSchema(): Record<string, unknown> {
  return z.toJSONSchema(ClusterFileSchema, { target: 'draft-7', io: 'input' });
}
