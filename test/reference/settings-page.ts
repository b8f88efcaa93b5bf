/* Generates docs/reference/settings.md from the schemas that validate settings and limits. */

import { z } from 'zod';
import { DEFAULT_CONVERSATION_LIMITS } from '../../src/chat/state/conversation.ts';
import { DEFAULT_LIMITS } from '../../src/chat/state/message-metadata.ts';
import { clusterJsonSchema } from '../../src/config/cluster-schema.ts';
import { LimitsSchema } from '../../src/config/limits-schema.ts';
import { SHARED_SCHEMAS } from '../../src/config/shared-settings.ts';
import { LimitsBody, shownFileLimits } from '../../src/transport/http/admin/limits-routes.ts';
import { code, count, list, prose } from './markdown.ts';

/** The parts of JSON Schema that the settings use. */
export interface JsonSchema {
  readonly type?: string;
  readonly description?: string;
  readonly default?: unknown;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly enum?: readonly string[];
  readonly anyOf?: readonly JsonSchema[];
  readonly items?: JsonSchema;
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly required?: readonly string[];
}

const jsonSchema = (schema: z.ZodType): JsonSchema => z.toJSONSchema(schema, { io: 'input' }) as JsonSchema;

function typeText({ type, minimum = 0, maximum = 0, enum: words, anyOf, items }: JsonSchema): string {
  if (words !== undefined) return `one of ${words.map(code).join(', ')}`;
  if (anyOf !== undefined) return anyOf.map(typeText).join(' or ');
  if (type === 'integer') return `${count(minimum)} to ${count(maximum)}`;
  if (type === 'array') return `list of ${items?.type}s`;
  if (type === 'string' || type === 'boolean' || type === 'null') return type;
  throw new Error(`settings-page.ts cannot describe the type ${type}. Add it to typeText.`);
}

/** The note on a default, or null for a setting that is unset by default. */
function defaultNote(value: unknown): string | null {
  if (value === undefined || value === null || JSON.stringify(value) === '[]') return null;
  if (typeof value === 'number') return `default: ${count(value)}`;
  return `default: ${code(typeof value === 'string' ? value : JSON.stringify(value))}`;
}

/** The list item for one setting. */
export function settingItem(name: string, schema: JsonSchema, note = defaultNote(schema.default)): string {
  if (!schema.description) throw new Error(`${name} has no description. Add one to its declaration.`);

  const facts = note === null ? typeText(schema) : `${typeText(schema)}; ${note}`;
  return `**${code(name)}** (${facts}). ${prose(schema.description)}`;
}

/** A sentence of the file's descriptions that the introduction of "Shared settings" replaces. */
const STORED_NOTE = / The cluster stores this at its first start;.*$/;

/** A sentence for clusters that are not upgraded, which this page leaves to docs/guides/upgrading.md. */
const VERSION_NOTE = / Needs version \d+ of the rules\./;

function sharedSettings(): readonly string[] {
  const items = [...SHARED_SCHEMAS].map(([name, declared]) => {
    const schema = jsonSchema(declared);
    const description = schema.description?.replace(STORED_NOTE, '').replace(VERSION_NOTE, '') ?? '';
    return settingItem(name, { ...schema, description });
  });
  return [
    '## Shared settings',
    'The cluster stores these for all nodes. [`conclave settings NAME=VALUE`](commands.md#conclave-settings) changes one immediately, and `NAME=` resets it. Separate the items of a list with commas, and write numbers with digits only. A name such as `n2.publicUrl` sets the URL of one node.',
    list(items),
  ];
}

const CHAT_LIMITS = jsonSchema(LimitsBody).properties ?? {};

/** The limits whose default is no single value. */
const DEFAULT_NOTES: Readonly<Record<string, string>> = {
  memoryMB: 'default: set by `limits.stateHeapPercent`',
  whenFull: 'default: `refuse`',
};

function chatLimits(): readonly string[] {
  // A new cluster takes its limits from the file, where that has a key for them.
  const defaults: Readonly<Record<string, number | string | undefined>> = {
    ...DEFAULT_CONVERSATION_LIMITS,
    ...shownFileLimits(DEFAULT_LIMITS),
    ...LimitsSchema.parse({}),
  };
  const items = Object.entries(CHAT_LIMITS).map(([name, schema]) => {
    const description = schema.description?.replace(VERSION_NOTE, '') ?? '';
    return settingItem(name, { ...schema, description, default: defaults[name] }, DEFAULT_NOTES[name]);
  });
  return [
    '## Limits of the chat',
    'The cluster stores these too. [`conclave limits NAME=VALUE`](commands.md#conclave-limits) changes one immediately. [Limits](limits.md#what-happens-at-a-limit) explains what happens when one is reached.',
    list(items),
  ];
}

/** The limit of the chat to which a key of the file, such as `limits.rooms`, gives its first value. */
const chatLimitOf = (name: string): JsonSchema | undefined =>
  name.startsWith('limits.') ? CHAT_LIMITS[name.slice('limits.'.length)] : undefined;

/** The name of such a key, with its range if that is not the limit's. */
function initialLimit(name: string, schema: JsonSchema): string {
  const hasSameRange = typeText(schema) === typeText(chatLimitOf(name) ?? schema);
  return hasSameRange ? code(name) : `${code(name)} (here ${typeText(schema)})`;
}

/** The items for the keys of an object. Shared settings and chat limits only refer to their sections. */
function keyItems(
  prefix: string,
  keys: JsonSchema['properties'] = {},
  required: readonly string[] = [],
): string {
  const items: string[] = [];
  const limits: string[] = [];
  const shared: string[] = [];
  for (const [key, schema] of Object.entries(keys)) {
    const name = prefix + key;
    // `nodes[].publicUrl` is the shared `publicUrl` of one node.
    if (SHARED_SCHEMAS.has(name.replace('nodes[].', ''))) shared.push(code(name));
    else if (chatLimitOf(name) !== undefined) limits.push(initialLimit(name, schema));
    else items.push(settingItem(name, schema, required.includes(key) ? 'required' : undefined));
  }

  if (limits.length > 0)
    items.push(`Initial [limits](#limits-of-the-chat) of a new cluster: ${limits.join(', ')}.`);
  if (shared.length > 0)
    items.push(
      `Initial [shared settings](#shared-settings) of a new or restored cluster: ${shared.join(', ')}.`,
    );
  return list(items);
}

function configurationFile(): readonly string[] {
  const { properties = {}, required = [] } = clusterJsonSchema() as JsonSchema;

  // A group is a key whose value is an object, or a list of objects. Each gets a section of its own.
  const membersOf = (schema: JsonSchema): JsonSchema => schema.items ?? schema;
  const keys = Object.entries(properties);
  const groups = keys.filter(([, schema]) => membersOf(schema).properties !== undefined);

  return [
    '## The configuration file',
    'Each machine has a `cluster.config.json`. Nodes reload it while they run, and a change applies immediately unless its description says otherwise. `log.level` stands for `"log": { "level": "info" }`. Editors can check the file against [its schema](../../cluster.schema.json).',
    keyItems('', Object.fromEntries(keys.filter((entry) => !groups.includes(entry))), required),
    ...groups.flatMap(([group, schema]) => [
      `### ${group}`,
      (required.includes(group) ? 'Required. ' : '') + prose(schema.description ?? ''),
      keyItems(
        `${group}${schema.items ? '[]' : ''}.`,
        membersOf(schema).properties,
        membersOf(schema).required,
      ),
    ]),
  ];
}

export const settingsPage = (): readonly string[] => [
  '# Settings',
  'Conclave has [shared settings](#shared-settings), [limits of the chat](#limits-of-the-chat), and [a configuration file](#the-configuration-file). All numbers are whole, and a setting without a default is unset. [Operations](../guides/operations.md#changing-a-setting) shows how to change them.',
  ...sharedSettings(),
  ...chatLimits(),
  ...configurationFile(),
];
