import { changeNothing } from '../rules/command.ts';
import { text } from '../schema/field.ts';
import { withAccount, defineOperatorCommand } from './operator-command.ts';
import { operatorResult } from '../state/result.ts';
import { VERSION_WITH } from '../version-table.ts';

/** Removes an account's picture. The user can set another one, unless the account is banned. */
export const removePicture = defineOperatorCommand('remove-picture', {
  sinceVersion: VERSION_WITH.profilePictures,
  fields: { name: text },
  decide: withAccount((state, { index, name }) =>
    state.pictures.has(index)
      ? { changes: [{ kind: 'setPicture', account: index, file: null }], count: 1 }
      : changeNothing(operatorResult(name, 0)),
  ),

  method: 'DELETE',
  path: '/people/:name/picture',
  usage: 'users delete-picture <name>',
  help: "delete an account's picture",
  returnsCount: true,
  toFields: ({ name }) => ({ name }),
  formatReply: ({ subject, count }) =>
    count === 0 ? `${subject} has no picture.` : `Deleted the picture of ${subject}.`,
});
