/* Explains why a connection to a node failed, based on the Node.js error code. */

const UNKNOWN_AUTHORITY =
  "its certificate was issued by an unknown authority; set NODE_EXTRA_CA_CERTS to that authority's certificate file";
const NO_TLS = 'this port does not use TLS; use the TLS port of the node';

/** TLS errors, which a retry cannot fix. */
const TLS_ERRORS: ReadonlyMap<string, string> = new Map([
  ['ERR_SSL_WRONG_VERSION_NUMBER', NO_TLS],
  ['ERR_SSL_PACKET_LENGTH_TOO_LONG', NO_TLS],
  ['ERR_TLS_CERT_ALTNAME_INVALID', 'its certificate is for a different host name'],
  ['CERT_HAS_EXPIRED', 'its certificate has expired; ask the operator to renew it'],
  ['CERT_NOT_YET_VALID', "its certificate is not valid yet; check this machine's clock"],
  ['DEPTH_ZERO_SELF_SIGNED_CERT', UNKNOWN_AUTHORITY],
  ['SELF_SIGNED_CERT_IN_CHAIN', UNKNOWN_AUTHORITY],
  ['UNABLE_TO_GET_ISSUER_CERT', UNKNOWN_AUTHORITY],
  ['UNABLE_TO_GET_ISSUER_CERT_LOCALLY', UNKNOWN_AUTHORITY],
  ['UNABLE_TO_VERIFY_LEAF_SIGNATURE', UNKNOWN_AUTHORITY],
]);

/** Errors that mean that the node was not reached at all. */
const UNREACHED: ReadonlyMap<string, string> = new Map([
  ['ECONNREFUSED', 'connection refused'],
  ['ENOTFOUND', 'unknown host'],
  ['EAI_AGAIN', 'unknown host'],
  ['ETIMEDOUT', 'host unreachable'],
  ['UND_ERR_CONNECT_TIMEOUT', 'host unreachable'],
  ['EHOSTUNREACH', 'host unreachable'],
  ['ENETUNREACH', 'host unreachable'],
]);

/** Classifies an error as a TLS problem, a node that was never reached, or a connection that broke. */
export function kindOfError({ code = '' }: NodeJS.ErrnoException): 'tls' | 'unreached' | 'broken' {
  if (TLS_ERRORS.has(code)) return 'tls';
  return UNREACHED.has(code) ? 'unreached' : 'broken';
}

export function describeConnectionError({ code, message }: NodeJS.ErrnoException): string {
  if (code === undefined) return message;
  if (code === 'ECONNRESET' || code === 'EPIPE') return 'the connection broke';
  return TLS_ERRORS.get(code) ?? UNREACHED.get(code) ?? code;
}
