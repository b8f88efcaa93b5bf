/*
 * How operators and administrators learn that a chat refuses for lack of space, on three real nodes. The
 * tests build on each other. ann is an administrator, and her room #ops has the webhook `alerts`.
 */

import { connect } from 'node:net';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { formatAddress } from '../../src/config/address.ts';
import { conclave } from '../support/conclave.ts';
import type { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

const CODE = 'the-code-of-the-webhook-alerts';
const PASSWORD = 'plum-harbour-7';

let cluster: RealCluster;
let ann: LineClient;

const site = (node: string): string => `http://${formatAddress(cluster.node(node).http)}`;
const ask = async (line: string): Promise<string> => String(await ann.askAll(`#q|${line}`));

const post = async (node: string, path: string, body: BodyInit): Promise<number> =>
  (await fetch(site(node) + path, { method: 'POST', body, headers: { authorization: `Bearer ${CODE}` } }))
    .status;

function graph(bytes: number): FormData {
  const form = new FormData();
  form.append('files', new Blob([new Uint8Array(bytes)]), 'graph.png');
  return form;
}

const refusalsLoggedBy = (node: string, limit: string): readonly string[] =>
  cluster.linesOf(node).filter((line) => line.includes('for lack of space') && line.includes(`${limit}=`));

/** The limits at which any node reports a refusal. */
async function refusingLimits(): Promise<readonly string[]> {
  const statuses = await Promise.all(['n1', 'n2', 'n3'].map((node) => cluster.status(node)));
  const limits = statuses.flatMap((status) => status?.limitUsage ?? []);
  return [...new Set(limits.filter(({ refusedAt }) => refusedAt !== undefined).map(({ name }) => name))];
}

const untilNoneRefuses = (): Promise<unknown> =>
  until('no limit refuses', async () => (await refusingLimits()).length === 0);

beforeAll(async () => {
  cluster = await RealCluster.launch({ irc: true, limits: { whenFull: 'refuse' } });
  await until('the chat refuses', async () => (await cluster.status('n1'))?.whenFull === 'refuse');
  ann = await cluster.connect('n1');
  for (const line of [`1|ann|${PASSWORD}`, 'create|#ops', `hook|#ops|alerts|${CODE}`]) await ask(line);
  await conclave(cluster, 'users', 'grant-admin', 'ann');
  await conclave(cluster, 'limits', 'filesOfSenderMB=1');
});

afterAll(() => cluster?.remove());

describe("a webhook's files that are refused far below the limit", () => {
  it('are not reported before the first refusal', async () => {
    expect(await post('n1', `/hooks/${CODE}`, graph(600_000))).toBe(200);

    expect(await conclave.report(cluster, 'status')).not.toContain('filesOfSenderMB');
    expect(await ask('administration|limits')).not.toContain('filesOfSenderMB');
  });

  it('are logged once for a burst, with the name of the bot', async () => {
    for (let i = 0; i < 5; i++) expect(await post('n2', `/hooks/${CODE}`, graph(600_000))).toBe(507);

    await cluster.untilLogged('n2', 'for lack of space');
    expect(refusalsLoggedBy('n2', 'filesOfSenderMB')).toEqual([expect.stringContaining('alerts-bot')]);
  });

  it('appear in status, which still exits with 0, and in doctor, with the purge of the bot', async () => {
    const advice = /webhooks of ann use 57%.*refused.*filesOfSenderMB=2.*users purge alerts-bot --dry-run/;
    expect(await conclave.attempt(cluster, 'status')).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(advice),
    });
    expect(await conclave.report(cluster, 'status', '--json')).toMatch(advice);

    const stdout = await conclave.report(cluster, 'doctor');
    expect(stdout).toMatch(advice);
    expect(stdout).not.toContain('When it runs out');
  });

  it('are listed for administrators, and name nobody to others', async () => {
    expect(await post('n1', '/api/v4/files?filename=a.png', new Uint8Array(600_000))).toBe(507);

    expect(await ask('administration|limits')).toMatch(
      /percent=57;.*webhooksOf=ann;refused=yes;bots=alerts-bot/,
    );
    expect(await (await fetch(`${site('n1')}/status`)).text()).not.toMatch(/\bann\b|alerts-bot/);
  });

  it('still name the bot once its webhook is deleted', async () => {
    await ask('unhook|#ops|alerts');
    await until('n1 has deleted the webhook', async () => !(await ask('hooks|#ops')).includes('alerts'));

    expect(await conclave.report(cluster, 'status')).toContain('users purge alerts-bot --dry-run');
  });

  it('are no longer reported after the purge of the bot', async () => {
    await conclave(cluster, 'users', 'purge', 'alerts-bot');

    await untilNoneRefuses();
    expect(await conclave.report(cluster, 'status')).not.toContain('filesOfSenderMB');
    await ask(`hook|#ops|alerts|${CODE}`);
  });
});

describe('a refusal is reported until its limit is raised', () => {
  it("for a user's request for an upload", async () => {
    await conclave(cluster, 'limits', 'filesOfSenderMB=9', 'filesMB=1');
    expect(await post('n1', `/hooks/${CODE}`, graph(600_000))).toBe(200);

    expect(await ask('upload|600000')).toContain('filesMB=1');
    expect(await conclave.report(cluster, 'status')).toMatch(
      /filesMB=1 .*refused.*purge alerts-bot --dry-run/,
    );

    await conclave(cluster, 'limits', 'filesMB=2');
    await untilNoneRefuses();
  });

  it("for a user's upload with a ticket for a smaller file", async () => {
    const [url = ''] = /http\S+ticket=[^\s,]+/.exec(await ask('upload|1')) ?? [];
    const response = await fetch(url, { method: 'POST', body: new Uint8Array(1_600_000) });

    expect([response.status, await refusingLimits()]).toEqual([507, ['filesMB']]);
    await conclave(cluster, 'limits', 'filesMB=100');
    await untilNoneRefuses();
  });

  async function sendOverIrc(): Promise<void> {
    let received = '';
    const irc = connect(cluster.node('n2').irc ?? expect.unreachable());
    onTestFinished(() => void irc.destroy());
    irc.on('data', (bytes) => (received += String(bytes)));
    irc.write(`PASS ${PASSWORD}\r\nNICK ann\r\nUSER ann 0 * :Ann\r\n`);
    await until('IRC has joined', () => received.includes(' 366 '));
    irc.write('PRIVMSG #ops :hello\r\n');
  }

  it.each([
    ['a message over the pipe', () => ask('3|#ops|hello')],
    ["a webhook's text", () => post('n3', `/hooks/${CODE}`, 'hello')],
    ['a message over IRC', sendOverIrc],
  ])('for %s, on every node', async (_, send) => {
    await conclave(cluster, 'limits', `storedMessages=${(await cluster.status('n1'))?.messages}`);
    await send();

    for (const node of ['n1', 'n2', 'n3'])
      await until(`${node} reports the refusal`, async () =>
        (await cluster.status(node))?.limitUsage?.some(({ refusedAt }) => refusedAt !== undefined),
      );
    const { code, stdout } = await conclave.attempt(cluster, 'status');
    expect([code, stdout.match(/limits storedMessages=/g)?.length]).toEqual([0, 1]);
    expect(refusalsLoggedBy('n1', 'storedMessages')).not.toEqual([]);

    await conclave(cluster, 'limits', 'storedMessages=1000');
    await untilNoneRefuses();
    await post('n1', `/hooks/${CODE}`, 'so that the next limit differs');
    await cluster.hashesAtOneIndex();
  });

  it.each([
    ['rooms', 1, 'create|#more'],
    ['accounts', 2, '1|ben'],
  ])('for the limit %s', async (limit, inUse, line) => {
    await conclave(cluster, 'limits', `${limit}=${inUse}`);
    await ask(line);

    expect(await refusingLimits()).toEqual([limit]);
    await conclave(cluster, 'limits', `${limit}=100`);
    await untilNoneRefuses();
  });
});

it('a node that replays refusals at its start does not log them again', async () => {
  await cluster.kill('n3');
  const before = cluster.linesOf('n3').length;
  cluster.start('n3');
  await cluster.untilReady();

  expect(cluster.linesOf('n3').slice(before).join('\n')).not.toContain('for lack of space');
});
