/* A replica's fatal error. It resolves `failed`, and is a process warning if nobody waits for that. */

/** A promise that knows whether anybody waits for its value. `await` calls the `then` of a subclass too. */
class WatchedPromise<Value> extends Promise<Value> {
  isWatched = false;

  // oxlint-disable-next-line unicorn/no-thenable
  override then<Fulfilled = Value, Rejected = never>(
    onFulfilled?: ((value: Value) => Fulfilled | PromiseLike<Fulfilled>) | null,
    onRejected?: ((reason: unknown) => Rejected | PromiseLike<Rejected>) | null,
  ): Promise<Fulfilled | Rejected> {
    // `catch` does not count, because it never sees the value.
    if (typeof onFulfilled === 'function') this.isWatched = true;
    return super.then(onFulfilled, onRejected);
  }
}

/** Records a replica's fatal error and notifies a handler, even one that is registered after the failure. */
export class Failure {
  readonly #replicaId: string;
  #resolve: (error: Error) => void = () => undefined;
  readonly #promise = new WatchedPromise<Error>((resolve) => {
    this.#resolve = resolve;
  });
  #error: Error | null = null;
  #onFailure: () => void = () => undefined;
  /** False while the replica starts. If the start fails, `startReplica` rejects, which needs no warning. */
  #isPublished = false;

  constructor(replicaId: string) {
    this.#replicaId = replicaId;
  }

  get error(): Error | null {
    return this.#error;
  }

  get hasFailed(): boolean {
    return this.#error !== null;
  }

  /** Returns the promise for `failed`. Call it once, when the replica has started. */
  publish(): Promise<Error> {
    this.#isPublished = true;

    // A replica can fail on its stored log before `startReplica` returns. Let the caller watch it first.
    if (this.hasFailed) process.nextTick(() => this.#warnIfUnwatched());
    return this.#promise;
  }

  onFailure(onFailure: () => void): void {
    this.#onFailure = onFailure;
    if (this.hasFailed) onFailure();
  }

  /** Records the failure. Only the first error is kept. */
  record(thrown: unknown): void {
    if (this.hasFailed) return;
    this.#error = thrown instanceof Error ? thrown : new Error(String(thrown), { cause: thrown });

    // Report the cause first. The handler rejects pending requests, which may end the process.
    this.#resolve(this.#error);
    if (this.#isPublished) this.#warnIfUnwatched();
    this.#onFailure();
  }

  #warnIfUnwatched(): void {
    const cause = this.#error;
    if (cause === null || this.#promise.isWatched) return;

    const message = `The replica ${this.#replicaId} has failed, and nothing watches its promise "failed": ${cause.message}`;
    const fields = { name: 'ConclaveWarning', code: 'replica-failed', detail: cause.stack };
    process.emitWarning(Object.assign(new Error(message, { cause }), fields));
  }
}
