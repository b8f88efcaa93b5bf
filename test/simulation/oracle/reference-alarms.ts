/*
 * The reference model of alarms: who is told, how often, and in what order. It takes from the real machine
 * when an alarm is due or over, and whether there is space for a message. It has no emails.
 */

import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { operatorResult, type ChatResult } from '../../../src/chat/state/result.ts';
import type { ReferenceConversations } from './reference-conversations.ts';
import { sendDirect } from './reference-send.ts';
import type { RefAccount, ReferenceState } from './reference-state.ts';

const NOTHING: ChatResult = { kind: 'noted' };
const MAX_NOTICES = 50;

const isRecipient = (it: RefAccount): boolean => it.isAdministrator && it.bannedBy === null;

export class ReferenceAlarms {
  /** By fault and node. */
  readonly #told = new Map<string, readonly RefAccount[]>();
  /** The texts that each account has yet to get. */
  readonly #waiting = new Map<number, string[]>();
  readonly #state: ReferenceState;

  constructor(state: ReferenceState) {
    this.#state = state;
  }

  report(finding: Extract<CommandBody, { kind: 'alarm' }>, machineResult: ChatResult): ChatResult {
    if (machineResult.kind === 'noted') return NOTHING;

    const key = `${finding.fault} ${finding.node}`;
    const told = this.#told.get(key) ?? [];
    const all = [...this.#state.accounts.values()].filter(isRecipient);
    const isOver = finding.verdict !== 'faulty';
    this.#told.set(key, isOver ? [] : all);

    const recipients = all.filter((it) => told.includes(it) === isOver);
    for (const { index } of recipients)
      this.#waiting.set(index, [...(this.#waiting.get(index) ?? []), finding.text].slice(-MAX_NOTICES));
    return operatorResult('', recipients.length);
  }

  send(conversations: ReferenceConversations, account: number, machineResult: ChatResult): ChatResult {
    const state = this.#state;
    const owner = state.accounts.get(account);
    const waiting = this.#waiting.get(account) ?? [];
    if (owner === undefined || waiting.length === 0 || machineResult.kind === 'noted') return NOTHING;

    const timers = state.timers!;
    if (!isRecipient(owner)) waiting.shift();
    else if (timers.builtIn === null) timers.builtIn = state.addAccount('RemindServ', 'no password');
    else {
      timers.count('alarmMessages');
      return sendDirect(state, conversations, timers.builtIn, owner, 0, waiting.shift()!);
    }
    return operatorResult('', 1);
  }
}
