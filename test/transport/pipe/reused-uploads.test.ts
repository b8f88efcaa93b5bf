/*
 * An upload can be attached only once. `file|`, `files|`, `answer|` (a file as a reply) and `picture|` all
 * take the ID of an upload.
 */

import { describe, expect, it } from 'vitest';
import { Team } from './team.ts';

/**
 * Ben has posted the message `first`. Ann has then sent the upload `id` from `device`, as its request 2.
 * `sent` is the reply, and `message` the ID of her message.
 */
function withFile() {
  const team = new Team();
  team.ben.send('3|#hall|first');
  const first = team.lastMessageId;
  const id = team.upload('ann');
  const { device } = team.device('ann');
  const sent = team.outcome(device, `file|#hall|${id}|`, '2');
  return { team, id, first, device, sent, message: team.lastMessageId };
}

describe('sending a file that a message already has', () => {
  it.each(['file|#hall', 'answer|FIRST', 'files|#hall', 'picture'])(
    'is refused for %s, even if that message is deleted before the command is applied',
    (command) => {
      const { team, id, first, device, message } = withFile();
      const line = `${command.replace('FIRST', `${first}`)}|${id}${command === 'picture' ? '' : '|'}`;
      team.ann.sendRaw(`delete|${message}\n`);
      device.sendRaw(`#3|${line}\n`);
      expect(device.send().find((reply) => reply.startsWith('#3|'))).toMatch(/^#3\|(conflict|invalid)/);
      expect(team.machine.files().find(id)).toBeNull();
    },
  );

  it('returns the first result to a retry', () => {
    const { team, id, device, sent, message } = withFile();
    expect(sent).toMatch(/^ok/);
    expect(team.outcome(device, `file|#hall|${id}|`, '2')).toBe(sent);
    expect(team.lastMessageId).toBe(message);
  });
});
