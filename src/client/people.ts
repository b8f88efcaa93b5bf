/*
 * The client library's methods for profiles, notification settings and app passwords.
 */

import { nameOfId } from '../chat/text/account-ids.ts';
import { requestLine, type ProfilePart } from './request-lines.ts';
import { fieldReader, optional, type NotifyLevel } from './rooms.ts';
import { newSecretCode } from './saved-state.ts';
import {
  ClientError,
  assertAccount,
  assertConversation,
  assertOneOf,
  assertText,
  assertWholeNumber,
  type CommandSender,
  type CommandOptions,
} from './requests.ts';

/** Profiles of people. */
export interface PeopleClient {
  /**
   * Finds people whose account name or display name contains these words, oldest account first. Without
   * words, lists everyone.
   */
  people(words?: string, options?: PeopleOptions): Promise<readonly Person[]>;
  /**
   * Loads a profile by account name, by default the client's own. Rejects with `NOT_FOUND` if there is none.
   */
  profile(name?: string, options?: CommandOptions): Promise<Person>;
  /** Sets the display name: up to 64 characters in any script. An empty text clears it. */
  setName(name: string, options?: CommandOptions): Promise<void>;
  /** Sets the status, up to 100 characters. An empty text clears it. */
  setStatus(text: string, options?: CommandOptions): Promise<void>;
  /** Lets the current status expire at this time, such as `2026-12-21T18:00Z`. */
  setStatusEnd(until: string, options?: CommandOptions): Promise<void>;
  /**
   * Pauses notifications every day during these hours, as in `22:00-07:00 Europe/Berlin`. An empty text turns
   * that off.
   */
  setQuietHours(hours: string, options?: CommandOptions): Promise<void>;
  /** Sets the away message, up to 100 characters. An empty text clears it. */
  setAway(text: string, options?: CommandOptions): Promise<void>;
  /** Pauses notifications until this time, such as `2026-12-21T18:00Z`. An empty text resumes them. */
  setQuiet(until: string, options?: CommandOptions): Promise<void>;
  /**
   * Sets which messages of a conversation notify this account, on all its devices: all, only mentions and
   * replies, or none. The default is `mentions` for rooms and `all` for direct messages.
   */
  setNotify(conversation: string, level: NotifyLevel, options?: CommandOptions): Promise<void>;
  /**
   * Joins the rooms that the cluster's operator has chosen for new accounts, or else `#general`. Chat
   * programs for people call it right after `createAccount`. It joins nothing for bots.
   */
  welcome(options?: CommandOptions): Promise<void>;
  /**
   * Creates an app password for another client, such as an IRC client, which can log in with it but not
   * manage the account. It is returned only once. Another call with the same name replaces it. An account
   * with a password needs a `login` within the last ten minutes.
   */
  createAppPassword(name: string, options?: CommandOptions): Promise<string>;
  /** Lists the app passwords, oldest first. */
  appPasswords(options?: CommandOptions): Promise<readonly AppPassword[]>;
  /** Revokes an app password, and logs its client out. */
  deleteAppPassword(name: string, options?: CommandOptions): Promise<void>;
}

/** A separate password for one client program. */
export interface AppPassword {
  readonly name: string;
  /** ISO 8601. */
  readonly created: string;
}

export interface PeopleOptions extends CommandOptions {
  /** The maximum number of people. Default: 100. */
  readonly limit?: number | undefined;
}

/** A person's profile. */
export interface Person {
  /** The account name, used as the recipient and sender of messages. */
  readonly name: string;
  /** The name shown to people, in any script. Empty if there is none. It need not be unique. */
  readonly displayName: string;
  readonly status: string;
  /** When the status expires, as an ISO-8601 time. */
  readonly statusUntil?: string;
  /** The ID of their picture, which nodes serve at `/files/ID/picture`. */
  readonly picture?: string;
  /** Such as `22:00-07:00 Europe/Berlin`. Present only for the client's own account. */
  readonly quietHours?: string;
  /** The away message; empty if they are not away. */
  readonly away: string;
  readonly isOnline: boolean;
  readonly isBot: boolean;
  /** Present for the account that sends reminders. */
  readonly isBuiltIn?: true;
  /** Present if the account is banned from the whole chat, and so cannot log in. */
  readonly isDeactivated?: true;
  /** Present if they are an administrator. */
  readonly isAdministrator?: true;
  /** Present if they see only their own rooms, and the people in them. */
  readonly isGuest?: true;
  /** Present while their notifications are paused, also by quiet hours. */
  readonly isPaused?: true;
}

/** Parses `ann|online=yes;bot=no|Anna Müller|status|away`. */
export function readPerson(fields: string): Person {
  const [name = '', attributes = '', displayName = '', status = '', away = ''] = fields.split('|');
  const attribute = fieldReader(attributes);
  return {
    name,
    displayName,
    status,
    away,
    isOnline: attribute('online') === 'yes',
    isBot: attribute('bot') === 'yes',
    ...(attribute('builtin') === 'yes' && { isBuiltIn: true }),
    ...(attribute('deactivated') === 'yes' && { isDeactivated: true }),
    ...(attribute('admin') === 'yes' && { isAdministrator: true }),
    ...(attribute('guest') === 'yes' && { isGuest: true }),
    ...(attribute('paused') === 'yes' && { isPaused: true }),
    ...optional('statusUntil', attribute('until')),
    ...optional('picture', attribute('picture')),
    ...optional('quietHours', attribute('hours')),
  };
}

/** Parses `irssi|created=2026-01-31T12:00:00.000Z`. */
export function readAppPassword(fields: string): AppPassword {
  const [name = '', attributes = ''] = fields.split('|', 2);
  return { name, created: fieldReader(attributes)('created') };
}

const PEOPLE_LIMIT = 100;

/**
 * The methods for profiles. `account` returns the ID of the client's account (its name followed by `123`), or
 * null if it is logged out.
 */
export function peopleMethods({ runCommand }: CommandSender, account: () => string | null): PeopleClient {
  const setField = async (field: ProfilePart, text: string, options: CommandOptions): Promise<void> => {
    assertText(field, text);
    // A line break would end the command.
    await runCommand(requestLine('profile', field, text.replaceAll(/[\r\n]+/g, ' ')), options);
  };

  const ownName = (): string | undefined => {
    const id = account();
    return id === null ? undefined : nameOfId(id);
  };

  const sanitizeName = (name: string): string => {
    assertText('name', name);
    return name.replaceAll(/[|\r\n]+/g, ' ');
  };

  return {
    async people(words = '', options = {}) {
      assertText('words', words);
      const { limit = PEOPLE_LIMIT } = options;
      assertWholeNumber('limit', limit, 1);

      const query = words.replaceAll(/[|\r\n]/g, ' ').trim();
      const found: Person[] = [];

      // Each page but the last ends with `more|CURSOR`. The next request passes that cursor as a third field.
      for (let cursor: string | undefined; ;) {
        const { lines, text } = await runCommand(requestLine('people', query, cursor), options);
        found.push(...lines.map(readPerson));
        cursor = /^more\|(\d+)$/.exec(text)?.[1];
        if (cursor === undefined || found.length >= limit) return found.slice(0, limit);
      }
    },
    async profile(name, options = {}) {
      const accountName = name ?? ownName();
      if (accountName === undefined)
        throw new ClientError('DENIED', 'Not logged in. Log in first, or pass an account name.');
      assertAccount('name', accountName);
      const [line] = (await runCommand(requestLine('people', `@${accountName.trim()}`), options)).lines;
      if (line === undefined) throw new ClientError('NOT_FOUND', `there is no account ${accountName}`);
      return readPerson(line);
    },
    setName: (name, options = {}) => setField('name', name, options),
    setStatus: (text, options = {}) => setField('status', text, options),
    setStatusEnd: (until, options = {}) => setField('until', until, options),
    setQuietHours: (hours, options = {}) => setField('hours', hours, options),
    setAway: (text, options = {}) => setField('away', text, options),
    setQuiet: (until, options = {}) => setField('quiet', until, options),
    async setNotify(conversation, level, options = {}) {
      assertConversation(conversation);
      assertOneOf('level', level, ['all', 'mentions', 'none']);
      await runCommand(requestLine('notify', conversation, level), options);
    },
    async welcome(options = {}) {
      await runCommand(requestLine('welcome'), options);
    },
    async createAppPassword(name, options = {}) {
      const code = newSecretCode();
      await runCommand(requestLine('app', sanitizeName(name), code), options);
      return code;
    },
    async appPasswords(options = {}) {
      return (await runCommand(requestLine('apps'), options)).lines.map(readAppPassword);
    },
    async deleteAppPassword(name, options = {}) {
      await runCommand(requestLine('unapp', sanitizeName(name)), options);
    },
  };
}
