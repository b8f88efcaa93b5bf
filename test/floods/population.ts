/* The accounts and rooms that exist before any flood. A flood's own accounts are made for it. */

import { times } from './flood.ts';

export const PASSWORD = 'the password of a flood';
/** The code that a page makes before a single sign-on, and sends with the ticket. */
export const TAB_CODE = 'the code of a tab';

/** Accounts without a password, to which `BIG_ROOM` has sent invitations. */
export const CROWD = times(400, (at) => `crowd${at}`);
/** The part of the crowd that is in `NOTIFIED_ROOM`. They are offline, and have push notifications. */
export const SUBSCRIBERS = CROWD.slice(0, 200);
/** Accounts that have an email address, and are in no room. */
export const FORGETFUL = times(20, (at) => `forgetful${at}`);

/** A flood's accounts are operators of this room. */
export const BIG_ROOM = '#big';
export const NOTIFIED_ROOM = '#notified';
/** The owner of both. */
export const HOST = 'host';

/** The domain of the addresses to which a flood makes the node send email. */
export const FLOODED_DOMAIN = 'flooded.example.com';
/** Invitations have a limit of their own, so those to new addresses are counted apart. */
export const INVITED_DOMAIN = 'invited.example.com';

/** The lines that pause a user's notifications, and end that pause. */
export const PAUSE = 'profile|quiet|2999-01-01';
export const END_PAUSE = 'profile|quiet|';

/** The line that logs in to an account without a password. */
export const logInAs = (name: string): string => `0|${name}123`;
