// The state machine of a key-value store with compare-and-set. It applies a client's command once, however
// often the client retries it (section 6.3 of Ongaro's dissertation).
//
// A command is JSON:
//   { op: 'register' }                    returns { client }, a new client ID
//   { op: 'set', key, value }             a null value deletes the key
//   { op: 'cas', key, expected, value }   sets the key only if it has the expected value; null means absent
// `set` and `cas` return { ok, previous }. With `client` and `seq`, a repeated command returns its first
// result.
import { createHash } from 'node:crypto';
import { bodyOf } from 'conclave/raft';

export const encode = (value) => new TextEncoder().encode(JSON.stringify(value));
export const decode = (bytes) => JSON.parse(new TextDecoder().decode(bytes));

/** Beyond this number, the session that was idle longest expires. It must be the same on all replicas. */
const MAX_SESSIONS = 10_000;

const hashOf = (row) => createHash('sha256').update(encode(row)).digest().readBigUInt64BE();

/** A map with a hash that each change updates. Its values are replaced, and never changed in place. */
class Table {
  rows = new Map();
  hash = 0n;

  /** Moves the row to the end. Null deletes it. */
  set(key, value) {
    if (this.rows.has(key)) this.hash ^= hashOf([key, this.rows.get(key)]);
    this.rows.delete(key);
    if (value === null) return;
    this.rows.set(key, value);
    this.hash ^= hashOf([key, value]);
  }
}

/** The sessions are replicated state too, so they are in the snapshot and in the hash. */
const emptyState = () => ({ values: new Table(), sessions: new Table(), counters: new Table() });

const isValue = (value) => value === null || typeof value === 'string' || Number.isFinite(value);

/** Returns null for an invalid command, because `apply` must not throw. */
function parse(bytes) {
  try {
    const command = decode(bytes);
    const { op, key, value, expected, client, seq } = command;
    if (op === 'register') return command;
    const isWrite = op === 'set' || (op === 'cas' && isValue(expected));
    const isNumbered = client === undefined || (Number.isSafeInteger(seq) && seq > 0);
    return isWrite && isNumbered && typeof key === 'string' && isValue(value) ? command : null;
  } catch {
    return null;
  }
}

/** The `machine` for `startReplica`. */
export class Store {
  #state = emptyState();

  /** Reads the local state. Await `replica.read()` first. */
  get(key) {
    return this.#state.values.rows.get(key) ?? null;
  }

  get size() {
    return this.#state.values.rows.size;
  }

  apply(committed) {
    const command = parse(bodyOf(committed));
    if (command === null) return { error: 'invalid-command' };
    if (command.op === 'register') return this.#register();
    const { client, seq } = command;
    if (client === undefined) return this.#write(command);
    const { sessions } = this.#state;
    const last = sessions.rows.get(client);
    // Without its session, a retry cannot be told from a new command.
    if (last === undefined) return { error: 'session-expired' };
    if (seq === last.seq) return { ...last.result };
    // A late copy of an earlier command. Its client has already moved on.
    if (seq < last.seq) return { error: 'stale-command' };
    const result = this.#write(command);
    sessions.set(client, { seq, result });
    return { ...result };
  }

  #register() {
    const { sessions, counters } = this.#state;
    const client = (counters.rows.get('client') ?? 0) + 1;
    counters.set('client', client);
    sessions.set(client, { seq: 0, result: null });
    if (sessions.rows.size > MAX_SESSIONS) sessions.set(sessions.rows.keys().next().value, null);
    return { client };
  }

  #write({ op, key, expected, value }) {
    const previous = this.get(key);
    const ok = op === 'set' || previous === expected;
    if (ok) this.#state.values.set(key, value);
    return { ok, previous };
  }

  stateHash() {
    return Object.values(this.#state)
      .map(({ hash }) => hash.toString(16))
      .join('-');
  }

  /** Copies all tables before the first piece, because commands are applied between the pieces. */
  *takeSnapshot() {
    const copies = Object.entries(this.#state).map(([name, { rows }]) => [name, Array.from(rows)]);
    for (const [name, rows] of copies) for (const [key, value] of rows) yield encode([name, key, value]);
  }

  beginRestore() {
    const restored = emptyState();
    return {
      add(piece) {
        const [name, key, value] = decode(piece);
        restored[name].set(key, value);
      },
      finish: () => (this.#state = restored),
    };
  }
}
