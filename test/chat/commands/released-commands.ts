/*
 * Golden bytes of the commands that releases have stored, in hexadecimal: the code, a space, then
 * the fields. Add a row for each new command. Never change an existing row.
 *
 * The kinds are stored words, which docs/reference/glossary.md translates; only their bytes matter here. An
 * encoded command also has a format byte (01) before its code, and the connection number after it.
 */

import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { accountIndex, clientKey, conversationIndex, messageId } from '../../../src/chat/ids.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { AT_MS, FIRST_COMMANDS, KEY } from './first-commands.ts';
import { VERSION_13_COMMANDS } from './version-13-commands.ts';

/** Added in version 4 of the rules, except for the three import commands of version 5. */
const VERSION_4_COMMANDS: readonly (readonly [CommandBody, string])[] = [
  [{ kind: 'reply', message: messageId(300), text: 'Hi' }, '28 ac02024869'],
  [{ kind: 'notice', to: '#den', text: 'Hi' }, '29 042364656e024869'],
  [{ kind: 'react', message: messageId(300), emoji: '👍' }, '2a ac0204f09f918d'],
  [{ kind: 'unreact', message: messageId(300), emoji: '👍' }, '2b ac0204f09f918d'],
  [{ kind: 'pin', message: messageId(300) }, '2c ac02'],
  [{ kind: 'unpin', message: messageId(300) }, '2d ac02'],
  [
    {
      kind: 'file',
      to: '#den',
      text: 'cat',
      file: { id: KEY, name: 'cat.png', type: 'image/png', bytes: 300, checksum: 'ff' },
    },
    '2e 042364656e036361740100112233445566778899aabbccddeeff076361742e706e6709696d6167652f706e67ac02026666',
  ],
  [
    {
      kind: 'bring',
      origin: 's C1',
      beginning: { kind: 'room', name: '#den', topic: 'Tea', aside: '' },
      after: 300,
      authors: [{ account: accountIndex(1), name: 'ann' }],
      lines: [
        {
          by: 0,
          laterMs: 2,
          answersBeforeMs: 1,
          kind: 'edited',
          text: 'hi',
          reactions: [{ emoji: '+', by: [accountIndex(2)] }],
          file: null,
          isPinned: true,
        },
      ],
      opening: {
        members: [{ account: accountIndex(1), rank: 'operator' }],
        entry: 'invited',
        shows: 'all',
        writes: 'operators',
        topics: 'operators',
      },
    },
    '45 047320433100042364656e0354656100ac02010103616e6e010002010102686901012b010200010101010201010101',
  ],
  [
    {
      kind: 'bring-people',
      operator: 'root',
      from: 's',
      people: [
        {
          origin: 's U1',
          account: 0,
          name: 'ann',
          displayName: 'Ann',
          mail: 'a@b',
          passwordHash: 'x',
          forMs: 300,
        },
      ],
    },
    '52 04726f6f7401730104732055310003616e6e03416e6e036140620178ac02',
  ],
  [{ kind: 'unbring', operator: 'root', from: 's', origins: ['s C1'] }, '55 04726f6f740173010473204331'],
  [{ kind: 'limit-files', file: 1, inAll: 2, ofSender: 300 }, '2f 0102ac02'],
  [{ kind: 'sign-uploads', key: 'B' }, '37 0142'],
  [{ kind: 'profile', part: 'status', words: 'Tea' }, '32 0103546561'],
  [{ kind: 'notify', conversation: '#den', level: 'none' }, '33 042364656e02'],
  [{ kind: 'room', room: '#den', setting: 'entry', to: 'open' }, '34 042364656e01046f70656e'],
  [{ kind: 'rank', room: '#den', name: 'bob', rank: 'banned' }, '35 042364656e03626f6202'],
  [{ kind: 'welcome' }, '36'],
  [
    { kind: 'operate', operator: 'root', command: { kind: 'welcome', rooms: '#den' } },
    '1d 04726f6f740b042364656e',
  ],
  [{ kind: 'hook', room: '#den', name: 'disk', key: KEY }, `3c 042364656e046469736b01${KEY}`],
  [{ kind: 'unhook', room: '#den', name: 'disk' }, '3d 042364656e046469736b'],
  [{ kind: 'post', key: KEY, text: 'full' }, `3e 01${KEY}0466756c6c`],
  [{ kind: 'push', address: 'https://a', key: 'B', auth: 'c' }, '3f 0968747470733a2f2f6101420163'],
  [{ kind: 'unpush', address: 'https://a' }, '40 0968747470733a2f2f61'],
  [{ kind: 'end-push', address: 'https://a' }, '41 0968747470733a2f2f61'],
  [{ kind: 'sign-push', key: 'B' }, '42 0142'],
  [
    { kind: 'attach', id: 'ann123', proof: { kind: 'none' }, after: messageId(300) },
    '43 06616e6e31323300ac02',
  ],
  [
    { kind: 'operate', operator: 'root', command: { kind: 'hook', room: '#den', name: 'disk', key: KEY } },
    `1d 04726f6f740c042364656e046469736b01${KEY}`,
  ],
  [
    { kind: 'operate', operator: 'root', command: { kind: 'unhook', room: '#den', name: 'disk' } },
    '1d 04726f6f740d042364656e046469736b',
  ],
  [
    { kind: 'operate', operator: 'root', command: { kind: 'push', push: 'on', contact: 'mailto:a@b' } },
    '1d 04726f6f740e000a6d61696c746f3a614062',
  ],
  [
    { kind: 'operate', operator: 'root', command: { kind: 'push-services', services: 'a:443' } },
    '1d 04726f6f740f05613a343433',
  ],
];

/** Added in version 5 of the rules. */
const VERSION_5_COMMANDS: readonly (readonly [CommandBody, string])[] = [
  [{ kind: 'room', room: '#den', setting: 'writes', to: 'nobody' }, '34 042364656e03066e6f626f6479'],
  [{ kind: 'room', room: '#den', setting: 'topics', to: 'all' }, '34 042364656e0403616c6c'],
  [{ kind: 'rank', room: '#den', name: 'bob', rank: 'speaker' }, '35 042364656e03626f6204'],
  [{ kind: 'app', name: 'irssi', key: KEY }, `4b 05697273736901${KEY}`],
  [{ kind: 'unapp', name: 'irssi' }, '4c 056972737369'],
  [{ kind: 'log-in-app', id: 'ann123', key: KEY, after: messageId(300) }, `51 06616e6e31323301${KEY}ac02`],
  [{ kind: 'read', conversation: 'bob', message: messageId(42), seen: true }, '13 03626f622a0201'],
  [{ kind: 'talk', names: ['bob', 'cleo'] }, '47 0203626f6204636c656f'],
  [{ kind: 'profile', part: 'quiet', words: '300' }, '32 0403333030'],
  [
    {
      kind: 'answer',
      message: messageId(300),
      text: 'cat',
      file: { id: KEY, name: 'cat.png', type: 'image/png', bytes: 300, checksum: 'ff' },
    },
    '4a ac02036361740100112233445566778899aabbccddeeff076361742e706e6709696d6167652f706e67ac02026666',
  ],
  [{ kind: 'star', conversation: '#den', star: true }, '48 042364656e01'],
  [{ kind: 'unread', message: messageId(300) }, '49 ac02'],
  [
    { kind: 'vouch', company: KEY, mail: 'a@b', name: 'ann', displayName: 'Anna' },
    `4d 01${KEY}0361406203616e6e04416e6e61`,
  ],
  [{ kind: 'mail' }, '4e'],
  [{ kind: 'set-mail', account: accountIndex(300), mail: 'a@b' }, '54 ac0203614062'],
  [{ kind: 'rest' }, '4f'],
  [{ kind: 'mailed', account: accountIndex(300), upTo: messageId(300) }, '50 ac02ac02'],
  [
    { kind: 'renew-password', account: accountIndex(300), credentialVersion: 2, passwordHash: 'scrypt$x' },
    '53 ac0202087363727970742478',
  ],
  [
    { kind: 'limit-chat', memoryMB: 300, storedMessages: null, accounts: 2, mailboxMessages: null },
    '44 01ac0200010200',
  ],
  [
    {
      kind: 'unsay',
      account: accountIndex(300),
      messages: [messageId(1), messageId(300)],
      ended: [
        { conversation: conversationIndex(3), first: messageId(1), last: messageId(300), isSeen: true },
      ],
    },
    '46 ac020201ac02010301ac0201',
  ],
  [
    {
      kind: 'operate',
      operator: 'root',
      command: { kind: 'unsay', name: 'ann', room: '#den', sinceMs: 300, found: 2 },
    },
    '1d 04726f6f741003616e6e042364656eac0202',
  ],
  [
    {
      kind: 'operate',
      operator: 'root',
      command: {
        kind: 'login',
        login: 'on',
        issuer: 'https://i',
        client: 'c',
        secret: 's',
        name: 'n',
        only: 'g=c',
        mail: 'trusted',
        days: 30,
      },
    },
    '1d 04726f6f7411000968747470733a2f2f6901630173016e03673d63011e',
  ],
  [
    {
      kind: 'operate',
      operator: 'root',
      command: { kind: 'mail', mail: 'on', server: 'smtp://m', from: 'a@b', user: 'u', password: 'p' },
    },
    '1d 04726f6f74120008736d74703a2f2f6d0361406201750170',
  ],
  [
    { kind: 'operate', operator: 'root', command: { kind: 'address', name: 'ann', mail: 'a@b' } },
    '1d 04726f6f741303616e6e03614062',
  ],
];

/** A sample file, and below it its bytes. */
const CAT = { id: KEY, name: 'cat.png', type: 'image/png', bytes: 300, checksum: 'ff' } as const;
const CAT_BYTES = `01${KEY}076361742e706e6709696d6167652f706e67ac02026666`;

/** Added in version 6 of the rules. */
const VERSION_6_COMMANDS: readonly (readonly [CommandBody, string])[] = [
  [{ kind: 'comment', message: messageId(42), text: 'hi' }, '56 2a026869'],
  [
    {
      kind: 'files',
      target: { kind: 'conversation', to: '#den' },
      parts: [
        { text: 'hi', file: CAT },
        { text: '', file: CAT },
      ],
    },
    `57 00042364656e02026869${CAT_BYTES}00${CAT_BYTES}`,
  ],
  [
    { kind: 'files', target: { kind: 'reply', message: messageId(42) }, parts: [{ text: '', file: CAT }] },
    `57 012a0100${CAT_BYTES}`,
  ],
  [
    { kind: 'files', target: { kind: 'comment', message: messageId(42) }, parts: [{ text: '', file: CAT }] },
    `57 022a0100${CAT_BYTES}`,
  ],
  [{ kind: 'activity-read', message: messageId(42), only: true }, '58 2a01'],
  [{ kind: 'mute', message: messageId(42), muted: true }, '59 2a01'],
  [{ kind: 'picture', file: CAT }, `5a 01${CAT_BYTES}`],
  [{ kind: 'picture', file: null }, '5a 00'],
  [
    {
      kind: 'revoke-imported',
      operator: 'root',
      origin: 'C1',
      members: [{ account: accountIndex(300), rank: 'speaker' }],
      closes: true,
      archives: false,
    },
    '5c 04726f6f7402433101ac02020100',
  ],
  [{ kind: 'depart' }, '5f'],
  [{ kind: 'invitation', key: KEY }, `60 01${KEY}`],
  [
    { kind: 'found', room: '#buro', entry: 'open', shows: 'all', displayName: 'Büro' },
    '0a 05236275726f0001020542c3bc726f',
  ],
  [{ kind: 'room', room: '#den', setting: 'display', to: 'Den' }, '34 042364656e050344656e'],
  [{ kind: 'profile', part: 'until', words: '300' }, '32 0503333030'],
  [{ kind: 'profile', part: 'hours', words: '' }, '32 0600'],
  [
    {
      kind: 'operate',
      operator: 'root',
      command: {
        kind: 'settings',
        values: [
          { name: 'a', value: '1' },
          { name: 'b', value: null },
        ],
      },
    },
    '1d 04726f6f7414020161010131016200',
  ],
  [
    { kind: 'operate', operator: 'root', command: { kind: 'remove-picture', name: 'ann' } },
    '1d 04726f6f741503616e6e',
  ],
];

/** A sample upload ticket, and below it its bytes. */
const ticket = { account: accountIndex(300), clusterMs: 5000 };
const TICKET_BYTES = 'ac028827';
const POST = { kind: 'post', key: KEY, text: 'hi' } as const;
const POST_BYTES = `3e 01${KEY}026869`;
const operate = (command: OperatorCommand): CommandBody => ({ kind: 'operate', operator: 'root', command });

/** Added in version 7 of the rules. */
const VERSION_7_COMMANDS: readonly (readonly [CommandBody, string])[] = [
  [
    { kind: 'administer', action: { kind: 'invite', key: KEY, uses: 1, forMs: 5000, note: 'hi' } },
    `61 0001${KEY}018827026869`,
  ],
  [{ kind: 'administer', action: { kind: 'revoke', invitation: 300 } }, '61 01ac02'],
  [{ kind: 'administer', action: { kind: 'ban', name: 'bob', note: 'hi' } }, '61 0203626f62026869'],
  [{ kind: 'administer', action: { kind: 'unban', name: 'bob' } }, '61 0303626f62'],
  [{ kind: 'administer', action: { kind: 'unhook', room: '#den', name: 'ci' } }, '61 04042364656e026369'],
  [{ kind: 'administer', action: { kind: 'owner', room: '#den', name: 'bob' } }, '61 05042364656e03626f62'],
  [{ kind: 'administer', action: { kind: 'password-link', name: 'bob' } }, '61 0603626f62'],
  [
    {
      kind: 'delete-before',
      beforeMs: AT_MS,
      messages: [messageId(42), messageId(300)],
      mail: [{ account: accountIndex(300), message: messageId(7) }],
    },
    '62 80bcb29fc133022aac0201ac0207',
  ],
  [
    { kind: 'file', to: '#den', text: 'hi', file: CAT, ticket },
    `2e 042364656e026869${CAT_BYTES}02${TICKET_BYTES}`,
  ],
  [
    { kind: 'answer', message: messageId(42), text: 'hi', file: CAT, ticket },
    `4a 2a026869${CAT_BYTES}02${TICKET_BYTES}`,
  ],
  [
    {
      kind: 'files',
      target: { kind: 'reply', message: messageId(42) },
      parts: [{ text: '', file: CAT }],
      ticket,
    },
    `57 012a0100${CAT_BYTES}02${TICKET_BYTES}`,
  ],
  [{ kind: 'picture', file: CAT, ticket }, `5a 01${CAT_BYTES}02${TICKET_BYTES}`],
  [{ ...POST, roomIndex: conversationIndex(300) }, `${POST_BYTES}02ac02`],
  [{ ...POST, thread: { message: messageId(42), isBroadcast: true } }, `${POST_BYTES}032a01`],
  [{ ...POST, parts: [{ text: '', file: CAT }], ticket }, `${POST_BYTES}040100${CAT_BYTES}05${TICKET_BYTES}`],
  [operate({ kind: 'grant-admin', name: 'ann' }), '1d 04726f6f741603616e6e'],
  [operate({ kind: 'revoke-admin', name: 'ann' }), '1d 04726f6f741703616e6e'],
  [operate({ kind: 'owner', room: '#den', name: 'ann' }), '1d 04726f6f7418042364656e03616e6e'],
  [operate({ kind: 'require-sso', required: 'on' }), '1d 04726f6f741900'],
  [operate({ kind: 'require-sso', required: 'off' }), '1d 04726f6f741901'],
  [operate({ kind: 'delete-messages', beforeMs: AT_MS, found: 300 }), '1d 04726f6f741a80bcb29fc133ac02'],
];

const INVITEES = [{ mail: 'a@b', key: KEY }];
const INVITEES_BYTES = `010361406201${KEY}`;
const EMAIL = { kind: 'invitation-email', invitation: 300, sending: 's' } as const;

/** Added in version 8 of the rules. */
const VERSION_8_COMMANDS: readonly (readonly [CommandBody, string])[] = [
  [{ kind: 'add', room: '#den', name: 'bob' }, '63 042364656e03626f62'],
  [{ kind: 'follow', message: messageId(300), follows: true }, '64 ac0201'],
  [{ kind: 'follow', message: messageId(300), follows: false }, '64 ac0200'],
  [{ ...EMAIL, step: 'claim' }, '65 ac02017300'],
  [{ ...EMAIL, step: 'sent' }, '65 ac02017301'],
  [{ ...EMAIL, step: 'release' }, '65 ac02017302'],
  [
    { kind: 'edit-post', key: KEY, message: messageId(42), text: 'hi', moreTexts: [{ text: 'a' }] },
    `66 01${KEY}2a026869010161`,
  ],
  [{ ...POST, moreTexts: [{ text: 'a' }] }, `${POST_BYTES}06010161`],
  [{ ...POST, pendingId: KEY }, `${POST_BYTES}0701${KEY}`],
  [{ kind: 'administer', action: { kind: 'invite-team', invitees: INVITEES } }, `61 07${INVITEES_BYTES}`],
  [
    operate({ kind: 'invite-team', invitees: INVITEES, forMs: 5000, note: 'hi' }),
    `1d 04726f6f741b${INVITEES_BYTES}8827026869`,
  ],
  [
    {
      kind: 'bring',
      origin: 's C1',
      beginning: { kind: 'room', name: '#den', topic: '', aside: '' },
      after: 0,
      authors: [],
      lines: [],
      opening: null,
      oldName: 'ops',
    },
    '45 047320433100042364656e00000000000005036f7073',
  ],
];

const PURGE_STEP = { kind: 'purge-step', account: accountIndex(300) } as const;
const STRICT_HOOK = { kind: 'hook', room: '#den', name: 'ci', key: KEY, isStrict: true } as const;
const ADDRESSED_INVITE = { kind: 'invite', key: KEY, uses: 1, forMs: 5000, note: '', to: 'a@b' } as const;

/** Added in version 9 of the rules. */
const VERSION_9_COMMANDS: readonly (readonly [CommandBody, string])[] = [
  [{ kind: 'when-full', mode: 'delete-oldest' }, '67 00'],
  [{ kind: 'when-full', mode: 'refuse' }, '67 01'],
  [{ ...PURGE_STEP, part: { kind: 'webhook', bot: accountIndex(42) } }, '68 ac02002a'],
  [{ ...PURGE_STEP, part: { kind: 'lines', messages: [messageId(42)] } }, '68 ac0201012a'],
  [{ ...PURGE_STEP, part: { kind: 'room', room: conversationIndex(42) } }, '68 ac02022a'],
  [STRICT_HOOK, `3c 042364656e02636901${KEY}0201`],
  [
    { kind: 'vouch', company: KEY, mail: '', name: 'ann', displayName: '', pastIdentities: [KEY] },
    `4d 01${KEY}0003616e6e00020101${KEY}`,
  ],
  [{ kind: 'administer', action: ADDRESSED_INVITE }, `61 0001${KEY}018827000303614062`],
  [operate(ADDRESSED_INVITE), `1d 04726f6f740801${KEY}018827000303614062`],
  [operate(STRICT_HOOK), `1d 04726f6f740c042364656e02636901${KEY}0201`],
  [
    operate({ kind: 'reset', name: 'ann', passwordHash: 'x', forMs: 5000, revokesAll: true }),
    '1d 04726f6f740103616e6e017888270201',
  ],
  [
    operate({ kind: 'restore-room', number: 300, name: 'ann', newName: '#den' }),
    '1d 04726f6f741cac0203616e6e042364656e',
  ],
  [operate({ kind: 'delete-room', number: 300 }), '1d 04726f6f741dac02'],
  [
    operate({ kind: 'purge', name: 'ann', sinceMs: AT_MS, accounts: 2 }),
    '1d 04726f6f741e03616e6e80bcb29fc13302',
  ],
  [operate({ kind: 'unlink-sso', name: 'ann', all: false }), '1d 04726f6f741f03616e6e00'],
  [operate({ kind: 'unlink-sso', name: '', all: true }), '1d 04726f6f741f0001'],
  [operate({ kind: 'renew-secret', secret: 'x' }), '1d 04726f6f74200178'],
];

/** Added in version 10 of the rules. */
const VERSION_10_COMMANDS: readonly (readonly [CommandBody, string])[] = [
  [{ kind: 'sign-out', whom: 'others', clients: [] }, '69 0000'],
  [{ kind: 'sign-out', whom: 'clients', clients: [clientKey(KEY)] }, `69 010101${KEY}`],
];

const factor = { use: 'otp', code: '12', seed: 'AB', wallTimeMs: 5000 } as const;
/** The fields after `use`. */
const FACTOR_BYTES = '0231320241428827';
const owner = { id: 'a', proof: { kind: 'none' } } as const;
const timing = { nowMs: 5000, dueMs: AT_MS, repeat: 'mon' };
const TIMING_BYTES = '882780bcb29fc133036d6f6e';
const VOUCH = { kind: 'vouch', company: KEY, mail: '', name: 'ann', displayName: '' } as const;

/** Added in version 11 of the rules. */
const VERSION_11_COMMANDS: readonly (readonly [CommandBody, string])[] = [
  [{ kind: 'expire-logins' }, '6a'],
  [{ kind: 'section', conversation: '#den', name: 'ops' }, '6b 042364656e036f7073'],
  [{ kind: 'save', message: messageId(300) }, '6c ac02'],
  [{ kind: 'remind', timing, message: messageId(300), text: 'hi' }, `6d ${TIMING_BYTES}ac02026869`],
  [{ kind: 'remind', timing, message: messageId(0), text: 'hi' }, `6d ${TIMING_BYTES}00026869`],
  [{ kind: 'schedule', to: '#den', timing, text: 'hi' }, `6e 042364656e${TIMING_BYTES}026869`],
  [{ kind: 'later-change', number: 300, timing, text: 'hi' }, `6f ac02${TIMING_BYTES}026869`],
  [{ kind: 'later-drop', number: 300 }, '70 ac02'],
  [{ kind: 'fire', account: accountIndex(42), number: 3, timing, nextMs: 300 }, `71 2a03${TIMING_BYTES}ac02`],
  [{ kind: 'user-group', userGroup: 'ops', name: 'ann', isMember: true }, '72 036f707303616e6e01'],

  // The prefix `seen`. A 0 is stored too.
  [{ kind: 'send', to: 'bob', text: 'hi', wallTimeMs: 5000, seenUpTo: 0 }, '04 03626f6288270268690200'],
  [{ kind: 'reply', message: messageId(42), text: 'hi', seenUpTo: 300 }, '28 2a02686902ac02'],
  [{ kind: 'comment', message: messageId(42), text: 'hi', seenUpTo: 300 }, '56 2a02686902ac02'],
  [
    {
      kind: 'files',
      target: { kind: 'reply', message: messageId(42) },
      parts: [{ text: '', file: CAT }],
      ticket,
      seenUpTo: 300,
    },
    `57 012a0100${CAT_BYTES}02${TICKET_BYTES}03ac02`,
  ],

  // The prefixes of a second factor, and `link`.
  [{ kind: 'login', ...owner, factor }, `02 0161000200${FACTOR_BYTES}`],
  [{ kind: 'login', ...owner, factor: { ...factor, use: 'enrol' } }, `02 0161000201${FACTOR_BYTES}`],
  [{ kind: 'login', ...owner, factor: { ...factor, use: 'unenrol' } }, `02 0161000202${FACTOR_BYTES}`],
  [{ kind: 'create', name: 'a', passwordHash: 'x', factor }, `01 01610101780200${FACTOR_BYTES}`],
  [
    { kind: 'register', invitation: KEY, name: 'a', passwordHash: 'x', factor },
    `1c 01${KEY}01610101780200${FACTOR_BYTES}`,
  ],
  [{ kind: 'choose-password', ...owner, passwordHash: 'x', factor }, `1b 01610001780200${FACTOR_BYTES}`],
  [
    { kind: 'renew-password', account: accountIndex(42), credentialVersion: 3, passwordHash: 'x', factor },
    `53 2a0301780200${FACTOR_BYTES}`,
  ],
  [{ ...VOUCH, factor }, `4d 01${KEY}0003616e6e000400${FACTOR_BYTES}`],
  [{ ...VOUCH, owner }, `4d 01${KEY}0003616e6e0003016100`],

  [
    operate({ kind: 'reset', name: 'ann', passwordHash: 'x', forMs: 5000, removesFactor: true }),
    '1d 04726f6f740103616e6e017888270301',
  ],
  [operate({ kind: 'require-sso', required: 'all' }), '1d 04726f6f741902'],
];

/** The commands that can have a code, each with its bytes up to the field `factor`. */
const WITH_CODES = [
  [{ kind: 'login', ...owner }, '02 016100'],
  [{ kind: 'create', name: 'a', passwordHash: 'x' }, '01 0161010178'],
  [{ kind: 'register', invitation: KEY, name: 'a', passwordHash: 'x' }, `1c 01${KEY}0161010178`],
  [{ kind: 'choose-password', ...owner, passwordHash: 'x' }, '1b 0161000178'],
  [
    { kind: 'renew-password', account: accountIndex(42), credentialVersion: 3, passwordHash: 'x' },
    '53 2a030178',
  ],
] as const;
const HELLO = { client: clientKey(KEY), floor: 7 };
const GUEST_INVITE = { kind: 'invite', key: KEY, uses: 1, forMs: 5000, note: '', guestRoom: '#den' } as const;

/** Added in version 12 of the rules. */
const VERSION_12_COMMANDS: readonly (readonly [CommandBody, string])[] = [
  [{ kind: 'thread-read', thread: messageId(42), message: messageId(300) }, '73 2aac02'],
  [{ kind: 'close', conversation: 'bob', message: messageId(300) }, '74 03626f62ac02'],
  [{ kind: 'end-sign-in', id: 'app:a' }, '75 056170703a61'],

  [{ kind: 'hello', ...HELLO, label: 'nc' }, `08 01${KEY}0702026e63`],
  [{ kind: 'hello', ...HELLO, replaces: clientKey(KEY) }, `08 01${KEY}070301${KEY}`],
  [
    { kind: 'hello-device', ...HELLO, label: 'nc', replaces: clientKey(KEY) },
    `16 01${KEY}0702026e630301${KEY}`,
  ],
  // A 0 is stored too.
  [{ kind: 'set-mail', account: accountIndex(42), mail: 'a@b', credentialVersion: 0 }, '54 2a036140620200'],

  // A code while the date is unsettled, and the prefix `move-factor`.
  ...WITH_CODES.map(([body, bytes]): [CommandBody, string] => [
    { ...body, factor, isDateUnsettled: true, oldCode: '34' },
    `${bytes}0200${FACTOR_BYTES}030104023334`,
  ]),
  [
    { ...VOUCH, factor, isDateUnsettled: true, oldCode: '34' },
    `4d 01${KEY}0003616e6e000400${FACTOR_BYTES}050106023334`,
  ],

  [{ ...VOUCH, isSessionReused: true }, `4d 01${KEY}0003616e6e000701`],

  [operate({ kind: 'add-bot', name: 'ci', key: KEY, converts: false }), `1d 04726f6f742102636901${KEY}00`],
  [operate({ kind: 'add-bot', name: 'ci', key: KEY, converts: true }), `1d 04726f6f742102636901${KEY}01`],
  [operate({ kind: 'sso-signature', check: 'on' }), '1d 04726f6f742200'],
  [operate({ kind: 'sso-signature', check: 'off' }), '1d 04726f6f742201'],
  [operate({ kind: 'sso-factor', claim: 'amr=mfa' }), '1d 04726f6f742307616d723d6d6661'],

  // Guests.
  [operate({ kind: 'make-guest', name: 'ann' }), '1d 04726f6f742403616e6e'],
  [operate({ kind: 'make-member', name: 'ann' }), '1d 04726f6f742503616e6e'],
  [operate(GUEST_INVITE), `1d 04726f6f740801${KEY}0188270004042364656e`],
  [{ kind: 'administer', action: GUEST_INVITE }, `61 0001${KEY}0188270004042364656e`],
  [
    { kind: 'bring-people', operator: 'root', from: 's', people: [], asGuests: true },
    '52 04726f6f740173000201',
  ],
];

export const ALL_COMMANDS = [
  ...FIRST_COMMANDS,
  ...VERSION_4_COMMANDS,
  ...VERSION_5_COMMANDS,
  ...VERSION_6_COMMANDS,
  ...VERSION_7_COMMANDS,
  ...VERSION_8_COMMANDS,
  ...VERSION_9_COMMANDS,
  ...VERSION_10_COMMANDS,
  ...VERSION_11_COMMANDS,
  ...VERSION_12_COMMANDS,
  ...VERSION_13_COMMANDS,
];
