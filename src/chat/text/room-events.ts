/**
 * The texts of the history lines that report a change to a room. Each follows the name of the user who acted,
 * as in "ann renamed #a to #b". They never change, because clients both show them as they are and parse them.
 */
const SENTENCES = {
  renamed: 'renamed {from} to {to}',
  added: 'added {name} to the room',
  guest: 'is here as a guest',
  'made-operator': 'made {name} an operator',
  'made-member': 'made {name} a member like others',
  opened: 'opened the room to everybody',
  closed: 'closed the room: people need an invitation',
  voiced: 'lets {name} speak',
  silenced: 'no longer lets {name} speak',
  'writes-all': 'lets everybody write',
  'writes-operators': 'lets only operators write',
  'writes-nobody': 'archived the room: nobody writes there any more',
  'topics-all': 'lets everybody set the topic',
  'topics-operators': 'lets only operators set the topic',
  'shows-all': 'lets newcomers read what is said from now on',
  'shows-joining': 'lets newcomers read only what is said after they join',
} as const;

type Sentences = typeof SENTENCES;
/** The names of the `{placeholders}` in a text, as a union. */
type PlaceholdersIn<Text> = Text extends `${string}{${infer Placeholder}}${infer Rest}`
  ? Placeholder | PlaceholdersIn<Rest>
  : never;

/**
 * A kind of change, with one field for each placeholder of its text, such as
 * `{ kind: 'voiced', name: 'ann' }`.
 */
export type RoomEvent = {
  [Kind in keyof Sentences]: { readonly kind: Kind } & Readonly<
    Record<PlaceholdersIn<Sentences[Kind]>, string>
  >;
}[keyof Sentences];

export const roomEventText = (event: RoomEvent): string =>
  // Each placeholder is a field of the event. The cast only names a field that all events have.
  SENTENCES[event.kind].replaceAll(/\{(\w+)\}/g, (_, placeholder: string) => event[placeholder as 'kind']);

/** A pattern for each sentence, with a named group for each placeholder. */
const PATTERNS = Object.entries(SENTENCES).map(
  ([kind, sentence]) => [kind, new RegExp(`^${sentence.replaceAll(/\{(\w+)\}/g, '(?<$1>\\S+)')}$`)] as const,
);

/** Parses a room event. Returns null for other texts, which clients only need to show. */
export function roomEventIn(text: string): RoomEvent | null {
  for (const [kind, pattern] of PATTERNS) {
    const found = pattern.exec(text);
    if (found !== null) return { kind, ...found.groups } as RoomEvent;
  }
  return null;
}

/**
 * The text of the history line that reports a purge: an operator deleted a user's messages with IDs from
 * `first` to `last`. The stored kind of that line is `clearing`. The text is part of the state's hash, so it
 * never changes.
 */
export const clearingText = (name: string, first: number, last: number): string =>
  `removed what ${name} wrote from ${first} to ${last}`;

export function parseClearingText(text: string): { name: string; first: number; last: number } | null {
  const [, name, first, last] = /^removed what (\S+) wrote from (\d{1,16}) to (\d{1,16})$/.exec(text) ?? [];
  return name === undefined ? null : { name, first: Number(first), last: Number(last) };
}
