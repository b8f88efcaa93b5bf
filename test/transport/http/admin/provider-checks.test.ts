/* The operator commands `sso signature` and `sso factor`, and what `sso setup` and `doctor` do about them. */

import { pino } from 'pino';
import { describe, expect, it } from 'vitest';
import { NEWEST } from '../../../../src/chat/version-table.ts';
import { SsoAndMail } from '../../../../src/node/sso-and-mail.ts';
import { operatedChat } from './operated-chat.ts';

const SETUP = { issuer: 'https://login.example', client: 'chat', only: 'everyone' };

function startNode({ chat, request } = operatedChat()) {
  const node = new SsoAndMail({
    node: 'n1',
    views: chat.machine,
    logger: pino({ enabled: false }),
    clock: { nowMs: () => 0, skewMs: 0 },
    site: () => null,
    submit: () => undefined,
  });

  return {
    post: async (url: string, body: object): Promise<string> => (await request('POST', url, body)).message,
    provider: () => node.logins.provider,
    advice: () => node.advice(),
    problems: () => node.check(''),
  };
}

describe('the signature check', () => {
  it('is on for a new provider', async () => {
    const { post, provider, advice } = startNode();
    expect(await post('/login', SETUP)).toContain('signature check of ID tokens is on');
    expect([provider()?.signature, advice()]).toEqual(['on', []]);
  });

  it.each(['on', 'off'])('is only suggested for an older provider, until it is turned %s', async (check) => {
    const older = operatedChat(11, NEWEST);
    const defaults = { secret: '', name: 'Acme', only: '', mail: 'verified', days: 30 } as const;
    older.operate({ kind: 'login', login: 'on', ...SETUP, ...defaults });
    older.chat.machine.behaviourChanged(NEWEST);

    const { post, provider, advice } = startNode(older);
    await post('/login', SETUP);
    expect(provider()?.signature).toBe(undefined);
    expect(advice()).toEqual([expect.stringContaining('conclave sso signature on')]);

    await post('/login/signature', { check });
    expect([provider()?.signature, advice()]).toEqual([check, []]);
  });

  it('is turned on again by a setup of another issuer, which keeps the factor', async () => {
    const { post, provider } = startNode();
    await post('/login', SETUP);
    await post('/login/signature', { check: 'off' });
    await post('/login/factor', { claim: 'acr=2' });

    expect(await post('/login', { ...SETUP, issuer: 'https://new.example' })).toContain('acr=2');
    expect(provider()).toMatchObject({ signature: 'on', factor: 'acr=2' });
  });
});

it.each(['on', 'off'])('a repeated setup keeps the factor, and the signature check %s', async (check) => {
  const { post, provider } = startNode();
  await post('/login', SETUP);
  await post('/login/signature', { check });
  await post('/login/factor', { claim: 'amr=mfa' });

  for (const issuer of [SETUP.issuer, `${SETUP.issuer}/`, 'off', 'on'])
    await post('/login', { ...SETUP, issuer });
  await post('/login/secret', { secret: 'new' });
  expect(provider()).toMatchObject({ signature: check, factor: 'amr=mfa' });
});

describe('sso factor', () => {
  it('refuses a malformed claim, and ends with off', async () => {
    const { post, provider } = startNode();
    await post('/login', SETUP);
    await post('/login/factor', { claim: 'amr=otp,hwk' });

    for (const claim of ['', 'on', 'mfa', 'amr=', 'amr=otp,', 'amr=otp, hwk', 'groups=mfa'])
      expect(await post('/login/factor', { claim })).toContain('such as amr=mfa');
    expect(provider()?.factor).toBe('amr=otp,hwk');

    await post('/login/factor', { claim: 'off' });
    expect(provider()?.factor).toBe(undefined);
  });

  it('needs a provider, as sso signature does', async () => {
    const { post } = startNode();
    expect(await post('/login/factor', { claim: 'amr=mfa' })).toContain('no provider is known');
    expect(await post('/login/signature', { check: 'on' })).toContain('no provider is known');
  });
});

it('has doctor name sso only until an operator has chosen whom single sign-on admits', async () => {
  const older = operatedChat();
  const defaults = { secret: '', name: 'Acme', only: '', mail: 'verified', days: 30 } as const;
  older.operate({ kind: 'login', login: 'on', ...SETUP, ...defaults });

  const { post, problems } = startNode(older);
  expect((await problems()).join()).toContain('conclave sso only CLAIM=VALUE');
  await post('/login/only', { only: 'everyone' });
  expect((await problems()).join()).not.toContain('sso only');
});
