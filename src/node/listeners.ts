/*
 * Opens a node's ports for clients, and chooses the local addresses to listen on. Clients speak HTTP, IRC, or
 * the pipe protocol, which is the chat's own line protocol with fields separated by `|`. TLS is terminated
 * here, and the decrypted stream is passed to the server for that protocol.
 */

import { createServer, isIP, type Server, type Socket } from 'node:net';
import type { Logger } from 'pino';
import { channel } from 'node:diagnostics_channel';
import { TLSSocket, type SecureContext } from 'node:tls';
import type { LookupAddress } from 'node:dns';
import { networkInterfaces } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { formatAddress, httpsUrlOf, isWildcardHost, type Address } from '../config/address.ts';
import type { ClusterConfig, NodeConfig } from '../config/cluster-config.ts';
import { isLoopback } from '../config/ip-address.ts';
import { Certificate } from '../secrets/certificate.ts';
import type { HttpServer } from '../transport/http/http-server.ts';
import { createRedirectServer } from '../transport/http/redirect-server.ts';
import type { IrcServer } from '../transport/irc/irc-server.ts';
import { listen } from '../transport/listen.ts';
import type { PipeServer } from '../transport/pipe/pipe-server.ts';
import type { ClusterCertificate } from './certificate/cluster-certificate.ts';
import type { Alarms } from './monitoring/operator-log.ts';
import type { SettingsFile } from './settings/settings-file.ts';
import type { SocketSlots } from '../transport/socket-slots.ts';
import { hasTlsPort, type PlainPorts } from '../transport/plain-ports.ts';
import { ListenError } from '../transport/listen-error.ts';
import { SECURED_SOCKET_CHANNEL } from '../secrets/cluster-keys.ts';
import { addressesOf } from '../transport/peers/outgoing-connection.ts';

/** Returns a cached lookup of the addresses to listen on for a host. It logs each host's notice once. */
export function listenHostsFor(
  otherHosts: readonly string[],
  logger: Logger,
): (address: Address) => Promise<readonly string[]> {
  const cache = new Map<string, Promise<readonly string[]>>();
  const find = async (host: string): Promise<readonly string[]> => {
    const { hosts, notice } = await hostsToListenOn(host, otherHosts);
    if (notice !== null) logger.info(notice);
    return hosts;
  };
  return async ({ host, listensEverywhere }) => {
    if (listensEverywhere) return [wildcardHost()];

    return cache.getOrInsertComputed(host, () => find(host));
  };
}

/** Opens the pipe protocol's port on each of the hosts. @returns the address with the actual port. */
export async function listenForClients(
  pipe: PipeServer,
  address: Address,
  hosts: readonly string[],
  plainPorts: PlainPorts,
): Promise<Address> {
  // Each host gets the port that the one before it has bound, which matters if the configured port is 0.
  let { port } = address;
  try {
    for (const host of hosts) port = await pipe.listen(host, port, plainPorts);
  } catch (error) {
    throw error instanceof ListenError ? new ListenError(formatAddress(address), error.cause) : error;
  }
  return { host: address.host, port };
}

interface TlsListenersParts {
  readonly wallTimeMs: () => number;
  readonly settings: Pick<SettingsFile, 'inForce' | 'whenChanged'>;
  readonly self: NodeConfig;
  readonly logger: Logger;
  readonly alarms: Alarms;
  readonly pipe: PipeServer;
  readonly http: HttpServer;
  readonly irc: IrcServer;
  /** Null without a `site`. The certificate then comes from the files in `tls`. */
  readonly siteCertificate: Pick<ClusterCertificate, 'context'> | null;
  /** The limit for concurrent handshakes, which all ports share. */
  readonly handshakes: SocketSlots;
  readonly listenHosts: (address: Address) => Promise<readonly string[]>;
}

interface Closeable {
  close(): Promise<void>;
}

const TLS_FILES = ['tls.certFile', 'tls.keyFile'];

/**
 * Opens the TLS ports for clients, if this node has any.
 * @returns the resources to close.
 * @throws {ConfigError} if the certificate is unusable.
 * @throws {ListenError} if a port cannot be opened.
 */
export async function openTlsListeners(parts: TlsListenersParts): Promise<readonly Closeable[]> {
  const { settings, self, pipe, http, irc, siteCertificate, handshakes, listenHosts } = parts;
  const { clientTls, https, ircTls } = self;
  const { tls = null } = settings.inForce;
  if ((tls ?? siteCertificate) === null || !hasTlsPort(self)) return [];

  const fromFiles = tls === null ? null : watchCertificate(tls, parts);
  const resources: Closeable[] = fromFiles === null ? [] : [fromFiles];
  const context = (): SecureContext | null => (fromFiles ?? siteCertificate)?.context ?? null;

  const open = async (address: Address, handlerFor: (reach: Reach) => OnConnection): Promise<void> => {
    const hosts = await listenHosts(address);
    const onConnection = handlerFor(hosts.every(isLoopback) ? 'loopback' : 'network');
    resources.push(await openTlsListener({ address, listenHosts: hosts, context, handshakes, onConnection }));
  };

  try {
    if (clientTls !== undefined) await open(clientTls, (reach) => passToPipe(pipe, reach));
    if (ircTls !== undefined) await open(ircTls, (reach) => passToIrc(irc, reach));
    // The HTTP server works out by itself who can reach it.
    if (https !== undefined) await open(https, () => (stream) => http.accept(stream));
  } catch (error) {
    for (const part of resources) await part.close();
    throw error;
  }
  return resources;
}

/**
 * Opens port 80 of the `site`, for redirects and the authority's challenges.
 * @throws {ListenError} if the port cannot be opened.
 */
export async function openRedirectPort(
  { config: { site }, ownConfig, listenHosts }: RedirectParts,
  certificate: Pick<ClusterCertificate, 'answerChallenge'>,
  slots: SocketSlots,
): Promise<Closeable> {
  const { redirect, https } = ownConfig;
  if (site === undefined || redirect === undefined || https === undefined)
    throw new Error('a site gives every node its ports');

  const url = httpsUrlOf({ host: site.name, port: https.port });
  const answerChallenge = (token: string): string | null => certificate.answerChallenge(token);
  return listenOnAll(redirect, await listenHosts(redirect), slots, () =>
    createRedirectServer({ url, answerChallenge, slots }),
  );
}

interface RedirectParts extends Pick<TlsListenersParts, 'listenHosts'> {
  readonly config: Pick<ClusterConfig, 'site'>;
  readonly ownConfig: NodeConfig;
}

/** Whether only this machine can reach a port, or others too. */
type Reach = 'loopback' | 'network';
type OnConnection = TlsListenerOptions['onConnection'];

function passToPipe(pipe: PipeServer, reach: Reach): OnConnection {
  const listener = { reach, framing: 'lines', by: 'tls' } as const;
  return (stream, tcp) =>
    pipe.accept({ stream, tcp, listener, remoteAddress: tcp.remoteAddress ?? 'unknown' });
}

function passToIrc(irc: IrcServer, reach: Reach): OnConnection {
  return (stream, tcp) => irc.accept({ stream, tcp, reach, remoteAddress: tcp.remoteAddress ?? 'unknown' });
}

/** Loads the certificate, and reloads it when its files change or the configuration names other ones. */
function watchCertificate(
  tls: NonNullable<ClusterConfig['tls']>,
  { settings, self, logger, alarms, wallTimeMs }: TlsListenersParts,
): Certificate {
  const warnAboutChain = ({ chainWarning }: Certificate): void => {
    if (chainWarning !== null) logger.warn(chainWarning);
  };

  // The host names that clients connect to, which the certificate should cover.
  const hostsToCover = [self.clientTls, self.ircTls].flatMap((address) =>
    address === undefined || isWildcardHost(address.host) ? [] : address.host,
  );

  let { certFile } = tls;
  const certificate: Certificate = new Certificate(
    tls,
    {
      changed: () => {
        logger.info(`reloaded the certificate ${certFile}`);
        warnAboutChain(certificate);
      },
      onProblem: (sentence) => alarms.setFileAlarm(certFile, sentence),
    },
    wallTimeMs,
    hostsToCover,
  );

  settings.whenChanged((changed) => {
    const { tls: next = null } = settings.inForce;
    if (next === null || !TLS_FILES.some((key) => changed.has(key))) return;
    certificate.switchFiles(next);
    certFile = next.certFile;
  });

  warnAboutChain(certificate);
  return certificate;
}

/** The time for the TLS handshake. */
const HANDSHAKE_TIMEOUT_MS = 10_000;
/** The limit for concurrent handshakes. Beyond it, the address with the most loses its oldest. */
export const MAX_HANDSHAKES = 512;

interface TlsListenerOptions {
  /** Port 0 picks a free port. */
  readonly address: Address;
  readonly listenHosts: readonly string[];
  /** Called for each connection, as the certificate may have been renewed. Null closes the connection. */
  readonly context: () => SecureContext | null;
  readonly handshakes: SocketSlots;
  /** Called after the handshake with the decrypted stream and the underlying TCP socket. */
  readonly onConnection: (socket: TLSSocket, tcp: Socket) => void;
}

/**
 * Opens a port for TLS. It only does the handshake, and passes the connections to `onConnection`.
 * @throws {ListenError} if the address cannot be listened on.
 */
function openTlsListener(options: TlsListenerOptions): Promise<Closeable> {
  const { address, listenHosts, context, handshakes, onConnection } = options;

  const accept = (tcp: Socket): void => {
    const secureContext = context();
    if (secureContext === null) return void tcp.destroy();

    const timer = setTimeout(() => tcp.destroy(), HANDSHAKE_TIMEOUT_MS);
    const endHandshake = (): void => {
      clearTimeout(timer);
      handshakes.release(tcp);
    };

    handshakes.admit(tcp);
    tcp.on('error', () => undefined).once('close', endHandshake);

    const socket = new TLSSocket(tcp, { isServer: true, secureContext });
    // Announce the socket, so that a simulated network outage can pause it.
    channel(SECURED_SOCKET_CHANNEL).publish({ socket });
    // A failed handshake closes the connection.
    socket.on('error', () => tcp.destroy());
    // The port allows half-open connections, but a client that has ended its side cannot finish a handshake.
    const onEnd = (): void => void tcp.destroy();
    socket.once('end', onEnd);
    socket.once('secure', () => {
      socket.off('end', onEnd);
      endHandshake();
      onConnection(socket, tcp);
    });
  };

  return listenOnAll(address, listenHosts, handshakes, () =>
    createServer({ allowHalfOpen: true, noDelay: true }, accept),
  );
}

/** Opens a server on each host. Closing them also ends the connections in `slots`. */
async function listenOnAll(
  address: Address,
  listenHosts: readonly string[],
  slots: SocketSlots,
  newServer: () => Server,
): Promise<Closeable> {
  const servers: Server[] = [];
  const close = async (): Promise<void> => {
    for (const server of servers) server.close();
    slots.destroyAll();
  };

  // If the port is 0, the first host picks a free one, and the other hosts use the same.
  let { port } = address;
  try {
    for (const host of listenHosts) {
      const server = newServer();
      servers.push(server);
      port = await listen(server, { host, port }, address);
    }
  } catch (error) {
    await close();
    throw error;
  }
  return { close };
}

/** The timeout for DNS lookups at startup. */
const DNS_TIMEOUT_MS = 3_000;

interface ListenHosts {
  /** At least one: IP addresses, or the host itself if its name cannot be resolved. */
  readonly hosts: readonly string[];
  /** Warnings about the addresses, for the log. */
  readonly notice: string | null;
}

/**
 * Returns the addresses to listen on so that others can connect by this host name. Usually those are all
 * local addresses that it resolves to.
 * Debian's installer maps a machine's own name to loopback. In that case it returns the wildcard address, if
 * other nodes are on other machines.
 * @param otherHosts the hosts of the other nodes.
 */
export async function hostsToListenOn(host: string, otherHosts: readonly string[]): Promise<ListenHosts> {
  if (isIP(host) !== 0) return { hosts: [host], notice: null };

  const localAddresses = (await lookUp(host)).map(({ address }) => address).filter(isLocalAddress);
  if (localAddresses.length === 0) return { hosts: [host], notice: null };

  const isLoopbackOnly = host.toLowerCase() !== 'localhost' && localAddresses.every(isLoopback);
  if (!isLoopbackOnly || !(await includesRemoteHost(otherHosts)))
    return { hosts: localAddresses, notice: null };
  return {
    hosts: [wildcardHost()],
    notice: `${host} resolves to ${localAddresses.join(' and ')} here, which other machines cannot reach. Listening on all addresses instead`,
  };
}

async function includesRemoteHost(hosts: readonly string[]): Promise<boolean> {
  const addressesPerHost = await Promise.all(
    hosts.map(async (host) => (isIP(host) === 0 ? await lookUp(host) : [{ address: host }])),
  );
  // A name that cannot be resolved here belongs to another machine.
  return addressesPerHost.some(
    (addresses) => addresses.length === 0 || addresses.some(({ address }) => !isLoopback(address)),
  );
}

/** Empty if the name cannot be resolved in time. */
async function lookUp(name: string): Promise<readonly LookupAddress[]> {
  const timeout = sleep(DNS_TIMEOUT_MS, [], { ref: false });
  return Promise.race([addressesOf(name).catch(() => []), timeout]);
}

/**
 * Whether an address belongs to this machine. All of 127.0.0.0/8 does, though the interfaces list only
 * 127.0.0.1.
 */
const isLocalAddress = (address: string): boolean =>
  address.startsWith('127.') || interfaceAddresses().includes(address);

const wildcardHost = (): string =>
  interfaceAddresses().some((address) => isIP(address) === 6) ? '::' : '0.0.0.0';

const interfaceAddresses = (): readonly string[] =>
  Object.values(networkInterfaces()).flatMap((addresses = []) => addresses.map(({ address }) => address));
