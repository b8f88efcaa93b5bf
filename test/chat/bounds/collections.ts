/*
 * The collections of the chat that have a fixed bound. Each `max` repeats its constant in the source, because
 * it is part of released rules, and must not change with it.
 */

import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { messageId } from '../../../src/chat/ids.ts';
import { findRoom } from '../../../src/chat/rules/rooms.ts';
import { activityMarksOf, findFollow } from '../../../src/chat/state/activity-marks-and-pictures.ts';
import { memberOf, preferencesOf } from '../../../src/chat/state/conversation.ts';
import { laterKey } from '../../../src/chat/state/later.ts';
import { mayHaveLeft } from '../../../src/chat/state/left-rooms.ts';
import { isPinned } from '../../../src/chat/state/message-metadata.ts';
import { appKey, findAccount } from '../../../src/chat/state/people.ts';
import { SHARED, servesRoom } from '../../../src/chat/state/settings-and-hooks.ts';
import { userGroupsOf } from '../../../src/chat/state/user-groups.ts';
import { FileViews } from '../../../src/chat/views/file-views.ts';
import { backupAuditEntry } from '../../../src/transport/http/admin/audit-notes.ts';
import { send } from '../harness.ts';
import type { Dice } from '../privacy/dice.ts';
import { ANN, BOB, DAY_MS, HALL, type LargeChat } from './large-chat.ts';

/** Something that can enter and leave a collection. */
export interface Item {
  readonly add: () => unknown;
  /** Missing if only an overflow removes it. */
  readonly remove?: () => unknown;
  readonly isStored: () => boolean;
}

export interface Collection {
  readonly max: number;
  /**
   * What the full collection does with a further item. One that `summarizes` drops records, but must answer
   * for all its items as an unbounded one would.
   */
  readonly whenFull: 'refuses' | 'drops the first added' | 'drops the first created' | 'summarizes';
  /** Whether an item can be added a second time, while it is stored or afterwards. */
  readonly allowsRepeats?: true;
  /** Prepares the chat, and returns a function that creates an item with a unique name. */
  readonly open: (chat: LargeChat, dice: Dice) => (name: string) => Item;
}

const marksOf = ({ state }: LargeChat) => activityMarksOf(state, ANN);
const roomOf = ({ state }: LargeChat, name: string) => findRoom(state, name)!;

/** An invitation with the code `key`. It ends by being revoked or used. */
function invitation(chat: LargeChat, dice: Dice, key: string, create: () => unknown): Item {
  const { people } = chat.state;
  let number = 0;
  return {
    add() {
      create();
      number = people.invitationsEver;
    },
    remove: () =>
      dice.oneIn(8)
        ? chat.visitor({ kind: 'register', invitation: key, name: key, passwordHash: null })
        : chat.operate({ kind: 'revoke', invitation: number }),
    isStored: () => people.invitations.get(number)?.key === key && people.invitations.get(number)?.uses === 1,
  };
}

/** Audit entries of one class. Those of the other classes come in between, and must displace none. */
const auditEntries = (kind: 'action' | 'sign-up' | 'backup'): Collection => ({
  max: 1_000,
  whenFull: 'drops the first added',
  open(chat, dice) {
    const { people } = chat.state;
    const act = () => chat.operate({ kind: 'export', name: 'ann' });
    const signUp = (name: string) =>
      chat.visitor({ kind: 'register', invitation: 'code', name, passwordHash: null });
    const backUp = () => chat.node({ kind: 'operate', ...backupAuditEntry('root') });
    const adders = { action: act, 'sign-up': signUp, backup: backUp };
    const addEntry = adders[kind];
    const others = Object.values(adders).filter((it) => it !== addEntry);
    chat.operate({ kind: 'invite', key: 'code', uses: 10_000, forMs: DAY_MS, note: '' });

    return (name) => {
      let number = 0;
      return {
        add() {
          addEntry(name);
          number = people.auditEntryCount;
          if (dice.oneIn(10)) for (const addOtherEntry of others) addOtherEntry(name);
        },
        isStored: () => people.auditLog.has(number),
      };
    };
  },
});

/** Memberships in user groups. `namesFor` turns an item's name into a user and a user group. */
const userGroupMembers = (
  max: number,
  namesFor: (item: string) => readonly [string, string],
): Collection => ({
  max,
  whenFull: 'refuses',
  allowsRepeats: true,
  open: (chat) => (item) => {
    const [name, userGroup] = namesFor(item);
    return {
      add: () => chat.do(name, { kind: 'user-group', userGroup, name, isMember: true }),
      remove: () => chat.do(name, { kind: 'user-group', userGroup, name, isMember: false }),
      isStored() {
        const user = findAccount(chat.state, name);
        return user !== undefined && userGroupsOf(chat.state, user.index).some((it) => it.name === userGroup);
      },
    };
  },
});

const timing = { nowMs: DAY_MS, dueMs: DAY_MS, repeat: '' };

/** The item that this command adds to ann's Later. A post can also end by being sent. */
function laterItem(chat: LargeChat, dice: Dice, body: CommandBody): Item {
  let number = 0;
  return {
    add() {
      const result = chat.ann(body);
      if (result.kind === 'done') number = Number(result.subject);
    },
    remove: () =>
      body.kind === 'schedule' && dice.oneIn(2)
        ? chat.node({ kind: 'fire', account: ANN, number, timing, nextMs: 0 })
        : chat.ann({ kind: 'later-drop', number }),
    isStored: () => chat.state.later.has(laterKey({ account: ANN, number })),
  };
}

export const COLLECTIONS: Readonly<Record<string, Collection>> = {
  'pins of a conversation': {
    max: 20,
    whenFull: 'refuses',
    allowsRepeats: true,
    open: (chat) => () => {
      const message = chat.write();
      return {
        add: () => chat.ann({ kind: 'pin', message }),
        remove: () => chat.ann({ kind: 'unpin', message }),
        isStored: () => isPinned(chat.state, roomOf(chat, HALL).index, message),
      };
    },
  },

  'emoji of a message': {
    max: 20,
    whenFull: 'refuses',
    allowsRepeats: true,
    open(chat) {
      const message = chat.write();
      const users = ['ann', 'bob'];
      chat.do('bob', { kind: 'join', room: HALL });
      return (emoji) => ({
        add: () => users.map((user) => chat.do(user, { kind: 'react', message, emoji })),
        remove: () => users.map((user) => chat.do(user, { kind: 'unreact', message, emoji })),
        isStored: () =>
          chat.state.messageMetadata.get(message)?.reactions.find((it) => it.emoji === emoji)?.by.length ===
          users.length,
      });
    },
  },

  'reactions to a message': {
    max: 1_000,
    whenFull: 'refuses',
    allowsRepeats: true,
    open(chat, dice) {
      const message = chat.write();
      return (user) => {
        const emoji = dice.pick('👍', '🎉');
        chat.do(user, { kind: 'join', room: HALL });
        const { index } = findAccount(chat.state, user)!;
        return {
          add: () => chat.do(user, { kind: 'react', message, emoji }),
          remove: () => chat.do(user, { kind: 'unreact', message, emoji }),
          isStored: () =>
            chat.state.messageMetadata.get(message)?.reactions.some(({ by }) => by.includes(index)) === true,
        };
      };
    },
  },

  'user groups': userGroupMembers(100, (item) => [item, `of-${item}`]),
  'members of a user group': userGroupMembers(50, (item) => [item, 'oncall']),
  'user groups of an account': userGroupMembers(20, (item) => ['ann', item]),

  'items of Later': {
    max: 200,
    whenFull: 'refuses',
    open(chat, dice) {
      // Posts count too, but must stay within their own bound.
      let posts = 0;
      return (text) => {
        if (dice.oneIn(20) && ++posts <= 20)
          return laterItem(chat, dice, { kind: 'schedule', to: HALL, timing, text });

        const message = chat.write();
        return laterItem(
          chat,
          dice,
          dice.oneIn(2) ? { kind: 'save', message } : { kind: 'remind', timing, message, text },
        );
      };
    },
  },

  'scheduled posts': {
    max: 20,
    whenFull: 'refuses',
    open(chat, dice) {
      // Other items do not count.
      chat.ann({ kind: 'save', message: chat.write() });
      return (text) => laterItem(chat, dice, { kind: 'schedule', to: dice.pick(HALL, 'bob'), timing, text });
    },
  },

  'conversations in sections': {
    max: 500,
    whenFull: 'refuses',
    allowsRepeats: true,
    open: (chat, dice) => (item) => {
      const room = chat.createRoom(`#${item}`);
      let name = item;
      return {
        add() {
          name = dice.pick('Sales', item);
          chat.do('bob', { kind: 'join', room });
          chat.do('bob', { kind: 'section', conversation: room, name });
        },
        remove: () =>
          chat.do(
            'bob',
            dice.oneIn(2) ? { kind: 'leave', room } : { kind: 'section', conversation: room, name: '' },
          ),
        isStored: () => preferencesOf(chat.state, roomOf(chat, room), BOB).section === name,
      };
    },
  },

  'muted threads': {
    max: 200,
    whenFull: 'drops the first added',
    allowsRepeats: true,
    open: (chat, dice) => () => {
      const message = chat.write();
      return {
        add: () => chat.ann({ kind: 'mute', message, muted: true }),
        remove: () =>
          chat.ann(
            dice.pick({ kind: 'mute', message, muted: false }, { kind: 'follow', message, follows: true }),
          ),
        isStored: () => marksOf(chat).muted.includes(message),
      };
    },
  },

  'followed threads': {
    max: 200,
    whenFull: 'drops the first created',
    allowsRepeats: true,
    open: (chat, dice) => () => {
      const message = chat.write();
      return {
        add: () => chat.ann({ kind: 'follow', message, follows: true }),
        remove: () =>
          chat.ann(
            dice.pick({ kind: 'follow', message, follows: false }, { kind: 'mute', message, muted: true }),
          ),
        isStored: () => findFollow(marksOf(chat), message) !== undefined,
      };
    },
  },

  'read marks of threads': {
    max: 500,
    whenFull: 'drops the first added',
    open: (chat) => () => {
      let message = messageId(0);
      return {
        add() {
          message = chat.write();
          chat.ann({ kind: 'thread-read', thread: message, message });
        },
        isStored: () => marksOf(chat).threads?.some((it) => it.message === message) === true,
      };
    },
  },

  'opened entries of Activity': {
    max: 500,
    whenFull: 'drops the first added',
    open: (chat) => () => {
      let message = messageId(0);
      return {
        add() {
          message = chat.write();
          chat.ann({ kind: 'activity-read', message, only: true });
        },
        isStored: () => marksOf(chat).opened.includes(message),
      };
    },
  },

  'app passwords': {
    max: 10,
    whenFull: 'refuses',
    allowsRepeats: true,
    open: (chat, dice) => (name) => {
      let key = '';
      return {
        add() {
          key = `${name}-${dice.below(2)}`;
          chat.ann({ kind: 'app', name, key });
        },
        remove: () => chat.ann({ kind: 'unapp', name }),
        isStored: () => chat.state.apps.get(appKey({ account: ANN, name }))?.key === key,
      };
    },
  },

  'push subscriptions': {
    max: 8,
    whenFull: 'drops the first added',
    allowsRepeats: true,
    open(chat, dice) {
      chat.operate({ kind: 'push', push: 'on', contact: 'mailto:root@example.com' });
      chat.node({ kind: 'sign-push', key: 'key' });
      return (address) => {
        const subscribe = (user: string) => chat.do(user, { kind: 'push', address, key: 'k', auth: 'a' });
        return {
          add() {
            // A repetition renews a subscription only after a day.
            chat.advanceTime(DAY_MS);
            subscribe('ann');
          },
          remove: () => (dice.oneIn(2) ? subscribe('bob') : chat.ann({ kind: 'unpush', address })),
          isStored: () => chat.state.subscriptions.get(address)?.account === ANN,
        };
      };
    },
  },

  'webhooks of a room': {
    max: 10,
    whenFull: 'refuses',
    allowsRepeats: true,
    open: (chat, dice) => (name) => {
      // A webhook's first room is stored differently from its further ones.
      if (dice.oneIn(2)) chat.ann({ kind: 'hook', room: chat.createRoom(`#${name}`), name, key: name });
      return webhookIn(chat, HALL, name);
    },
  },

  'rooms of a webhook': {
    max: 100,
    whenFull: 'refuses',
    allowsRepeats: true,
    open: (chat) => (name) => webhookIn(chat, chat.createRoom(`#${name}`), 'alerts'),
  },

  'unopened rooms from one adder': {
    max: 10,
    whenFull: 'refuses',
    open: (chat, dice) => (name) => {
      const room = chat.createRoom(`#${name}`);
      return {
        add: () => chat.ann({ kind: 'add', room, name: 'bob' }),
        remove: dice.pick(
          () => chat.do('bob', send(room, 'tea')),
          () => chat.do('bob', { kind: 'read', conversation: room, message: chat.write(room), seen: true }),
          () => chat.do('bob', { kind: 'leave', room }),
          () => chat.ann({ kind: 'remove', room, name: 'bob' }),
        ),
        isStored: () => memberOf(roomOf(chat, room), BOB)?.addition === 'unopened',
      };
    },
  },

  'rooms that a user has left': {
    max: 256,
    whenFull: 'summarizes',
    open: (chat) => (name) => {
      const room = chat.createRoom(`#${name}`);
      const { index } = roomOf(chat, room);
      return {
        add() {
          chat.do('bob', { kind: 'join', room });
          chat.do('bob', { kind: 'leave', room });
        },
        // The room ends with its last member.
        remove: () => chat.ann({ kind: 'leave', room }),
        isStored: () => mayHaveLeft(chat.state, BOB, index),
      };
    },
  },

  'uploads that a user has sent': {
    max: 100,
    whenFull: 'summarizes',
    open: (chat, dice) => (id) => {
      let ticketMs = 0;
      return {
        add() {
          ticketMs = chat.state.atMs;
          chat.sendFile(id);
        },
        // Only time shrinks this list.
        remove() {
          chat.advanceTime(dice.below(DAY_MS / 20));
          chat.node({ kind: 'trim' });
        },
        isStored: () => new FileViews(chat.state).isSpent(id, ANN, ticketMs),
      };
    },
  },

  'shared settings': {
    max: 64,
    whenFull: 'refuses',
    allowsRepeats: true,
    open: (chat) => (name) => ({
      add: () => chat.operate({ kind: 'settings', values: [{ name, value: '1' }] }),
      remove: () => chat.operate({ kind: 'settings', values: [{ name, value: null }] }),
      isStored: () => chat.state.settings.has(SHARED + name),
    }),
  },

  "operators' invitations": {
    max: 1_000,
    whenFull: 'refuses',
    open: (chat, dice) => (key) => {
      const terms = { forMs: DAY_MS, note: '' };
      // Inviting an address is slow, so it is left to the end of the list.
      const isByAddress = () => chat.state.people.invitations.size > 990 && dice.oneIn(2);
      return invitation(chat, dice, key, () =>
        chat.operate(
          isByAddress()
            ? { kind: 'invite-team', invitees: [{ mail: `${key}@example.com`, key }], ...terms }
            : { kind: 'invite', key, uses: 1, ...terms },
        ),
      );
    },
  },

  "users' invitations": {
    max: 500,
    whenFull: 'refuses',
    open(chat, dice) {
      chat.operate({ kind: 'settings', values: [{ name: 'invitationsPerUser', value: '1' }] });
      return (key) => invitation(chat, dice, key, () => chat.do(`by${key}`, { kind: 'invitation', key }));
    },
  },

  'actions in the audit log': auditEntries('action'),
  'sign-ups in the audit log': auditEntries('sign-up'),
  'backups in the audit log': auditEntries('backup'),

  'forwarded files that a node has read': {
    max: 2_000,
    whenFull: 'drops the first added',
    allowsRepeats: true,
    open: (chat) => () => {
      const { files, messages } = chat.state;
      const [original, copy] = [chat.write(), chat.write()];
      return {
        add: () => files.copies.note(copy, messages.lineHead(copy)!, [original]),
        remove: () => files.copies.forget(copy),
        isStored: () => [...files.copies.of(original)].length > 0,
      };
    },
  },
};

function webhookIn(chat: LargeChat, room: string, name: string): Item {
  const { state } = chat;
  return {
    add: () => chat.ann({ kind: 'hook', room, name, key: name }),
    remove: () => chat.ann({ kind: 'unhook', room, name }),
    isStored: () =>
      state.hooksByKey.of(name).some((hook) => servesRoom(state, hook, roomOf(chat, room).index)),
  };
}
