/*
 * A device is a client identity that the browser stores with its unsent messages. One tab at a time holds it.
 * The last argument of `save` maps the IDs of replied-to messages to their conversations.
 */

import { describe, expect, it } from 'vitest';
import { ClientError } from '../../../../src/client/requests.ts';
import type { SavedState } from '../../../../src/client/saved-state.ts';
import {
  DeviceStorage,
  MemoryStorage,
  chooseDevice,
  hasHeldDevice,
} from '../../../../src/web/chat/session/device-storage.ts';
import { messagesOf } from '../../../../src/web/chat/session/connection.ts';

const ann = { name: 'ann', id: 'ann123' };
/**
 * A client's state with sent (`unanswered`) and queued (`waiting`) commands. Some of them contain passwords.
 */
const saved: SavedState = {
  version: 1,
  clientId: 'c'.repeat(32),
  nextNumber: 9,
  unanswered: [
    { number: 7, line: '0|ann123|secret' },
    { number: 8, line: '3|ben|two\\nlines' },
  ],
  waiting: [
    'chats',
    'password|secret|secret2',
    'register|code|ann|secret',
    'pass|a-code-of-my-own',
    '3|#lobby|a|b',
    'reply|17|yes',
  ],
  shown: [],
  login: 'ann123',
  device: true,
};

/**
 * `chooseDevice` takes the stored devices, the IDs of the open tabs, and the device that this tab had before.
 */
const noOpenTabs = new Set<string>();

describe('DeviceStorage', () => {
  it('passes a released device to the next tab, with its unsent messages but no passwords', () => {
    const storage = new MemoryStorage();
    const first = new DeviceStorage(storage, 'tab-1');
    first.claim('d1');
    first.save('d1', ann, saved, { 17: '#lobby' });
    first.release('d1', 1_000);
    expect(storage.getItem('conclave.device.d1')).not.toContain('secret');
    expect(storage.getItem('conclave.device.d1')).toContain('two');

    const second = new DeviceStorage(storage, 'tab-2');
    const chosen = chooseDevice(second.all(), noOpenTabs, null);
    expect(chosen).toMatchObject({
      name: 'd1',
      account: ann,
      outgoing: [
        { to: 'ben', text: 'two\nlines', about: 0 },
        { to: '#lobby', text: 'a|b', about: 0 },
        { to: '#lobby', text: 'yes', about: 17 },
      ],
    });
  });

  it('stops a tab from saving or releasing a device that another tab has claimed', () => {
    const storage = new MemoryStorage();
    const [first, second] = [new DeviceStorage(storage, 'tab-1'), new DeviceStorage(storage, 'tab-2')];
    first.claim('d1');
    second.claim('d1');

    expect(() => first.save('d1', ann, saved, { 17: '#lobby' })).toThrow(ClientError);
    first.release('d1', 1_000);
    expect(second.holds('d1')).toBe(true);
  });

  it('takes over the device of a crashed tab, but not that of an open tab', () => {
    const storage = new DeviceStorage(new MemoryStorage(), 'tab-1');
    storage.claim('d1');
    storage.save('d1', ann, saved, { 17: '#lobby' });

    expect(hasHeldDevice(storage.all())).toBe(true);
    expect(chooseDevice(storage.all(), new Set(['tab-1']), 'd1')).toBeNull();
    expect(chooseDevice(storage.all(), noOpenTabs, null)?.name).toBe('d1');
  });

  it('opens a device that release 1.0 saved with an unchecked post, and removes all of it', () => {
    const storage = new MemoryStorage();
    const line = '3|ben|on the train';
    const state = JSON.stringify({ ...saved, unanswered: [{ number: 8, line }], waiting: [] });
    const posts = [{ line, to: 'ben', seenUpTo: 4, id: 0 }];
    storage.setItem('conclave.device.d1', JSON.stringify({ account: ann, state, places: {} }));
    storage.setItem('conclave.holder.d1', JSON.stringify({ tab: 'tab-1', leftAtMs: 1_000 }));
    storage.setItem('conclave.posts.d1', JSON.stringify({ posts }));

    const devices = new DeviceStorage(storage, 'tab-2');
    expect(chooseDevice(devices.all(), noOpenTabs, null)).toMatchObject({
      account: ann,
      saved: { login: 'ann123', nextNumber: 9 },
      outgoing: [{ to: 'ben', text: 'on the train' }],
    });

    devices.remove('d1');
    expect(storage.length).toBe(0);
  });

  it('tolerates corrupt entries in the storage', () => {
    const storage = new MemoryStorage();
    storage.setItem('conclave.device.d1', '{"state":');
    storage.setItem('conclave.holder.d1', 'null');
    expect(new DeviceStorage(storage, 'tab-1').all()).toEqual([
      {
        name: 'd1',
        account: null,
        saved: null,
        outgoing: [],
        conversationById: {},
        holder: null,
      },
    ]);
  });
});

it('messagesOf splits only between lines, into WebSocket messages below 64 KiB', () => {
  // Each line has about 4 KB, because "ж" takes two bytes.
  const lines = Array.from({ length: 100 }, (_, index) => `#${index}|3|ben|${'ж'.repeat(2_000)}\n`);
  const messages = messagesOf(lines.join(''));
  expect(messages.join('')).toBe(lines.join(''));
  for (const message of messages) {
    expect(new TextEncoder().encode(message).length).toBeLessThan(64 * 1_024);
    expect(message.endsWith('\n')).toBe(true);
  }
});
