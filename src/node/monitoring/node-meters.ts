/*
 * The list of everything that clients can fill at a node. `/metrics` and the tests walk it, so a new queue or
 * a new kind of connection needs a line here. The names are labels in `/metrics`, and never change.
 *
 * A set or map with at most one entry for each connection, request or file in these queues counts with them.
 * What can be derived again is a cache (`base/caches.ts`), and is not listed here.
 */

import { allMeters } from '../../base/caches.ts';
import type { ConnectionMeter, QueueMeter } from '../../base/meters.ts';
import type { HttpServer } from '../../transport/http/http-server.ts';
import type { IrcServer } from '../../transport/irc/irc-server.ts';
import type { OtherNodes } from '../../transport/irc/other-nodes.ts';
import type { SocketSlots } from '../../transport/socket-slots.ts';
import type { AssembledNode } from '../start-node.ts';

/** The readings of all meters of a node, by name. */
export interface NodeMeters {
  readonly queues: Readonly<Record<string, QueueMeter>>;
  readonly tables: Readonly<Record<string, QueueMeter>>;
  readonly connections: Readonly<Record<string, ConnectionMeter>>;
}

export type QueueName = keyof ReturnType<typeof readMeters>['queues'];
export type ConnectionLimitName = keyof ReturnType<typeof readMeters>['connections'];

/**
 * The tables that forget entries when they are full. Each is a `BoundedCache`, and this gives its name there.
 * Like all caches, they are summed over the process.
 */
const TABLES = {
  'address-quotas': 'address quotas',
  'wrong-passwords': 'wrong passwords',
  'password-checks': 'password checks',
  'http-rate-limits': 'HTTP rate limits',
  'webhook-creators': "limits of webhooks' creators",
  'push-backoffs': 'push backoffs',
  'irc-guests': 'IRC temporary accounts',
  'irc-quits': 'IRC quits',
  'irc-reasons': 'IRC reasons',
  'irc-read-marks': 'IRC read marks',
};

function readTables(): NodeMeters['tables'] {
  const caches = allMeters();
  const meterOf = (cacheName: string): QueueMeter => {
    const parts = caches.filter(({ name }) => name === cacheName);
    const sum = (field: 'bytes' | 'limitBytes' | 'evicted'): number =>
      parts.reduce((total, part) => total + part[field], 0);
    return { bytes: sum('bytes'), limitBytes: sum('limitBytes'), dropped: sum('evicted') };
  };

  return Object.fromEntries(Object.entries(TABLES).map(([label, cacheName]) => [label, meterOf(cacheName)]));
}

/** The components that open a node's ports for HTTP, IRC and TLS. */
interface Servers {
  readonly http: HttpServer;
  readonly irc: IrcServer;
  readonly ircPeers: OtherNodes;
  readonly tlsHandshakes: SocketSlots;
  readonly redirects: SocketSlots;
}

/** Reads all meters of a node. Each comment says what the meter holds, and what happens at its bound. */
export function readMeters({ replication, files, links }: AssembledNode, servers: Servers) {
  const { service, ssoAndMail } = replication;
  const http = servers.http.meters();
  const uploads = files.store.meters;
  const peers = links.meters;

  const queues = {
    // The input, requests and output of the chat's clients. The slowest readers are disconnected.
    'pipe-buffers': service.meter,
    // The passwords that wait for a thread. Each connection has space for one.
    'password-jobs': service.passwords.meter,
    // This node's commands that are not applied yet. A new one is refused.
    commands: replication.node.commandsMeter,
    // The frames that another node has not read. New ones are dropped, and Raft repeats them.
    'peer-frames': peers.frames,

    // The input and output of IRC clients. Those with the most are disconnected.
    'irc-buffers': servers.irc.meter,
    // The IRC details that wait for other nodes. The largest sender loses its newest.
    'irc-events': servers.ircPeers.meter,

    // The requests behind the current one of their connection. The largest backlog is disconnected.
    'http-pipelining': http.pipelining,
    // The requests whose client has gone while their route waits. New ones get 503.
    'http-abandoned': http.abandoned,
    // The requests to the webhooks' routes, by the secret code in their URL or headers. The largest get 429.
    'webhooks-with-code': http.bodies.withCode,
    'webhooks-with-unknown-code': http.bodies.withUnknownCode,
    'webhooks-without-code': http.bodies.withoutCode,
    // The output of `/events`. A slow reader misses samples, and is then disconnected.
    'event-streams': http.eventStreams,
    // The replies to a WebSocket's pings. Only the newest ping is answered.
    'websocket-pongs': http.pongs,
    // The WebSocket messages that have not arrived in full. The address with the most loses a socket.
    'websocket-messages': http.unfinishedMessages,

    // The notifications that wait, are deferred or are retried. The largest sender or room loses its oldest.
    'push-notifications': replication.pushNotices.meter,
    // The unsent emails. The largest requester loses its newest.
    emails: ssoAndMail.accountMail.meter,
    // The password resets that this node takes over if another fails. New ones are ignored.
    'password-resets': ssoAndMail.accountMail.resets.meter,
    // The messages that tell other nodes of password resets. New ones are dropped.
    'reset-messages': ssoAndMail.accountMail.resets.messagesMeter,
    // The sign-ins that wait for the provider. A new one is refused.
    'sign-ins': ssoAndMail.logins.meter,

    // The requests for an upload ticket that wait for the disk. A new one is refused.
    'upload-tickets': uploads.tickets,
    // The records of uploads without a message. A new upload is refused.
    'unsent-uploads': uploads.unsent,
    // The messages that wait until a majority has their file. A new one is refused.
    'upload-checks': uploads.checks,
    // The IDs of the files that were deleted within a day. The oldest is forgotten.
    'deleted-files': uploads.deleted,
  };

  const connections = {
    // The clients of the chat, over TCP, TLS, WebSocket or IRC.
    chat: replication.pipe.meter,
    // HTTP and HTTPS, except for the next two.
    http: http.connections,
    uploads: { ...uploads.inProgress, open: http.uploadingCount },
    'event-websockets': http.eventSockets,
    // The connections to a TLS port, until their handshake has ended.
    'tls-handshakes': servers.tlsHandshakes.meter,
    // The connections to port 80 of a `site`.
    redirects: servers.redirects.meter,
    // The connections to the peer port: unidentified ones, those of Raft, and those for files and messages.
    'peer-handshakes': peers.handshakes,
    peers: peers.admitted,
    'peer-http': files.peerServer.meter,
  };

  return {
    queues,
    connections,
    // A getter, so that only a caller who needs the tables pays for searching all caches of the process.
    get tables() {
      return readTables();
    },
  } satisfies NodeMeters;
}
