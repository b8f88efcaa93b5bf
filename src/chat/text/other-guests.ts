/* Whom a new guest will meet in a room. The node, the terminal and the page all tell it from these fields. */

import { joinWithAnd } from '../../base/join-with-and.ts';

/** A room's entry in the list of rooms has these, unless they are 0 or empty. Guests get only `guests`. */
export interface GuestFields {
  /** How many of the members are guests. */
  readonly guests?: number | undefined;
  /** How many guests are invited. */
  readonly invitedGuests?: number | undefined;
  /** How many new guests can still sign up with the room's links. */
  readonly guestSignUps?: number | undefined;
  /** The first `MAX_GUEST_NAMES` guests: members, and then invited ones. Only for the owner and operators. */
  readonly guestNames?: readonly string[] | undefined;
}

export const MAX_GUEST_NAMES = 20;

export interface OtherGuests {
  readonly present: readonly string[];
  readonly invited: readonly string[];
  /** How many further guests are members or invited. */
  readonly unnamed: number;
  readonly signUps: number;
}

/** The room's guests, without those who are being admitted. */
export function otherGuestsOf(room: GuestFields, admitted: readonly string[]): OtherGuests {
  const { guests = 0, invitedGuests = 0, guestSignUps = 0, guestNames = [] } = room;
  const isOther = (name: string): boolean => !admitted.some((it) => it.toLowerCase() === name.toLowerCase());

  return {
    present: guestNames.slice(0, guests).filter(isOther),
    invited: guestNames.slice(guests).filter(isOther),
    unnamed: guests + invitedGuests - guestNames.length,
    signUps: guestSignUps,
  };
}

/** A phrase such as `eve, gus (invited) and up to 2 guests who sign up by link`. Empty if there are none. */
export function describeOtherGuests({ present, invited, unnamed, signUps }: OtherGuests): string {
  const phrases = [...present, ...invited.map((name) => `${name} (invited)`)];
  if (unnamed > 0) phrases.push(phrases.length > 0 ? `${unnamed} more` : `${unnamed} invited`);
  if (signUps === 1) phrases.push('up to 1 guest who signs up by link');
  if (signUps > 1) phrases.push(`up to ${signUps} guests who sign up by link`);
  return joinWithAnd(phrases);
}

/** The names of the guests who are members. Empty if `guestNames` lacks any of them. */
export const allGuestNames = ({ guests = 0, guestNames = [] }: GuestFields): string =>
  guestNames.length < guests ? '' : joinWithAnd(guestNames.slice(0, guests));

/** Describes only the guests who are yet to come, by invitation or by link. Empty if there are none. */
export function describeExpectedGuests(room: GuestFields, maxNames = MAX_GUEST_NAMES): string {
  const { invitedGuests = 0, guestSignUps: signUps = 0 } = room;
  const invited = otherGuestsOf(room, []).invited.slice(0, maxNames);
  return describeOtherGuests({ present: [], invited, unnamed: invitedGuests - invited.length, signUps });
}

/** Whom the guest of a new link will meet. `guestSignUps` already counts that guest, so one is subtracted. */
export const describeOthersOfLink = (room: GuestFields): string =>
  describeOtherGuests({ ...otherGuestsOf(room, []), signUps: Math.max(0, (room.guestSignUps ?? 0) - 1) });
