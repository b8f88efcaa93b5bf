/*
 * The scenario that runs on a release while it is recorded. It stores one example of every kind of data, and
 * returns the replies that later versions must reproduce.
 */

import type { TestMailServer } from '../../support/mail-server.ts';
import type { Contents, StoredAccount } from '../release-contents.ts';
import type { Dialogue } from '../dialogue.ts';
import { CLIENTS_PER_ACCOUNT } from '../recorded-configuration.ts';
import { recordOperatorCommands } from './operator-commands.ts';
import { ConversationScenario, visit } from './conversations.ts';
import { Version6Scenario } from './version-6.ts';
import { Version7Scenario } from './version-7.ts';
import { Version8Scenario } from './version-8.ts';
import { Version9Scenario } from './version-9.ts';
import { storeVersion10 } from './version-10.ts';
import { Version11Scenario } from './version-11.ts';
import { Version12Scenario } from './version-12.ts';
import { storeVersion13 } from './version-13.ts';

/** One password in two Unicode normalization forms, which a release may or may not treat as equal. */
const COMPOSED = 'Crème brûlée'.normalize('NFC');
const DECOMPOSED = COMPOSED.normalize('NFD');

const PEOPLE: readonly { readonly name: string; readonly password: string | null }[] = [
  { name: 'wayne', password: null },
  { name: 'Mason', password: 'correct horse|battery staple ' },
  { name: 'claire', password: COMPOSED },
  { name: 'denis', password: DECOMPOSED },
];

const LONG_BYTES = 8_000;
const repeatToMaxLength = (text: string): string =>
  text.repeat(Math.floor(LONG_BYTES / Buffer.byteLength(text)));
const TEXTS: readonly string[] = [
  'hello',
  ' fields | bars || and blanks ',
  '👨‍👩‍👧‍👦 👍🏽 🇫🇷 🏳️‍🌈',
  'Übergrößenträger, 日本語, שלום, नमस्ते',
  'a tab\tand \u001b[31mred\u001b[0m',
  repeatToMaxLength('All work and no play makes Jack a dull boy. '),
  repeatToMaxLength('🐈'),
];

/** An account without a password, which receives the messages of clients. */
export const BOX = 'box';
const accountId = (name: string): string => `${name}123`;
const clientId = (name: string): string => `${name}-of-the-stored-data`;

/** Sends a command, and throws unless it succeeds. */
async function expectOk(dialogue: Dialogue, command: string): Promise<void> {
  const reply = await dialogue.askTagged(`#t|${command}`);
  if (reply.at(-1)?.startsWith('#t|ok|') !== true) throw new Error(`${command}: ${reply.join('\n')}`);
}

/** The cluster that the scenario runs on. */
export interface ScenarioCluster {
  connect(node: string): Promise<Dialogue>;
  /** Sends an operator command over HTTP. Resolves with the response, and rejects unless it succeeds. */
  operate(
    path: string,
    body?: Readonly<Record<string, unknown>>,
    method?: 'DELETE',
  ): Promise<Readonly<Record<string, unknown>>>;
  /** Returns the base URL of a node's HTTP server. */
  urlOf(node: string): string;
  /**
   * Opens a mail server that outlives the nodes. One that closed earlier would refuse an email that it has
   * not confirmed, and the node would store that after the replies were recorded.
   */
  openMailServer(): Promise<TestMailServer>;
  /** Downloads a backup from n1, which adds an entry to the audit log. */
  requestBackup(): Promise<void>;
  /** Lets time pass at once on all nodes. */
  skipTime(ms: number): Promise<void>;
  /** Restarts all nodes, with wall clocks that are this far ahead of the skipped time. */
  restartWithClockError(errorMs: number): Promise<void>;
  untilDateIs(state: 'settled' | 'unsettled'): Promise<void>;
  /** Makes some of the nodes take a snapshot now. */
  takeSnapshots(): Promise<void>;
}

/** Runs the whole scenario, with a snapshot in the middle. */
export async function runScenario(
  cluster: ScenarioCluster,
): Promise<Omit<Contents, 'nodes' | 'hashes' | 'chat'>> {
  for (const { name, password } of PEOPLE)
    await visit(cluster, 'n1', `1|${name}${password === null ? '' : `|${password}`}`);
  await visit(cluster, 'n2', `1|${BOX}`);
  await visit(cluster, 'n2', '1|leaver', `5|${accountId('leaver')}`);
  const forgotten = await expireClient(cluster);
  const version12 = await Version12Scenario.begin(cluster);
  const ann = await cluster.connect('n1');
  await expectOk(ann, '1|ann|secret');
  const reader = await cluster.connect('n3');
  await expectOk(reader, '1|reader');

  const mail = new Map<string, string[]>(PEOPLE.map(({ name }) => [name, []]));
  const write = async (texts: readonly string[]): Promise<void> => {
    for (const text of texts) {
      await expectOk(ann, `3|reader|${text}`);
      const [shown = ''] = await reader.takePushed(1);
      for (const [name, kept] of mail) {
        await expectOk(ann, `3|${name}|${text}`);
        kept.push(shown.replace(/^ann: /, 'ann sends: '));
      }
    }
  };
  await write(TEXTS);
  const program = new NumberedClient(await cluster.connect('n2'));
  await program.begin(ann);
  const conversations = await ConversationScenario.begin(cluster);
  const operated = await recordOperatorCommands(cluster);
  const version11 = await Version11Scenario.begin(cluster);
  const version7 = await Version7Scenario.begin(cluster);
  await version11.storeRound();
  const version8 = await Version8Scenario.begin(cluster);
  const version9 = await Version9Scenario.begin(cluster, version11);
  await version12.storeRound();
  const version6 = await Version6Scenario.begin(cluster);
  await storeVersion10(cluster);
  await storeVersion13(cluster);
  await version11.setFactorPolicy('administrators');
  await version12.addGuest();

  await cluster.takeSnapshots();

  await version12.removeGuest();
  await version11.setFactorPolicy('optional');
  await version9.stopRefusing();
  await version6.afterSnapshot();
  await version7.afterSnapshot();
  await version11.storeRound();
  await version8.afterSnapshot();
  await version9.afterSnapshot();
  await version12.storeRound();
  await conversations.afterSnapshot();
  await write(['after the snapshot', ...TEXTS]);
  await program.afterSnapshot(ann);
  return {
    accounts: [
      ...PEOPLE.map((person): StoredAccount => ({ ...person, mail: mail.get(person.name) ?? [] })),
      { name: BOX, password: null, mail: ['robot sends: from a program'] },
    ],
    program: program.finalState(),
    forgotten,
    operated,
    version6: await version6.recordReplies(),
    version7: await version7.recordReplies(),
    version8: await version8.recordReplies(),
    version9: await version9.recordReplies(),
    hasVersion10: true,
    version11: await version11.recordReplies(),
    version12: await version12.recordReplies(),
    talk: await conversations.finalState(),
  };
}

/** Logs in one more client than an account may have, so that the oldest expires. Returns that client's ID. */
async function expireClient(cluster: ScenarioCluster): Promise<string> {
  await visit(cluster, 'n3', '1|restless');
  const names = Array.from({ length: CLIENTS_PER_ACCOUNT + 1 }, (_, index) => clientId(`client-${index}`));
  for (const name of names) {
    const client = await cluster.connect('n3');
    await client.askTagged(`#hello|hello|${name}|1`);
    await client.askTagged(`#1|0|${accountId('restless')}`);
    await expectOk(client, 'bye');
  }
  return names[0] ?? '';
}

/**
 * A client that numbers its requests (part 2 of the protocol). It stays connected to the end, and leaves some
 * messages unacknowledged.
 */
class NumberedClient {
  readonly #dialogue: Dialogue;
  readonly #answered: {
    readonly number: number;
    readonly command: string;
    readonly reply: readonly string[];
  }[] = [];
  readonly #unacknowledged: string[] = [];
  #floor = 1;

  constructor(dialogue: Dialogue) {
    this.#dialogue = dialogue;
  }

  async begin(friend: Dialogue): Promise<void> {
    await this.#dialogue.askTagged(`#hello|hello|${clientId('robot')}|1`);
    await this.#do('1|robot|of iron', '3|ann|from a program', '3|nobody|to nobody', '1|ann');
    await expectOk(friend, `3|${BOX}|for whoever opens it`);
    await expectOk(friend, `3|${BOX}|🎁`);
    // The stored result of this command contains the messages that it took from the mailbox.
    await this.#do(`4|${accountId(BOX)}`);
    await this.#read(friend, 'read', 'not read yet');
    await this.#do(`6|${this.#unacknowledged.shift()?.split('|')[0]?.slice(1)}`);
    this.#floor = 3;
    await this.#dialogue.askTagged(`#hello|hello|${clientId('robot')}|${this.#floor}`);
  }

  async afterSnapshot(friend: Dialogue): Promise<void> {
    await this.#read(friend, 'nor this 📬');
    await this.#do(`3|${BOX}|from a program`, '5|wayne123');
  }

  finalState(): Contents['program'] {
    const isConfirmed = ({ number }: { readonly number: number }): boolean => number < this.#floor;
    return {
      clientId: clientId('robot'),
      floor: this.#floor,
      answered: this.#answered
        .filter((it) => !isConfirmed(it))
        .map(({ command, reply }) => ({ command, reply })),
      confirmed: this.#answered.filter(isConfirmed).map(({ command }) => command),
      unacknowledged: this.#unacknowledged,
    };
  }

  async #do(...commands: readonly string[]): Promise<void> {
    for (const words of commands) {
      const number = this.#answered.length + 1;
      const command = `#${number}|${words}`;
      this.#answered.push({ number, command, reply: await this.#dialogue.askTagged(command) });
    }
  }

  async #read(friend: Dialogue, ...texts: readonly string[]): Promise<void> {
    for (const text of texts) await expectOk(friend, `3|robot|${text}`);
    this.#unacknowledged.push(...(await this.#dialogue.takePushed(texts.length)));
  }
}
