import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import { withFewMarks } from '../../chat/text/search-terms.ts';
import { RecentMap } from '../../base/memory.ts';
import type { PasswordAnswer } from './pipe-context.ts';
import { ScryptPool, type ScryptJob } from './scrypt-pool.ts';

/** The minimum that OWASP recommends for scrypt: 32 MiB, and about a fifth of a second a password. The parameters stand in each hash, so they can grow. */
const LOG2_N = 15;
const R = 8;
const P = 3;
export const SCRYPT_COST: ScryptJob['cost'] = { N: 2 ** LOG2_N, r: R, p: P };
const SALT_BYTES = 16;
export const HASH_BYTES = 32;
/** After a failed check, an account's passwords are not sent to other nodes for this long. */
const GUESSES_STAY_LOCAL_MS = 15 * 60_000;

const STORED =
  /^\$scrypt\$ln=([0-9]{1,2}),r=([0-9]{1,2}),p=([0-9]{1,2})\$([A-Za-z0-9+/]{1,88})\$([A-Za-z0-9+/]{1,88})$/;

interface StoredHash {
  readonly cost: ScryptJob['cost'];
  /** Whether the password was normalized before it was hashed. */
  readonly ofForm: 'normalised' | 'as-typed';
  readonly salt: Buffer;
  readonly hash: Buffer;
}

const FAILED: PasswordAnswer = { kind: 'refused', why: 'the password could not be hashed' };
const UNREADABLE: PasswordAnswer = {
  kind: 'refused',
  why: "the account's password hash cannot be read by this version",
};

type Answer = (answer: PasswordAnswer) => void;

/** Hashes passwords off the event loop. Each takes a place of the thread pool, so few should be asked for at once. */
export class PasswordHasher {
  readonly #proven: ProvenPasswords;
  readonly #pool: ScryptPool;
  readonly #nowMs: () => number;
  /** When the last check against a stored hash began, unless it succeeded. */
  readonly #guessedAtMs = new RecentMap<string, number>(MOST);

  constructor(nowMs: () => number = () => performance.now(), pool = new ScryptPool()) {
    this.#pool = pool;
    this.#nowMs = nowMs;
    this.#proven = new ProvenPasswords(nowMs);
  }

  /** Answers with `$scrypt$ln=15,r=8,p=3$salt$hash` under a fresh salt. Never throws, and never answers before it returns. */
  hash(password: string, answer: Answer): void {
    const salt = randomBytes(SALT_BYTES);
    const job = { password: composed(password), salt, keyBytes: HASH_BYTES, cost: SCRYPT_COST };
    this.#pool.run(job, true, (hash) => {
      if (hash === null) return answer(FAILED);
      const passwordHash = `$scrypt$ln=${LOG2_N},r=${R},p=${P}$${base64(salt)}$${base64(hash)}`;
      this.#proven.add(password, passwordHash);
      answer({ kind: 'hashed', passwordHash });
    });
  }

  /** Was this the right password for that hash not long ago? Then `check` answers without scrypt. */
  knows(password: string, passwordHash: string): boolean {
    return this.#proven.has(password, passwordHash);
  }

  /**
   * Answers whether the password has that hash, in constant time. Never throws, and never answers before it returns. Some devices send an accented letter as
   * one character, others as two: both are accepted.
   */
  check(password: string, passwordHash: string, answer: Answer): void {
    if (this.knows(password, passwordHash)) {
      setImmediate(answer, { kind: 'checked', matches: true } satisfies PasswordAnswer);
      return;
    }
    const stored = parseStored(passwordHash);
    if (stored === null) {
      setImmediate(answer, UNREADABLE);
      return;
    }
    // Only the first attempt at an account may run on another node, so that guessing gets no faster.
    const nowMs = this.#nowMs();
    const isFirst = nowMs - (this.#guessedAtMs.get(passwordHash) ?? -Infinity) >= GUESSES_STAY_LOCAL_MS;
    this.#guessedAtMs.set(passwordHash, nowMs);
    this.#checkForms(formsOf(password, stored), stored, isFirst, (result) => {
      if (result.kind === 'checked' && result.matches) {
        this.#guessedAtMs.delete(passwordHash);
        this.#proven.add(password, passwordHash);
      }
      answer(result);
    });
  }

  #checkForms(forms: readonly string[], stored: StoredHash, mayDelegate: boolean, answer: Answer): void {
    const [password = '', ...others] = forms;
    const { salt, hash, cost } = stored;
    this.#pool.run({ password, salt, keyBytes: hash.length, cost }, mayDelegate, (key) => {
      if (key === null) return answer(FAILED);
      const matches = timingSafeEqual(key, hash);
      if (matches || others.length === 0) answer({ kind: 'checked', matches });
      else this.#checkForms(others, stored, mayDelegate, answer);
    });
  }
}

/** However its accented letters were typed. One with more marks than any text has is taken as it is. */
const composed = (password: string): string => normalised(password, 'NFC');
const decomposed = (password: string): string => normalised(password, 'NFD');
const normalised = (password: string, form: 'NFC' | 'NFD'): string =>
  withFewMarks(password) === password ? password.normalize(form) : password;

/** The forms in which this password may have been hashed. Nearly always one. */
const formsOf = (password: string, { ofForm }: StoredHash): readonly string[] => {
  const typed = composed(password);
  return ofForm === 'normalised' ? [typed] : [...new Set([typed, password, decomposed(password)])];
};

const parseStored = (text: string): StoredHash | null => {
  const match = STORED.exec(text);
  const [, log2N, r, p, salt, hash] = match ?? [];
  if (salt === undefined || hash === undefined) return null;
  const cost = { N: 2 ** Number(log2N), r: Number(r), p: Number(p) };
  // Version 0.1.0 hashed passwords as they were typed, and always with p=1.
  const ofForm = cost.p === 1 ? 'as-typed' : 'normalised';
  return { cost, ofForm, salt: Buffer.from(salt, 'base64'), hash: Buffer.from(hash, 'base64') };
};

const base64 = (bytes: Buffer): string => bytes.toString('base64').replaceAll('=', '');

/** Accounts whose password is remembered, and for how long after it was last checked in full. */
const MOST = 10_000;
const FOR_MS = 12 * 60 * 60_000;

/** A password that was right a while ago: known by a digest, not by itself. */
interface Proof {
  readonly tag: Buffer;
  readonly atMs: number;
}

/**
 * Passwords that this process has found right, so that people whose connections broke are let in at once. Each is kept as an HMAC under a key that is in the
 * memory of this process and nowhere else: without the key a tag tells nothing. Wrong passwords are never remembered, so a guess costs what it did.
 */
class ProvenPasswords {
  readonly #key = randomBytes(32);
  /** Passwords that were right, by the stored hash: another password for the account has another one. */
  readonly #proofs = new RecentMap<string, Proof>(MOST);
  readonly #nowMs: () => number;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  add(password: string, passwordHash: string): void {
    this.#proofs.set(passwordHash, { tag: this.#tagOf(password, passwordHash), atMs: this.#nowMs() });
  }

  has(password: string, passwordHash: string): boolean {
    const proof = this.#proofs.get(passwordHash);
    if (proof === undefined) return false;
    if (this.#nowMs() - proof.atMs < FOR_MS)
      return timingSafeEqual(proof.tag, this.#tagOf(password, passwordHash));
    this.#proofs.delete(passwordHash);
    return false;
  }

  /** However its accented letters were typed. */
  #tagOf(password: string, passwordHash: string): Buffer {
    return createHmac('sha256', this.#key)
      .update(`${passwordHash}\0${composed(password)}`)
      .digest();
  }
}

const hasher = new PasswordHasher();

/** What the cluster stores of a password. Rejects if it cannot be hashed. */
export const hashed = (password: string): Promise<string> =>
  new Promise((resolve, reject) => {
    hasher.hash(password, (answer) => {
      if (answer.kind === 'hashed') resolve(answer.passwordHash);
      else reject(new Error('the password could not be hashed'));
    });
  });
