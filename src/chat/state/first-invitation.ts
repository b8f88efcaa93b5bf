/* The invitation whose link `conclave init` prints. `node/default-changes.ts` creates it. */

import type { Invitation } from './people.ts';

export const FIRST_INVITATION = { days: 14, note: 'printed by conclave init' } as const;

/** An operator's invitation has the inviter 0. */
export const isFirstInvitation = ({ inviter, note }: Invitation): boolean =>
  inviter === 0 && note === FIRST_INVITATION.note;
