/*
 * Scenes reach the differences between versions that random commands rarely do. Each is recorded under the
 * last version without its feature, and under all later ones. For the first two of these versions, it is also
 * recorded with an upgrade to them at `chat.upgrade()`, which reaches a feature's migration.
 *
 * A scene expects nothing. `early-features.deep.test.ts` proves that it reaches its feature.
 */

import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { accountIndex, clientKey, type AccountIndex } from '../../../src/chat/ids.ts';
import { VERSION_WITH, type ReplayedFeature } from '../../../src/chat/version-table.ts';
import { collect, create, login, send } from '../../chat/harness.ts';
import { SEED, codeAt } from '../../support/authenticator.ts';
import type { Log } from '../recorded-logs.ts';
import { ScriptedChat } from './scripted-chat.ts';
import { VERSION_13_SCENES } from './scenes-13.ts';

type Import = Extract<CommandBody, { readonly kind: 'bring' }>;

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const HOOK_CODE = 'code-of-the-recorded-log';
const BAN = { kind: 'ban', note: 'spam' } as const;
const IDENTITY = {
  kind: 'vouch',
  company: 'c1',
  name: 'eve',
  mail: 'eve@example.com',
  displayName: '',
} as const;
const PROVIDER = {
  kind: 'login',
  login: 'on',
  issuer: 'https://login.example',
  client: 'chat',
  secret: 'secret',
  name: 'Example',
  only: 'groups=chat',
  mail: 'verified',
  days: 30,
} as const;

const file = (id: string, bytes = 10) => ({ id, name: 'cake.jpg', type: 'image/jpeg', bytes, checksum: '' });

/** Creates ann's open room `#hall`, which the others join. */
function openHall(chat: ScriptedChat, ...members: readonly string[]): void {
  chat.type('ann', 'create|#hall|all');
  for (const name of members) chat.type(name, 'join|#hall');
}

/** Adds ann's webhook to `#hall`. */
function addHook(chat: ScriptedChat): void {
  openHall(chat, 'ben');
  chat.type('ann', `hook|#hall|disk|${HOOK_CODE}`);
}

const firstBotOf = (chat: ScriptedChat): AccountIndex => accountIndex(chat.account('dan') + 1);

/** The import of a conversation with one line by this account, or for 0, by an author without one. */
function importOf(beginning: Import['beginning'], account: AccountIndex | 0): Import {
  const line = { by: 0, laterMs: 1, answersBeforeMs: 0, kind: 'text', text: 'old' } as const;
  const lines = [{ ...line, reactions: [], file: null, isPinned: false }];
  return {
    kind: 'bring',
    origin: 'slack C1',
    beginning,
    after: 0,
    authors: [{ account, name: 'old' }],
    lines,
    opening: null,
  };
}

const roomNamed = (name: string) => ({ kind: 'room', name, topic: '', aside: '' }) as const;

const SCENES: Partial<Record<ReplayedFeature, (chat: ScriptedChat) => void>> = {
  declinedInvitations(chat) {
    chat.type('ann', 'create|#den|invited', 'invite|#den|ben', 'invite|#den|cem');
    chat.type('ben', 'leave|#den', 'join|#den', 'leave|#den');
    chat.upgrade();
    chat.type('cem', 'leave|#den', 'join|#den');
  },

  reservedNameAll(chat) {
    const deletion = { kind: 'delete', name: 'all' } as const;
    chat.asOperator({ kind: 'invite', key: 'k1', uses: 9, forMs: HOUR_MS, note: '' });
    chat.signUp('all');
    chat.asOperator(deletion, { kind: 'add', name: 'all', passwordHash: 'hash', forMs: HOUR_MS }, deletion);
    chat.signUp('all', { kind: 'register', invitation: 'k1', name: 'all', passwordHash: null });
    chat.upgrade();
    chat.signUp('All');
  },

  bansWithoutLogin(chat) {
    chat.type('ann', '3|ben|for ben', '3|cem|for cem');
    chat.asOperator({ ...BAN, name: 'ben' }, { ...BAN, name: 'cem' });
    chat.type('dan', '4|ben123', '5|ben123');
    chat.upgrade();
    chat.type('dan', '4|cem123', '5|cem123');
  },

  deletionByOperators(chat) {
    openHall(chat, 'ben');
    const first = chat.type('ben', '3|#hall|first');
    const second = chat.type('ben', '3|#hall|second');
    chat.type('ann', `pin|${first}`, `delete|${first}`);
    chat.type('ben', `delete|${first}`);
    chat.upgrade();
    chat.type('ann', `delete|${second}`);
  },

  roomInviters(chat) {
    chat.type('ann', 'create|#den|invited', 'invite|#den|ben');
    chat.upgrade();
    chat.type('ann', 'invite|#den|cem');
  },

  groupLimitByCreator(chat) {
    const others = ['ben', 'cem', 'dan', 'eve', 'fay', 'gus'];
    for (const name of others.slice(3)) chat.signUp(name);
    chat.limit({ roomsOfAccount: 1 });

    // An account may have ten group conversations. Ann has created those that she leaves, too.
    const pairs = others.flatMap((one, at) => others.slice(at + 1).map((other) => [one, other] as const));
    for (const [one, other] of pairs.slice(0, 11)) chat.type('ann', `talk|${one},${other}`);
    chat.type('ann', `leave|${chat.machine.exportViews().rooms()[0]?.name}`, 'talk|eve,gus');
    chat.upgrade();
    chat.type('fay', 'talk|ann,gus');
  },

  lastingBlocks(chat) {
    chat.limit({ blocked: 1 });
    openHall(chat, 'ben');
    for (let round = 0; round < 12; round += 1) {
      chat.type('ann', 'block|ben');
      chat.type('ben', '3|#hall|hidden');
      chat.type('ann', 'unblock|ben');
      if (round === 2) chat.upgrade();
    }
  },

  departures(chat) {
    // From that version on, one command deletes at most 500 unread messages.
    chat.asOperator({ kind: 'add', name: 'eve', passwordHash: 'hash', forMs: HOUR_MS });
    const sender = chat.chat.createUser('fay');
    for (let sent = 0; sent < 502; sent += 1) chat.chat.do(sender, send('eve', 'x'));
    chat.upgrade();
    chat.asOperator({ kind: 'clear', name: 'eve', mail: 'kept' });
  },

  importUpdates(chat) {
    chat.asNode({ ...importOf(roomNamed('#old'), chat.account('ann')), displayName: 'Büro' });
  },

  withdrawals(chat) {
    chat.limit({ roomMembers: 3 });
    chat.set('invitationsPerUser', '5');
    chat.signUp('eve');
    chat.signUp('fay');
    chat.type('ann', 'create|#den|invited', 'invite|#den|ben', 'invite|#den|cem');
    for (const name of ['ben', 'cem']) chat.type(name, 'join|#den');
    chat.type('ann', 'rank|#den|ben|operator', 'remove|#den|cem');
    chat.type('ben', 'invite|#den|cem', 'invite|#den|dan', 'invite|#den|eve');
    chat.do('ben', { kind: 'invitation', key: 'k1' });
    chat.asOperator({ ...BAN, name: 'ben' });
    chat.upgrade();
    chat.asOperator({ kind: 'unban', name: 'ben' });
    chat.type('ann', 'invite|#den|fay');
    chat.type('dan', 'join|#den');
    chat.type('ann', 'remove|#den|ben');
  },

  wholePins(chat) {
    chat.limit({ historyLines: 4 });
    openHall(chat);
    const parts = ['f1', 'f2', 'f3'].map((id) => ({ text: id, file: file(id) }));
    chat.do('ann', { kind: 'files', target: { kind: 'conversation', to: '#hall' }, parts });
    const pinned = chat.lastMessage - 2;
    chat.type('ann', `pin|${pinned}`);
    chat.upgrade();
    chat.type('ann', ...Array.from({ length: 8 }, (_, at) => `3|#hall|line ${at}`), `unpin|${pinned}`);
  },

  multiRoomWebhooks(chat) {
    addHook(chat);
    chat.type('ann', 'create|#den', `hook|#den|disk|${HOOK_CODE}`, 'unhook|#hall|disk');
  },

  richPosts(chat) {
    addHook(chat);
    const message = chat.type('ben', '3|#hall|is the disk full?');
    chat.asNode({ kind: 'post', key: HOOK_CODE, text: 'yes', thread: { message, isBroadcast: false } });
  },

  activeAccountsOnly(chat) {
    openHall(chat, 'ben', 'cem');
    chat.asOperator({ ...BAN, name: 'ben' });
    chat.upgrade();
    chat.asNode({ kind: 'set-mail', account: chat.account('ben'), mail: 'ben@example.com' });
    chat.type('ann', 'talk|ben,cem', 'create|#den|invited', 'invite|#den|ben', 'leave|#hall');
  },

  lastingRemovals(chat) {
    openHall(chat, 'ben', 'cem');
    chat.type('ann', 'remove|#hall|ben', 'invite|#hall|ben', 'remove|#hall|cem', 'invite|#hall|cem');
    chat.upgrade();
    chat.type('ben', 'leave|#hall', 'join|#hall');
    chat.type('ann', 'rank|#hall|cem|none');
  },

  editsInPlace(chat) {
    chat.asNode(
      importOf({ kind: 'pair', one: chat.account('ben'), other: chat.account('cem') }, chat.account('ann')),
    );
    const imported = chat.lastMessage;
    chat.upgrade();
    chat.type('ann', `edit|${imported}|new`, `delete|${imported}`);
  },

  oldRoomNames(chat) {
    chat.asNode({ ...importOf(roomNamed('#old'), chat.account('ann')), oldName: 'büro' });
  },

  wholePosts(chat) {
    addHook(chat);
    const post = {
      kind: 'post',
      key: HOOK_CODE,
      text: 'one',
      moreTexts: [{ text: 'two' }],
      pendingId: 'p1',
    } as const;
    chat.asNode(post, post);
  },

  sharesByCreator(chat) {
    addHook(chat);
    const ticket = { account: firstBotOf(chat), clusterMs: chat.chat.nowMs };
    chat.asNode({ kind: 'post', key: HOOK_CODE, text: '', parts: [{ text: 'f', file: file('f0') }], ticket });
    chat.upgrade();
    chat.type('ann', 'unhook|#hall|disk');

    // Ben's files are above the lowered quota when the total overflows, but ann's file is the oldest.
    const upload = (name: string, id: string) =>
      chat.do(name, { kind: 'file', to: '#hall', text: id, file: file(id) });
    chat.asNode({ kind: 'limit-files', file: 10, inAll: 50, ofSender: 50 });
    upload('ann', 'f1');
    for (const id of ['f2', 'f3', 'f4', 'f5']) upload('ben', id);
    chat.asNode({ kind: 'limit-files', file: 10, inAll: 50, ofSender: 20 });
    upload('ann', 'f6');
  },

  abandonedRooms(chat) {
    chat.asNode({ kind: 'when-full', mode: 'refuse' });
    openHall(chat, 'ben');
    chat.type('ben', '3|#hall|stays', 'leave|#hall');
    chat.type('ann', 'leave|#hall');
    chat.asOperator({ kind: 'restore-room', number: 1, name: 'cem', newName: '' });
  },

  correctedClocks(chat) {
    openHall(chat);
    chat.do('ann', { kind: 'send', to: '#hall', text: 'too late', wallTimeMs: chat.dateMs + 400 * DAY_MS });
    chat.asNode({ kind: 'clock', wallTimeMs: chat.dateMs + 400 * DAY_MS });
    chat.type('ann', 'topic|#hall|too late');
    chat.upgrade();
    chat.asNode({ kind: 'clock', wallTimeMs: chat.dateMs });
    chat.type('ann', '3|#hall|on time');

    // This ends after the last date that can be printed.
    chat.asOperator({ kind: 'add', name: 'eve', passwordHash: 'hash', forMs: 9e15 });
  },

  ssoUnlinking(chat) {
    chat.asOperator(PROVIDER, { kind: 'reset', name: 'ben', passwordHash: 'hash', forMs: HOUR_MS });
    chat.signUp('eve', IDENTITY);
    chat.upgrade();
    chat.asNode({ kind: 'set-mail', account: chat.account('ben'), mail: 'ben@example.com' });
    chat.asOperator({ ...PROVIDER, issuer: 'https://new.example' });
  },

  endedInvitations(chat) {
    const invitees = ['eve', 'fay', 'gus'].map((name) => ({ mail: `${name}@example.com`, key: name }));
    chat.asOperator({ kind: 'invite-team', invitees, forMs: HOUR_MS, note: '' });
    chat.asOperator({ kind: 'address', name: 'ben', mail: 'gus@example.com' });
    chat.upgrade();
    chat.signUp('eve', { kind: 'register', invitation: 'eve', name: 'eve', passwordHash: 'hash' });
    chat.asNode({ kind: 'set-mail', account: chat.account('ann'), mail: 'fay@example.com' });
    chat.asOperator({ ...BAN, name: 'ben' }, { kind: 'delete', name: 'ben' });
  },

  unchangedEdits(chat) {
    addHook(chat);
    chat.asNode({ kind: 'post', key: HOOK_CODE, text: 'same' });
    const message = chat.lastMessage;
    chat.upgrade();
    chat.asNode({ kind: 'edit-post', key: HOOK_CODE, message, text: 'same', moreTexts: [] });
  },

  bansEndPostEdits(chat) {
    addHook(chat);
    chat.asNode({ kind: 'post', key: HOOK_CODE, text: 'before' });
    const message = chat.lastMessage;
    chat.asOperator({ ...BAN, name: 'ann' }, { kind: 'unban', name: 'ann' });
    chat.upgrade();
    chat.asNode({ kind: 'edit-post', key: HOOK_CODE, message, text: 'after', moreTexts: [] });
    chat.asNode({ kind: 'post', key: HOOK_CODE, text: 'again' });
  },

  abandonedOpenRooms(chat) {
    chat.asNode({ kind: 'when-full', mode: 'refuse' });
    openHall(chat);
    chat.type('ann', '3|#hall|my own');
    chat.upgrade();
    chat.asOperator({ kind: 'delete', name: 'ann' });
    chat.asNode({ kind: 'depart' }, { kind: 'trim' });
  },

  backupAuditClass(chat) {
    // A backup is stored as an invitation. The audit log keeps 1,000 entries of a class.
    const command = { kind: 'invite', key: '', uses: 0, forMs: 0, note: '' } as const;
    chat.asOperator({ ...BAN, name: 'ben' });
    for (let count = 0; count < 1_002; count += 1) {
      if (count === 1_001) chat.upgrade();
      chat.asNode({ kind: 'operate', operator: 'root, backup', command });
    }
  },

  secondFactors(chat) {
    // Older rules store any text as a shared setting.
    chat.set('secondFactor', '"all"');
    chat.upgrade();
    chat.signUp('eve', create('eve', 'hash'));
    chat.type('cem', '4|ben123');
    chat.do('ann', { kind: 'app', name: 'irssi', key: 'k1' });
  },

  loginLifetimes(chat) {
    chat.set('loginDays', '1');
    chat.upgrade();
    chat.chat.advanceTime(2 * DAY_MS);
    chat.asOperator({ kind: 'push', push: 'on', contact: 'mailto:root@example.com' });
    chat.do('ann', { kind: 'app', name: 'irssi', key: 'k1' });
    chat.do('ann', { kind: 'make-pass', key: 'k2' });
    chat.do('ann', { kind: 'mail' });
    chat.do('ben', { kind: 'enter', id: 'ann123', key: 'k2' });
    chat.asNode({ kind: 'expire-logins' });
  },

  ssoForAll(chat) {
    chat.asOperator(PROVIDER, { kind: 'require-sso', required: 'all' });
  },

  revivedPosts(chat) {
    openHall(chat);
    const timing = { nowMs: chat.dateMs, dueMs: chat.dateMs + HOUR_MS, repeat: '' };
    const fire = (nowMs: number) =>
      chat.asNode({
        kind: 'fire',
        account: chat.account('ann'),
        number: 1,
        timing: { ...timing, nowMs },
        nextMs: 0,
      });
    chat.do('ann', { kind: 'schedule', to: '#hall', timing, text: 'later' });
    fire(timing.dueMs + 400 * DAY_MS);
    chat.upgrade();
    fire(timing.nowMs);
  },

  repeatingReminders(chat) {
    const timing = { nowMs: chat.dateMs, dueMs: chat.dateMs + HOUR_MS, repeat: 'mon 09:00 UTC' };
    chat.do('ann', { kind: 'remind', message: 0, timing, text: 'water the plants' });
  },

  signInLists(chat) {
    // The cluster time stands still, so both sign-ins have the same.
    for (let count = 0; count < 2; count += 1) {
      chat.chat.advanceTime(-2);
      chat.signUp('dan', login('dan123'));
    }
  },

  lastingLogins(chat) {
    for (let count = 0; count < 12; count += 1) {
      if (count === 9) chat.upgrade();
      chat.do('dan', { kind: 'make-pass', key: `k${count}` });
      chat.signUp('dan', { kind: 'enter', id: 'dan123', key: `k${count}` });
    }
  },

  replacedClients(chat) {
    const greeting = { client: clientKey('new'), floor: 1, replaces: clientKey('ann 1') };
    chat.chat.do(chat.chat.connect(), { kind: 'hello-device', ...greeting });
  },

  movedFactors(chat) {
    const factorAt = (wallTimeMs: number) =>
      ({ use: 'enrol', code: codeAt(wallTimeMs), seed: SEED, wallTimeMs }) as const;
    chat.signUp('eve', { ...create('eve', 'hash'), factor: factorAt(chat.dateMs) } as CommandBody);
    chat.upgrade();

    const factor = factorAt(chat.dateMs + HOUR_MS);
    const proof = {
      kind: 'checked',
      account: chat.account('eve'),
      credentialVersion: 1,
      passwordMatches: true,
    } as const;
    chat.do('eve', { kind: 'login', id: 'eve123', proof, factor, oldCode: factor.code });
  },

  botAccounts(chat) {
    // No password opens the account of a webhook.
    addHook(chat);
    chat.upgrade();
    chat.asNode({ kind: 'set-mail', account: firstBotOf(chat), mail: 'disk@example.com' });
  },

  reusedSessions(chat) {
    chat.asOperator(PROVIDER);
    chat.signUp('eve', { ...IDENTITY, isSessionReused: true });
  },

  guests(chat) {
    // An imported group conversation has an operator, but no owner. Its author has no account.
    const people = ['ann', 'ben', 'cem'].map((name) => chat.account(name));
    const members = people.map((account) => ({ account, rank: 'operator' }) as const);
    const opening = { members, entry: 'invited', shows: 'all', writes: 'all', topics: 'all' } as const;
    const group = { kind: 'talk', people, names: ['ann', 'ben', 'cem', 'old'], topic: '' } as const;
    chat.asNode({ ...importOf(group, 0), opening });
    chat.upgrade();
    chat.type('ben', 'delete|1');
  },

  returnedReads(chat) {
    const [first, second, third] = [chat.chat.connect(), chat.chat.connect(), chat.chat.connect()];
    chat.chat.do(first, create('eve'));
    chat.chat.do(first, { kind: 'logout' });
    chat.type('ann', '3|eve|one', '3|eve|two');
    chat.chat.do(second, login('eve123'));
    chat.type('ann', '3|eve|three');
    chat.chat.do(second, collect('eve123'));
    chat.upgrade();
    chat.chat.do(third, login('eve123'));
  },

  ...VERSION_13_SCENES,
};

/** Returns the scenes that end under this version. */
export function sceneLogs(version: number): readonly Log[] {
  return Object.entries(SCENES).flatMap(([feature, play]) => {
    const logFrom = (firstVersion: number, title: string): Log => {
      const chat = new ScriptedChat(firstVersion, version, {
        mailboxMessages: 5_000,
        storedMessages: 50_000,
      });
      play(chat);
      chat.upgrade();
      return { title, entries: chat.machine.entries };
    };

    const since = VERSION_WITH[feature as ReplayedFeature];
    if (version < since - 1) return [];

    const log = logFrom(version, `the scene of ${feature}`);
    return version <= since ? [log, logFrom(version - 1, `${log.title}, with an upgrade`)] : [log];
  });
}
