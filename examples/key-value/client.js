// A client of the key-value store. It numbers its commands, so that it can retry one on any node.

const MAX_ATTEMPTS = 100;

export class Client {
  #send;
  #id;
  #seq = 0;
  /** The store remembers only a client's last result, so each command waits for the one before. */
  #previous = Promise.resolve();

  /**
   * `send(command, attempt)` delivers a command to a node, and resolves with its result. It rejects if the
   * node is down or does not answer in time.
   */
  constructor(send) {
    this.#send = send;
  }

  /** Resolves with `{ ok, previous }`, as does `compareAndSet`. After a rejection, the outcome is unknown. */
  set(key, value) {
    return this.#enqueue({ op: 'set', key, value });
  }

  compareAndSet(key, expected, value) {
    return this.#enqueue({ op: 'cas', key, expected, value });
  }

  #enqueue(command) {
    const result = this.#previous.then(() => this.#write(command));
    this.#previous = result.catch(() => undefined);
    return result;
  }

  async #write(command) {
    // A repeated registration only leaves an unused session.
    this.#id ??= (await this.#retry({ op: 'register' })).client;
    this.#seq += 1;
    const result = await this.#retry({ ...command, client: this.#id, seq: this.#seq });
    if (result.error === 'session-expired') this.#id = undefined;
    if (result.error !== undefined) throw new Error(result.error);
    return result;
  }

  /** Every attempt has the same number. That makes a retry safe, even after `IN_DOUBT`. */
  async #retry(command) {
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await this.#send(command, attempt);
      } catch (error) {
        if (attempt === MAX_ATTEMPTS) throw error;
      }
    }
  }
}
