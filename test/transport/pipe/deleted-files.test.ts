/*
 * A forwarded or saved message repeats the addresses of the original's files, and so is their "copy". The
 * node marks a deleted file with `&gone=yes`, and sends `!reload` to the devices that can read a copy.
 */

import { describe, expect, it } from 'vitest';
import { messageId } from '../../../src/chat/ids.ts';
import { FileCopies, MAX_COPIES } from '../../../src/chat/state/file-copies.ts';
import type { LineHead } from '../../../src/chat/state/messages/message-codec.ts';
import { parseAllFiles } from '../../../src/chat/text/file-address.ts';
import { Team } from './team.ts';

/** ann has sent ben two files, as the lines `original` and `original + 1`. He has forwarded them to #hall. */
function withCopy() {
  const team = new Team();
  const { device } = team.device('cleo');
  const upload = (): string => team.upload('ann', { clusterMs: team.machine.files().ticketClusterMs });
  expect(team.outcome(team.ann, `files|ben|${upload()},${upload()}|`)).toMatch(/^ok/);
  const original = team.lastMessageId - 1;

  const textOf = (name: string, id: number): string =>
    team.machine.conversations().line(team.account(name), messageId(id))?.text ?? '';
  team.ben.send(`3|#hall|look https://chat.example${textOf('ben', original)} ${textOf('ben', original + 1)}`);
  const copy = team.lastMessageId;
  device.read();

  const goneFiles = () => parseAllFiles(textOf('cleo', copy)).files.map(({ isGone }) => isGone);
  return { team, device, original, copy, goneFiles, text: () => textOf('cleo', copy) };
}

describe('a copy of a message with files', () => {
  it('marks each file that was deleted, and keeps the rest of its text', () => {
    const { team, original, goneFiles, text } = withCopy();
    const before = text();
    expect(goneFiles()).toEqual([false, false]);

    team.ann.send(`delete|${original}`);
    expect(goneFiles()).toEqual([true, false]);
    team.ann.send(`delete|${original + 1}`);
    expect(goneFiles()).toEqual([true, true]);
    expect(text().replaceAll('&gone=yes', '')).toBe(before);
  });

  it.each([1, 256, 300])('that a block hides changes no notice, beside %i visible ones', (count) => {
    const [without, withHidden] = [false, true].map((hasHiddenCopy) => {
      const team = new Team();
      team.cleo.send('block|ben');
      const { device } = team.device('cleo');
      const file = team.upload('ann', { clusterMs: team.machine.files().ticketClusterMs });
      team.request(team.ann, `files|cleo|${file}|`);
      const original = team.lastMessageId;
      const { text } = team.machine.conversations().line(team.account('ann'), messageId(original))!;

      team.ben.send(`3|#hall|look ${hasHiddenCopy ? text : ''}`);
      for (const to of ['cleo', ...Array<string>(count).fill('#hall')]) team.ann.send(`3|${to}|look ${text}`);
      team.ben.send(`3|#hall|look ${hasHiddenCopy ? text : ''}`);
      device.read();
      team.ann.send(`delete|${original}`);
      return device.read().filter((line) => line.startsWith('!reload|'));
    });

    expect(without).toHaveLength(2);
    expect(withHidden).toEqual(without);
  });

  it.each(['delete|ID', 'edit|ID|no file'])(
    'is reported as stale after %s, without a word about the conversation of the original',
    (command) => {
      const { team, device, original, copy } = withCopy();
      team.ann.send(command.replace('ID', `${original}`));
      expect(device.read()).toEqual([`!reload|#hall|${copy}|${copy}`]);
    },
  );

  it('is not reported to a user who cannot read it', () => {
    const { team, original } = withCopy();
    team.chat.createUser('eve').send('join|#hall');
    const { device } = team.device('eve');

    team.ann.send(`delete|${original}`);
    expect(device.read()).toEqual([]);
  });

  it.each(['delete|ID', 'edit|ID|never mind'])(
    'is not reported once it has lost its files by %s',
    (command) => {
      const { team, device, original, copy } = withCopy();
      team.ben.send(command.replace('ID', `${copy}`));
      device.read();

      team.ann.send(`delete|${original}`);
      expect(device.read()).toEqual([]);
    },
  );
});

it('FileCopies forgets the copy that was read longest ago at its limit', () => {
  const copies = new FileCopies();
  const original = messageId(1);
  const read = (id: number): void => copies.note(messageId(id), {} as LineHead, [original]);

  for (let id = 2; id < 2 + MAX_COPIES; id += 1) read(id);
  read(2);
  read(9_999);

  const ids = Array.from(copies.of(original), ([id]) => id);
  expect(ids).toHaveLength(MAX_COPIES);
  expect([2, 3, 9_999].map((id) => ids.includes(messageId(id)))).toEqual([true, false, true]);
});
