/*
 * The cluster's settings, which are pairs of a name and a text, and the integrations that reach outside the
 * cluster. In this order: welcome rooms, settings that all nodes share, push notifications, webhooks, and the
 * suspension of integrations after a restore. In `record`, `item` and `fact` are the type's codes in
 * snapshots and in the state's hash, and `bytes` estimates its memory use.
 */

import { joinWithAnd } from '../../base/join-with-and.ts';
import { conclaveCommand } from '../../base/shell-command.ts';
import {
  account,
  accountOrNone,
  conversation,
  digest,
  message,
  messageOrNone,
  text,
  whole,
  type ValueOf,
} from '../schema/field.ts';
import { added, addedWithDefault } from '../schema/group.ts';
import { initially, record } from '../schema/record.ts';
import { NO_MESSAGE, type AccountIndex } from '../ids.ts';
import { VERSION_WITH } from '../version-table.ts';
import type { ChatState } from './chat-state.ts';
import { webhookShareOf, type Share } from './shares.ts';
import { storedLabel, storedSignIn } from './sign-ins.ts';

/** A cluster-wide setting, by its name. Absent: the default. */
export type Setting = ValueOf<typeof Setting>;
export const Setting = record('setting', { item: 31, fact: 39, bytes: 100 }, { name: text, value: text });

export type WithSettings = Pick<ChatState, 'settings'>;

/** The name of the setting that lists the rooms which new accounts join. */
export const WELCOME = 'welcome';
export const MAX_WELCOME_ROOMS = 5;
/** The rooms that new accounts join if `WELCOME` was never set. */
const DEFAULT_ROOMS: readonly string[] = ['#general'];

/** The words of a setting that is a list; undefined: it was never set. */
export const wordsOf = ({ settings }: WithSettings, name: string): readonly string[] | undefined =>
  settings
    .get(name)
    ?.value.split(' ')
    .filter((it) => it !== '');

/** The rooms that new accounts join. */
export const welcomeRooms = (state: WithSettings): readonly string[] =>
  wordsOf(state, WELCOME) ?? DEFAULT_ROOMS;

/** The prefix of the settings that all nodes share. */
export const SHARED = 'shared.';
/**
 * The shared setting that names the node whose configuration file supplied the initial values. Nodes use
 * their own files until it is stored.
 */
export const MOVED_FROM = 'movedFrom';
/** The maximum number of shared settings. */
export const MAX_SHARED = 64;
/** The maximum length of a name and its value together. */
export const MAX_SHARED_CHARACTERS = 4_096;

/** How many unused invitations to sign up each user may have; 0: only operators invite. */
export function invitationsPerUser({ settings }: WithSettings): number {
  const text = settings.get(`${SHARED}invitationsPerUser`)?.value ?? '';
  return /^\d{1,3}$/.test(text) ? Number(text) : 0;
}

/** The shared settings by name, each as JSON. In no particular order. */
export const sharedSettings = ({ settings }: WithSettings): ReadonlyMap<string, string> =>
  new Map(
    [...settings.values()].flatMap(({ name, value }) =>
      name.startsWith(SHARED) ? [[name.slice(SHARED.length), value]] : [],
    ),
  );

/*
 * The configuration of push notifications. It is stored as settings, because only operators and nodes change
 * it.
 */

export const PUSH = 'push';
export const PUSH_CONTACT = 'push.contact';
export const PUSH_SERVICES = 'push.services';
export const PUSH_KEY = 'push.key';

/**
 * Push is off until an operator turns it on, because the browser makers' push services learn who gets
 * messages, and when.
 */
export const isPushOn = ({ settings }: WithSettings): boolean => settings.get(PUSH)?.value === 'on';

/** The contact for push services, a `mailto:` or `https:` address; null: not set. */
export const pushContact = ({ settings }: WithSettings): string | null =>
  settings.get(PUSH_CONTACT)?.value ?? null;

/** Services that nodes may call besides those of the browser makers, as `host:port`. */
export const pushServices = (state: WithSettings): readonly string[] => wordsOf(state, PUSH_SERVICES) ?? [];

/**
 * The private key with which nodes sign what they send to push services, in base64url; null: no node has made
 * one yet.
 */
export const pushKey = ({ settings }: WithSettings): string | null => settings.get(PUSH_KEY)?.value ?? null;

/** A browser's subscription to push notifications, which it receives while no page is open. */
export type Subscription = ValueOf<typeof Subscription>;
export const Subscription = record(
  'subscription',
  { item: 30, fact: 38, bytes: 250 },
  {
    account,
    /** The endpoint URL at the push service. Unique. */
    address: text,
    /** The browser's public key and its secret, in base64url. */
    key: text,
    auth: text,
    /** When the browser last renewed the subscription, in wall-clock time. */
    renewedMs: whole,
    signIn: storedSignIn,
    label: storedLabel,
  },
);

/**
 * The maximum number of subscriptions per account. A further one replaces the oldest, as browsers do not
 * unsubscribe when they are removed.
 */
export const MAX_SUBSCRIPTIONS = 8;

/** A webhook: a URL at which other programs post into a room. It has an account of its own. */
export type Hook = ValueOf<typeof Hook>;
export const Hook = record(
  'hook',
  { item: 29, fact: 37, bytes: 500 },
  {
    /**
     * The bot that posts. It is a member of the room for as long as the webhook exists, and cannot log in.
     */
    account,
    /** The first room, which gets the posts that name no room. `HookRoom` has the others. */
    room: conversation,
    /** A digest of the webhook's secret code. Unique. */
    key: digest,
    /** The account that made the webhook and knows its code; 0: an operator of the cluster. */
    maker: accountOrNone,
    /** The name of the maker. */
    by: text,
    /** Wall-clock time, like `usedMs`. */
    createdMs: whole,
    /** The time of the last post; 0: never. */
    usedMs: initially(0, whole),
    /**
     * For the rate limit, a leaky bucket: each message moves this time one second further, starting from now.
     */
    busyUntilMs: initially(0, whole),
    /**
     * The first post that was made with the present code under version 8 of the rules or later; 0: none yet.
     * The code can edit no earlier one.
     */
    firstPost: addedWithDefault(NO_MESSAGE, messageOrNone),
    /** The creator's bans at the time of `firstPost`, as `post-parts.ts` counts them. */
    creatorBans: addedWithDefault(0, whole),
    /**
     * The room for posts that name none. Unlike `room`, it stays when the webhook is deleted there. A
     * webhook from release 1.2 or earlier may lack it, and then uses `room`.
     */
    strictRoom: added(conversation),
  },
);

/**
 * A further room of a webhook, besides its first one. Webhooks can have such rooms from version 7 of the
 * rules on.
 */
export type HookRoom = ValueOf<typeof HookRoom>;
export const HookRoom = record(
  'hookRoom',
  { item: 37, fact: 45, bytes: 400 },
  {
    account,
    room: conversation,
    /** The line that records the bot's join. It orders the rooms. */
    since: message,
    /**
     * The time of the last post to this room. With one time for all rooms, members here could tell when the
     * webhook posts to private rooms.
     */
    usedMs: initially(0, whole),
  },
);

export const hookRoomKey = ({ account, room }: Pick<HookRoom, 'account' | 'room'>): string =>
  `${account} ${room}`;

/** A copy of the webhook in which `room` and `usedMs` are those of one of its further rooms. */
const seenFrom = (hook: Hook, { room, usedMs }: HookRoom): Hook => ({ ...hook, room, usedMs });

/** A copy of the webhook for each of its rooms, in the order in which they were added. */
export const inEachRoom = ({ hookRoomsOf }: ChatState, hook: Hook): readonly Hook[] => [
  hook,
  ...hookRoomsOf
    .of(hook.account)
    .toSorted((a, b) => a.since - b.since)
    .map((it) => seenFrom(hook, it)),
];

/** The webhooks that post to a room. */
export const hooksOfRoom = (state: ChatState, room: Hook['room']): readonly Hook[] => [
  ...state.hooksIn.of(room),
  ...state.hookRoomsIn.of(room).flatMap((it) => {
    const hook = state.hooks.get(it.account);
    return hook === undefined ? [] : seenFrom(hook, it);
  }),
];

export const servesRoom = ({ hookRooms }: ChatState, hook: Hook, room: Hook['room']): boolean =>
  hook.room === room || hookRooms.has(hookRoomKey({ account: hook.account, room }));

/**
 * The share of history that a new line of this sender counts against. All webhooks that one user made have
 * one together. Any other sender has its own, including the bot of an operator's webhook.
 */
export function shareOfNewLine({ rules, hooks }: ChatState, sender: AccountIndex): Share {
  if (rules < VERSION_WITH.sharesByCreator) return sender;
  const maker = hooks.get(sender)?.maker ?? 0;
  return maker === 0 ? sender : webhookShareOf(maker);
}

/** The suffix that turns a webhook's name into that of its account. */
const BOT_SUFFIX = '-bot';
const HOOK_NAME = /^[A-Za-z0-9_.-]{1,28}$/;
/** A webhook's secret code. It is part of the URL `/hooks/code`, and also serves as a bearer token. */
export const HOOK_CODE = /^[A-Za-z0-9_-]{16,128}$/;

export const botOf = (hook: string): string => `${hook}${BOT_SUFFIX}`;
/** Converts a bot account's name to the name of its webhook. */
export const hookOf = (bot: string): string =>
  bot.endsWith(BOT_SUFFIX) ? bot.slice(0, -BOT_SUFFIX.length) : bot;
export const isHookName = (name: string): boolean => HOOK_NAME.test(name);

/** No password has this hash, so the bot cannot log in. */
export const NO_PASSWORD = `$scrypt$ln=1,r=8,p=1$AA$${'A'.repeat(43)}`;

/** A webhook may post this many messages at once, and then one a second. */
export const MAX_BURST = 60;
const POST_INTERVAL_MS = 1_000;

/**
 * The webhook's `busyUntilMs` after a post at this time; null if the post exceeds the rate limit. Each part
 * of a post adds one second, so 60 short posts at once put it a minute ahead. The next one is refused until a
 * second has passed.
 */
export function busyAfterPost(
  { busyUntilMs }: Pick<Hook, 'busyUntilMs'>,
  nowMs: number,
  partCount: number,
): number | null {
  const nextBusyUntilMs = Math.max(busyUntilMs, nowMs) + partCount * POST_INTERVAL_MS;
  return nextBusyUntilMs - nowMs > MAX_BURST * POST_INTERVAL_MS ? null : nextBusyUntilMs;
}

/*
 * Features that reach outside the cluster, such as push notifications and webhooks. After a restore, they are
 * off until an operator decides.
 */

/**
 * After a restore, this replaces the value `on` of a setting. It is also the ban reason of a webhook's bot.
 */
export const RESTORED = 'restored from a backup';
/** The ban reason after `conclave webhooks off`. */
export const WEBHOOKS_OFF = 'webhooks are off';

/** The features that a restore turned off, and that no operator has turned on or off since. */
export interface SuspendedFeatures {
  readonly push: boolean;
  /** How many webhooks reject posts. */
  readonly webhooks: number;
  /** Single sign-on, which only a restore by release 0.8.0 or earlier turns off. */
  readonly login?: true;
  readonly mail?: true;
}

/**
 * Turns off every such feature that was on. Subscriptions and codes are kept. Only call it on a state outside
 * any cluster, or replicas would differ.
 *
 * Single sign-on stays on. It sends nothing to users, and without it, passwords that it forbids would work.
 */
export function suspendIntegrations(state: ChatState): void {
  for (const name of [PUSH, 'mail'])
    if (state.settings.get(name)?.value === 'on') state.settings.set({ name, value: RESTORED });
  for (const { account } of state.hooks.ascending()) {
    const person = state.people.personOf(account);
    if (person.ban === null) state.people.persons.set({ ...person, ban: RESTORED });
  }
}

export function suspendedFeaturesOf({ settings, hooks, people }: ChatState): SuspendedFeatures {
  const suspendedHooks = [...hooks.values()].filter(
    ({ account }) => people.personOf(account).ban === RESTORED,
  );
  const wasOn = (name: string): boolean => settings.get(name)?.value === RESTORED;
  return {
    push: wasOn(PUSH),
    webhooks: suspendedHooks.length,
    ...(wasOn('login') && { login: true }),
    ...(wasOn('mail') && { mail: true }),
  };
}

/**
 * The warning text, as the rest of a sentence that begins with `this chat`; null: there is nothing to decide.
 */
export function suspendedWarning({ push, webhooks, login, mail }: SuspendedFeatures): string | null {
  const hooks = webhooks === 1 ? '1 webhook is off' : `${webhooks} webhooks are off`;
  const parts = [
    [push, 'push notifications are off', 'push'],
    [webhooks > 0, hooks, 'webhooks'],
    [login, 'single sign-on is off', 'sso'],
    [mail, 'email is off', 'email'],
  ] as const;
  const suspended = parts.filter(([isSuspended]) => isSuspended === true);
  const descriptions = suspended.map(([, description]) => description);
  const remedies = suspended.map(([, , subcommand]) => `${conclaveCommand(subcommand)} on (or off)`);
  return descriptions.length === 0
    ? null
    : `was restored from a backup. In case this is a rehearsal, ${joinWithAnd(descriptions)}. To decide, run ${joinWithAnd(remedies)}`;
}
