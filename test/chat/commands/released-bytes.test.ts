import { describe, expect, it } from 'vitest';
import { ByteReader } from '../../../src/chat/bytes/byte-reader.ts';
import { ByteWriter } from '../../../src/chat/bytes/byte-writer.ts';
import { decodeCommand, encodeCommand } from '../../../src/chat/command-codec.ts';
import { LOGGED_COMMANDS } from '../../../src/chat/commands/index.ts';
import { connectionNumber, messageId } from '../../../src/chat/ids.ts';
import { FAILURE_REASONS } from '../../../src/chat/text/later.ts';
import { NEWEST } from '../../../src/chat/version-table.ts';
import { NO_MAIL, REFUSALS, chatResult, type ChatResult } from '../../../src/chat/state/result.ts';
import { plainly } from '../../support/plain-command.ts';
import { AT_MS, KEY } from './first-commands.ts';
import { ALL_COMMANDS } from './released-commands.ts';

/**
 * Golden bytes of the results that releases have stored, in hexadecimal: the kind's code, a space, then the
 * fields. Never change an existing row.
 */
const RESULTS: readonly (readonly [ChatResult, string])[] = [
  [{ kind: 'created', name: 'Ann' }, '00 03416e6e'],
  [{ kind: 'name-taken', name: 'Ann' }, '01 03416e6e'],
  [{ kind: 'logged-in', name: 'Ann' }, '02 03416e6e'],
  [{ kind: 'not-recognized', id: 'ann123' }, '03 06616e6e313233'],
  [{ kind: 'check-again' }, '04'],
  [{ kind: 'logged-out' }, '05'],
  [
    { kind: 'sent', id: messageId(300), sender: 'Ann', recipient: 'Bob', wallTimeMs: AT_MS, state: 'pushed' },
    '06 ac0203416e6e03426f6280bcb29fc13300',
  ],
  [
    { kind: 'sent', id: messageId(300), sender: 'Ann', recipient: 'Bob', wallTimeMs: AT_MS, state: 'kept' },
    '06 ac0203416e6e03426f6280bcb29fc13301',
  ],
  [{ kind: 'no-recipient', to: 'bob' }, '07 03626f62'],
  [{ kind: 'mailbox-full', recipient: 'Bob', limit: 10000 }, '08 03426f62904e'],
  [{ kind: 'not-logged-in' }, '09'],
  [{ kind: 'collected', id: 'ann123', messages: NO_MAIL, upTo: 12 }, '0a 06616e6e3132330c'],
  [{ kind: 'nothing-kept' }, '0b'],
  [{ kind: 'no-account', id: 'ann123' }, '0c 06616e6e313233'],
  [{ kind: 'login-first' }, '0d'],
  [{ kind: 'deleted' }, '0e'],
  [{ kind: 'mailbox-not-empty' }, '0f'],
  [{ kind: 'hello' }, '10'],
  [{ kind: 'expired' }, '11'],
  [{ kind: 'below-floor', floor: 7 }, '12 07'],
  [{ kind: 'conflict' }, '13'],
  [{ kind: 'too-many-outstanding', limit: 1024 }, '14 8008'],
  [{ kind: 'replaced' }, '15'],
  [{ kind: 'acknowledged' }, '16'],
  [{ kind: 'not-a-client' }, '17'],
  [{ kind: 'full', what: 'accounts', limit: 300 }, '18 00ac02'],
  [{ kind: 'full', what: 'messages', limit: 300 }, '18 01ac02'],
  [{ kind: 'full', what: 'bytes', limit: 300 }, '18 02ac02'],
  [{ kind: 'unreadable' }, '19'],
  [{ kind: 'noted' }, '1a'],
  [{ kind: 'ordered', subject: 'ann', count: 2 }, '1d 03616e6e02'],
  [
    { kind: 'done', action: 'founded', subject: '#den', name: 'Bob', id: messageId(300), wallTimeMs: AT_MS },
    '1b 00042364656e03426f62ac0280bcb29fc133',
  ],
  [{ kind: 'refused', why: 'no-room', subject: '#den', limit: 300 }, '1c 00042364656eac02'],
];

/** Released outcome words and refusals. Each word's position is its stored code. */
const RELEASED_OUTCOMES =
  'founded joined left said invited removed handed-on topic-set edited deleted read blocked unblocked configured topic-cleared password-changed pass-made';
const RELEASED_REFUSALS =
  'no-room no-person no-message room-taken not-a-member not-invited not-the-owner no-member member-already not-your-message blocked-by too-many-rooms too-many-rooms-of-yours room-full too-many-blocked other-kind-of-client no-conversation not-yourself banned registration-closed invitation-needed no-invitation too-many-invitations choose-password password-lapsed wrong-password unread-by unread-in-all rooms-owned no-pass deleted-message too-many-emoji too-many-reactions not-an-operator file-too-large file-sent files-full too-many-pins owns-the-room banned-there no-place banned-from no-such-rooms name-of-another only-posts no-hook hook-name bot-taken code-taken too-many-hooks hooks-by-operators hook-busy push-off no-contact no-such-services no-upload operators-write nobody-writes only-logs-in too-many-apps no-provider other-login rests no-such-provider no-such-server no-mail-address mail-taken no-ticket link-used no-app limit-in-use talk-stays talk-of-two talk-too-large too-many-talks too-many-talks-of-yours in-too-many-talks too-many-talks-begun too-many-files not-a-picture too-many-pictures too-many-blocks invitations-by-operators too-many-invitations-of-yours not-an-administrator is-administrator is-deactivated not-deactivated banned-by-operator has-no-credential has-no-address uses-sso no-mail-server no-ownerless-room too-many-admin-actions sso-required future-day hook-of-another too-many-hook-rooms too-many-new-hooks not-a-thread too-many-invitees chat-full allowance-used file-space-full file-allowance-used own-files-full no-abandoned-room needs-another-name not-linked issuer-changed awaits-link several-accounts code-needed wrong-code code-used codes-delayed must-enrol has-factor factor-required lost-factor needs-password must-link sso-only sign-in-again sign-in-too-old too-many-in-sections later-full too-many-scheduled no-later-item needs-text note-too-long needs-time time-passed time-too-far unknown-time-zone only-posts-repeat built-in-account user-group-name too-many-user-groups user-group-full in-too-many-user-groups name-of-user-group room-stays-open no-sign-in wrong-new-code mail-needs-sign-in needs-convert administrator-stays not-for-guests guest-on-irc is-guest operators-admit guest-apart bot-stays administrator-is-member sign-up-open has-guests delete-needs-sign-in link-needs-sign-in sso-creates-none name-used-recently guests-separated welcome-room room-has-guests';

const DONE = { kind: 'done', subject: '', name: '', id: 0, wallTimeMs: 0 } as const;
/** The second byte of an encoded result. For a `done` result, it is the code of the outcome. */
const codeOf = (result: ChatResult): number | undefined => {
  const writer = new ByteWriter();
  chatResult.write(writer, result);
  return writer.take()[1];
};

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

describe('released encodings', () => {
  it.each(LOGGED_COMMANDS.filter(({ sinceVersion }) => sinceVersion <= NEWEST))(
    'include a golden row for $kind',
    ({ kind }) => {
      const hasRow = ALL_COMMANDS.some(([body]) => body.kind === kind);
      expect(
        hasRow,
        `a line in released-commands.ts with ${kind} and the bytes that it has had since its release`,
      ).toBe(true);
    },
  );

  it.each(ALL_COMMANDS)('keep the bytes of the command %j', (body, bytes) => {
    const [code, fields = ''] = bytes.split(' ');
    const written = encodeCommand({ connection: connectionNumber(7), request: null, body });
    // The format byte 01, the command's code, the connection number 07, then the fields.
    expect(hex(written)).toBe(`01${code}07${fields}`);
    expect(plainly(decodeCommand(written))?.body).toEqual(body);
  });

  it('keep the flag bit, number and fingerprint of a numbered command', () => {
    const written = encodeCommand({
      connection: connectionNumber(300),
      request: { number: 9, fingerprint: KEY },
      body: { kind: 'collect', id: 'ann123' },
    });
    // In order: format 01; the code 05 of `collect` with the top bit set (85); connection 300 (ac02); request
    // 09; the fingerprint, which 01 marks as packed hexadecimal digits; and "ann123" after its length 06.
    expect(hex(written)).toBe(`0185ac020901${KEY}06616e6e313233`);
  });

  it.each(RESULTS)('keep the bytes of the result %j', (result, bytes) => {
    const writer = new ByteWriter();
    chatResult.write(writer, result);
    const written = writer.take();
    expect(hex(written)).toBe(bytes.replace(' ', ''));
    expect(chatResult.read(new ByteReader(written))).toEqual(result);
  });

  it('keep the codes of the reasons for which a timer fails', () => {
    expect(FAILURE_REASONS.slice(0, 12).join(' ')).toBe(
      'missed full banned not-a-member archived read-only no-recipient blocked time-zone reset sso-expired stranger',
    );
  });

  it('keep the codes of outcomes and refusals', () => {
    // There are 17 released outcomes, and each must still be encoded as its position.
    expect(RELEASED_OUTCOMES.split(' ').map((action) => codeOf({ ...DONE, action }))).toEqual(
      Array.from({ length: 17 }, (_, i) => i),
    );
    // A refusal's code is its position in `REFUSALS`, so new ones may only be appended.
    expect(Object.keys(REFUSALS).join(' ').startsWith(RELEASED_REFUSALS)).toBe(true);
  });
});
