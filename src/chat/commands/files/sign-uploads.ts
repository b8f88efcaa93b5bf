import { defineInternalCommand } from '../../rules/command.ts';
import { text } from '../../schema/field.ts';
import { UPLOAD_KEY } from '../../state/message-metadata.ts';
import { VERSION_WITH } from '../../version-table.ts';

/**
 * Stores the key with which nodes sign and verify upload tickets, the tokens that authorize an upload. A node
 * generates it, and an existing key is never replaced.
 */
export const signUploads = defineInternalCommand('sign-uploads', {
  code: 55,
  fields: { key: text },
  sender: 'node',
  sinceVersion: VERSION_WITH.files,
  decide: (state, _node, { key }) => ({
    result: { kind: 'noted' },
    changes: state.settings.has(UPLOAD_KEY)
      ? []
      : [{ kind: 'setSetting', setting: { name: UPLOAD_KEY, value: key } }],
  }),
});
