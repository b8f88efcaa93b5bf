/*
 * Generates docs/reference/stored-formats.md, and `stored-layouts.md` with the fields of each command and
 * record. Those describe their own bytes (`src/chat/schema/layout.ts`). The codes that a module keeps to
 * itself are read from its source text.
 */

import { readFileSync, readdirSync } from 'node:fs';
import { LOGGED_COMMANDS } from '../../src/chat/commands/index.ts';
import { OPERATOR_COMMANDS } from '../../src/chat/operator/index.ts';
import type { GroupLayout, Layout } from '../../src/chat/schema/layout.ts';
import { ITEM } from '../../src/chat/snapshot/snapshot-format.ts';
import { ChatState } from '../../src/chat/state/chat-state.ts';
import { inFlightEntry } from '../../src/chat/state/containers/message-lists.ts';
import { ConversationScalars, Hour } from '../../src/chat/state/conversation-tables.ts';
import { Pair, Room, block, membershipField } from '../../src/chat/state/conversation.ts';
import { FLAG, LINE_KINDS } from '../../src/chat/state/messages/message-codec.ts';
import { PeopleScalars } from '../../src/chat/state/people.ts';
import { Account, Client, Connection, limits } from '../../src/chat/state/records.ts';
import { chatResult } from '../../src/chat/state/result.ts';
import { MAX_SHARED, MAX_SHARED_CHARACTERS } from '../../src/chat/state/settings-and-hooks.ts';
import { VERSIONS } from '../../src/chat/version-table.ts';
import { LayoutWriter } from './layout-text.ts';
import { code, count, list, table } from './markdown.ts';

const SOURCE = new URL('../../src/', import.meta.url);

const sourceOf = (file: string): string => readFileSync(new URL(file, SOURCE), 'utf8');
const linkTo = (file: string): string => `[${file.split('/').at(-1)}](../../src/${file})`;

/**
 * The number in a line such as `const FORMAT = 2;` or `noop: 1,`, as the file writes it.
 * @param name becomes part of a regular expression.
 */
function numberIn(file: string, name: string): string {
  const found = new RegExp(String.raw`\b${name}(?: =|:) (0x[\da-f]+|\d+)[;,]`).exec(sourceOf(file))?.[1];
  if (found === undefined) throw new Error(`src/${file} has no number named ${name}.`);
  return found;
}

function asGroup(layout: Layout): GroupLayout {
  if (layout.kind !== 'group') throw new Error(`Expected the layout of a group, not of a ${layout.kind}.`);
  return layout;
}

/** The way from `stored-layouts.md` to the reference pages. */
const REFERENCE = '../../docs/reference';

export const storedFormatsPage = (): readonly string[] => [
  '# Stored formats',
  `This page describes what nodes store. **A released code, the order of fields, and a stored word never
change,** because every later release must read the same bytes.
The [glossary](glossary.md#older-names) translates the older names.`,
  ...files(),
  ...versions(),
  ...TYPES,
  '## Commands and snapshots',
  `[Stored layouts](../../test/reference/stored-layouts.md) has the code and the fields of every command,
snapshot item, message and setting. That file is only in the repository.`,
  '### what',
  `This field of an audit entry names its action: ${Object.values(OPERATOR_COMMANDS)
    .map(({ kind }) => code(kind))
    .join(', ')}.`,
];

export function storedLayoutsPage(): readonly string[] {
  const writer = new LayoutWriter();
  // These run first, because `writer` collects the groups and unions that they name. The page's last two
  // sections then define those.
  const stored = [...commands(writer), ...snapshots(writer)];

  return [
    '# Stored layouts',
    `This file lists the codes, fields and words that the chat stores.
[Stored formats](${REFERENCE}/stored-formats.md#types-of-fields) defines the types of the fields.`,
    'A name in italics is a [group](#groups).',
    ...stored,
    ...messages(),
    ...SETTINGS,
    ...facts(),
    '## Groups',
    'A group is its fields in order, with nothing before or between them.',
    writer.groups(),
    '## Unions and long lists of words',
    'A union is one byte with the number of its kind, and then the fields of that kind.',
    ...writer.sections(),
  ];
}

const ENTRIES = 'raft/codec/entries-and-messages.ts';
const RECORDS = 'raft/storage/records.ts';
const COMMAND_CODEC = 'chat/command-codec.ts';

/** What has a format number of its own, the file that defines it, and the name of the number there. */
const FORMATS = [
  ['`identity.json`', 'raft/storage/folder-identity.ts', 'FORMAT'],
  ['a segment of the log, which begins with `CNCLVLOG`', 'raft/storage/segments.ts', 'FORMAT_VERSION'],
  ['an entry in a segment', ENTRIES, 'VERSION'],
  ['the payload of a `commands` or `incarnation` entry', 'raft/driver/payload-prefix.ts', 'PAYLOAD_FORMAT'],
  ['the payload of a `members` entry', 'raft/driver/members-payload.ts', 'MEMBERS_FORMAT'],
  ['the payload of a `version` entry', 'raft/driver/versions.ts', 'VERSIONS_FORMAT'],
  ['a snapshot file, which begins with `CNCLVSNP`', 'raft/storage/snapshot-file.ts', 'SNAPSHOT_VERSION'],
  ["Raft's own state in a snapshot", 'raft/driver/snapshot-state.ts', 'HEAD_FORMAT'],
  ['a [command](#commands-and-snapshots) of the chat', COMMAND_CODEC, 'FORMAT'],
  ["the chat's first limits, in the log's first entry", COMMAND_CODEC, 'GENESIS_FORMAT'],
  ['a recording for `conclave replay`', 'raft/driver/flight-recorder.ts', 'RECORDING_FORMAT'],
] as const;

function files(): readonly string[] {
  const recordKinds = {
    ENTRY: 'an entry',
    HARD_STATE: 'a term and vote',
    TRUNCATE: 'a truncation',
    RESET: 'a reset',
  };
  const records = Object.entries(recordKinds).map(([name, text]) => `${numberIn(RECORDS, name)} for ${text}`);
  const entryKinds = ['noop', 'commands', 'incarnation', 'members', 'version'];
  const entries = entryKinds.map((kind) => `${numberIn(ENTRIES, kind)} ${code(kind)}`);

  return [
    '## Files and entries',
    `A data folder holds [the log in segments, and a snapshot](../raft-internals.md#the-log-on-disk).
A backup is a snapshot file, with the uploads in a folder beside it. Each layer has its own format:`,
    table(
      ['what', 'format', 'defined in'],
      FORMATS.map(([what, file, name]) => [what, numberIn(file, name), linkTo(file)]),
    ),
    `A segment consists of records (${linkTo(RECORDS)}). A record's kind is ${records.join(', ')}.`,
    `An entry's kind is one of ${entries.join(', ')}.`,
    `With a \`site\`, \`notes/certificate\` has the cluster's certificate, its keys, and the state of its orders: a line with a SHA-256 checksum, and a line of JSON (${linkTo('node/certificate/record.ts')}). It is in no log, snapshot or backup. A node fetches a missing or damaged one from its peers.`,
  ];
}

const versions = (): readonly string[] => [
  '## Versions of the rules',
  `A cluster writes the chat's snapshot in the format of its version of the rules. It thus keeps writing what
its older nodes can read, until it switches to the next version.
[version-table.ts](../../src/chat/version-table.ts) lists what each version adds.`,
  `Versions 1 to ${VERSIONS.length} write the formats ${VERSIONS.map((it) => it.snapshotFormat).join(', ')}, in that order.`,
  `Format 15 also holds the [alarms](../guides/monitoring.md#alarms-in-the-chat). An \`alarm\` item follows one
fault until it is over, and lists the administrators who were told. An \`alarmNotice\` is a text that one of them
has yet to get as a message or an email.`,
];

const TYPES = [
  '## Types of fields',
  list(
    [
      [
        'whole',
        'an integer from 0 to 2^53 − 1: seven bits a byte, lowest first. All but the last byte have the high bit',
      ],
      ['signed', 'a flag that is set for a negative number, and then the absolute value as a whole'],
      ['flag', 'the byte 0 or 1'],
      ['text', 'the length in bytes as a whole, and then UTF-8'],
      ['digest', 'the byte 1 and 16 bytes, for 32 hex digits. Any other value is the byte 0 and a text'],
      ['time', 'a whole: 0 for none, or else the time plus 1'],
      [
        'proof',
        'a password check: 0 none, 1 failed, 2 passed. After 1 or 2, the account and the version of its password, as wholes',
      ],
      ['word', "one byte with the word's number"],
      ['list of …', 'the number of values as a whole, and then the values'],
      ['optional …', 'a flag, and then the value if the flag is set'],
      ['omissible …', 'the value, or no bytes at all'],
    ].map(([type, bytes]) => `**${type}:** ${bytes}`),
  ),
  'A whole that names an account, a conversation or a message is its number, which begins at 1.',
  `**A number in brackets marks a field that a later release added.** Such a field is written only while it is
set, behind one byte with that number. A room without a display name therefore has the same bytes and the same
hash as it had before display names existed.`,
];

function commands(writer: LayoutWriter): readonly string[] {
  const items = LOGGED_COMMANDS.toSorted((a, b) => a.code - b.code).map(
    (it) =>
      `**${it.code} ${code(it.kind)}** (version ${it.sinceVersion}): ${writer.fields(asGroup(it.codec.layout))}`,
  );
  return [
    '## Commands',
    `A command in the log is its format byte, its code, the number of its connection as a whole, and its fields.
If a client has numbered the command, the code has the bit ${code(numberIn(COMMAND_CODEC, 'WITH_REQUEST'))}. That number (a whole)
and a fingerprint of the line (a digest) then precede the fields.`,
    `Each command is listed with the first version of the rules that accepts it. Its added fields and later
words can need a newer one.`,
    list(items),
  ];
}

/** The items that `encode-snapshot.ts` writes field by field. The others are declared records. */
function otherItems(writer: LayoutWriter) {
  const fieldsOf = ({ layout }: { readonly layout: Layout }): string => writer.fields(asGroup(layout));
  return {
    head: `the snapshot format (a byte), the version of the rules, the limits (${fieldsOf(limits)}), how many accounts, messages and uses of clients there have been (three wholes), and the state's hash (a text)`,
    mailbox: 'an account, whose `kept` items follow',
    kept: 'the IDs of messages in that mailbox',
    result: `of the client before it: the request's number, its fingerprint (a digest), the account whose mail it holds or 0, and a ${writer.union(chatResult.layout)}`,
    held: 'the IDs of the messages that this result holds',
    node: "a node's name (a text) and incarnation, whose `connection` items follow",
    inFlight: `of the connection before it: ${fieldsOf(inFlightEntry)}`,
    end: 'no fields',
    records: 'many [messages](#messages)',
    clock: "a node's name (a text), and the offset of its clock (signed)",
    blocks: `an account, and then for each of its blocks: ${fieldsOf(block)}`,
    membership: `of the room before it: an account, and its ${writer.union(membershipField.layout)}`,
    device: 'of the client before it: the ID up to which it has received its lines',
  } satisfies Partial<Record<keyof typeof ITEM, string>>;
}

const OUTSIDE_TABLES = [Account, Client, Connection, ConversationScalars, Hour, Pair, Room, PeopleScalars];
/** The declared records that are items of a snapshot. */
export const RECORD_TYPES = [...OUTSIDE_TABLES, ...new ChatState().tables.types];

function snapshots(writer: LayoutWriter): readonly string[] {
  const records = RECORD_TYPES.map(({ item, layout }) => {
    const group = asGroup(layout);
    return { item, name: group.label, fields: writer.fields(group) };
  });
  const others = Object.entries(otherItems(writer)).map(([name, fields]) => ({
    item: ITEM[name as keyof typeof ITEM],
    name,
    fields,
  }));
  const items = [...records, ...others].sort((a, b) => a.item - b.item);

  const missing = Object.entries(ITEM).find(([, item]) => !items.some((it) => it.item === item));
  if (missing !== undefined) throw new Error(`Describe the item ${missing[0]} in stored-formats-page.ts.`);

  return [
    '## Snapshot items',
    `The chat's part of a snapshot is a stream of items. An item is its length as a whole, one byte with its
code, and its fields. ${linkTo('chat/snapshot/snapshot-format.ts')} has their order. Numbers are wholes unless
another type is named.`,
    list(items.map(({ item, name, fields }) => `**${item} ${code(name)}:** ${fields}`)),
  ];
}

function messages(): readonly string[] {
  const hex = (bit: number): string => code(`0x${bit.toString(16)}`);
  const hasCreator = numberIn('chat/state/messages/message-codec.ts', 'HAS_CREATOR');
  return [
    '## Messages',
    `A stored message is its sender's name (a text), its time (a whole), and its text. In a snapshot, a header
with its ID, hash and length precedes it (${linkTo('chat/state/messages/message-slab.ts')}), and
padding to a multiple of four bytes follows it.`,
    `A line of a conversation has a head before the name. That is the bytes \`0x80 0x00\`, one byte for the kind
and the flags, and three wholes: the conversation, the sender, and \`about\`. Messages from version 1 of the
rules have no head.`,
    `The [kinds](${REFERENCE}/protocol.md#kinds-of-lines) are ${LINE_KINDS.map((kind, at) => `${at} ${code(kind)}`).join(', ')}. The same byte has these bits:`,
    table(
      ['bit', 'meaning'],
      [
        [code(hasCreator), "a fourth whole follows: the user against whose webhooks' share the line counts"],
        ...Object.entries(FLAG).map(([name, bit]) => [
          hex(bit),
          `the [flag](${REFERENCE}/protocol.md#flags) ${code(name)}`,
        ]),
      ],
    ),
  ];
}

const SETTINGS = [
  '## Names of settings',
  'The item `setting` holds a name and a value, both as texts.',
  table(
    ['name', 'value'],
    [
      ['`welcome`', 'the rooms that new accounts join, separated by spaces'],
      ['`login`, `mail`, `push`', '`on`, `off`, or `restored from a backup`'],
      ['`login.FIELD`', "the provider's `issuer`, `client`, `secret`, `name`, `only`, `mail` and `days`"],
      ['`login.required`', '`on` while single sign-on is required'],
      ['`login.signature`', '`on` or `off`, as `sso signature` or the setup of a new issuer has set it'],
      ['`login.factor`', 'the claim that `sso factor` requires'],
      [
        '`login.generation`',
        'the generation of valid links to the provider, which `sso unlink --all` raises',
      ],
      ['`login.formerIssuer`', 'the replaced issuer to which accounts are still linked'],
      ['`login.pastIssuers`', 'the latest replaced issuers, newest first, separated by spaces'],
      ['`mail.FIELD`', "the mail server's `server`, `from`, `user` and `password`"],
      [
        '`push.contact`, `push.services`, `push.key`',
        'the contact, the further services, and the private key',
      ],
      ['`files.key`', 'the key that signs upload tickets'],
      ['`files.salts`', '`FIRST_ACCOUNT:SALT` for each restore, separated by spaces'],
      ['`files.file`, `files.inAll`, `files.ofSender`', 'the limits on files, in bytes'],
      ['`shared.KEY`', `a [shared setting](${REFERENCE}/settings.md#shared-settings), as JSON`],
      ['`shared.movedFrom`', 'the node whose configuration file supplied the first shared settings'],
    ],
  ),
  `The node that submits a shared setting validates it. The rules only bound them, to
${MAX_SHARED} settings of ${count(MAX_SHARED_CHARACTERS)} characters.`,
];

/** A call of `record` or `factOf`. It captures the label, and the code of the fact. */
const FACT_DECLARATION = /\b(?:record|factOf)\(\s*'([\w-]+)',\s*\{ (?:item: \d+, )?fact: (\d+)/g;

function facts(): readonly string[] {
  const sources = readdirSync(new URL('chat/state', SOURCE))
    .filter((name) => name.endsWith('.ts'))
    .map((name) => sourceOf(`chat/state/${name}`));
  const declared = Array.from(sources.join('\n').matchAll(FACT_DECLARATION), ([, label = '', fact]) => ({
    label,
    fact: Number(fact),
  }));

  // A message is no declared record, so its code is a plain constant.
  const message = { label: 'message', fact: Number(numberIn('chat/state/records.ts', 'MESSAGE = \\{ fact')) };
  const all = [...declared, message].sort((a, b) => a.fact - b.fact);

  return [
    '## Facts',
    `The state's hash is the sum of the hashes of its facts, each of which begins with a code. A snapshot stores
that sum, and a node compares it with the state that it has loaded. These codes are therefore as permanent as
the others. A word enters the hash as its text, so it cannot be renamed either.`,
    `${all.map(({ fact, label }) => `${fact} ${code(label)}`).join(', ')}.`,
  ];
}
