import { internalCommand } from '../decide/command.ts';
import { text } from '../declare/field.ts';
import { UPLOAD_KEY } from '../state/message-metadata.ts';

/** Stores the key with which nodes check each other's upload tickets. A node generates it, and only the first one counts. */
export const signUploads = internalCommand('sign-uploads', {
  code: 55,
  fields: { key: text },
  by: 'node',
  since: 4,
  decide: (state, _node, { key }) => ({
    result: { kind: 'noted' },
    changes: state.settings.has(UPLOAD_KEY)
      ? []
      : [{ kind: 'set-setting', setting: { name: UPLOAD_KEY, value: key } }],
  }),
});
