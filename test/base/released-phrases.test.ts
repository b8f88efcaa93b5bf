/* Other releases write or recognize these words. If a test fails, restore the words in the source. */

import { describe, expect, it } from 'vitest';
import * as phrases from '../../src/base/released-phrases.ts';
import { REASON_PREFIX } from '../../src/chat/text/refusals.ts';
import { ignoredSettingWarning } from '../../src/config/shared-settings.ts';
import { DO_NOT_RESTART } from '../../src/node/settings/start-check.ts';
import { LAST_COPY } from '../../src/status/file-copies.ts';

describe('phrases that pass between releases', () => {
  it('keep their words', () => {
    expect({ ...phrases, DO_NOT_RESTART, LAST_COPY, unavailable: REASON_PREFIX.unavailable }).toEqual({
      KEYS_STILL_IN_USE: 'The previous keys are still in use',
      CERTIFICATE_STILL_IN_USE: 'previous certificate is still in use',
      OF_ANOTHER_CLUSTER: 'belongs to another cluster',
      NOT_CONFIGURED: 'is not among the configured nodes',
      NOT_A_MEMBER: 'is not a member of this cluster',
      BY_EMAIL: 'by email',
      NO_OPEN_ACCOUNTS: 'no accounts without a password',
      REVOKED_INVITATION: 'revoked invitation',
      UNLISTED_PROXY: 'is not named in strangers.httpProxies',
      YOU_ADDED: 'you added',
      UP_TO_MESSAGE: 'up to message',
      DO_NOT_RESTART: 'do not restart this node yet',
      LAST_COPY: 'may hold the last copy',
      unavailable: 'The service is unavailable, nothing was done: ',
    });
  });

  it('include the warning about an ignored edit, which a node saves and recognizes after a restart', () => {
    expect(ignoredSettingWarning({ name: 'log.level', inFile: 'warn', inForce: 'info' }, 'FILE')).toBe(
      'log.level in FILE has no effect, because the cluster stores this setting (info). Remove it from the file. To apply its value, run npx --no conclave settings log.level=warn',
    );
  });
});
