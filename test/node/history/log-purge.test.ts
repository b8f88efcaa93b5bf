/*
 * The text of a deleted message stays in the Raft log until a snapshot replaces that part of the log. An idle
 * chat never grows enough to need one, so `LogPurge` compacts the log on a schedule.
 */

import { describe, expect, it } from 'vitest';
import { resolveConfig } from '../../../src/config/load-config.ts';
import { LogPurge } from '../../../src/node/history/log-purge.ts';
import { raftSettings } from '../../../src/node/settings/settings.ts';
import { openFolder } from '../../../src/raft/storage/open-folder.ts';
import { validConfigJson } from '../../config/valid-config.ts';
import { LoneNode, BoundedMachine } from '../../raft/driver/support/lone-node.ts';
import { SimDisk } from '../../../src/raft/testing/sim-disk.ts';

const MINUTE_MS = 60_000;
const SETTINGS = raftSettings(resolveConfig(JSON.stringify(validConfigJson()), '/x/c.json'));

/**
 * A single node of an idle chat, on a simulated disk. Its state machine keeps no commands, so any text on its
 * disk counts as deleted text.
 */
class IdleNode {
  readonly disk: SimDisk;
  readonly raft: LoneNode;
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
    this.raft = new LoneNode(folder, SETTINGS, new BoundedMachine(0));
    this.#purge = new LogPurge({ store: folder.store, node: this.raft.node, jitter: 0.99 });
    while (!this.raft.acceptsCommands) this.#runTurns();
  }

  write(text: string): void {
    this.raft.submit(Buffer.from(text));
    this.#runTurns();
  }

  advanceHours(hours: number): void {
    for (
      const endMs = this.#nowMs + hours * 60 * MINUTE_MS;
      this.#nowMs < endMs;
      this.#nowMs += 10 * MINUTE_MS
    ) {
      this.#purge.poll(this.#nowMs);
      this.#runTurns();
    }
  }

  hasOnDisk(text: string): boolean {
    return this.disk.list().some((name) => Buffer.from(this.disk.readFile(name)).includes(text));
  }

  #runTurns(): void {
    for (let turn = 0; turn < 8; turn++) {
      this.raft.node.tick();
      this.raft.turn();
      this.disk.completeAll();
    }
  }
}

describe('LogPurge in an idle chat', () => {
  it('erases deleted text within three hours of a start, and later within four days', () => {
    const node = new IdleNode();
    node.write('first secret');
    expect(node.hasOnDisk('first secret')).toBe(true);
    node.advanceHours(3);
    expect(node.hasOnDisk('first secret')).toBe(false);

    // Later purges are three days apart, so the text is still there after two days, and gone after four.
    node.write('second secret');
    node.advanceHours(48);
    expect(node.hasOnDisk('second secret')).toBe(true);
    node.advanceHours(48);
    expect(node.hasOnDisk('second secret')).toBe(false);
  });

  it('erases text that a snapshot already covers, and the node can restart afterwards', () => {
    const node = new IdleNode();
    node.write('a secret');
    // The snapshot alone leaves the text in the log's segment, until the purge that follows the start.
    node.raft.node.administer({ kind: 'take-snapshot' }, () => undefined);
    node.advanceHours(1);
    expect(node.hasOnDisk('a secret')).toBe(true);
    node.advanceHours(2);
    expect(node.hasOnDisk('a secret')).toBe(false);

    const restarted = new IdleNode(node.disk);
    restarted.write('more');
    expect(restarted.hasOnDisk('more')).toBe(true);
  });
});
