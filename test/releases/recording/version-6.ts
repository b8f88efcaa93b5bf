/* The part of the recorded scenario that stores every record, field and flag that rules version 6 added. */

import type { Dialogue } from '../dialogue.ts';
import type { ScenarioCluster } from './scenario.ts';
import { expectOk } from './conversations.ts';

/** A GIF of one pixel. */
export const GIF = Buffer.from('R0lGODlhAQABAIAAAAAAAP///yH5BAEAAAAALAAAAAABAAEAAAIBRAA7', 'base64');
/**
 * The rooms of an account that gets deleted. It leaves one every 100 ms while `roomsOfAccount` is 5, so the
 * snapshots catch it midway.
 */
const ROOMS_TO_LEAVE = 150;
const IMPORTED_MS = Date.UTC(2020, 0, 31);
const LATER_MS = 60_000;

/** The numbers of the scenario's first two accounts. */
const [WAYNE, MASON] = [1, 2];

export class Version6Scenario {
  readonly #cluster: ScenarioCluster;
  readonly #ida: Dialogue;
  readonly #jon: Dialogue;
  #round = 0;

  private constructor(cluster: ScenarioCluster, ida: Dialogue, jon: Dialogue) {
    this.#cluster = cluster;
    this.#ida = ida;
    this.#jon = jon;
  }

  /**
   * Runs the part before the snapshots. Take the snapshots right afterwards, while a deleted account is still
   * leaving its rooms.
   */
  static async begin(cluster: ScenarioCluster): Promise<Version6Scenario> {
    const ida = await cluster.connect('n1');
    const it = new Version6Scenario(cluster, ida, await cluster.connect('n2'));
    await expectOk(it.#ida, '1|ida');
    await expectOk(it.#jon, '1|jon');
    await it.#storeAll();
    await it.#beginDeparture();
    return it;
  }

  /** Call it after the snapshots. Repeats everything, so that the log after them has each command too. */
  async afterSnapshot(): Promise<void> {
    const [last = ''] = await this.#jon.askTagged(`#q|create|#left-${ROOMS_TO_LEAVE}`);
    if (!last.startsWith('#q|taken|'))
      throw new Error('The departure ended before the snapshots. Record again.');
    await this.#cluster.operate('/limits', { roomsOfAccount: 500 });
    await this.#storeAll();
    // Each message also deletes one of the abandoned rooms. An idle leader would take a second for each.
    await expectOk(this.#ida, ...Array.from({ length: ROOMS_TO_LEAVE }, (_, at) => `3|#album-1|${at}`));
  }

  /**
   * Returns queries with their replies. None shows a file, because a file's URL contains the node's address.
   */
  async recordReplies(): Promise<readonly { command: string; reply: readonly string[] }[]> {
    const asked = [];
    for (const command of ['0|jon123', 'flags|on', 'history|#Büro 1', 'history|#Büro 2', 'people|@jon'])
      asked.push({ command, reply: await this.#jon.askTagged(`#q|${command}`) });
    return asked;
  }

  async #storeAll(): Promise<void> {
    const round = ++this.#round;
    const [ida, jon, room] = [this.#ida, this.#jon, `#Büro ${round}`];
    await expectOk(ida, `create|${room}|invited|all`, `invite|${room}|jon`);
    await expectOk(
      ida,
      `create|#album-${round}`,
      `room|#album-${round}|display|Álbum ${round}`,
      `invite|#album-${round}|jon`,
    );
    await expectOk(jon, `join|${room}`);
    const parent = await sendForId(jon, `3|${room}|lunch?`);
    const [first, second] = [
      await sendForId(ida, `comment|${parent}|soon`),
      await sendForId(ida, `comment|${parent}|now`),
    ];
    await expectOk(ida, `edit|${first}|at noon`);
    await expectOk(jon, `activity-read|${parent}`, `activity-read|${second}|only`, `mute|${parent}|yes`);
    await expectOk(ida, `files|#album-${round}|${await upload(ida)},${await upload(ida)}|two dots`);
    await expectOk(
      jon,
      `picture|${await upload(jon)}`,
      `profile|status|at lunch ${round}`,
      'profile|until|2100-01-01T00:00Z',
      'profile|hours|22:00-07:00 Europe/Berlin',
    );
    await this.#cluster.operate('/settings', {
      invitationsPerUser: 5,
      'strangers.accountsPerHour': 1_000 + round,
    });
    await expectOk(ida, `invitation|theUsedCodeOfRound${round}`, `invitation|theOpenCodeOfRound${round}`);
    await expectOk(
      await this.#cluster.connect('n3'),
      `register|theUsedCodeOfRound${round}|kim${round}|secret`,
      'bye',
    );
    await this.#import(round);
  }

  /**
   * Imports a room and a direct conversation, with late lines, a former user's reaction, and a revoked
   * member.
   */
  async #import(round: number): Promise<void> {
    const authors = [{ account: WAYNE, name: 'wayne' }];
    const line = { by: 0, answersBeforeMs: 0, kind: 'text', reactions: [], file: null, isPinned: false };
    const lines = [{ ...line, text: 'early', laterMs: IMPORTED_MS, reactions: [{ emoji: '👍', by: [0] }] }];
    const comment = { ...line, text: 'in the thread', laterMs: LATER_MS, answersBeforeMs: LATER_MS };
    const room = {
      origin: `slack C-${round}`,
      beginning: { kind: 'room', name: `#tokyo-${round}`, topic: '', aside: '' },
      authors,
    };
    const pair = { origin: 'slack D', beginning: { kind: 'pair', one: WAYNE, other: MASON }, authors };
    const members = [WAYNE, MASON].map((account) => ({ account, rank: 'member' }));
    const opening = { members, entry: 'invited', shows: 'all', writes: 'all', topics: 'all' };
    await this.#cluster.operate('/import', {
      ...room,
      after: 0,
      lines: [...lines, comment],
      comments: [1],
      opening,
      displayName: `東京 ${round}`,
    });
    if (round === 1) await this.#cluster.operate('/import', { ...pair, after: 0, lines, opening: null });
    const late = { lines: [{ ...line, text: 'late', laterMs: LATER_MS }], opening: null, isLate: true };
    for (const [batch, after] of [
      [room, IMPORTED_MS + LATER_MS],
      [pair, IMPORTED_MS + (round - 1) * LATER_MS],
    ] as const) {
      const { lastMs } = await this.#cluster.operate('/import', { ...batch, ...late, after });
      if (lastMs !== after + LATER_MS) throw new Error(`${batch.origin} did not take its late line`);
    }
    const revoked = { members: [{ account: MASON, rank: 'none' }], closes: false, archives: true };
    await this.#cluster.operate('/import/revoke', { origin: room.origin, ...revoked });
  }

  async #beginDeparture(): Promise<void> {
    const leaver = await this.#cluster.connect('n3');
    const rooms = Array.from({ length: ROOMS_TO_LEAVE }, (_, at) => `create|#left-${at + 1}|invited`);
    await expectOk(leaver, '1|lea', ...rooms);
    await this.#cluster.operate('/limits', { roomsOfAccount: 5 });
    await expectOk(leaver, '5|lea123');
  }
}

/** Sends a message, and returns its ID. */
export async function sendForId(dialogue: Dialogue, command: string): Promise<string> {
  const reply = (await dialogue.ask(command)).join('\n');
  const [, id] = /^id=(\d+)/.exec(reply) ?? [];
  if (id === undefined) throw new Error(`${command}: ${reply}`);
  return id;
}

export async function upload(dialogue: Dialogue, bytes = GIF): Promise<string> {
  const reply = (await dialogue.ask(`upload|${bytes.length}`)).join('\n');
  const [url] = /http:[^\s"]+/.exec(reply) ?? [];
  if (url === undefined) throw new Error(`upload: ${reply}`);

  const response = await fetch(url, { method: 'POST', body: bytes });
  if (!response.ok) throw new Error(`upload: ${await response.text()}`);
  return ((await response.json()) as { readonly id: string }).id;
}
