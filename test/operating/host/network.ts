/*
 * Gives each machine its own name and loopback address, and each socket an owner. The sockets are real.
 *
 * The machine `m3.localhost` has the address 127.0.1.3. A process can listen only there, so commands see the
 * other machines as remote, and all machines can use the same ports.
 *
 * Nothing here waits in real time. Nagle's algorithm is off, because it waits for the kernel's timers.
 */

import dns from 'node:dns';
import http from 'node:http';
import { Server, Socket, isIP, type ListenOptions, type TcpSocketConnectOpts } from 'node:net';
import os from 'node:os';
import tls from 'node:tls';
import { currentProcess, runAs, type HostedProcess } from './hosted-process.ts';
import { areSeparated, trackConnection } from './partition.ts';

/** The process that listens at each `address:port`. */
const listeners = new Map<string, HostedProcess>();

/** The name of the machine with this number, from 1 to 254. */
export const hostName = (number: number): string => `m${number}.localhost`;

/** Resolves a machine's name. No other name is ever looked up. */
export function addressOf(host: string): string {
  if (isIP(host) !== 0) return host;

  const number = /^m(\d+)\.localhost$/.exec(host)?.[1];
  if (number === undefined) throw new Error(`${host} is not a machine of this test`);
  return `127.0.1.${number}`;
}

/** Replaces the lookup of names, and makes listening, connecting and requesting known to their process. */
export function installNetwork(): void {
  const realHostname = os.hostname();
  os.hostname = () => currentProcess()?.host ?? realHostname;

  // Every request begins with a handshake, which takes a quarter of the time if the curve is fixed.
  tls.DEFAULT_ECDH_CURVE = 'X25519';

  installLookups();
  installServers();
  installClients();
  installIdleTimeouts();
}

function installLookups(): void {
  type Options = { readonly all?: boolean } | undefined;
  type Found = (error: null, address: unknown, family?: number) => void;

  const lookUp = async (host: string, options: Options) => {
    const found = { address: addressOf(host), family: 4 };
    return options?.all === true ? [found] : found;
  };

  // Every connection of a command begins with this lookup, so this is where it can be delayed.
  const lookUpAfterDelay = async (host: string, options: Options, found: Found): Promise<void> => {
    await currentProcess()?.delay;
    const result = await lookUp(host, options);
    if (Array.isArray(result)) found(null, result);
    else found(null, result.address, result.family);
  };

  Object.assign(dns.promises, { lookup: lookUp });
  Object.assign(dns, {
    lookup: (host: string, ...rest: readonly unknown[]) =>
      void lookUpAfterDelay(host, rest.at(-2) as Options, rest.at(-1) as Found),
  });
}

function installServers(): void {
  const listen = Reflect.get(Server.prototype, 'listen') as (...args: readonly unknown[]) => Server;

  Server.prototype.listen = function (this: Server, ...args: readonly unknown[]): Server {
    const owner = currentProcess();
    if (owner === undefined) return listen.apply(this, [...args]);
    if (owner.hasEnded) return this;

    // The address is either an object, or a port and a host.
    const [first, second] = args;
    const options = (typeof first === 'object' ? first : { port: first, host: second }) as ListenOptions;
    const callbacks = args.filter((argument) => typeof argument === 'function');

    const host = addressOf(options.host ?? '0.0.0.0');
    if (host !== addressOf(owner.host)) {
      const error = Object.assign(new Error(`listen EADDRNOTAVAIL: ${host}`), { code: 'EADDRNOTAVAIL' });
      process.nextTick(() => this.emit('error', error));
      return this;
    }

    // Node measures these timeouts in real time.
    if (this instanceof http.Server) Object.assign(this, { headersTimeout: 0, requestTimeout: 0 });

    // The second handler covers a process that ends while the port is being opened.
    const close = (): void => void this.close();
    this.once('close', owner.atEnd(close));
    this.prependOnceListener('listening', () => owner.hasEnded && close());
    this.prependListener('connection', (socket: Socket) => adopt(socket.setNoDelay(), owner));

    const endpoint = `${host}:${options.port}`;
    this.prependOnceListener('listening', () => {
      listeners.set(endpoint, owner);
      owner.atEnd(() => listeners.get(endpoint) === owner && listeners.delete(endpoint));
    });
    return listen.call(this, { ...options, host }, ...callbacks);
  };
}

function installClients(): void {
  const connect = Reflect.get(Socket.prototype, 'connect') as (...args: readonly unknown[]) => Socket;
  Socket.prototype.connect = function (this: Socket, ...args: readonly unknown[]): Socket {
    const owner = currentProcess();
    if (owner === undefined) return connect.apply(this, [...args]).setNoDelay();

    // `net.connect` passes its arguments as one array.
    const { host = '', port } = args.flat()[0] as TcpSocketConnectOpts;
    const server = listeners.get(`${addressOf(host)}:${port}`);
    if (server !== undefined && areSeparated(owner, server)) failWithoutRoute(this);
    else connect.apply(this, [...args]).setNoDelay();

    if (server !== undefined) trackConnection(this, owner, server);
    adopt(this, owner);
    return this;
  };

  // Fetching a status changes nothing, and commands do it so often that it would crowd out the other steps.
  const request = http.request as (...args: readonly unknown[]) => http.ClientRequest;
  http.request = (...args: readonly unknown[]) => {
    const path = (args[1] as http.RequestOptions | undefined)?.path;
    if (path !== '/status') currentProcess()?.step('request');
    return request(...args);
  };
}

function failWithoutRoute(socket: Socket): void {
  const error = Object.assign(new Error('connect EHOSTUNREACH'), {
    code: 'EHOSTUNREACH',
    syscall: 'connect',
  });
  Object.assign(socket, { connecting: true });
  setTimeout(() => socket.destroy(error), 1);
}

/** Moves the idle timeouts of sockets to the clock of `clock.ts`. One may fire up to a period late. */
function installIdleTimeouts(): void {
  const timers = new WeakMap<Socket, NodeJS.Timeout>();

  Socket.prototype.setTimeout = function (this: Socket, ms: number, onTimeout?: () => void): Socket {
    if (!timers.has(this)) this.once('close', () => clearInterval(timers.get(this)));
    clearInterval(timers.get(this));
    if (ms === 0 || this.destroyed) return this;
    if (onTimeout !== undefined) this.once('timeout', onTimeout);

    const countBytes = (): number => this.bytesRead + this.bytesWritten;
    let lastBytes = countBytes();
    const check = (): void => {
      if (countBytes() === lastBytes) this.emit('timeout');
      lastBytes = countBytes();
    };
    timers.set(this, setInterval(check, ms));
    return this;
  };
}

/** Makes a socket's handlers run as its owner, and closes the socket when the owner ends. */
function adopt(socket: Socket, owner: HostedProcess): void {
  const emit = socket.emit.bind(socket) as (...args: readonly unknown[]) => boolean;
  socket.emit = (...args: readonly unknown[]) => runAs(owner, () => emit(...args));

  const forget = owner.atEnd(() => socket.destroy());
  socket.once('close', forget);
}
