import { wordAt, type ByteReader } from '../bytes/byte-reader.ts';
import { message, messageOrNone, text, whole, word, type Field, type ValueOf } from '../declare/field.ts';
import { oneOf } from '../declare/group.ts';
import { apart } from '../declare/record.ts';
import type { MessageId } from '../ids.ts';
import { REFUSALS, type Refusal } from '../text/refusals.ts';

export { REFUSALS, type Refusal };

/** A stored message. Immutable. */
export interface Message {
  readonly id: MessageId;
  /** The sender's name as it was shown when it was sent. */
  readonly from: string;
  readonly wallTimeMs: number;
  readonly text: string;
}

/** Messages as they were when the command took effect. Each is made when a reader comes to it. */
export interface Mail extends Iterable<Message> {
  readonly ids: readonly MessageId[];
}

export const NO_MAIL: Mail = Object.assign([], { ids: [] });

/** Deeds of the first releases have codes. Later ones are written as they are. */
const DEEDS = [
  'founded',
  'joined',
  'left',
  'said',
  'invited',
  'removed',
  'handed-on',
  'topic-set',
  'edited',
  'deleted',
  'read',
  'blocked',
  'unblocked',
  'configured',
  'topic-cleared',
  'password-changed',
  'pass-made',
];
const OTHER_DEED = 0xff;

const deed: Field<string> = {
  ...text,
  write(writer, value) {
    const code = DEEDS.indexOf(value);
    writer.byte(code === -1 ? OTHER_DEED : code);
    if (code === -1) writer.text(value);
  },
  read(reader: ByteReader) {
    const code = reader.byte();
    return code === OTHER_DEED ? reader.text() : wordAt(DEEDS, code);
  },
};

/**
 * What a command came to. Plain data: the pipe protocol makes the literal reply from it and from the command's own line. Those of a client's numbered
 * commands are remembered until its floor passes them, and lie in snapshots as this says. New ones go to the end.
 */
export const chatResult = oneOf(
  'result',
  {
    created: { name: text },
    /** Another account has the name, or its ID. `name` as it was asked for. */
    'name-taken': { name: text },
    'logged-in': { name: text },
    /** No such ID, or not its password. */
    'not-recognized': { id: text },
    /** The account has changed since its password was checked, or has one that was not checked: check again and submit again. Never remembered. */
    'check-again': {},
    'logged-out': {},
    sent: {
      id: message,
      sender: text,
      recipient: text,
      wallTimeMs: whole,
      state: word('pushed', 'kept'),
    },
    'no-recipient': { to: text },
    'mailbox-full': { recipient: text, limit: whole },
    'not-logged-in': {},
    /**
     * `upTo`: in flight to this connection under ordinals up to this one; `delivered` with it once the socket took the
     * reply. 0 for a client's command: its result holds the messages until the client's floor has passed its number.
     * They are remembered apart from the result.
     */
    collected: { id: text, messages: apart(() => NO_MAIL), upTo: whole },
    'nothing-kept': {},
    /** `4` or `5` for an ID that no account has. */
    'no-account': { id: text },
    /** `4` or `5` on an account with a password, not logged in as it. */
    'login-first': {},
    deleted: {},
    'mailbox-not-empty': {},
    hello: {},
    /** The client was forgotten, or was never known under a number above 1. Nothing that it sends is executed. */
    expired: {},
    /** The number is below the client's floor: never executed now. */
    'below-floor': { floor: whole },
    /** The number was used for another command. */
    conflict: {},
    /** More numbers outstanding above the floor than are remembered. */
    'too-many-outstanding': { limit: whole },
    /** The client has moved to another connection; this one may do nothing more for it. */
    replaced: {},
    acknowledged: {},
    /** `6` on a connection that is no client's. */
    'not-a-client': {},
    /** The cluster's limit on accounts, on stored messages, or on the bytes of the state is reached. That of bytes is never remembered. */
    full: { what: word('accounts', 'messages', 'bytes'), limit: whole },
    /** The command could not be read by this version, or was made by a version that was wrong. Changed nothing. */
    unreadable: {},
    /** Bookkeeping (`delivered`): no client waits for it. */
    noted: {},
    /** A command of version 2 of the rules or later was carried out. */
    done: {
      /** What was done. The command that does it has the words for it. */
      deed,
      /** The room that it was about, or else the person. */
      subject: text,
      /** The person, where it was about a room and a person. */
      name: text,
      /** The line that it added to a conversation, or the message that it was about; 0: neither. */
      id: messageOrNone,
      /** The line's time; 0: it added none. */
      wallTimeMs: whole,
    },
    refused: {
      why: word(...(Object.keys(REFUSALS) as readonly Refusal[])),
      subject: text,
      limit: whole,
    },
    /** An operator's order was carried out. `subject`: whose account it was about, or what else. `count`: of what there were several. */
    ordered: { subject: text, count: whole },
  },
  { sent: ['id', 'wallTimeMs', 'sender', 'recipient', 'state'] },
);

export type ChatResult = ValueOf<typeof chatResult>;

/** A command was carried out. */
export type Done<Deed extends string = string> = Extract<ChatResult, { readonly kind: 'done' }> & {
  readonly deed: Deed;
};

export type Refused = Extract<ChatResult, { readonly kind: 'refused' }>;

export const refused = (why: Refusal, subject: string, limit = 0): Refused => ({
  kind: 'refused',
  why,
  subject,
  limit,
});
