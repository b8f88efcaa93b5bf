/*
 * Changes to what is configured: the version of the rules, limits, shared settings, webhooks and push
 * subscriptions.
 */

import { NO_MESSAGE } from '../../ids.ts';
import type { ChatState } from '../chat-state.ts';
import type { ConversationLimits } from '../conversation.ts';
import { CLIENTS_PER_ACCOUNT, FORMER_CLIENTS_PER_ACCOUNT, type ChatLimits } from '../records.ts';
import {
  WELCOME,
  welcomeRooms,
  SHARED,
  type Hook,
  type HookRoom,
  type Setting,
  type Subscription,
} from '../settings-and-hooks.ts';
import { TEAM_NAME } from '../team-name.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { restartExpiry } from '../retention.ts';
import { refusesWhenFull, type WhenFull } from '../when-full.ts';
import { LOGIN_DAYS } from '../login-lifetime.ts';
import { SECOND_FACTOR } from '../second-factors.ts';
import { NEVER } from '../later.ts';
import { migrateUsedInvitations } from '../leavers-invitations.ts';

/**
 * Switches to a version of the rules (the code that decides commands). For each newly enabled feature, it
 * records the first message to which that applies; 0 means not enabled yet. These are `firstLine` (messages
 * belong to conversations), `countedFrom` (unread messages count against their sender's quota) and
 * `metadataFrom` (edits are recorded in metadata).
 */
export function setRules(
  state: ChatState,
  change: { version: number; withConversations: boolean; withPeople: boolean; withMetadata: boolean },
): void {
  const { conversations, people } = state;
  migrate(state, change.version);
  state.rules = change.version;
  // The new rules may have work for other timers.
  state.timersIdle = NEVER;
  // From version 6 on, clients are sent the version along with the history limits.
  if (change.version >= VERSION_WITH.reportedVersion) state.pendingChanges.historyLimits();

  if (change.withMetadata && conversations.metadataFrom === NO_MESSAGE)
    conversations.metadataFrom = state.nextMessage;
  if (change.withPeople && people.countedFrom === NO_MESSAGE) people.countedFrom = state.nextMessage;

  if (!change.withConversations || conversations.firstLine !== NO_MESSAGE) return;
  conversations.firstLine = state.nextMessage;
  // No earlier message is history, so retention has nothing to remove up to here.
  conversations.trimmedTo = state.messages.length;

  // Who is online is tracked only from now on, so every account must be checked once.
  for (const { index } of state.accounts.values()) state.presence.markDirty(index);
}

/** Changes the stored data for the features that begin with the switch to `version`. */
function migrate(state: ChatState, version: number): void {
  const begins = (featureVersion: number): boolean =>
    state.rules < featureVersion && featureVersion <= version;

  if (begins(VERSION_WITH.leaversInvitations)) migrateUsedInvitations(state);

  if (begins(VERSION_WITH.moreClients) && state.limits.clientsPerAccount === FORMER_CLIENTS_PER_ACCOUNT)
    state.limits = { ...state.limits, clientsPerAccount: CLIENTS_PER_ACCOUNT };

  // Until this switch, a node can go back to a release that reads the setting.
  if (begins(VERSION_WITH.erasedSettings)) state.settings.delete(`${SHARED}fileAccess`);
}

export function setConversationLimits(state: ChatState, { limits }: { limits: ConversationLimits }): void {
  const { conversations, pendingChanges } = state;
  if (refusesWhenFull(state) && limits.historyDays > conversations.limits.historyDays) restartExpiry(state);

  // A lower line limit starts a pass that shortens every conversation, beginning with the first.
  if (limits.historyLines < conversations.limits.historyLines) conversations.nextToShorten = 1;
  conversations.limits = limits;
  pendingChanges.historyLimits();
}

export function setWhenFull(state: ChatState, { mode }: { mode: WhenFull }): void {
  const { conversations, pendingChanges } = state;
  if (mode === conversations.whenFull) return;
  conversations.whenFull = mode;
  pendingChanges.historyLimits();

  if (mode === 'refuse') restartExpiry(state);
  // Any conversation may have outgrown `historyLines` while that limit was not in force.
  else conversations.nextToShorten = 1;
}

export function setLimits(state: ChatState, { limits }: { limits: ChatLimits }): void {
  state.limits = limits;
}

export function setSetting(state: ChatState, { setting }: { setting: Setting }): void {
  const formerWelcomeRooms = welcomeRooms(state);
  state.settings.set(setting);
  reportToDevices(state, setting.name);
  if (setting.name !== WELCOME) return;

  // The list of rooms marks the welcome rooms.
  for (const name of [...formerWelcomeRooms, ...welcomeRooms(state)]) {
    const room = state.conversations.findRoom(name);
    if (room !== undefined) state.pendingChanges.roomSettings(room);
  }
}

export function dropSetting(state: ChatState, { name }: { name: string }): void {
  state.settings.delete(name);
  reportToDevices(state, name);
}

function reportToDevices({ rules, pendingChanges, presence }: ChatState, setting: string): void {
  // Devices are sent the team's name along with the history limits and the version of the rules.
  if (setting === SHARED + TEAM_NAME && rules >= VERSION_WITH.teamName) pendingChanges.historyLimits();

  // These two show in each user's private profile.
  if (setting === SHARED + LOGIN_DAYS || setting === SHARED + SECOND_FACTOR)
    for (const account of presence.online) pendingChanges.listChanged(account);
}

export function setHook({ hooks }: ChatState, { hook }: { hook: Hook }): void {
  hooks.set(hook);
}

export function setHookRoom({ hookRooms }: ChatState, { hookRoom }: { hookRoom: HookRoom }): void {
  hookRooms.set(hookRoom);
}

export function setSubscription(state: ChatState, { subscription }: { subscription: Subscription }): void {
  state.subscriptions.set(subscription);
}

export function dropSubscription({ subscriptions }: ChatState, { address }: { address: string }): void {
  subscriptions.delete(address);
}
