/*
 * Golden results, state hashes and snapshot items for version 8 of the rules. Never change these values,
 * because released nodes would decide otherwise, compute another hash, or be unable to read a snapshot.
 *
 * The two scenarios store every record and field that version 8 added. `found` creates a room, `hook` a
 * webhook, and `talk` a group conversation. `bring` imports a conversation.
 */

import { describe } from 'vitest';
import type { ChatMachine } from '../../../src/chat/chat-machine.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { accountIndex, messageId } from '../../../src/chat/ids.ts';
import { Chat, n1, send } from '../harness.ts';
import { NODE, itKeepsItsGolden, recorderOf, type Golden } from './golden-scenario.ts';

const START_MS = 1_700_000_000_000;
const [ANN, BOB, CLEO] = [accountIndex(1), accountIndex(2), accountIndex(3)];
/** The `beforeStep` that never replaces the machine. */
const ON_ONE_MACHINE = (machine: ChatMachine): ChatMachine => machine;

const FEATURES: Golden = {
  steps: [
    'add added 37f8a68286a990a0',
    'add added 6986998f7bd6df48',
    'add added b356db9043db4eea',
    'send said c1d28007c8b42f0b',
    'leave left 35151eaec319d88d',
    'add invited d99a34802e92fbdb',
    'add added a924c8ad0a9a8163',
    'remove removed d12fdc6dd448f294',
    'invite invited e37f2c46ee38bd3b',
    'rank invitation-withdrawn 79b2da4dc2089979',
    'join refused:not-invited 79b2da4dc2089979',
    'follow thread-followed eeca9ce166ef4c1f',
    'follow thread-followed 9abe055154d99d46',
    'follow thread-unfollowed b8bfe7a4a2cc57a3',
    'comment replied e03e56777bb300b0',
    'follow refused:not-a-thread e03e56777bb300b0',
    'ban ordered:0 014e0405da5a81af',
    'hand-on refused:is-deactivated 014e0405da5a81af',
    'talk refused:is-deactivated 014e0405da5a81af',
    'delete ordered:0 7d6ee0e7c296b857',
    'settings ordered:1 fc8b28c10c03f2b9',
    'grant-admin ordered:0 465c99e96cdf38cf',
    'administer admin-invite-team 701512777833d1ef',
    'invite-team ordered:2 73ad7e685081401d',
    'invitation-email ordered:1 6c28f6c60a48f6f1',
    'invitation-email ordered:1 220b18fb40c73d98',
    'invitation-email ordered:1 6ec52161d34c4885',
    'invitation-email ordered:1 b913d6563c97a8db',
    'invitation-email ordered:1 6c59cdf0aa129dee',
    'register created bccf45a89d734728',
    'hook hook-made 67d0efb550b48bc8',
    'post noticed 6f689bcccbfebdba',
    'post repeated 6f689bcccbfebdba',
    'edit-post edited 81215a00547b52bd',
    'edit-post edited c64c1ab1f5c4133f',
    'edit-post refused:no-message c64c1ab1f5c4133f',
    'bring brought 3c252e4c000bac6d',
    'bring brought b02c7ca53d619c22',
    'edit edited 2f2d4138119ab7d1',
  ],
  // The head, rooms, memberships, invitations, audit entries, message metadata, webhooks, settings, Activity
  // marks, left rooms, pending posts, and counts of new webhooks.
  itemCodes: [1, 19, 20, 24, 25, 26, 29, 31, 33, 38, 39, 40],
  items: [
    '1 0a0864e80764080880088094ebdc030721001032663264343133383131396162376431',
    '19 01042364656e01010100',
    '20 01000101',
    '20 0200050506010701',
    '20 0300070706010700',
    '20 04010201',
    '20 07001515',
    '19 02052368616c6c00010200',
    '20 04000303',
    '20 02000404',
    '20 0302',
    '19 0505236f70733201010000040208047320433109200c036f7073',
    '24 0101aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa01a388b2a0020d61406578616d706c652e636f6d0201030d61406578616d706c652e636f6d0401730501',
    '24 0201bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb01a388b2a0020d62406578616d706c652e636f6d0201030d62406578616d706c652e636f6d040173',
    '24 0301cccccccccccccccccccccccccccccccc0184d5031263406578616d706c652e636f6d2028686929030d63406578616d706c652e636f6d',
    '25 0195d095ffbc3104726f6f74030364616e00',
    '25 0298d095ffbc3104726f6f74050365766500',
    '25 0399d095ffbc3104726f6f741407636c75737465720f7465616d4e616d653d2241636d6522',
    '25 049ad095ffbc3104726f6f741603616e6e00',
    '25 059bd095ffbc3103616e6e1b03312d320c6164647265737365733a20320201',
    '25 069cd095ffbc3104726f6f741b03332d340c6164647265737365733a2032',
    '25 07a2d095ffbc3103666179080134000301',
    '26 161c00000202171e',
    '26 171d00000316',
    '26 1e0000000316',
    '26 20210000',
    '29 070101eeeeeeeeeeeeeeeeeeeeeeeeeeeeeeee0103616e6ea3d095ffbc31a7d095ffbc31ec3e0216',
    '40 01012b',
    '31 0f7368617265642e7465616d4e616d65062241636d6522',
    '33 01000000',
    '33 0300000002010b0112',
    '38 03000102',
    '38 04000101',
    '39 0701ffffffffffffffffffffffffffffffff780116a4d095ffbc3100',
  ],
  digest: 'ed877f7d1654eb5269974666b7fe30b85eb3794b12dec277d0c4bb91dd1266fd',
};

const LIMITS: Golden = {
  steps: [
    'add invited 0218721d05420c8a',
    'hook hook-made b936ed3499e1a23c',
    'hook hook-made 300577c97e50e2e8',
    'hook hook-made 331d2b0b2e9b3afa',
    'hook hook-made defa9abe791be87a',
    'hook hook-made 9ac816a251b371b5',
    'hook hook-made 42e1663c6246354a',
    'trim noted 191c7f83a2aa10e7',
  ],
  // The conversation scalars, and left rooms.
  itemCodes: [14, 38],
  items: [
    '14 e807d00ff403e807a09c01ed02018802000000fbcf95ffbc3102010301022a040101ec08',
    '38 0201800202030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f202122232425262728292a2b2c2d2e2f303132333435363738393a3b3c3d3e3f404142434445464748494a4b4c4d4e4f505152535455565758595a5b5c5d5e5f606162636465666768696a6b6c6d6e6f707172737475767778797a7b7c7d7e7f80018101820183018401850186018701880189018a018b018c018d018e018f0190019101920193019401950196019701980199019a019b019c019d019e019f01a001a101a201a301a401a501a601a701a801a901aa01ab01ac01ad01ae01af01b001b101b201b301b401b501b601b701b801b901ba01bb01bc01bd01be01bf01c001c101c201c301c401c501c601c701c801c901ca01cb01cc01cd01ce01cf01d001d101d201d301d401d501d601d701d801d901da01db01dc01dd01de01df01e001e101e201e301e401e501e601e701e801e901ea01eb01ec01ed01ee01ef01f001f101f201f301f401f501f601f701f801f901fa01fb01fc01fd01fe01ff0180028102',
  ],
  digest: '6383b4c21f97516d6e1b7c8d877a6913b09e0d1f36d09636531e89b8bf88491b',
};

/** Stands for the digest of an invitation's or webhook's code: one hexadecimal digit, repeated. */
const keyOf = (digit: string): string => digit.repeat(32);
const invitee = (digit: string) => ({ mail: `${digit}@example.com`, key: keyOf(digit) });
const texts = (...all: readonly string[]) => all.map((text) => ({ text }));

/** Imports a conversation with one line by cleo. `origin` identifies it in the system that exported it. */
const importOf = (origin: string, beginning: Extract<CommandBody, { kind: 'bring' }>['beginning']) =>
  ({
    kind: 'bring',
    origin,
    beginning,
    after: 0,
    authors: [{ account: CLEO, name: 'cleo' }],
    lines: [
      {
        by: 0,
        laterMs: 1,
        answersBeforeMs: 0,
        kind: 'text',
        text: 'old',
        reactions: [],
        file: null,
        isPinned: false,
      },
    ],
    opening: null,
  }) as const;

/** Uses each feature. `beforeStep` may replace the machine with an equal one. */
function playFeatures(beforeStep = ON_ONE_MACHINE) {
  const chat = new Chat({}, { version: 8 });
  const { steps, step, operate, lastMessage } = recorderOf(chat, beforeStep);

  // These commands prepare the chat, and are not recorded.
  const ann = chat.createUser('ann', n1, 'a hash');
  const [bob, cleo, dan] = [chat.createUser('bob'), chat.createUser('cleo'), chat.createUser('dan')];
  const eve = chat.createUser('eve');
  chat.do(NODE, { kind: 'clock', wallTimeMs: START_MS });
  chat.do(ann, { kind: 'found', room: '#den', entry: 'invited', shows: 'all' });
  chat.do(eve, { kind: 'found', room: '#hall', entry: 'open', shows: 'all' });
  for (const member of [dan, bob]) chat.do(member, { kind: 'join', room: '#hall' });

  // Added members. bob opens the room, and cleo does not. dan leaves it, and is then only invited.
  for (const name of ['bob', 'cleo', 'dan']) step(ann, { kind: 'add', room: '#den', name });
  step(bob, send('#den', 'a thread'));
  const thread = lastMessage();
  step(dan, { kind: 'leave', room: '#den' });
  step(ann, { kind: 'add', room: '#den', name: 'dan' });

  // A removal outlasts an invitation that is withdrawn.
  step(eve, { kind: 'add', room: '#hall', name: 'cleo' });
  step(eve, { kind: 'remove', room: '#hall', name: 'cleo' });
  step(eve, { kind: 'invite', room: '#hall', name: 'cleo' });
  step(eve, { kind: 'rank', room: '#hall', name: 'cleo', rank: 'none' });
  step(cleo, { kind: 'join', room: '#hall' });

  // Followed threads.
  step(ann, { kind: 'follow', message: thread, follows: true });
  step(cleo, { kind: 'follow', message: thread, follows: true });
  step(ann, { kind: 'follow', message: thread, follows: false });
  step(bob, { kind: 'comment', message: thread, text: 'a reply' });
  step(ann, { kind: 'follow', message: lastMessage(), follows: true });

  // The rules pass over a deactivated account, so bob inherits #hall although dan joined first.
  operate({ kind: 'ban', name: 'dan', note: '' });
  step(eve, { kind: 'hand-on', room: '#hall', name: 'dan' });
  step(ann, { kind: 'talk', names: ['bob', 'dan'] });
  operate({ kind: 'delete', name: 'eve' });

  // The team's name, and its invitations. Of these, one is emailed, one claimed, one released, and one used.
  operate({ kind: 'settings', values: [{ name: 'teamName', value: '"Acme"' }] });
  operate({ kind: 'grant-admin', name: 'ann' });
  step(ann, { kind: 'administer', action: { kind: 'invite-team', invitees: ['a', 'b'].map(invitee) } });
  operate({ kind: 'invite-team', invitees: ['c', 'd'].map(invitee), forMs: 60_000, note: 'hi' });
  const email = { kind: 'invitation-email', sending: 's' } as const;
  for (const invitation of [1, 2, 3]) step(NODE, { ...email, invitation, step: 'claim' });
  step(NODE, { ...email, invitation: 1, step: 'sent' });
  step(NODE, { ...email, invitation: 3, step: 'release' });
  step(chat.connect(), { kind: 'register', invitation: keyOf('d'), name: 'fay', passwordHash: null });

  // A webhook's long post and its retry. One edit deletes a part, and the next adds one.
  const key = keyOf('e');
  const post = {
    kind: 'post',
    key,
    text: 'one',
    moreTexts: texts('two', 'three'),
    pendingId: keyOf('f'),
  } as const;
  step(ann, { kind: 'hook', room: '#den', name: 'ci', key });
  // The ID that the post's first part will get.
  const message = messageId(lastMessage() + 1);
  step(NODE, post);
  step(NODE, post);
  step(NODE, { kind: 'edit-post', key, message, text: '1', moreTexts: texts('2') });
  step(NODE, { kind: 'edit-post', key, message, text: 'I', moreTexts: texts('II', 'III') });
  step(NODE, { kind: 'edit-post', key, message: thread, text: 'not its own', moreTexts: [] });

  // An imported room's old name, and an edit by a third account in a direct conversation.
  step(NODE, { ...importOf('s C1', { kind: 'room', name: '#ops2', topic: '', aside: '' }), oldName: 'ops' });
  step(NODE, importOf('s D1', { kind: 'pair', one: ANN, other: BOB }));
  step(cleo, { kind: 'edit', message: lastMessage(), text: 'new' });

  return { machine: chat.machine, steps };
}

/** Reaches the two limits that have fields of their own. */
function playLimits(beforeStep = ON_ONE_MACHINE) {
  const chat = new Chat({ storedMessages: 2_000 }, { version: 8 });
  const { steps, step } = recorderOf(chat, beforeStep);
  const [ann, bob] = [chat.createUser('ann'), chat.createUser('bob')];
  chat.do(NODE, { kind: 'clock', wallTimeMs: START_MS });

  // bob leaves 257 rooms, but his record of left rooms lists at most 256. Its field `allUpTo` then stands
  // for the oldest room (`src/chat/state/left-rooms.ts`).
  const owners = Array.from({ length: 10 }, (_, at) => chat.createUser(`owner${at}`));
  for (let at = 0; at < 257; at += 1) {
    const room = `#room${at}`;
    chat.do(owners[at % owners.length]!, { kind: 'found', room, entry: 'open', shows: 'all' });
    chat.do(bob, { kind: 'join', room });
    chat.do(bob, { kind: 'leave', room });
  }
  step(owners[0]!, { kind: 'add', room: '#room0', name: 'bob' });

  // ann's webhooks flood the history together, which gives their share a flood mark.
  for (const digit of 'abcdef') {
    const [room, key] = [`#flood${digit}`, keyOf(digit)];
    chat.do(ann, { kind: 'found', room, entry: 'open', shows: 'all' });
    step(ann, { kind: 'hook', room, name: `hook${digit}`, key });
    for (let line = 0; line < 100; line += 1) {
      chat.advanceTime(1_000);
      chat.do(NODE, { kind: 'post', key, text: 'x' });
    }
  }
  step(NODE, { kind: 'trim' });

  return { machine: chat.machine, steps };
}

describe.each([
  { scenario: 'features', play: playFeatures, golden: FEATURES },
  { scenario: 'limits', play: playLimits, golden: LIMITS },
])('version 8 of the rules, in the scenario of its $scenario', ({ play, golden }) => {
  itKeepsItsGolden(play, golden);
});
