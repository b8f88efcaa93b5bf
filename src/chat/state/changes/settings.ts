/*
 * Changes to what is configured: the version of the rules, limits, shared settings, webhooks and push
 * subscriptions.
 */

import { VERSION_WITH_COMMENTS } from '../../newest-version.ts';
import type { ChatState } from '../chat-state.ts';
import type { ConversationLimits } from '../conversation.ts';
import type { ChatLimits } from '../records.ts';
import type { Hook, Setting, Subscription } from '../settings-and-hooks.ts';

/**
 * Switches to a version of the rules, and records the first message to which each newly enabled feature
 * applies. Messages belong to conversations from version 2 on, and count against their sender's quota from
 * version 3 on.
 */
export function setRules(
  state: ChatState,
  it: { version: number; withConversations: boolean; withPeople: boolean; withMetadata: boolean },
): void {
  const { conversations, people } = state;
  state.rules = it.version;
  // Devices receive the version along with the limits.
  if (it.version >= VERSION_WITH_COMMENTS) state.pendingChanges.historyLimits();
  if (it.withMetadata && conversations.metadataFrom === 0) conversations.metadataFrom = state.nextMessage;
  if (it.withPeople && people.countedFrom === 0) people.countedFrom = state.nextMessage;
  if (!it.withConversations || conversations.firstLine !== 0) return;
  conversations.firstLine = state.nextMessage;
  conversations.trimmedTo = state.messages.length;
  for (const { index } of state.accounts.values()) state.presence.markDirty(index);
}

export function setConversationLimits(
  { conversations, pendingChanges }: ChatState,
  { limits }: { limits: ConversationLimits },
): void {
  if (limits.historyLines < conversations.limits.historyLines) conversations.nextToShorten = 1;
  conversations.limits = limits;
  pendingChanges.historyLimits();
}

export function setLimits(state: ChatState, { limits }: { limits: ChatLimits }): void {
  state.limits = limits;
}

export function setSetting({ settings }: ChatState, { setting }: { setting: Setting }): void {
  settings.set(setting);
}

export function dropSetting({ settings }: ChatState, { name }: { name: string }): void {
  settings.delete(name);
}

export function setHook({ hooks }: ChatState, { hook }: { hook: Hook }): void {
  hooks.set(hook);
}

export function setSubscription(state: ChatState, { subscription }: { subscription: Subscription }): void {
  state.subscriptions.set(subscription);
}

export function dropSubscription({ subscriptions }: ChatState, { address }: { address: string }): void {
  subscriptions.delete(address);
}
