import { until } from '../../support/until.ts';
import type { StoredConversations } from '../release-contents.ts';
import type { Dialogue } from '../dialogue.ts';
import type { ScenarioCluster } from './scenario.ts';

const [HOST, GUEST, PEST] = ['host', 'guest', 'pest'] as const;
const DEVICE = 'phone-of-the-stored-data';
/** The queries whose replies are stored with the release. */
const QUERIES = [
  'rooms',
  'history|#hall|100',
  `history|${GUEST}`,
  'chats',
  'blocked',
  'search|tea',
  'reactions|#hall|1|1000',
  'pins|#hall',
  'hooks|#hall',
  'outsiders|#hall',
  'apps',
  'history|#news',
  'history|#old',
  `people|@${HOST}`,
];

/** A room to import from Slack. */
const OLD_ROOM = {
  origin: 'slack C1',
  beginning: { kind: 'room', name: '#old', topic: 'old tea', aside: '' },
  after: 0,
  authors: [
    { account: 0, name: 'gone~' },
    { account: 1, name: 'wayne' },
  ],
  lines: [
    { text: 'tea is over', laterMs: Date.UTC(2020, 0, 31), answersBeforeMs: 0, by: 0 },
    { text: 'since when?', laterMs: 60_000, answersBeforeMs: 60_000, by: 1 },
  ].map((line) => ({ ...line, kind: 'text', reactions: [], file: null, isPinned: false })),
  // All existing accounts.
  opening: {
    members: Array.from({ length: 30 }, (_, index) => ({ account: index + 1, rank: 'member' })),
    entry: 'invited',
    shows: 'all',
    writes: 'all',
    topics: 'all',
  },
};

/** The part of the recorded scenario that covers rooms, history and devices. */
export class ConversationScenario {
  readonly #host: Dialogue;
  readonly #guest: Dialogue;
  readonly #pest: Dialogue;
  readonly #phone: Dialogue;
  /** The phone's second connection, which stays open to the end. */
  readonly #phoneLater: Dialogue;

  private constructor([host, guest, pest, phone, phoneLater]: readonly [
    Dialogue,
    Dialogue,
    Dialogue,
    Dialogue,
    Dialogue,
  ]) {
    this.#host = host;
    this.#guest = guest;
    this.#pest = pest;
    this.#phone = phone;
    this.#phoneLater = phoneLater;
  }

  /** Runs the part before the snapshot. */
  static async begin(cluster: ScenarioCluster): Promise<ConversationScenario> {
    const host = await cluster.connect('n1');
    const [guest, pest, phone, phoneLater] = [
      await cluster.connect('n2'),
      await cluster.connect('n3'),
      await cluster.connect('n3'),
      await cluster.connect('n1'),
    ];
    const scenario = new ConversationScenario([host, guest, pest, phone, phoneLater]);
    await scenario.#createRooms();
    await scenario.#addModerationAndImport(cluster);
    return scenario;
  }

  async #createRooms(): Promise<void> {
    await expectOk(
      this.#host,
      `1|${HOST}`,
      'create|#hall|all',
      'topic|#hall|tea at five',
      'create|#den|invited',
    );
    await expectOk(this.#guest, `1|${GUEST}`, 'join|#hall', '3|#hall|is there tea?', `3|${HOST}|no sugar`);
    await expectOk(this.#pest, `1|${PEST}`, 'join|#hall', '3|#hall|COFFEE');
    await expectOk(this.#host, `block|${PEST}`);
    await expectOk(this.#pest, '3|#hall|MORE COFFEE');
    await this.#addExtras();
    await this.#phone.askTagged(`#hello|hello|${DEVICE}|1|device`);
    await this.#phone.askTagged(`#1|0|${GUEST}123`);
  }

  /** Adds reactions, pins, ranks, a profile and a webhook. */
  async #addExtras(): Promise<void> {
    const [first] = await this.#host.askTagged('#q|search|is there tea');
    const asked = /^#q.[+].@?([0-9]+)/.exec(first ?? '')?.[1] ?? '';
    await expectOk(
      this.#host,
      `react|${asked}|🫖`,
      `pin|${asked}`,
      `reply|${asked}|soon`,
      'notice|#hall|the kettle is on',
      `rank|#hall|${GUEST}|operator`,
      `rank|#hall|${PEST}|banned`,
      'room|#hall|shows|all',
      'notify|#hall|all',
      'profile|name|Høst',
      'profile|status|pours tea',
      'hook|#hall|kettle|code-of-the-stored-data',
    );
    await expectOk(this.#guest, `react|${asked}|🫖`, `react|${asked}|👍`, 'notify|#hall|none');
  }

  /** Adds a moderated room, a group conversation, marks, an app password, an import and operator settings. */
  async #addModerationAndImport(cluster: ScenarioCluster): Promise<void> {
    await expectOk(this.#host, 'create|#news', 'room|#news|writes|operators', 'room|#news|topics|operators');
    await expectOk(this.#guest, 'join|#news');
    await expectOk(this.#host, `rank|#news|${GUEST}|speaker`);
    await expectOk(this.#guest, '3|#news|milk first');
    const [first] = await this.#host.askTagged('#q|search|milk');
    await expectOk(
      this.#host,
      `unread|${/^#q.[+].([0-9]+)/.exec(first ?? '')?.[1]}`,
      'star|#hall|yes',
      `talk|${GUEST},wayne`,
      'app|kettle|code-of-a-stored-program',
      'profile|quiet|2100-01-01',
    );
    await cluster.operate('/import', OLD_ROOM);
    await cluster.operate(`/people/${HOST}/address`, { mail: 'host@example.com' });
    await cluster.operate('/limits', { accounts: 300_000 });
    // Turns each service on and off again. The commands are stored, but a node that opens this data contacts
    // no server.
    await cluster.operate('/login', {
      issuer: 'https://127.0.0.1:9',
      client: 'chat',
      secret: 'of the chat',
      only: 'everyone',
    });
    await cluster.operate('/login', { issuer: 'off' });
    await cluster.operate('/mail', { server: 'smtp://127.0.0.1:9', from: 'chat@example.com' });
    await cluster.operate('/mail', { server: 'off' });
  }

  /** Runs the part after the snapshot. */
  async afterSnapshot(): Promise<void> {
    await expectOk(this.#host, `3|${GUEST}|there is tea`, '3|#hall|tea is ready', 'invite|#den|guest');
    const shown = await readUntil(this.#phone, 'tea is ready');
    await this.#phone.askTagged(`#2|6|${messageIdOf(shown[0])}`);
    await expectOk(this.#host, `edit|${messageIdOf(shown.at(-1))}|tea is served`);
  }

  async finalState(): Promise<StoredConversations> {
    await expectOk(this.#host, `3|${GUEST}|the end`);
    await this.#phoneLater.askTagged(`#hello|hello|${DEVICE}|3|device`);
    const unacknowledged = await readUntil(this.#phoneLater, 'the end');
    // The guest's other connection has received the message too.
    await until('the host knows that all was received', async () =>
      (await this.#host.ask('chats')).every(
        (line) => !line.startsWith(GUEST) || /last=(\d+);.*received=\1(;|$)/.test(line),
      ),
    );
    const asked: { command: string; reply: readonly string[] }[] = [];
    for (const command of QUERIES)
      asked.push({ command, reply: await this.#host.askTagged(`#q|${command}`) });
    return { account: HOST, asked, device: DEVICE, unacknowledged };
  }
}

export async function expectOk(dialogue: Dialogue, ...commands: readonly string[]): Promise<void> {
  for (const command of commands) {
    const reply = await dialogue.askTagged(`#t|${command}`);
    if (reply.at(-1)?.startsWith('#t|ok|') !== true) throw new Error(`${command}: ${reply.join('\n')}`);
  }
}

const messageIdOf = (line = ''): string => line.slice(1).split('|')[0] ?? '';

/** Returns the pushed lines up to the one that ends with this text. */
async function readUntil(dialogue: Dialogue, text: string): Promise<readonly string[]> {
  const lines: string[] = [];
  while (lines.at(-1)?.endsWith(text) !== true) lines.push(...(await dialogue.takePushed(1)));
  return lines;
}

/** Runs the commands on a new connection, then disconnects. */
export async function visit(
  cluster: ScenarioCluster,
  node: string,
  ...commands: readonly string[]
): Promise<void> {
  const visitor = await cluster.connect(node);
  for (const command of [...commands, 'bye']) await expectOk(visitor, command);
}
