import { until } from '../../support/until.ts';
import type { StoredTalk } from '../contents.ts';
import type { Dialogue } from '../dialogue.ts';
import type { Stage } from './story.ts';

const [HOST, GUEST, PEST] = ['host', 'guest', 'pest'] as const;
const DEVICE = 'phone-of-the-stored-data';
const QUESTIONS = ['rooms', 'history|#hall|100', `history|${GUEST}`, 'chats', 'blocked', 'search|tea'];
/** The same of what stands beside messages: reactions, pins, webhooks, and who is kept out. */
const MORE_QUESTIONS = ['reactions|#hall|1|1000', 'pins|#hall', 'hooks|#hall', 'outsiders|#hall'];

/** The same of order in rooms, and of what was brought from elsewhere. */
const ORDER_QUESTIONS = ['apps', 'history|#news', 'history|#old', `people|@${HOST}`];
/** Of another chat. */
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
  // All who are there.
  opening: {
    members: Array.from({ length: 30 }, (_, place) => ({ account: place + 1, rank: 'member' })),
    entry: 'invited',
    shows: 'all',
    writes: 'all',
    topics: 'all',
  },
};

/** What is said in rooms and read on devices, if the release knows any. */
export class Talk {
  readonly #host: Dialogue;
  readonly #guest: Dialogue;
  readonly #pest: Dialogue;
  readonly #phone: Dialogue;
  /** Where the phone's connection goes on, and is there until the end. */
  readonly #phoneLater: Dialogue;
  #questions = QUESTIONS;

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

  static async begin(stage: Stage): Promise<Talk | null> {
    const host = await stage.connect('n1');
    const [answer = ''] = await host.ask('rooms');
    if (answer.includes('is no command')) return null;
    const [guest, pest, phone, phoneLater] = [
      await stage.connect('n2'),
      await stage.connect('n3'),
      await stage.connect('n3'),
      await stage.connect('n1'),
    ];
    const talk = new Talk([host, guest, pest, phone, phoneLater]);
    await talk.#open();
    await talk.#keepOrder(stage);
    return talk;
  }

  async #open(): Promise<void> {
    await must(this.#host, `1|${HOST}`, 'create|#hall|all', 'topic|#hall|tea at five', 'create|#den|invited');
    await must(this.#guest, `1|${GUEST}`, 'join|#hall', '3|#hall|is there tea?', `3|${HOST}|no sugar`);
    await must(this.#pest, `1|${PEST}`, 'join|#hall', '3|#hall|COFFEE');
    await must(this.#host, `block|${PEST}`);
    await must(this.#pest, '3|#hall|MORE COFFEE');
    await this.#standBeside();
    await this.#phone.askTagged(`#hello|hello|${DEVICE}|1|device`);
    await this.#phone.askTagged(`#1|0|${GUEST}123`);
  }

  /** What stands beside messages, rooms and people, if the release knows it. */
  async #standBeside(): Promise<void> {
    const [answer = ''] = await this.#host.ask('pins|#hall');
    if (answer.includes('is no command')) return;
    this.#questions = [...QUESTIONS, ...MORE_QUESTIONS];
    const [first] = await this.#host.askTagged('#q|search|is there tea');
    const asked = /^#q.[+].@?([0-9]+)/.exec(first ?? '')?.[1] ?? '';
    await must(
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
    await must(this.#guest, `react|${asked}|🫖`, `react|${asked}|👍`, 'notify|#hall|none');
  }

  /** Rooms where few write, a talk, marks, passwords of programs, and what operators bring and change, if the release knows them. */
  async #keepOrder(stage: Stage): Promise<void> {
    const [answer = ''] = await this.#host.ask('apps');
    if (answer.includes('is no command')) return;
    this.#questions = [...this.#questions, ...ORDER_QUESTIONS];
    await must(this.#host, 'create|#news', 'room|#news|writes|operators', 'room|#news|topics|operators');
    await must(this.#guest, 'join|#news');
    await must(this.#host, `rank|#news|${GUEST}|speaker`);
    await must(this.#guest, '3|#news|milk first');
    const [first] = await this.#host.askTagged('#q|search|milk');
    await must(
      this.#host,
      `unread|${/^#q.[+].([0-9]+)/.exec(first ?? '')?.[1]}`,
      'star|#hall|yes',
      `talk|${GUEST},wayne`,
      'app|kettle|code-of-a-stored-program',
      'profile|quiet|2100-01-01',
    );
    await stage.order('/import', OLD_ROOM);
    await stage.order(`/people/${HOST}/address`, { mail: 'host@example.com' });
    await stage.order('/limits', { accounts: 300_000 });
    // Kept, and off: whoever opens these data calls nobody.
    await stage.order('/login', { issuer: 'https://127.0.0.1:9', client: 'chat', secret: 'of the chat' });
    await stage.order('/login', { issuer: 'off' });
    await stage.order('/mail', { server: 'smtp://127.0.0.1:9', from: 'chat@example.com' });
    await stage.order('/mail', { server: 'off' });
  }

  /** After the snapshot. */
  async goOn(): Promise<void> {
    await must(this.#host, `3|${GUEST}|there is tea`, '3|#hall|tea is ready', 'invite|#den|guest');
    const shown = await readUntil(this.#phone, 'tea is ready');
    await this.#phone.askTagged(`#2|6|${idOf(shown[0])}`);
    await must(this.#host, `edit|${idOf(shown.at(-1))}|tea is served`);
  }

  async left(): Promise<StoredTalk> {
    await must(this.#host, `3|${GUEST}|the end`);
    await this.#phoneLater.askTagged(`#hello|hello|${DEVICE}|3|device`);
    const unacknowledged = await readUntil(this.#phoneLater, 'the end');
    // The guest's other connection has taken it, too.
    await until('the host knows that all was received', async () =>
      (await this.#host.ask('chats')).every(
        (line) => !line.startsWith(GUEST) || /last=(\d+);.*received=\1(;|$)/.test(line),
      ),
    );
    const asked: { command: string; reply: readonly string[] }[] = [];
    for (const command of this.#questions)
      asked.push({ command, reply: await this.#host.askTagged(`#q|${command}`) });
    return { account: HOST, asked, device: DEVICE, unacknowledged };
  }
}

export async function must(dialogue: Dialogue, ...commands: readonly string[]): Promise<void> {
  for (const command of commands) {
    const reply = await dialogue.askTagged(`#t|${command}`);
    if (reply.at(-1)?.startsWith('#t|ok|') !== true) throw new Error(`${command}: ${reply.join('\n')}`);
  }
}

const idOf = (line = ''): string => line.slice(1).split('|')[0] ?? '';

/** All lines that come up to the one with this text. */
async function readUntil(dialogue: Dialogue, text: string): Promise<readonly string[]> {
  const lines: string[] = [];
  while (lines.at(-1)?.endsWith(text) !== true) lines.push(...(await dialogue.takePushed(1)));
  return lines;
}
