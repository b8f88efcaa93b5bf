/* Parses the notices that a node pushes to a client, which have the form `!name|text`. */

import { visibleText } from '../chat/text/visible-text.ts';
import { readReactions, type Reaction } from './messages.ts';

/**
 * A change in the chat, with the new state. Later versions may add kinds, so ignore those that you do not
 * know. `upTo`, `after` and the like are IDs of lines, that is, of messages and events, which increase over
 * time.
 */
export type Change =
  /** All reactions that a message has now. */
  | {
      readonly kind: 'reactions';
      readonly conversation: string;
      /** The ID of the message. */
      readonly message: number;
      readonly reactions: readonly Reaction[];
    }
  /** The IDs of all messages that are pinned there now. */
  | { readonly kind: 'pins'; readonly conversation: string; readonly messages: readonly number[] }
  /** The account has read this conversation up to this message, on any device. */
  | { readonly kind: 'read'; readonly conversation: string; readonly upTo: number }
  /** Everything that the account wrote in this conversation has been received, up to this message. */
  | { readonly kind: 'received'; readonly conversation: string; readonly upTo: number }
  /**
   * The node skipped the lines with IDs above `after` and up to `upTo`, except direct messages that no device
   * has received. Load them with `history`. This happens only at the first login of a new client.
   */
  | { readonly kind: 'gap'; readonly after: number; readonly upTo: number }
  /**
   * The version of the chat's rules that the cluster runs, which determines its features. Sent after a login
   * and after an upgrade.
   */
  | { readonly kind: 'rules'; readonly version: number }
  /**
   * The state of the account's Activity, its list of mentions and thread replies. All entries up to
   * `readUpTo` are read, and so are the single entries in `opened`. `muted` has the first messages of muted
   * threads.
   */
  | {
      readonly kind: 'activity-marks';
      readonly readUpTo: number;
      readonly opened: readonly number[];
      readonly muted: readonly number[];
      /**
       * The first messages of followed threads, each with the ID after which its replies count. Present if
       * there are any.
       */
      readonly followed?: readonly { readonly message: number; readonly after: number }[] | undefined;
      /** The first messages of threads, each with the ID up to which it is read. */
      readonly threads?: readonly { readonly message: number; readonly upTo: number }[] | undefined;
      /** Replies up to this ID that appear only in their thread are read too. */
      readonly floor?: number | undefined;
      /** Single entries that are read, and that `opened` is too short for. */
      readonly openedOlder?: readonly number[] | undefined;
    }
  /** This person's notifications are paused now, or no longer. */
  | { readonly kind: 'paused'; readonly name: string; readonly isPaused: boolean }
  /** The results of `client.chats()` and `client.rooms()` may have changed, so reload them. */
  | { readonly kind: 'chats' }
  /** This person came online, went offline, or changed their profile, which `client.profile()` loads. */
  | { readonly kind: 'online' | 'offline' | 'profile'; readonly name: string };

const idsIn = (field: string): readonly number[] => (field === '' ? [] : field.split(',').map(Number));

/** Parses `17:40,52:60`. */
const pairsIn = (field: string): readonly (readonly [number, number])[] =>
  (field === '' ? [] : field.split(',')).map((pair) => {
    const [first, second] = pair.split(':');
    return [Number(first), Number(second)];
  });

/** Parses a notice such as `!pins|#lobby|17,20` into a change; null for other notices. */
export function readChange(name: string, text: string): Change | null {
  const [first = '', second = '', third = '', fourth = '', fifth = '', sixth = '', seventh = ''] = text.split(
    '|',
    7,
  );
  switch (name) {
    case 'reactions': {
      // The reactions contain `|` themselves, so take everything after two fields and their separators.
      const reactions = readReactions(text.slice(first.length + second.length + 2));
      return { kind: 'reactions', conversation: first, message: Number(second), reactions };
    }
    case 'pins':
      return { kind: 'pins', conversation: first, messages: idsIn(second) };
    case 'activity-marks':
      return {
        kind: name,
        readUpTo: Number(first),
        opened: idsIn(second),
        muted: idsIn(third),
        ...(fourth !== '' && { followed: pairsIn(fourth).map(([message, after]) => ({ message, after })) }),
        ...(sixth !== '' && {
          threads: pairsIn(fifth).map(([message, upTo]) => ({ message, upTo })),
          floor: Number(sixth),
          openedOlder: idsIn(seventh),
        }),
      };
    case 'paused':
      return { kind: name, name: first, isPaused: second === 'yes' };
    case 'read':
    case 'received':
      return { kind: name, conversation: first, upTo: Number(second) };
    case 'gap':
      return { kind: 'gap', after: Number(first), upTo: Number(second) };
    case 'rules':
      return { kind: 'rules', version: Number(first) };
    case 'changed':
      return { kind: 'chats' };
    case 'online':
    case 'offline':
    case 'profile':
      return { kind: name, name: first };
    default:
      return null;
  }
}

/** Every notice that Conclave's own clients handle. Programs get only the `Change`s. */
export type Notice =
  | Change
  /** Replaces the change `profile`, and adds the names of the changed fields. */
  | { readonly kind: 'profile-fields'; readonly name: string; readonly fields: readonly string[] }
  /** The position in the login queue, and the expected wait. */
  | { readonly kind: 'queue'; readonly position: number; readonly seconds: number }
  | { readonly kind: 'logged-out'; readonly reason: string }
  /** The logout that follows is due to a ban or `users logout`. */
  | { readonly kind: 'revoked' }
  /** Lines with IDs from `first` to `last` were removed, have lost their file, or were imported. */
  | { readonly kind: 'reload'; readonly conversation: string; readonly first: number; readonly last: number }
  /** Any notice may have been missed. */
  | { readonly kind: 'reload-all' }
  /** The user groups may have changed. After `rules`, it comes only if there are any. */
  | { readonly kind: 'user-groups' }
  /** The account was deleted. Lines above the ID `upTo` are by a later holder of its name. */
  | { readonly kind: 'deleted'; readonly name: string; readonly upTo: number }
  | {
      readonly kind: 'activity' | 'later' | 'nodes' | 'replaced' | 'shutdown' | 'team';
      readonly text: string;
    };

/** Parses any notice; null for one that a newer node has added. */
export function readNotice(name: string, text: string): Notice | null {
  const [first = '', second = '', third = ''] = text.split('|', 3);
  switch (name) {
    case 'profile':
      return { kind: 'profile-fields', name: first, fields: second.split(',') };
    case 'place':
      return { kind: 'queue', position: Number(first), seconds: Number(second) };
    case 'logged-out':
      return { kind: name, reason: text };
    case 'reload':
      if (first === '') return { kind: 'reload-all' };
      return { kind: name, conversation: first, first: Number(second), last: Number(third) };
    case 'revoked':
    case 'user-groups':
      return { kind: name };
    case 'deleted':
      return { kind: name, name: first, upTo: Number(second) };
    case 'activity':
    case 'later':
    case 'nodes':
    case 'replaced':
    case 'shutdown':
    case 'team':
      return { kind: name, text };
    default:
      return readChange(name, text);
  }
}

/** Turns the reason in a `logged-out` notice into a readable text. */
export function logoutReasonText(reason: string): string {
  switch (reason) {
    case 'elsewhere':
      return 'the account logged in elsewhere';
    case 'deleted':
      return 'the account has been deleted';
    case 'password':
      return 'the password was changed, or this app password was revoked';
    case 'operator':
      return 'an operator ended the session';
    case 'lapsed':
      return 'single sign-on has expired; sign in again on the web page';
    case 'signed-out':
      return 'the account signed this device out';
    case 'too-old':
      return 'the login has expired; log in again, or use an app password for a bot';
    case 'second-factor':
      return 'the account needs a second factor now, or has a new one; if you did not set that up, tell an operator';
    default:
      return `the cluster ended the session (${visibleText(reason)})`;
  }
}
