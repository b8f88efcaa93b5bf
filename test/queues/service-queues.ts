/* Adapters for the queues in front of outside services, and for those of uploads. */

import { randomUUID } from 'node:crypto';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { vi } from 'vitest';
import { nodeId } from '../../src/base/ordered-log.ts';
import { messageId } from '../../src/chat/ids.ts';
import { AccountMail } from '../../src/transport/mail/mail.ts';
import { PendingResets } from '../../src/transport/mail/pending-resets.ts';
import { PushNotices } from '../../src/transport/push-notices.ts';
import { DeletedFiles, MAX_DELETED } from '../../src/uploads/deleted-files.ts';
import type { FileFolder } from '../../src/uploads/file-folder.ts';
import { FileStore } from '../../src/uploads/file-store.ts';
import { UnsentUploads } from '../../src/uploads/unsent-uploads.ts';
import { BYSTANDER, Gate, MIB, settle, type Item, type QueueUnderTest } from './fill-queue.ts';
import { TestFileClock } from '../uploads/test-file-clock.ts';

/** Some items of the flooders fail at once the first time, so that they pause before a retry. */
class FirstFailures {
  readonly #toFail = new Set<number>();

  /** Marks the item to fail if its number is a multiple of `every`. */
  add({ id, owner }: Item, every: number): void {
    if (owner !== BYSTANDER && id % every === 0) this.#toFail.add(id);
  }

  /** Whether this attempt fails. */
  fails(id: number): boolean {
    return this.#toFail.delete(id);
  }
}

const RETRY_MS = 60_000;

export const emails: QueueUnderTest = {
  maxLimitBytes: 5 * MIB,
  maxItemBytes: 25_000,
  capacity: 100,
  protectsBystander: 'always',
  // Three emails are in flight. Each of the bystander's eight at most then waits for one of each flooder.
  maxAhead: 3 + 8 * 7,
  open(onServed) {
    const server = new Gate();
    const failures = new FirstFailures();
    /** The emails that fail until they are given up. */
    const hopeless = new Set<number>();
    const mail = new AccountMail({
      views: null as never,
      server: () => ({ server: 'smtp://mail.example', from: 'chat@example.com', user: '', password: '' }),
      key: () => null,
      site: () => null,
      nowMs: () => 0,
      warn: () => undefined,
      mailer: {
        async send(_server, { subject }) {
          if (failures.fails(Number(subject)) || hopeless.has(Number(subject)))
            throw new Error('try again later');
          await server.wait();
          onServed(Number(subject));
        },
      },
    });

    return {
      meter: () => mail.meter,
      offer(item) {
        // The first flooder fills the queue with retries alone.
        failures.add(item, item.owner === 1 ? 1 : 3);
        if (item.owner !== BYSTANDER && item.id % 7 === 0) hopeless.add(item.id);
        mail.send(
          { to: 'ann@example.com', subject: `${item.id}`, text: 'x'.repeat(item.bytes) },
          `${item.owner}`,
        );
        return settle();
      },
      async relieve(count) {
        await server.release(count);
        if (count < Infinity) return;

        for (const pauseMs of [RETRY_MS, 10 * RETRY_MS]) {
          vi.advanceTimersByTime(pauseMs);
          await settle();
          await server.release(count);
        }
      },
    };
  },
};

/** An item is a peer's request. It is served if it is still pending when that peer reports it as finished. */
export const passwordResets: QueueUnderTest = {
  maxLimitBytes: 2 * MIB,
  maxItemBytes: 254,
  capacity: 1_050,
  protectsBystander: 'never',
  open(onServed) {
    const resets = new PendingResets(undefined, () => undefined);
    const waiting: { id: number; requestId: string }[] = [];

    return {
      meter: () => resets.meter,
      offer({ id, bytes }) {
        const request = { id: randomUUID(), mail: 'x'.repeat(bytes), credentialVersion: 1 };
        resets.receive(JSON.stringify({ kind: 'requested', request, afterMs: 1_000 }));
        waiting.push({ id, requestId: request.id });
      },
      relieve(count) {
        for (const { id, requestId } of waiting.splice(0, count)) {
          if (resets.has(requestId)) onServed(id);
          resets.receive(JSON.stringify({ kind: 'finished', id: requestId }));
        }
      },
    };
  },
};

/**
 * An item is a message for one browser, whose address has the item's size. The flooders with an even number
 * share a conversation. An item is served once its request begins, because it then leaves the queue.
 * @param users with `quiet`, they have paused their notifications until the last relief.
 */
const openNotifications =
  (users: 'available' | 'quiet', limitBytes?: number): QueueUnderTest['open'] =>
  (onServed) => {
    let isQuiet = users === 'quiet';
    const service = new Gate();
    const failures = new FirstFailures();
    const items = new Map<number, Item & { readonly address: string }>();
    let nowMs = 0;

    // Each message has a recipient with the same number.
    const integrations = {
      isPushEnabled: true,
      key: 'a key',
      pushCandidates: (id: number) => [id],
      partsOf: (id: number) => [id],
      pushSource(id: number) {
        const { owner } = items.get(id)!;
        return { sender: owner, conversation: owner > 0 && owner % 2 === 0 ? 2 : owner };
      },
      noticeFor: (_account: number, id: number) => ({ text: `${id}` }),
      subscriptions: (account: number) => [items.get(account)],
      quietUntilMs: () => (isQuiet ? Infinity : 0),
    };
    const conversations = { isOnline: () => false, activityMatch: () => [].values() };
    const notices = new PushNotices({
      views: {
        integrations: () => integrations,
        conversations: () => conversations,
        people: () => ({ at: () => null }),
      } as never,
      submit: () => undefined,
      warn: () => undefined,
      nowMs: () => nowMs,
      wallTimeMs: () => nowMs,
      ...(limitBytes !== undefined && { limitBytes }),
      sender: {
        async send(_browser, { text }) {
          if (failures.fails(Number(text))) return { kind: 'later', afterMs: RETRY_MS };
          onServed(Number(text));
          await service.wait();
          return { kind: 'sent' };
        },
      },
    });

    const poll = async (): Promise<void> => {
      notices.poll();
      await settle();
    };
    return {
      meter: () => notices.meter,
      offer(item) {
        if (!isQuiet) failures.add(item, 3);
        items.set(item.id, { ...item, address: 'x'.repeat(item.bytes) });
        notices.onMessage(messageId(item.id));
        return poll();
      },
      async relieve(count) {
        await service.release(count);
        if (count < Infinity) return;
        isQuiet = false;

        // A request that fails at once frees its slot a turn later, when no other may be at the gate.
        for (let round = 0; round < 9 && notices.meter.bytes > 0; round += 1) {
          nowMs += RETRY_MS;
          await poll();
          await service.release(count);
        }
      },
    };
  };

export const pushNotifications: QueueUnderTest = {
  maxLimitBytes: 16 * MIB,
  maxItemBytes: 100_000,
  capacity: 200,
  protectsBystander: 'always',
  maxAhead: 32 + 8 * 7,
  maxAheadOfOne: 0,
  open: openNotifications('available'),
};

/** A deferred notification is small, whatever its browser's address is. So this queue has a low bound. */
export const deferredNotifications: QueueUnderTest = {
  maxLimitBytes: MIB / 8,
  maxItemBytes: 100,
  capacity: 350,
  protectsBystander: 'always',
  open: openNotifications('quiet', MIB / 8),
};

// ---- uploads ----

/** A folder without files, which writes nothing. */
const emptyFolder = (disk?: Gate) =>
  ({
    path: join(tmpdir(), `no-such-folder-${randomUUID()}`),
    writeQueue: { run: () => Promise.resolve() },
    readMetadata: () => Promise.resolve(null),
    checkFreeSpace: () => disk?.wait(),
  }) as unknown as FileFolder;

const fileIdOf = (id: number): string => id.toString(16).padStart(32, '0');

/** A store without files, whose disk and whose only peer wait at the gate. */
const storeBehind = (gate: Gate): FileStore =>
  new FileStore({
    clock: new TestFileClock(),
    self: nodeId('n1'),
    folder: emptyFolder(gate),
    peers: { holdsUnsent: () => gate.wait().then(() => false) } as never,
    referencedFiles: () => null,
    members: () => ['n1', 'n2'].map((id) => ({ id: nodeId(id), role: 'voter' })),
    isCurrent: () => true,
    inspect: null as never,
    warn: () => undefined,
  });

/** An item is a request for a ticket. It is served once the disk has reported its free space. */
export const uploadTickets: QueueUnderTest = {
  maxLimitBytes: 9 * MIB,
  maxOwnerBytes: 2 * MIB,
  maxItemBytes: 32,
  capacity: 1_024,
  protectsBystander: 'against one',
  open(onServed) {
    const disk = new Gate();
    const store = storeBehind(disk);

    return {
      meter: () => store.meters.tickets,
      offer({ id, owner, bytes }) {
        void store.uploadRefusal(owner, bytes).then((why) => why === null && onServed(id));
      },
      relieve: (count) => disk.release(count),
    };
  },
};

/** An item is a message with a file that this node lacks. It is served once the other node has answered. */
export const uploadChecks: QueueUnderTest = {
  maxLimitBytes: 33 * MIB,
  maxOwnerBytes: 8 * MIB,
  maxItemBytes: 32,
  capacity: 256,
  protectsBystander: 'against one',
  open(onServed) {
    const peer = new Gate();
    const store = storeBehind(peer);

    return {
      meter: () => store.meters.checks,
      offer({ id, owner }) {
        void store.replicateUnsent(fileIdOf(id), owner).then((upload) => upload === null && onServed(id));
      },
      relieve: (count) => peer.release(count),
    };
  },
};

/** An item is an upload with a mebibyte for each of its bytes. It is served when its message is sent. */
export const unsentUploads: QueueUnderTest = {
  maxLimitBytes: 150 * MIB,
  maxItemBytes: 20,
  capacity: 60,
  protectsBystander: 'always',
  open(onServed) {
    const unsent = new UnsentUploads();
    const waiting: number[] = [];

    return {
      meter: () => unsent.meter,
      offer({ id, owner, bytes }) {
        const fileBytes = owner === BYSTANDER ? bytes : bytes * MIB;
        if (!unsent.accepts(owner, fileBytes)) return;
        unsent.add(fileIdOf(id), owner, fileBytes);
        waiting.push(id);
      },
      relieve(count) {
        for (const id of waiting.splice(0, count)) {
          unsent.forget(fileIdOf(id));
          onServed(id);
        }
      },
    };
  },
};

/** An item stands for this many deletions. */
const DELETIONS_PER_ITEM = MAX_DELETED / 10;

/** An item is served if its deletions are still known at the end. */
export const deletedFiles: QueueUnderTest = {
  maxLimitBytes: 10 * MIB,
  maxItemBytes: 32 * DELETIONS_PER_ITEM,
  capacity: 10,
  protectsBystander: 'never',
  isTable: true,
  open(onServed) {
    const deleted = new DeletedFiles(emptyFolder(), new TestFileClock());
    const ids: number[] = [];

    return {
      meter: () => ({ ...deleted.meter, dropped: deleted.meter.dropped / DELETIONS_PER_ITEM }),
      offer({ id }) {
        ids.push(id);
        return deleted.add(Array.from({ length: DELETIONS_PER_ITEM }, (_, at) => `${id} ${at}`));
      },
      relieve(count) {
        if (count === Infinity) for (const id of ids) if (deleted.has(`${id} 0`)) onServed(id);
      },
    };
  },
};
