/*
 * Authentication within a cluster, for nodes and for operators (the people who run it). Every key is derived
 * from the cluster's shared secret, and used as a TLS pre-shared key (PSK). This file has three parts:
 * 1. The keys: `peerKey` for nodes, `operatorKey` for a named operator, and `secretReaderKey` for any user
 *    who can read the secret itself (a *secret reader*, spelled `holder` in key identities and derivations).
 * 2. `Credentials`, the list of keys (or plaintext) that one end tries or accepts.
 * 3. Both sides of the TLS handshake.
 */

import { constants, createHash, hkdfSync, randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { channel } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';
import { TLSSocket, connect, createSecureContext, type SecureContextOptions } from 'node:tls';
import { decodeText } from '../base/text-encoding.ts';

/** The contents of `cluster.secret.json`, which authenticate a cluster's nodes and operators. */
export interface ClusterKeys {
  /**
   * At least one. A node accepts connections with any of them, and tries them in this order when it connects.
   */
  readonly secrets: readonly string[];
  /**
   * Whether nodes may still connect without a secret (`taken` means accepted). That is allowed while a
   * cluster introduces its first secret.
   */
  readonly plainPeers: 'taken' | 'refused';
  /** The operators who may change the cluster, besides users who can read the secret itself. */
  readonly operators: readonly Operator[];
}

/**
 * An operator's key is derived from the secret and this entry. So the list holds no keys, and removing an
 * entry revokes its key.
 */
export interface Operator {
  /** A name such as `anna`, which is unique in the list. */
  readonly name: string;
  /** Random, so that an operator who is removed and added again gets a different key. */
  readonly id: string;
  /** The day on which the key was created, such as `2026-01-31`. */
  readonly since: string;
}

/** A TLS pre-shared key and its public identity. */
export interface SharedKey {
  /** Not secret: it is sent unencrypted. */
  readonly identity: string;
  readonly key: Buffer;
}

const KEY_BYTES = 32;
const SALT = 'conclave keys v1';

/** Fewer characters could be guessed. */
export const MIN_SECRET_CHARACTERS = 32;

/** Generates a cluster secret: 32 random bytes as 43 characters that need no quoting or escaping. */
export const newSecret = (): string => randomBytes(KEY_BYTES).toString('base64url');

/** Returns 8 hex digits that identify a secret without revealing it. */
export function secretId(secret: string): string {
  return createHash('sha256').update(derive(secret, 'id')).digest('hex').slice(0, 8);
}

/** Derives the key with which a cluster's nodes authenticate each other. */
export function peerKey(secret: string): SharedKey {
  return { identity: `conclave peer ${secretId(secret)}`, key: derive(secret, 'peer') };
}

/** A key for one purpose. Neither the secret nor the key for another purpose can be derived from it. */
export function derive(secret: string, purpose: string): Buffer {
  return Buffer.from(hkdfSync('sha256', secret, SALT, purpose, KEY_BYTES));
}

/** An operator's name and key. */
interface KnownOperator {
  /** `anna`, or `root@oslo` for a user who can read the secret itself. */
  readonly name: string;
  readonly key: Buffer;
}

/** Looks up an operator by key identity. Returns null if the identity is unknown or the key was revoked. */
export type FindOperator = (identity: string) => KnownOperator | null;

/** Matches the identity of a `secretReaderKey`, and captures `USER@HOST` and the secret's ID. */
const SECRET_READER_IDENTITY = /^conclave holder ([A-Za-z0-9._-]{1,32}@[A-Za-z0-9._-]{1,32}) ([0-9a-f]{8})$/;

/**
 * Derives an operator's key from the secret. Nodes can derive it too, so only the operator has to store it.
 */
export function operatorKey(secret: string, { name, id }: Pick<Operator, 'name' | 'id'>): SharedKey {
  return {
    identity: `conclave operator ${name} ${id} ${secretId(secret)}`,
    key: derive(secret, `operator ${name} ${id}`),
  };
}

/**
 * Derives the key of a user who can read the secret itself, as on a machine of the cluster. On the wire, such
 * a user is called a `holder`. `user` and `host` are self-reported, and only used for logging.
 */
export function secretReaderKey(secret: string, user: string, host: string): SharedKey {
  const sanitize = (text: string): string => text.replace(/[^A-Za-z0-9._-]/g, '-').slice(0, 32) || '-';
  return {
    identity: `conclave holder ${sanitize(user)}@${sanitize(host)} ${secretId(secret)}`,
    key: derive(secret, 'holder'),
  };
}

/**
 * Builds the lookup of operators by key identity. All keys are derived in advance, because an unauthenticated
 * client may offer hundreds of identities at once. The returned function never throws.
 */
export function operatorFinder({ secrets, operators }: ClusterKeys): FindOperator {
  const readerKeys = new Map(secrets.map((secret) => [secretId(secret), derive(secret, 'holder')]));
  const namedOperators = new Map(
    secrets.flatMap((secret) =>
      operators.map((operator): readonly [string, KnownOperator] => {
        const { identity, key } = operatorKey(secret, operator);
        return [identity, { name: operator.name, key }];
      }),
    ),
  );

  return (identity) => {
    // A secret reader's key depends only on the secret, so it is found by the secret's ID.
    const [, readerName, idOfSecret = ''] = SECRET_READER_IDENTITY.exec(identity) ?? [];
    const key = readerKeys.get(idOfSecret);
    if (readerName !== undefined && key !== undefined) return { name: readerName, key };

    return namedOperators.get(identity) ?? null;
  };
}

/**
 * While a cluster has no secret, each node keeps a private one in this file, its *folder key*. The node
 * accepts anyone who knows it as an operator, because a user who can read the data folder can already read
 * all messages.
 *
 * The file is in a subfolder so that deleting it is harmless. A running node watches the files at the top
 * level of its data folder, and restores any that disappear. No release watches subfolders.
 */
export const folderKeyFile = (nodeFolder: string): string => join(nodeFolder, 'notes', 'operator.key');

/** The form of a secret from `newSecret`. */
const SECRET_PATTERN = /^[A-Za-z0-9_-]{43}$/;

/** Returns the secret in the file, or null if the file is unreadable or invalid. */
export function readFolderKey(file: string): string | null {
  try {
    const text = decodeText(readFileSync(file)).trim();
    return SECRET_PATTERN.test(text) ? text : null;
  } catch {
    return null;
  }
}

/** The host part in the identity of a folder key: `NODE@folder` instead of `USER@HOST`. */
export const FOLDER_HOST = 'folder';

/** Returns the credentials to try with `node`, which excludes the folder keys of other nodes. */
export const credentialsForNode = (
  node: string,
  credentials: readonly Credentials[],
): readonly Credentials[] =>
  credentials.filter(
    (credential) =>
      credential.kind === 'plain' ||
      // Keep a key that is no folder key (`… NODE@folder …`), or that is this node's own.
      !credential.key.identity.includes(`@${FOLDER_HOST} `) ||
      credential.key.identity.includes(` ${node}@${FOLDER_HOST} `),
  );

/** How a connection is authenticated. */
export type Credentials =
  /** Encrypted, after both ends have proved that they hold the key. */
  | { readonly kind: 'proved'; readonly key: SharedKey }
  /** Unencrypted and unauthenticated. Every client that reaches the port is trusted. */
  | { readonly kind: 'plain' };

/** The credentials of a cluster without a secret. */
export const PLAIN: readonly Credentials[] = [{ kind: 'plain' }];

/**
 * Returns the credentials for these keys, in the order in which to try them. `plain` is `taken` if plaintext
 * is accepted too.
 */
export const credentialsFor = (
  keys: readonly SharedKey[],
  plain: 'taken' | 'refused',
): readonly Credentials[] => [
  ...keys.map((key): Credentials => ({ kind: 'proved', key })),
  ...(plain === 'taken' ? PLAIN : []),
];

/** Returns a unique name for the credentials that contains nothing secret. */
export const credentialName = (credential: Credentials): string =>
  credential.kind === 'plain' ? 'plain' : credential.key.identity;

/** Whether credentials with this name are in the list. */
export const includesName = (credentials: readonly Credentials[], name: string): boolean =>
  credentials.some((credential) => credentialName(credential) === name);

/**
 * Yields each credential once, for the attempts to open one connection. The list may change during a
 * handshake, so it is read again for each attempt. Plaintext comes last, because it has no handshake that
 * could fail.
 */
export function* credentialsToTry(current: () => readonly Credentials[]): Generator<Credentials, undefined> {
  const tried: Credentials[] = [];
  for (;;) {
    const untried = current().filter((credential) => !includesName(tried, credentialName(credential)));
    const next = untried.find(({ kind }) => kind !== 'plain') ?? untried[0];
    if (next === undefined) return;

    tried.push(next);
    yield next;
  }
}

/** Returns the key with this identity among the credentials, or null. */
export const findKey = (credentials: readonly Credentials[], identity: string): Buffer | null =>
  credentials
    .flatMap((credential) =>
      credential.kind === 'proved' && credential.key.identity === identity ? [credential.key.key] : [],
    )
    .at(0) ?? null;

/**
 * TLS 1.3 with a pre-shared key, which authenticates both ends. ECDHE provides forward secrecy. Node's PSK
 * callback supports only this cipher. Session tickets are disabled, because a ticket would let an operator
 * reconnect after the key was revoked.
 */
const PSK_OPTIONS: SecureContextOptions = {
  minVersion: 'TLSv1.3',
  maxVersion: 'TLSv1.3',
  ciphers: 'TLS_AES_128_GCM_SHA256',
  secureOptions: constants.SSL_OP_NO_TICKET,
};

/** The server has no certificate, so a handshake can only succeed with a pre-shared key. */
const SERVER_CONTEXT = createSecureContext(PSK_OPTIONS);
/** The client trusts no certificate, so that only the key can authenticate the server. */
const CLIENT_CONTEXT = createSecureContext({ ...PSK_OPTIONS, ca: [] });

/**
 * The diagnostics channel that publishes each TLS socket wrapped around another socket, like Node's
 * `net.client.socket` for plain ones.
 */
export const SECURED_SOCKET_CHANNEL = 'conclave.secured.socket';

/** A connection whose other end has proved that it holds the key named `identity`. */
export interface AuthenticatedConnection {
  /** The TLS socket, which carries the decrypted stream. */
  readonly socket: Socket;
  readonly identity: string;
}

/**
 * Runs the server side of the PSK handshake. No application data is read before it succeeds.
 * @param keyOf returns the key for an identity, or null.
 * @param onAuthenticated called once on success. On failure the socket is closed, and nothing is called.
 */
export function acceptPsk(
  socket: Socket,
  keyOf: (identity: string) => Buffer | null,
  onAuthenticated: (connection: AuthenticatedConnection) => void,
): void {
  let acceptedIdentity = '';
  const secured = new TLSSocket(socket, {
    isServer: true,
    secureContext: SERVER_CONTEXT,
    // An exception here would end the process. TLS calls this for each offered identity, and uses the first
    // that has a key.
    pskCallback: (_socket: TLSSocket, identity: string): Buffer | null => {
      const key = keyOf(identity);
      if (key !== null) acceptedIdentity = identity;
      return key;
    },
  } as ConstructorParameters<typeof TLSSocket>[1]);

  channel(SECURED_SOCKET_CHANNEL).publish({ socket: secured });
  secured.on('error', () => socket.destroy());
  secured.once('secure', () => {
    // TLS 1.3 reports a handshake with a pre-shared key as a resumed session.
    if (secured.isSessionReused()) onAuthenticated({ socket: secured, identity: acceptedIdentity });
    else secured.destroy();
  });
}

/**
 * Runs the client side of the PSK handshake on a connected socket. It authenticates both ends.
 * @returns the TLS socket, usable after `secureConnect`. If the other end lacks the key, it emits `error` and
 *   `close` instead. An HTTP request must take it in the turn of `secureConnect`: the server's last handshake
 *   message arrives next, and Node's HTTP client refuses a socket with unread bytes.
 */
export function connectPsk(socket: Socket, { identity, key }: SharedKey): TLSSocket {
  const secured = connect({
    socket,
    secureContext: CLIENT_CONTEXT,
    checkServerIdentity: () => undefined,
    pskCallback: () => ({ identity, psk: key }),
  });

  channel(SECURED_SOCKET_CHANNEL).publish({ socket: secured });
  return secured.prependOnceListener('secureConnect', () => {
    if (!secured.isSessionReused())
      secured.destroy(new Error('the other end has not proved that it holds the key'));
  });
}
