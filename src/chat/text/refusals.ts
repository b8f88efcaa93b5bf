/*
 * The texts with which a node refuses a command, and the parser with which clients recognize them
 * (`refusalIn`). Each text is declared here once.
 *
 * The keys and texts are stored or released, so they keep some older words. A `talk` is a group conversation,
 * a `company` an identity provider, a `pass` a login code, a `place` a membership, a `hook` a webhook, and a
 * `ticket` the signed token of a login in progress.
 */

import { idOfName } from './account-ids.ts';
import { withoutBrackets } from './read-replies.ts';

/**
 * The machine-readable codes of replies. They are documented in docs/reference/protocol.md and stable,
 * because clients depend on them. `unavailable` and `busy` guarantee that nothing was done, and `unknown`
 * means that the command may still take effect. `taken` is for a name in use, and `below-floor` for a request
 * number that the client has declared finished.
 */
export type ReplyCode =
  | 'ok'
  | 'invalid'
  | 'taken'
  | 'not-found'
  | 'denied'
  | 'not-empty'
  | 'full'
  | 'busy'
  | 'conflict'
  | 'below-floor'
  | 'expired'
  | 'replaced'
  | 'unavailable'
  | 'unknown';

/**
 * The reasons for which the replicated state machine refuses a command, each with its reply code and text. A
 * text may use `{subject}` and `{limit}`. The optional second text is used when the subject is empty. Append
 * new reasons at the end, because their indexes are stored.
 */
export const REFUSALS = {
  'no-room': ['not-found', 'there is no room {subject}'],
  'no-person': ['not-found', 'there is no account {subject}'],
  'no-message': ['not-found', 'you have no message {subject}'],
  'room-taken': ['taken', 'there is already a room {subject}'],
  /** `subject`: the room, here and in the next two. */
  'not-a-member': ['denied', 'you are not in {subject}'],
  'not-invited': ['denied', 'ask a member of {subject} to invite you'],
  'not-the-owner': ['denied', 'only the owner of {subject} can do that'],
  'no-member': ['not-found', '{subject} is not in the room'],
  'member-already': ['taken', '{subject} is already in the room'],
  'not-your-message': ['denied', 'message {subject} is not yours'],
  'blocked-by': ['denied', '{subject} has blocked you, nothing was sent'],
  'too-many-rooms': ['full', 'there are already {limit} rooms, the limit of this server'],
  'too-many-rooms-of-yours': ['full', 'you are already in {limit} rooms, the limit: leave one first'],
  'room-full': ['full', '{subject} is full ({limit} people)'],
  'too-many-blocked': ['full', 'you have already blocked {limit} people, the limit'],
  /**
   * A client ID that belongs to a device (a client that syncs all conversations) was used for another kind of
   * client, or the reverse.
   */
  'other-kind-of-client': ['conflict', 'this client ID belongs to another kind of client: use a new one'],
  'no-conversation': ['not-found', 'you have not talked to {subject} yet'],
  'not-yourself': ['invalid', 'you cannot block yourself'],
  /** `subject`: the reason that the operator gave. */
  banned: ['denied', 'an operator has closed this account: {subject}', 'an operator has closed this account'],
  'registration-closed': ['denied', 'only the operators of this server create accounts: ask one'],
  'invitation-needed': ['denied', 'accounts are created by invitation here: register|CODE|name|password'],
  'no-invitation': [
    'not-found',
    'there is no invitation {subject}',
    'this invitation is not known, used up, or too old: ask for another one',
  ],
  'too-many-invitations': ['full', 'there are already {limit} invitations, the limit: revoke some'],
  'choose-password': [
    'denied',
    `this password only lets you choose your own: 0|${idOfName('{subject}')}|THIS PASSWORD|YOUR OWN`,
  ],
  'password-lapsed': ['denied', 'this password is too old by now: ask an operator for another one'],
  'wrong-password': ['denied', 'this is not your present password, nothing was changed'],
  /** `limit`: how many messages of the sender are unread there. */
  'unread-by': ['full', '{subject} has not read {limit} messages of yours yet, nothing was sent'],
  'unread-in-all': [
    'full',
    '{limit} messages of yours are not read yet, which is all that there is room for: nothing was sent',
  ],
  'rooms-owned': ['full', 'you own {limit} rooms already, which is your share: hand some on, or leave them'],
  'no-pass': [
    'denied',
    'this code is not known, used, or more than a minute old: make another one with pass|CODE',
  ],
  'deleted-message': ['denied', 'message {subject} was deleted'],
  'too-many-emoji': ['full', 'there are already {limit} different emoji below message {subject}'],
  'too-many-reactions': ['full', 'there are already {limit} reactions to message {subject}'],
  'not-an-operator': ['denied', 'only operators of {subject} can do that'],
  'file-too-large': [
    'invalid',
    '{subject} is larger than {limit} MB, the limit',
    'the file is larger than {limit} MB, the limit',
  ],
  'file-sent': ['conflict', '{subject} was sent already: upload it again to send it twice'],
  'files-full': ['full', 'there is no room for {subject} until older files have gone: try again'],
  'too-many-pins': ['full', 'there are already {limit} pinned messages, the limit: unpin one first'],
  /** `subject`: the person, here and in the next two. */
  'owns-the-room': ['denied', '{subject} owns the room'],
  'banned-there': ['denied', '{subject} is banned from the room: only its operators can lift that'],
  'no-place': ['not-found', '{subject} is neither invited nor banned'],
  /** `subject`: the room. */
  'banned-from': ['denied', 'you are banned from {subject}'],
  /** `subject`: the invalid list of rooms. */
  'no-such-rooms': ['invalid', 'name up to {limit} rooms, as in #general #help, and not {subject}'],
  'name-of-another': ['taken', '{subject} is the name of another account'],
  'only-posts': ['denied', '{subject} belongs to a webhook: it only posts, and reads nothing'],
  /** `subject`: the webhook, here and in the next one. */
  'no-hook': ['not-found', 'there is no webhook {subject} in this room', 'no webhook has this code'],
  'hook-name': ['invalid', 'the name of a webhook is 1 to 28 of A-Z a-z 0-9 _ - . and {subject} is not'],
  'bot-taken': ['taken', 'there is already an account {subject}: give the webhook another name'],
  'code-taken': ['taken', 'another webhook has this code: choose one that nobody can guess'],
  /** `subject`: the room. */
  'too-many-hooks': ['full', '{subject} has {limit} webhooks already, the limit: end one first'],
  'hooks-by-operators': ['denied', 'only the operators of this server make webhooks here: ask one'],
  'hook-busy': ['full', 'this webhook may post {limit} messages at once, and then one a second'],
  'push-off': ['denied', 'this server sends no push notices'],
  'no-contact': ['invalid', 'a contact is a mail address, or begins with https://, and {subject} does not'],
  /** `subject`: the invalid list of services. */
  'no-such-services': [
    'invalid',
    'name up to {limit} services, as in push.example.org:443, and not {subject}',
  ],
  /** `subject`: the ID. */
  'no-upload': ['not-found', 'you have uploaded no file {subject}, or too long ago: upload it again'],
  /** `subject`: the room, here and in the next one. */
  'operators-write': ['denied', 'only operators write in {subject}, and whom they let speak'],
  'nobody-writes': ['denied', '{subject} is archived: nobody writes there any more'],
  'only-logs-in': [
    'denied',
    'an app password only logs in: do this where you are logged in yourself, and not as {subject}',
  ],
  'too-many-apps': ['full', 'you have {limit} app passwords already, the limit: end one first'],
  'no-provider': ['denied', 'nobody logs in through a company here'],
  'other-login': ['conflict', 'you are logged in as {subject}, who is somebody else there: log out first'],
  /** The single sign-on has expired. `subject`: the provider's display name. */
  rests: ['denied', 'sign in with {subject} on the web page: the last time is too long ago'],
  /** `subject`: the invalid address of the provider here, and of the mail server in the next one. */
  'no-such-provider': [
    'invalid',
    "a provider's address begins with https://, and {subject} does not",
    'no provider is known yet: give its address, --client and --secret-file',
  ],
  'no-such-server': [
    'invalid',
    'a mail server is given as in smtp://mail.example.com:587 or smtps://…, and not as {subject}',
    'no mail server is known yet: give its address and --from',
  ],
  'no-mail-address': ['invalid', '{subject} is no mail address'],
  'mail-taken': ['taken', 'another account has the address {subject}'],
  'no-ticket': ['denied', 'this login is too old, or was begun on another page: try again'],
  'link-used': ['denied', 'this link was used, or is too old: ask for another one'],
  'no-app': ['not-found', 'you have no app password for {subject}'],
  /** `subject`: the name of the limit. */
  'limit-in-use': ['conflict', '{subject} cannot be less than {limit}, which is in use'],
  'talk-stays': [
    'denied',
    'nobody can change {subject}, which belongs to the people in it: begin another one, as in talk|ann,ben',
  ],
  /** `subject`: the other user, or empty. */
  'talk-of-two': [
    'invalid',
    'a talk is for three people or more: write to {subject} directly, as in 3|{subject}|hello',
    'a talk is for three people or more: name the others, as in talk|ann,ben',
  ],
  'talk-too-large': ['invalid', 'a talk is for up to {limit} people: create a room for more'],
  'too-many-talks': ['full', 'there are already {limit} talks, the limit of this server'],
  'too-many-talks-of-yours': ['full', 'you are already in {limit} talks, the limit: leave one first'],
  /** `subject`: the person. */
  'in-too-many-talks': ['full', '{subject} is in too many talks already'],
  'too-many-talks-begun': [
    'full',
    'you have begun {limit} talks that others are still in, which is your share: go on in one of these',
  ],
  'too-many-files': ['invalid', 'a message has 1 to {limit} files'],
  'not-a-picture': ['invalid', 'a picture is a PNG, JPEG, GIF or WebP file of up to {limit} KiB'],
  'too-many-pictures': ['full', 'there are already {limit} pictures, the limit of this server'],
  'too-many-blocks': ['full', 'you have blocked people {limit} times within the stored history, the limit'],
  'invitations-by-operators': ['denied', 'only the operators of this server can invite people to sign up'],
  'too-many-invitations-of-yours': ['full', 'you already have {limit} unused invitations, the limit'],
  'not-an-administrator': ['denied', 'only administrators can do that'],
  /** `subject`: the account, here and in the next six. */
  'is-administrator': ['denied', '{subject} is an administrator, so only an operator can do that'],
  'is-deactivated': ['denied', '{subject} is deactivated, so nothing was changed'],
  'not-deactivated': ['conflict', '{subject} is not deactivated'],
  'banned-by-operator': ['denied', 'an operator has banned {subject}, so only an operator can lift the ban'],
  'has-no-credential': ['denied', '{subject} needs a password or single sign-on first'],
  'has-no-address': ['denied', '{subject} has no email address, so only an operator can reset the password'],
  'uses-sso': ['denied', '{subject} uses single sign-on, and has no password to reset'],
  'no-mail-server': ['denied', 'email is off, so only an operator can reset the password'],
  /** `subject`: the room. */
  'no-ownerless-room': ['not-found', '{subject} is not among the rooms without an active owner'],
  'too-many-admin-actions': [
    'full',
    'an administrator can make {limit} changes in 24 hours: wait, or ask an operator',
  ],
  /** `subject`: the provider's display name. */
  'sso-required': [
    'denied',
    'this account must sign in with {subject} on the web page; other clients need an app password',
  ],
  /** `subject`: the day. */
  'future-day': ['denied', '{subject} is in the future: choose today or an earlier day (UTC)'],
  /** `subject`: the webhook. */
  'hook-of-another': [
    'denied',
    'only the creator of the webhook {subject}, or an operator, can add a room or change a code of several rooms',
  ],
  'too-many-hook-rooms': ['full', 'a webhook can post to {limit} rooms at most: create another webhook'],
  'too-many-new-hooks': ['full', 'you may create {limit} webhooks within an hour: try again later'],
  'not-a-thread': ['denied', 'message {subject} starts no thread in a room: follow the first message of one'],
  /** `subject`: how many invitations still fit. */
  'too-many-invitees': [
    'full',
    'nobody was invited, because only {subject} more invitations fit: revoke some, or shorten the list',
  ],
  /** `subject`: the name of the limit, here and in the next four (`rules/space.ts`). */
  'chat-full': [
    'full',
    'the chat is full ({subject}={limit}): ask an operator to raise that limit, or to delete old messages',
  ],
  'allowance-used': [
    'full',
    'the chat is nearly full ({subject}={limit}), and this exceeds your part of the rest: ask an operator to raise that limit, or to delete old messages',
  ],
  'file-space-full': [
    'full',
    'the space for files is full ({subject}={limit}): delete some files, or ask an operator to raise that limit',
  ],
  'file-allowance-used': [
    'full',
    'the space for files is nearly full ({subject}={limit}), and this exceeds your part of the rest: delete some of your files, or ask an operator to raise that limit',
  ],
  'own-files-full': [
    'full',
    'your files would exceed their limit ({subject}={limit}): delete some of them, or ask an operator to raise that limit',
  ],
  /** `subject`: the number. Only operators get this refusal and the next. */
  'no-abandoned-room': [
    'not-found',
    'no abandoned room has the number {subject}: see conclave rooms list --abandoned',
  ],
  'needs-another-name': ['taken', 'the name {subject} is not available: choose another with --as'],
  'not-linked': ['not-found', 'the account {subject} is not linked to single sign-on'],
  'issuer-changed': [
    'denied',
    'single sign-on is moving to a new provider: ask an operator to finish the move',
  ],
  'awaits-link': ['denied', 'you may have an account already: ask an operator to set its email address'],
  /** `subject`: the accounts. Only operators get this refusal. */
  'several-accounts': ['conflict', '{limit} accounts have had this name, so choose one: {subject}'],
  'code-needed': [
    'denied',
    'this account needs a code from its authenticator app, as in otp|CODE|0|id|password; in a browser, reload the page; IRC clients and bots need an app password',
  ],
  'wrong-code': ['denied', 'this code is wrong: enter the one that your authenticator app shows now'],
  'code-used': ['denied', 'this code was used already: wait for the next one'],
  'codes-delayed': ['denied', 'too many wrong codes were entered for this account: try again in {limit} s'],
  'must-enrol': [
    'denied',
    'the account {subject} needs a second factor: open or reload the web page to set it up; IRC clients and bots then need an app password',
  ],
  'has-factor': ['denied', 'this account has a second factor already: sign in with its code'],
  'factor-required': ['denied', 'this account must keep its second factor: ask an operator to replace it'],
  'lost-factor': [
    'denied',
    'an operator has removed the second factor of this account: sign in with its password, and set up a new one',
  ],
  'needs-password': ['denied', 'this needs an account with a password: choose one, or ask an operator'],
  /** `subject`: the provider's display name, here and in the next one. */
  'must-link': [
    'denied',
    'this password only links its account to {subject}: enter it on the web page; other clients then need an app password',
  ],
  'sso-only': ['denied', 'everybody here must sign in with {subject} on the web page'],
  'sign-in-again': [
    'denied',
    'an app password needs a sign-in within the last {limit} minutes: sign in again',
  ],
  'sign-in-too-old': ['denied', 'this login is too old to be passed on: sign in again'],
  'too-many-in-sections': ['full', 'your sections have {limit} conversations: remove one first'],
  'later-full': ['full', 'you have {limit} items in Later: remove one first'],
  'too-many-scheduled': ['full', 'you have {limit} scheduled posts: remove one from Later first'],
  'no-later-item': ['not-found', 'Later has no item {subject}; it may have been sent or removed'],
  'needs-text': ['invalid', 'this item of Later needs a text'],
  'note-too-long': ['invalid', 'a note can have at most {limit} bytes'],
  'needs-time': ['invalid', 'this item of Later needs a time, such as 2027-03-01T09:00Z'],
  'time-passed': ['invalid', 'that time has passed: choose a later one'],
  'time-too-far': ['invalid', 'that time is over {limit} days ahead: choose an earlier one'],
  'unknown-time-zone': ['invalid', 'that time zone is unknown: use a name such as Europe/Berlin'],
  'only-posts-repeat': ['invalid', 'a reminder cannot repeat: schedule a post instead'],
  'built-in-account': ['denied', '{subject} is built in: it only sends reminders'],
  'user-group-name': [
    'invalid',
    'a user group cannot be named {subject}: avoid all, here, channel, everyone, RemindServ, and a final . or -',
  ],
  'too-many-user-groups': ['full', 'there are already {limit} user groups, the limit of this server'],
  'user-group-full': ['full', 'the user group @{subject} already has {limit} members, the limit'],
  /** `subject`: the account. */
  'in-too-many-user-groups': ['full', '{subject} is already in {limit} user groups, the limit'],
  'name-of-user-group': [
    'taken',
    'a user group is named {subject}: choose another name, or remove its members',
  ],
  'room-stays-open': ['denied', '{subject} is a room, which cannot be closed: mute it, or leave it'],
  'no-sign-in': ['not-found', 'this sign-in has ended already, or its ID is wrong: see sign-ins'],
  'wrong-new-code': ['denied', 'the code of the new seed is wrong: enter the one that the new app shows now'],
  'mail-needs-sign-in': [
    'denied',
    'changing the email address needs a sign-in within the last {limit} minutes: sign in again',
  ],
  /** `subject`: the account. Only operators get this refusal and the next. */
  'needs-convert': [
    'taken',
    'the account {subject} exists: choose another name, or add --convert, which removes its password, second factor, email address and link to single sign-on, and ends its logins',
  ],
  'administrator-stays': [
    'denied',
    '{subject} is an administrator, and cannot be a bot: revoke that role first',
  ],
  'not-for-guests': ['denied', 'guests cannot do that'],
  'guest-on-irc': ['denied', 'guests cannot use IRC: open the web page instead'],
  /** `subject`: the account, here and in the next four. */
  'is-guest': ['denied', '{subject} is a guest, and that is only for members'],
  'operators-admit': ['denied', '{subject} is a guest, whom only operators of the room can admit'],
  'guest-apart': ['denied', '{subject} is a guest, who can talk only with the people of one of their rooms'],
  'bot-stays': ['denied', '{subject} is a bot, and cannot be a guest'],
  'administrator-is-member': [
    'denied',
    '{subject} is an administrator, and cannot be a guest: revoke that role first',
  ],
  'sign-up-open': [
    'denied',
    'sign-up is open, so a guest could create a full account: an operator must first run conclave users registration invited',
  ],
  'has-guests': [
    'denied',
    'open sign-up would let guests create full accounts: first delete all guests ({limit}), or make them members',
  ],
  'delete-needs-sign-in': [
    'denied',
    'deleting the account needs a sign-in within the last {limit} minutes: sign in again',
  ],
  'link-needs-sign-in': [
    'denied',
    'linking the account needs a sign-in within the last {limit} minutes: sign in again, or ask an operator to set its email address',
  ],
  'sso-creates-none': [
    'denied',
    'single sign-on creates no accounts here yet: sign up with an invitation, or ask an operator to run conclave sso only',
  ],
  /** It omits the date and the former owner, because the room may have been hidden. */
  'name-used-recently': [
    'taken',
    'the name {subject} was used recently, and stays reserved for up to {limit} days: choose another',
  ],
  'guests-separated': [
    'denied',
    'you and {subject} no longer share a room, so you cannot write to each other',
  ],
  'welcome-room': [
    'denied',
    '{subject} is a welcome room for new members, and takes no guests: choose another room',
  ],
  'room-has-guests': [
    'denied',
    '{subject} has or expects guests, so it cannot become a welcome room for new members',
  ],
} as const satisfies Readonly<Record<string, readonly [ReplyCode, string, string?]>>;

export type Refusal = keyof typeof REFUSALS;

/**
 * Reasons for which a node refuses a command itself, before the state machine sees it. The comments give
 * their reply codes. They are not stored, so their order does not matter.
 */
const NODE_REFUSALS = {
  // invalid
  'no-command': '"{subject}" is no command: type help to see the commands',
  'bad-name': 'a name is 1 to 32 of A-Z a-z 0-9 _ - . and "{subject}" is not',
  'bad-room-name': 'the name of a room is # and 1 to 32 of A-Z a-z 0-9 _ - . and "{subject}" is not',
  'bad-hook-name': 'the name of a webhook is 1 to 28 of A-Z a-z 0-9 _ - .',
  'bad-mail-address': 'mail takes your mail address, as in mail|ann@example.com, or nothing to remove it',
  'name-reserved': 'the name {subject} is reserved',
  'profile-bar': '{subject} cannot have a |',
  'profile-invisible': '{subject} has characters that nobody can see',
  'picture-too-wide': 'a picture has at most {limit} pixels on each side',
  'files-too-large':
    'the files of one message may have {limit} MB at most: send fewer or smaller files, or ask an operator to raise {subject}',
  'too-long': '{subject} is longer than {limit} characters',
  'password-short': 'a password has at least {limit} characters',
  'password-is-name': 'this password is your name, choose another one',
  'password-is-chat-name': 'this password is the name of this chat, choose another one',
  'password-is-temporary': 'this is the one-time password, choose another one',
  'password-common': 'this password is among the first that anybody tries, choose another one',
  // denied
  'account-closed': 'this account has no password: ask an operator to set one',
  // taken
  'name-confusable': 'Username {subject} looks like that of somebody else. Please try a different username.',
  'display-name-confusable': '{subject} looks like the name of another account',
  'room-confusable': 'there is already a room {subject}, and the names look alike',
  // full
  'mailbox-full': 'The mailbox of {subject} is full ({limit} messages), nothing was sent',
  'service-full': 'The service is full ({limit} {subject}), nothing was done',
  'too-many-accounts':
    'Your address has created {limit} accounts within an hour, nothing was done: try again later',
  // busy
  'passwords-busy': 'too many passwords are being checked, try again',
  'password-slow': 'this node is too busy to check a password in time, try again',
  'guessed-too-often':
    'too many wrong passwords for this account came from your address, try again in {limit} s',
  'too-many-commands': 'too many commands at once, try again later',
  'too-many-links': 'too many links were asked for: wait an hour, and look for the last one',
  'lookup-slow': 'this node is too busy to look it up within {limit} s, try again',
  'list-slow': 'the list could not be made within {limit} s, use a simpler pattern',
  // unavailable, unknown
  'cut-off': 'this node lost touch with the others, try again',
  'no-leader': 'no leader could be reached within {limit} s',
  'no-majority': 'the cluster did not answer within {limit} s',
  'disks-full': 'the disks of most nodes are full, the cluster can only be read until there is room',
  'mail-off': 'this server sends no mail',
} as const;

export type Reason = Refusal | keyof typeof NODE_REFUSALS;

/** Whether the same command can succeed after a new sign-in. */
export const needsRecentSignIn = (reason: string | undefined): boolean =>
  reason === 'sign-in-again' || reason === 'mail-needs-sign-in' || reason === 'delete-needs-sign-in';

interface Placeholders {
  readonly subject?: string;
  readonly limit?: number | string;
}

const PLACEHOLDER = /\{(subject|limit)\}/g;

/** Returns the text for a node's refusal. The caller must make `subject` safe to show. */
export const refusalText = (reason: keyof typeof NODE_REFUSALS, values: Placeholders = {}): string =>
  NODE_REFUSALS[reason].replaceAll(PLACEHOLDER, (_, name: keyof Placeholders) => `${values[name] ?? ''}`);

/** The standard prefix of replies with these codes. */
export const REASON_PREFIX = {
  invalid: 'Please give a valid input as instructed in the documentation: ',
  unavailable: 'The service is unavailable, nothing was done: ',
  unknown: 'The service is unavailable, the command may still be carried out: ',
} as const;

/**
 * Extracts the reason from a reply's text, without the brackets or the standard prefix. A client may have
 * prepended a node's address.
 */
export function reasonText(text: string): string {
  if (text.startsWith('[')) return withoutBrackets(text);
  const prefix = Object.values(REASON_PREFIX).find((words) => text.includes(words));
  return prefix === undefined ? text : text.slice(text.indexOf(prefix) + prefix.length);
}

/** A parsed refusal. `subject` and `limit` are empty if its text has none. */
export interface ParsedRefusal {
  readonly reason: Reason;
  readonly subject: string;
  readonly limit: string;
}

/** A refusal's text, split into literal text and placeholder names, which alternate. */
type Template = readonly [reason: string, parts: readonly string[]];

/** All refusal texts, in the order in which they are tried. Built on first use. */
let templates: readonly Template[] | undefined;

function buildTemplates(): readonly Template[] {
  const texts = [
    ...Object.entries(REFUSALS).flatMap(([reason, [, ...texts]]) => texts.map((it) => [reason, it] as const)),
    ...Object.entries(NODE_REFUSALS),
  ];

  // Sort by the length of the leading literal text, and then by the whole length, longest first. A template
  // that begins with a placeholder must be tried last, because it could match another refusal that quotes
  // user input.
  return texts
    .map(([reason, text]): Template => [reason, text.split(PLACEHOLDER)])
    .sort(
      ([, a], [, b]) => (b[0]?.length ?? 0) - (a[0]?.length ?? 0) || b.join('').length - a.join('').length,
    );
}

/** Parses the reason from a reply's text, in linear time. Returns null if the text is not declared here. */
export function refusalIn(text: string): ParsedRefusal | null {
  templates ??= buildTemplates();

  const reasonPart = reasonText(text);
  for (const [reason, parts] of templates) {
    const values = matchTemplate(parts, reasonPart);
    if (values !== null) return { reason: reason as Reason, subject: '', limit: '', ...values };
  }
  return null;
}

/**
 * Returns the values of a template's placeholders in a text, or null if it does not match. The template
 * alternates literal text and placeholder names.
 */
function matchTemplate(
  [start = '', ...rest]: readonly string[],
  text: string,
): Record<string, string> | null {
  if (!text.startsWith(start)) return null;

  const values: Record<string, string> = {};
  let at = start.length;
  for (let index = 0; index < rest.length; index += 2) {
    // A value ends where the next literal text first occurs. The last literal must end the whole text.
    const [name = '', literal = ''] = rest.slice(index, index + 2);
    const isLast = index + 2 >= rest.length;
    const end = isLast ? text.length - literal.length : text.indexOf(literal, at);
    if (end < at || !text.startsWith(literal, end)) return null;
    values[name] = text.slice(at, end);
    at = end + literal.length;
  }
  return at === text.length ? values : null;
}
