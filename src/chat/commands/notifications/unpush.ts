import { defineCommand, done } from '../../rules/command.ts';
import { text } from '../../schema/field.ts';
import { fault } from '../../schema/line.ts';
import { VERSION_WITH } from '../../version-table.ts';

/** Removes a browser's push subscription. */
export const unpush = defineCommand('unpush', {
  code: 64,
  fields: { address: text },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.pushNotifications,
  decide: (state, { index, name }, { address }) =>
    done(
      'push-ended',
      { subject: name },
      state.subscriptions.get(address)?.account === index ? [{ kind: 'dropSubscription', address }] : [],
    ),

  syntax: 'unpush|address',
  parse: (rest) =>
    rest === null || rest.trim() === ''
      ? fault('unpush takes the address that was given to push')
      : { address: rest.trim() },
  help: null,
  slashCommand: null,
  replies: { 'push-ended': 'this browser is not told of messages for {subject} any more' },
  scope: 'account',
});
