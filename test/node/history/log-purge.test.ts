import { describe, expect, it } from 'vitest';
import { resolveConfig } from '../../../src/config/load-config.ts';
import { LogPurge } from '../../../src/node/history/log-purge.ts';
import { raftSettings } from '../../../src/node/settings/settings.ts';
import { openFolder } from '../../../src/raft/storage/open-folder.ts';
import { soundFile } from '../../config/config-files.ts';
import { LoneNode, Memory } from '../../raft/driver/support/lone-node.ts';
import { SimDisk } from '../../../src/raft/testing/sim-disk.ts';

const MINUTE_MS = 60_000;
const SETTINGS = raftSettings(resolveConfig(JSON.stringify(soundFile()), '/x/c.json'));

/** A node of a quiet chat. Its state machine forgets every command, so a text on its disk is one that was deleted. */
class QuietNode {
  readonly disk: SimDisk;
  readonly one: LoneNode;
  readonly #purge: LogPurge;
  #nowMs = 0;

  constructor(disk = new SimDisk()) {
    this.disk = disk;
    const folder = openFolder({
      disk,
      nodeId: 'n1',
      segmentBytes: 65_536,
      configured: ['n1'],
      randomBytes: (count) => new Uint8Array(count).map(() => Math.random() * 256),
      onAlarm: () => undefined,
      onFailure: (error) => expect.fail(error.message),
    });
    this.one = new LoneNode(folder, SETTINGS, new Memory(0));
    this.#purge = new LogPurge({ store: folder.store, node: this.one.node, jitter: 0.99 });
    while (!this.one.takesCommands) this.#work();
  }

  write(text: string): void {
    this.one.submit(Buffer.from(text));
    this.#work();
  }

  pass(hours: number): void {
    for (
      const endMs = this.#nowMs + hours * 60 * MINUTE_MS;
      this.#nowMs < endMs;
      this.#nowMs += 10 * MINUTE_MS
    ) {
      this.#purge.poll(this.#nowMs);
      this.#work();
    }
  }

  holds(text: string): boolean {
    return this.disk.list().some((name) => Buffer.from(this.disk.readFile(name)).includes(text));
  }

  #work(): void {
    for (let turn = 0; turn < 8; turn++) {
      this.one.node.tick();
      this.one.turn();
      this.disk.completeAll();
    }
  }
}

describe('deleted text in the log of a quiet chat', () => {
  it('is gone three hours after a start, and then within four days', () => {
    const node = new QuietNode();
    node.write('first secret');
    expect(node.holds('first secret')).toBe(true);
    node.pass(3);
    expect(node.holds('first secret')).toBe(false);
    node.write('second secret');
    node.pass(48);
    expect(node.holds('second secret')).toBe(true);
    node.pass(48);
    expect(node.holds('second secret')).toBe(false);
  });

  it('is gone although a snapshot already covers it, and the node starts again', () => {
    const node = new QuietNode();
    node.write('a secret');
    node.one.node.administer({ kind: 'take-snapshot' }, () => undefined);
    node.pass(1);
    expect(node.holds('a secret')).toBe(true);
    node.pass(2);
    expect(node.holds('a secret')).toBe(false);
    const again = new QuietNode(node.disk);
    again.write('more');
    expect(again.holds('more')).toBe(true);
  });
});
