/* The setting of a *case*, in which one of two nodes changes its credentials at one step of a handshake. */

import assert from 'node:assert/strict';
import { credentialName, newSecret, peerKey, type Credentials } from '../../../src/secrets/cluster-keys.ts';
import type { PeerFilesServer } from '../../../src/transport/http/peer-files.ts';
import { HandshakeRelay } from './handshake-relay.ts';
import { Endpoint, NEVER_MS } from './link-harness.ts';

/** Credentials in order, one letter each. `p` is plaintext, and the others are secrets. */
export type List = string;
type Side = 'dialler' | 'acceptor';
export type Step = { readonly attempt: number; readonly flight: number } | 'afterwards';

export interface Case extends Readonly<Record<Side, List>> {
  readonly side: Side;
  readonly next: List;
  readonly step: Step;
}

export const SECRETS: Record<string, string> = { a: newSecret(), b: newSecret(), c: newSecret() };
export const CREDENTIALS: Record<string, Credentials> = { p: { kind: 'plain' } };
for (const [letter, secret] of Object.entries(SECRETS))
  CREDENTIALS[letter] = { kind: 'proved', key: peerKey(secret) };
const LETTERS = new Map(Object.entries(CREDENTIALS).map(([letter, one]) => [credentialName(one), letter]));

/** The letters in the order in which a dialler tries them. */
export const inOrder = (list: List): string[] => list.replace(/^p(.)/, '$1p').split('');
export const sharedBy = (dialler: List, acceptor: List): string | undefined =>
  inOrder(dialler).find((letter) => acceptor.includes(letter));

export const timeouts = { openingMs: NEVER_MS, unreadMs: NEVER_MS, receiptMs: NEVER_MS };
/** More than any case needs, even if it waits through some rounds for the other cases. */
const MAX_ATTEMPTS = 60;

/** The acceptor, the relay to it, and the two lists of one case. */
export class Stage implements AsyncDisposable {
  readonly acceptor = new Endpoint('n2');
  readonly lists: Record<Side, List>;
  /** Tells the dialler that its list has changed. */
  tellDialler = (): void => undefined;
  /** Called after the change. */
  onChange = (): void => undefined;
  /** How many attempts had begun before the change. Null until then. */
  earlierAttempts: number | null = null;
  readonly #case: Case;
  #relay!: HandshakeRelay;
  #onProgress = (): void => undefined;

  constructor(one: Case) {
    this.#case = one;
    this.lists = { dialler: one.dialler, acceptor: one.acceptor };
  }

  credentialsOf(side: Side): () => Credentials[] {
    return () => this.lists[side].split('').map((letter) => CREDENTIALS[letter]!);
  }

  /** Returns the address to dial. */
  async open(files?: PeerFilesServer) {
    const options = { credentials: this.credentialsOf('acceptor'), timeouts };
    const at = await this.acceptor.open({}, { ...options, ...(files && { serveHttp: files.serve }) });
    const { step } = this.#case;
    this.#relay = new HandshakeRelay(at, {
      atStep: (attempt, flight) => {
        if (step !== 'afterwards' && step.attempt === attempt && step.flight === flight) this.change();
        this.progress();
      },
      hasAccepted: () => this.acceptor.links?.meters.handshakes.open !== 0,
      attemptEnded: this.progress,
    });
    return this.#relay.listen();
  }

  change(): void {
    const { side, next } = this.#case;
    this.lists[side] = next;
    this.earlierAttempts = this.#relay.attempts.length;
    if (side === 'dialler') this.tellDialler();
    else this.acceptor.links!.credentialsChanged();
    this.onChange();
  }

  get attempts() {
    return this.#relay.attempts.map(({ credential, isOver }) => ({
      letter: LETTERS.get(credential!),
      isOver,
    }));
  }

  /** The credential of the newest connection. */
  get inUse(): string {
    return this.attempts.at(-1)?.letter ?? 'none';
  }

  get isShared(): boolean {
    return sharedBy(this.lists.dialler, this.lists.acceptor) !== undefined;
  }

  isCurrent(letter: string): boolean {
    return this.lists.dialler.includes(letter) && this.lists.acceptor.includes(letter);
  }

  /** Whether the credential of an undisturbed handshake stays the first choice of both sides. */
  get isHarmless(): boolean {
    const before = sharedBy(this.#case.dialler, this.#case.acceptor);
    return before !== undefined && before === sharedBy(this.lists.dialler, this.lists.acceptor);
  }

  readonly progress = (): void => this.#onProgress();

  /** Waits for the condition. Rejects if the dialler keeps trying, or offers what it has retired. */
  async until(what: string, condition: () => boolean): Promise<void> {
    for (;;) {
      const later = this.attempts.slice(this.earlierAttempts ?? Infinity);
      const isOffered = later.some(({ letter }) => letter && !this.lists.dialler.includes(letter));
      assert(!isOffered, 'a retired credential is dialled');
      if (condition()) return;

      assert(this.attempts.length < MAX_ATTEMPTS, `the dialler keeps trying, without ${what}`);
      await new Promise<void>((resolve) => (this.#onProgress = resolve));
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#relay[Symbol.dispose]();
    await this.acceptor.close();
  }
}
