import { RaftInvariantError } from './errors.ts';

export type { NodeId } from '../../base/ordered-log.ts';

declare const termBrand: unique symbol;
declare const logIndexBrand: unique symbol;
declare const writeSeqBrand: unique symbol;

/** A Raft term (§5.1). 0 before the first election; at most 2^53 - 1, in 8 bytes on the wire and on disk. */
export type Term = number & { readonly [termBrand]: true };
/** A position in the log. The first entry has index 1; 0 stands for "before the first". */
export type LogIndex = number & { readonly [logIndexBrand]: true };
/**
 * A write sequence number: the strictly increasing number of a disk write that the core requests. Confirming
 * one also confirms all earlier ones. The public API calls it a `ticket`.
 */
export type WriteSeq = number & { readonly [writeSeqBrand]: true };

const checkWholeNumber = (what: string, n: number): number => {
  if (!Number.isSafeInteger(n) || n < 0)
    throw new RaftInvariantError(`${what} must be a whole number from 0 to 2^53 - 1, not ${n}`);
  return n;
};

/** `term`, `logIndex` and `writeSeq` throw `RaftInvariantError` unless `n` is a non-negative safe integer. */
export const term = (n: number): Term => checkWholeNumber('a term', n) as Term;
export const logIndex = (n: number): LogIndex => checkWholeNumber('a log index', n) as LogIndex;
export const writeSeq = (n: number): WriteSeq => checkWholeNumber('a ticket', n) as WriteSeq;

/** Before the first election. */
export const NO_TERM = term(0);
/** Before the first entry. */
export const NO_INDEX = logIndex(0);
