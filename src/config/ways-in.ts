import type { GuestFields } from '../chat/text/other-guests.ts';

/**
 * The ways to get into an account, as `GET /registration` reports them. `conclave doctor` warns of those that
 * admit strangers, or let a guest become a member. A field is missing if it is unknown.
 */
export interface WaysIn {
  /** The sign-up mode, such as `open` or `invited`. */
  readonly registration?: string | undefined;
  /** The names of some unbanned accounts that have no password. */
  readonly withoutPassword?: readonly string[] | undefined;
  /** Set if the chat has guests, or has invited some. */
  readonly guests?: {
    /** Whom single sign-on admits, if it is on: `everyone`, or a claim such as `groups=staff`. */
    readonly providerAdmits?: string | undefined;
    /** Whether guests must use single sign-on too. */
    readonly needProvider?: boolean;
    /** The rooms that every new member joins, with their guests. */
    readonly welcomeRooms?: readonly ({ readonly name: string } & GuestFields)[];
  };
}
