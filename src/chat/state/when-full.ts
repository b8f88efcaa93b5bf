/* The limit `whenFull`, which decides whether a full chat refuses new data or deletes its oldest. */

import { word, type ValueOf } from '../schema/field.ts';
import { VERSION_WITH } from '../version-table.ts';
import type { ChatState } from './chat-state.ts';

export const whenFull = word('delete-oldest', 'refuse');
export type WhenFull = ValueOf<typeof whenFull>;

/** Never true before version 9 of the rules, which has the command that sets the mode. */
export const refusesWhenFull = ({ conversations }: Pick<ChatState, 'conversations'>): boolean =>
  conversations.whenFull === 'refuse';

/** Before version 13, only a chat that refuses at its limits keeps rooms that have lost their last member. */
export const keepsAbandonedRooms = (state: ChatState): boolean =>
  state.rules >= VERSION_WITH.keptRooms || refusesWhenFull(state);
