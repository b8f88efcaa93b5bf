import { expect } from 'vitest';
import type { Contents, StoredClient, StoredConversations } from './release-contents.ts';
import type { Dialogue } from './dialogue.ts';

type Connect = () => Dialogue | Promise<Dialogue>;

/**
 * Checks through the protocol that all data of a stored release is intact. This empties the mailboxes, so it
 * works only once.
 */
export async function expectStoredData(contents: Contents, connect: Connect): Promise<void> {
  const { program, forgotten, talk: conversations } = contents;

  await expectClientResumes(program, await connect());
  const [expired] = await (await connect()).askTagged(`#hello|hello|${forgotten}|2`);
  expect(expired).toMatch(/^#hello\|expired\|/);
  if (conversations !== undefined) await expectDeviceResumes(conversations, await connect());

  await expectStoredChat(contents, connect);
}

/** The part of `expectStoredData` that needs no stored client, because a restore expires those. */
export async function expectStoredChat(contents: Contents, connect: Connect): Promise<void> {
  const { accounts, talk, operated, version6, version7, version8, version9, version11, version12 } = contents;

  if (talk !== undefined) {
    const person = await connect();
    await person.ask(`0|${talk.account}123`);
    await expectReplies(talk.asked, person);
  }
  for (const asked of [version6, version7, version8, version9, version11, version12])
    if (asked !== undefined) await expectReplies(asked, await connect());
  if (operated !== undefined) {
    const { command, reply } = operated.refused;
    expect(await (await connect()).askTagged(`#q|${command}`)).toEqual(reply);
    const guest = await (await connect()).askTagged(`#q|register|${operated.invitation}|another|secret`);
    expect(guest.at(-1)).toMatch(/^#q\|ok\|/);
  }
  for (const { name, password, mail } of accounts) {
    const person = await connect();
    const words = password === null ? '' : `|${password}`;
    expect(await person.ask(`0|${name}123${words}`)).toEqual([`user : ${name} is now logged in`]);
    const [, ...found] = await person.ask(`4|${name}123`);
    expect(found, `the mail of ${name}`).toEqual(mail);
  }
}

async function expectDeviceResumes(
  { device, unacknowledged }: StoredConversations,
  phone: Dialogue,
): Promise<void> {
  expect(await phone.askTagged(`#hello|hello|${device}|3|device`)).toEqual(['#hello|ok|Hello']);
  expect(await phone.takePushed(unacknowledged.length)).toEqual(unacknowledged);
}

async function expectReplies(asked: StoredConversations['asked'], person: Dialogue): Promise<void> {
  for (const { command, reply } of asked) {
    const stored = reply.map(withoutChangingParts);
    const lines = withoutSafeDefaults(await person.askTagged(`#q|${command}`)).map(withoutChangingParts);
    expect(withoutNewFields(lines, stored), command).toEqual(stored);
  }
}

/** Drops the audit entry of a running node's switch to the safe defaults, also from the reply's count. */
function withoutSafeDefaults(lines: readonly string[]): readonly string[] {
  const kept = lines.filter((line) => !line.includes(';by=safe%20defaults;'));
  const dropped = lines.length - kept.length;
  return kept.map((line) =>
    line.replace(/(?<=\|ok\|)\d+(?= entries$)/, (count) => `${Number(count) - dropped}`),
  );
}

/**
 * Strips the node's address from a file's URL, whether a room's member is online, and the expiry from an
 * invitation. An invitation does not age while its cluster is down. Also strips `paused`, because quiet
 * hours depend on the time of day. A running node raises the old default of 365 days.
 */
const withoutChangingParts = (line: string): string =>
  line
    .replaceAll(/http:\/\/[^/]+(?=\/files\/)/g, '')
    .replace(/(?<=\|left=\d+;until=)[^;|]+/, '')
    .replace(/(?<=\|role=\w+;online=)\w+/, '')
    .replace(';paused=yes', '')
    .replace('kept for 365 days', 'kept for 36500 days');

/**
 * Strips the fields that the stored lines lack. The protocol lets later releases append fields to a list such
 * as `entry=open;members=3`, each after a `;`.
 */
const withoutNewFields = (lines: readonly string[], stored: readonly string[]): readonly string[] =>
  lines.map((line, index) => {
    const knownParts = stored[index]?.split('|') ?? [];
    const parts = line.split('|').map((part, at) => {
      const known = knownParts[at] ?? '';
      return known.includes('=') && part.startsWith(`${known};`) ? known : part;
    });
    return parts.join('|');
  });

/**
 * Reconnects the stored client, and checks that it gets its unacknowledged messages and its earlier replies
 * again.
 */
async function expectClientResumes(program: StoredClient, dialogue: Dialogue): Promise<void> {
  const hello = `#hello|hello|${program.clientId}|${program.floor}`;
  expect(await dialogue.askTagged(hello)).toEqual(['#hello|ok|Hello']);
  expect(await dialogue.takePushed(program.unacknowledged.length)).toEqual(program.unacknowledged);
  for (const { command, reply } of program.answered) expect(await dialogue.askTagged(command)).toEqual(reply);
  for (const command of program.confirmed)
    expect((await dialogue.askTagged(command)).join()).toMatch(/^#\d+\|below-floor\|/);
}
