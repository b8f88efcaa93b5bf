/*
 * The rules that newer ones have replaced. Every replica must decide an old log in the same way, so they
 * never change, and neither does what the helpers that they call do under their versions. Only `versions.ts`
 * imports this folder.
 *
 * To replace a released rule, copy it to this folder, add its row below, and then change the original.
 */

import { create } from '../commands/accounts/create.ts';
import { deleteAccount } from '../commands/accounts/delete-account.ts';
import { register } from '../commands/accounts/register.ts';
import { activityRead } from '../commands/activity/activity-marks.ts';
import { collect } from '../commands/delivery/collect.ts';
import { login } from '../commands/logins/login.ts';
import { deleteMessage } from '../commands/messages/delete-message.ts';
import { edit } from '../commands/messages/edit.ts';
import { send } from '../commands/messages/send.ts';
import { createRoom } from '../commands/rooms/create-room.ts';
import { leave, leaveRoom } from '../commands/rooms/leave.ts';
import { rank } from '../commands/rooms/rank.ts';
import { remove } from '../commands/rooms/remove.ts';
import type { AnyRule, Command, Rule, SenderKind } from '../rules/command.ts';
import { VERSION_WITH, type ReplayedFeature } from '../version-table.ts';
import { activityReadBeforeVersion12 } from './activity-read.ts';
import { collectBeforeVersion4 } from './collect.ts';
import { createRoomInVersion2 } from './create-room.ts';
import { createBeforeVersion3, createInVersion3 } from './create.ts';
import { deleteAccountBeforeVersion4 } from './delete-account.ts';
import { deleteBeforeVersion4, deleteInVersion4 } from './delete-message.ts';
import { editBeforeVersion4 } from './edit.ts';
import { loginBeforeVersion3 } from './login.ts';
import { rankInVersion4 } from './rank.ts';
import { registerInVersion3 } from './register.ts';
import { removeBeforeVersion4 } from './remove.ts';
import { sendInVersion1, sendInVersion2 } from './send.ts';

interface OlderRule {
  /** The kind of the command that it decides. */
  readonly kind: string;
  /** The version that replaced it. */
  readonly beforeVersion: number;
  readonly decide: AnyRule;
}

/** Declares the rule that decided a command before this feature. */
const before = <Body, Sender extends SenderKind>(
  feature: ReplayedFeature,
  { kind }: Command<Body, Sender>,
  decide: NoInfer<Rule<Sender, Body>>,
): OlderRule => ({ kind, beforeVersion: VERSION_WITH[feature], decide: decide as AnyRule });

/** In the order in which they were replaced. */
export const OLDER_RULES: readonly OlderRule[] = [
  before('conversations', send, sendInVersion1),

  before('registration', create, createBeforeVersion3),
  before('people', login, loginBeforeVersion3),
  before('quotas', send, sendInVersion2),
  before('quotas', createRoom, createRoomInVersion2),

  before('reservedNameAll', create, createInVersion3),
  before('reservedNameAll', register, registerInVersion3),
  before('bansWithoutLogin', collect, collectBeforeVersion4),
  before('bansWithoutLogin', deleteAccount, deleteAccountBeforeVersion4),
  before('messageMetadata', edit, editBeforeVersion4),
  before('pins', deleteMessage, deleteBeforeVersion4),
  before('declinedInvitations', leave, leaveRoom),
  before('ranks', remove, removeBeforeVersion4),

  before('deletionByOperators', deleteMessage, deleteInVersion4),
  before('ranksByOperators', rank, rankInVersion4),

  before('threadMarks', activityRead, activityReadBeforeVersion12),
];
