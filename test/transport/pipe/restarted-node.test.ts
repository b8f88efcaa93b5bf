/*
 * A restarted node numbers its connections from 1 again. Until the log has its new incarnation, the state
 * still lists the dead process's connections under those numbers, with their logins.
 */

import { describe, expect, it } from 'vitest';
import { PipeHarness } from './pipe-harness.ts';

const HELLO = `hello|${'a'.repeat(22)}|1|device`;

/** Returns a stranger's connection, which has the number that ann's device had before n2 was killed. */
function strangerAfterRestart() {
  const chat = new PipeHarness();
  chat.n2.connect().send(HELLO, '#1|1|ann|secret', '#2|create|#payroll|invited', '#3|3|#payroll|salaries');

  const node = chat.restart(chat.n2);
  return { node, stranger: node.connect() };
}

describe('a new connection to a node that has no incarnation yet', () => {
  it.each([
    'history|#payroll',
    'search|salaries',
    'rooms',
    'chats',
    'sign-ins',
    'file-key',
    'upload|5',
    'verify|secret',
  ])('does not inherit the login of a dead connection for %s', (query) => {
    const { stranger } = strangerAfterRestart();
    const neverLoggedIn = new PipeHarness().connect();

    expect(stranger.send(`#q|${query}`)).toEqual(neverLoggedIn.send(`#q|${query}`));
  });

  it("does not count as its client's connection before its hello is in the log", () => {
    const { node, stranger: device } = strangerAfterRestart();
    expect(device.send(HELLO)).toEqual([]);

    node.log.begin();
    expect(device.send()).toContain('!hello|ok|Hello');
    expect(device.send('#4|history|#payroll').join()).toContain('salaries');
  });
});
