import type { Socket } from 'node:net';
import type { SocketId } from './pipe-context.ts';
import { keyOf, unacknowledgedBy } from './tcp-table.ts';

/**
 * Reading the kernel's TCP table blocks the node for a millisecond or more. The pause after a read is the
 * read's duration times this factor. So reads take at most 1/50 of the time, or 1/2 if they are urgent.
 */
const PAUSE_AFTER_READ = { soon: 49, 'at-once': 1 };
/** A faster read counts as this long when the pause after it is computed. */
const SHORTEST_READ_MS = 0.5;
/** Without the table, bytes count as arrived if the connection is still open after this time. */
const ASSUME_ARRIVED_AFTER_MS = 100;

/** A socket whose acknowledged bytes are to be checked. */
interface WatchedSocket {
  readonly tcp: Socket;
  /** `takenBytes`: how many bytes the kernel has accepted in total. */
  readonly pipeSocket: { readonly takenBytes: number };
}

/** Reports the total number of bytes that the client has received, and whether it has closed its side. */
type OnArrived = (id: SocketId, bytes: number, input: 'open' | 'ended') => void;

/**
 * Determines how many bytes each client has acknowledged at the TCP level, from the kernel's TCP table (see
 * `tcp-table.ts`). A completed write proves nothing, because the kernel also accepts bytes for a client that
 * is gone or unreachable. One read of the table serves all sockets.
 */
export class Arrivals {
  readonly #find: (id: SocketId) => WatchedSocket | undefined;
  readonly #onArrived: OnArrived;
  readonly #watched = new Set<SocketId>();
  /** Sockets that were missing from the table at their last read. */
  readonly #missingFromTable = new WeakSet<Socket>();
  /** The scheduled read of the table; null if there is none. */
  #nextRead: { readonly atMs: number; readonly timer: NodeJS.Timeout | undefined } | null = null;
  /** When the last read ended, and how long it took. */
  #lastRead = { endedMs: 0, tookMs: 0 };

  constructor(find: (id: SocketId) => WatchedSocket | undefined, onArrived: OnArrived) {
    this.#find = find;
    this.#onArrived = onArrived;
  }

  /** Calls `onArrived` once for this socket, unless it closes first. */
  checkArrival(id: SocketId, when: 'soon' | 'at-once'): void {
    this.#watched.add(id);

    // A read that is scheduled early enough serves this socket too.
    const atMs = this.#lastRead.endedMs + PAUSE_AFTER_READ[when] * this.#lastRead.tookMs;
    if (this.#nextRead !== null && this.#nextRead.atMs <= atMs) return;
    clearTimeout(this.#nextRead?.timer);

    const inMs = atMs - performance.now();
    // An urgent read that is due runs as a microtask, so that it comes before the next write to the socket.
    // A client that has closed would answer that write with a reset, which removes its entry from the table.
    if (when === 'at-once' && inMs <= 0) {
      queueMicrotask(() => this.#read());
      this.#nextRead = { atMs, timer: undefined };
    } else {
      this.#nextRead = { atMs, timer: setTimeout(() => this.#read(), Math.max(0, inMs)) };
    }
  }

  stop(): void {
    clearTimeout(this.#nextRead?.timer);
    this.#nextRead = null;
  }

  #read(): void {
    const beganMs = performance.now();
    const usage = process.cpuUsage();

    const watched = [...this.#watched].flatMap((id) => {
      const found = this.#find(id);
      return found === undefined ? [] : [{ id, tcp: found.tcp, takenBytes: found.pipeSocket.takenBytes }];
    });
    this.#watched.clear();
    const table = unacknowledgedBy(watched.map(({ tcp }) => tcp));

    // Measure this read, because its duration sets the pause before the next one.
    const endedMs = performance.now();
    const { user, system } = process.cpuUsage(usage);
    // Wall time includes other processes, and CPU time includes other threads, so take the smaller.
    const tookMs = Math.min(endedMs - beganMs, (user + system) / 1_000);
    this.#lastRead = { endedMs, tookMs: Math.max(SHORTEST_READ_MS, tookMs) };
    this.#nextRead = null;

    for (const { id, tcp, takenBytes } of watched) {
      const entry = table?.get(keyOf(tcp));
      if (entry !== undefined) {
        // `entry.bytes` are still unacknowledged. All others that the kernel has accepted have arrived.
        this.#missingFromTable.delete(tcp);
        this.#onArrived(id, takenBytes - entry.bytes, entry.hasEnded ? 'ended' : 'open');
      } else if (table === null || this.#missingFromTable.has(tcp)) {
        // There is no table, or the socket was missing from it twice. If it stays open, assume arrival.
        const arrived = (): void => this.#onArrived(id, takenBytes, 'open');
        setTimeout(() => ifOpen(tcp, arrived), ASSUME_ARRIVED_AFTER_MS).unref();
      } else {
        // The connection was probably reset. But Linux can also skip an entry while the table changes, so
        // look once more.
        this.#missingFromTable.add(tcp);
        ifOpen(tcp, () => this.checkArrival(id, 'soon'));
      }
    }
  }
}

/**
 * Calls back if the socket is still open. It probes with an empty write, because after the end of input only
 * a write reveals a reset. A failed write closes the socket.
 */
function ifOpen(tcp: Socket, callback: () => void): void {
  if (!tcp.writable) return;
  tcp.write('', (error) => {
    if (!error) callback();
  });
}
