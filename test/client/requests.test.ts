/*
 * `assertOk` turns a refusal by the server into a `ClientError`. The reply code `taken` means that a name is
 * in use, and `kept` that the command is saved for the client's next run. Every reply here answers a command
 * that contains the password "secret".
 */

import { describe, expect, it } from 'vitest';
import {
  accountId,
  assertOk,
  readMailbox,
  readNames,
  type ClientErrorCode,
} from '../../src/client/requests.ts';

const reply = (code: string, text: string, lines: readonly string[] = []) => ({
  ticket: 1,
  number: 1,
  line: '1|ann|secret',
  code,
  lines,
  text,
});

describe('assertOk', () => {
  it.each<[string, ClientErrorCode]>([
    ['taken', 'TAKEN'],
    ['not-found', 'NOT_FOUND'],
    ['unavailable', 'NOT_DONE'],
    ['unknown', 'IN_DOUBT'],
    ['expired', 'IN_DOUBT'],
    ['kept', 'KEPT'],
    ['a-code-of-later', 'REFUSED'],
    ['constructor', 'REFUSED'],
  ])(
    'throws the reply code %s as %s, without the command, which may contain a password',
    (code, expected) => {
      const error = (() => {
        try {
          return assertOk(reply(code, ''));
        } catch (thrown) {
          return thrown;
        }
      })();
      expect(error).toMatchObject({ name: 'ClientError', code: expected });
      expect(JSON.stringify(error)).not.toContain('secret');
    },
  );
});

describe('reply helpers', () => {
  it('parse an empty account list and an empty mailbox as empty arrays', () => {
    expect(readNames(reply('ok', 'Showing all accounts: '))).toEqual([]);
    expect(readMailbox(reply('ok', 'No new messages'))).toEqual([]);
  });

  it('turn a name into an account ID by appending "123", and leave an ID unchanged', () => {
    expect(['wayne', 'wayne123', '123'].map(accountId)).toEqual(['wayne123', 'wayne123', '123123']);
  });
});
