/*
 * A temporary account's nick is free once its connection has closed after a QUIT.
 *
 * IRC reply numbers: 001 welcome, 433 nick in use.
 */

import { afterEach, describe, expect, it } from 'vitest';
import { until } from '../../support/until.ts';
import { PipeHarness } from '../pipe/pipe-harness.ts';
import { IrcChat, type IrcClient } from './irc-harness.ts';
import { SimulatedIrcClient } from './simulated-irc-client.ts';

describe("a temporary account's QUIT", () => {
  let chat: IrcChat;
  afterEach(() => chat.stop());

  const hasAccount = (): boolean => chat.machine.credentialById('flora123') !== undefined;

  /** Lets flora quit while the log and the clock stand still. */
  async function quitWithoutLeader(): Promise<{ flora: IrcClient; resumeLog: () => void }> {
    chat = await IrcChat.start();
    const [flora, bob] = [await chat.logIn('flora'), await chat.logIn('bob')];
    bob.send('MONITOR + flora');
    await bob.until(/ 730 bob /);

    chat.stopClock();
    const resumeLog = chat.pauseLog();
    flora.send('QUIT :bye');
    // 731 reports that flora's session has ended. Whatever she was sent by then arrives before the PONG.
    await bob.until(/ 731 bob flora$/);
    bob.send('PING later');
    await bob.until(/ PONG /);
    return { flora, resumeLog };
  }

  it('closes the connection only after the account is deleted', async () => {
    const { flora, resumeLog } = await quitWithoutLeader();
    expect(flora.lines.filter((line) => line.startsWith('ERROR'))).toEqual([]);
    expect(flora.isClosed).toBe(false);

    resumeLog();
    await flora.until(/^ERROR :Closing link: quit: bye$/);
    expect(hasAccount()).toBe(false);
    await flora.closed();
  });

  it('closes the connection in two seconds without a leader, and counts the socket until then', async () => {
    const { flora } = await quitWithoutLeader();
    expect(chat.openSockets).toBe(2);

    chat.advance(2_000);
    await flora.until(/^ERROR :Closing link: quit: bye$/);
    await until("flora's socket no longer counts", () => chat.openSockets === 1);
    expect(hasAccount()).toBe(true);
  });
});

describe('a node that finds a nick in use', () => {
  /** Connects flora twice. The node of the second client catches up only when the test calls back. */
  function connectTwice() {
    const harness = new PipeHarness();
    const catchUps: (() => void)[] = [];
    const first = new SimulatedIrcClient(harness);
    const second = new SimulatedIrcClient(harness, harness.nodes[1], harness.cluster.machine, {
      catchUp: (callback) => catchUps.push(callback),
    });
    const settle = (): void => {
      for (let turn = 0; turn < 10; turn += 1) for (const client of [first, second]) client.turn();
    };

    for (const client of [first, second]) {
      client.temporaryAccounts = 'welcome';
      client.send('NICK flora', 'USER flora 0 * :flora');
      settle();
    }
    return { first, second, catchUps, settle };
  }

  it('admits the temporary account if the nick is free once it has caught up', () => {
    const { first, second, catchUps, settle } = connectTwice();
    first.send('QUIT');
    settle();

    catchUps[0]?.();
    settle();
    expect(second.received).toContain(' 001 flora ');
    expect(second.received).not.toContain(' 433 ');
  });

  it('refuses a nick that stays in use, and catches up only once for a connection', () => {
    const { second, catchUps, settle } = connectTwice();
    catchUps[0]?.();
    second.send('NICK flora');
    settle();

    expect(second.received.match(/ 433 /g)).toHaveLength(2);
    expect(catchUps).toHaveLength(1);
  });
});
