/** The branded ID types of the chat state machine. Only the functions here create them. */

export type { NodeId } from '../base/ordered-log.ts';

declare const accountIndexBrand: unique symbol;
declare const messageIdBrand: unique symbol;
declare const connectionNumberBrand: unique symbol;
declare const clientKeyBrand: unique symbol;
declare const conversationIndexBrand: unique symbol;

/**
 * An account's creation index, counted from 1. It is never reused, so a new owner of a name is never taken
 * for the old one.
 */
export type AccountIndex = number & { readonly [accountIndexBrand]: true };
/** A message's number, in the order in which the cluster accepted messages, from 1. */
export type MessageId = number & { readonly [messageIdBrand]: true };
/** Stands where a message's ID is absent. It is stored as it is, and is below every real ID. */
export const NO_MESSAGE = 0;
export type MessageIdOrNone = MessageId | typeof NO_MESSAGE;
/**
 * A connection's sequence number, from 1. Each node counts its own, and starts again with each incarnation
 * (run of the node).
 */
export type ConnectionNumber = number & { readonly [connectionNumberBrand]: true };
/** The stored form of a client's secret `clientId`, which is the first 32 hex digits of its SHA-256. */
export type ClientKey = string & { readonly [clientKeyBrand]: true };
/** A conversation's creation index, from 1. Rooms and direct conversations share one sequence. */
export type ConversationIndex = number & { readonly [conversationIndexBrand]: true };

export const accountIndex = (n: number): AccountIndex => n as AccountIndex;
export const messageId = (n: number): MessageId => n as MessageId;
export const connectionNumber = (n: number): ConnectionNumber => n as ConnectionNumber;
export const clientKey = (hex: string): ClientKey => hex as ClientKey;
export const conversationIndex = (n: number): ConversationIndex => n as ConversationIndex;
