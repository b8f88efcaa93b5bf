import type { Contents, StoredAccount } from '../contents.ts';
import type { Dialogue } from '../dialogue.ts';
import { operate } from './operators.ts';
import { Talk } from './talk.ts';
import { Version6 } from './version-6.ts';

/** The same word in two ways of writing it in Unicode: two passwords, as a release may or may not see it. */
const COMPOSED = 'Crème brûlée'.normalize('NFC');
const DECOMPOSED = COMPOSED.normalize('NFD');

const PEOPLE: readonly { readonly name: string; readonly password: string | null }[] = [
  { name: 'wayne', password: null },
  { name: 'Mason', password: 'correct horse|battery staple ' },
  { name: 'claire', password: COMPOSED },
  { name: 'denis', password: DECOMPOSED },
];

const LONG_BYTES = 8_000;
const filled = (text: string): string => text.repeat(Math.floor(LONG_BYTES / Buffer.byteLength(text)));
const TEXTS: readonly string[] = [
  'hello',
  ' fields | bars || and blanks ',
  '👨‍👩‍👧‍👦 👍🏽 🇫🇷 🏳️‍🌈',
  'Übergrößenträger, 日本語, שלום, नमस्ते',
  'a tab\tand \u001b[31mred\u001b[0m',
  filled('All work and no play makes Jack a dull boy. '),
  filled('🐈'),
];

/** An open account, for what programs send. */
export const BOX = 'box';
const idOf = (name: string): string => `${name}123`;
const clientId = (name: string): string => `${name}-of-the-stored-data`;
const CLIENTS_PER_ACCOUNT = 2;

/** Limits of the cluster for which the story is told. */
export const STORY_LIMITS = { clientsPerAccount: CLIENTS_PER_ACCOUNT };

/** Asks for what must be done for the story to go on. */
async function ask(dialogue: Dialogue, command: string): Promise<void> {
  const reply = await dialogue.askTagged(`#t|${command}`);
  if (reply.at(-1)?.startsWith('#t|ok|') !== true) throw new Error(`${command}: ${reply.join('\n')}`);
}

export interface Stage {
  connect(node: string): Promise<Dialogue>;
  /** Tells a node something over HTTP, as its operator. Resolves with its answer; null if there is no such route. */
  order(
    path: string,
    body: Readonly<Record<string, unknown>>,
  ): Promise<Readonly<Record<string, unknown>> | null>;
  /** Some nodes take a snapshot of what there is by now. */
  takeSnapshots(): Promise<void>;
}

/** What people and programs do until the nodes are killed; a snapshot falls in the middle of it. */
export async function tellStory(stage: Stage): Promise<Omit<Contents, 'nodes' | 'hashes' | 'chat'>> {
  for (const { name, password } of PEOPLE)
    await visit(stage, 'n1', `1|${name}${password === null ? '' : `|${password}`}`);
  await visit(stage, 'n2', `1|${BOX}`);
  await visit(stage, 'n2', '1|leaver', `5|${idOf('leaver')}`);
  const forgotten = await forgetClient(stage);
  const ann = await stage.connect('n1');
  await ask(ann, '1|ann|secret');
  const reader = await stage.connect('n3');
  await ask(reader, '1|reader');

  const mail = new Map<string, string[]>(PEOPLE.map(({ name }) => [name, []]));
  const write = async (texts: readonly string[]): Promise<void> => {
    for (const text of texts) {
      await ask(ann, `3|reader|${text}`);
      const [shown = ''] = await reader.takePushed(1);
      for (const [name, kept] of mail) {
        await ask(ann, `3|${name}|${text}`);
        kept.push(shown.replace(/^ann: /, 'ann sends: '));
      }
    }
  };
  await write(TEXTS);
  const program = new Program(await stage.connect('n2'));
  await program.begin(ann);
  const talk = await Talk.begin(stage);
  const operated = await operate(stage);
  const version6 = await Version6.begin(stage);
  await stage.takeSnapshots();
  await version6?.goOn();
  await talk?.goOn();
  await write(['after the snapshot', ...TEXTS]);
  await program.goOn(ann);
  return {
    accounts: [
      ...PEOPLE.map((person): StoredAccount => ({ ...person, mail: mail.get(person.name) ?? [] })),
      { name: BOX, password: null, mail: ['robot sends: from a program'] },
    ],
    program: program.left(),
    forgotten,
    ...(operated === undefined ? {} : { operated }),
    ...(version6 === null ? {} : { version6: await version6.asked() }),
    ...(talk === null ? {} : { talk: await talk.left() }),
  };
}

async function visit(stage: Stage, node: string, ...commands: readonly string[]): Promise<void> {
  const visitor = await stage.connect(node);
  for (const command of [...commands, 'bye']) await ask(visitor, command);
}

/** An account has had more clients than it keeps. */
async function forgetClient(stage: Stage): Promise<string> {
  await visit(stage, 'n3', '1|restless');
  const names = Array.from({ length: CLIENTS_PER_ACCOUNT + 1 }, (_, place) => clientId(`client-${place}`));
  for (const name of names) {
    const client = await stage.connect('n3');
    await client.askTagged(`#hello|hello|${name}|1`);
    await client.askTagged(`#1|0|${idOf('restless')}`);
    await ask(client, 'bye');
  }
  return names[0] ?? '';
}

/** A client of part 2 of the protocol that is there until the end, and does not acknowledge all that it is sent. */
class Program {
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
    await ask(friend, `3|${BOX}|for whoever opens it`);
    await ask(friend, `3|${BOX}|🎁`);
    // The result holds what was taken out.
    await this.#do(`4|${idOf(BOX)}`);
    await this.#read(friend, 'read', 'not read yet');
    await this.#do(`6|${this.#unacknowledged.shift()?.split('|')[0]?.slice(1)}`);
    this.#floor = 3;
    await this.#dialogue.askTagged(`#hello|hello|${clientId('robot')}|${this.#floor}`);
  }

  async goOn(friend: Dialogue): Promise<void> {
    await this.#read(friend, 'nor this 📬');
    await this.#do(`3|${BOX}|from a program`, '5|wayne123');
  }

  left(): Contents['program'] {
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
    for (const text of texts) await ask(friend, `3|robot|${text}`);
    this.#unacknowledged.push(...(await this.#dialogue.takePushed(texts.length)));
  }
}
