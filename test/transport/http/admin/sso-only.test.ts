/* The operator's choice of whom single sign-on admits: `sso setup --only`, and `sso only`. */

import { describe, expect, it } from 'vitest';
import { operatedChat } from './operated-chat.ts';

const SETUP = { issuer: 'https://id.example', client: 'chat', secret: 'hush', name: 'Acme', days: 5 };

/** A cluster that an older release has set up without `--only`. */
function olderCluster(login: 'on' | 'off') {
  const { chat, operate, request } = operatedChat(12);
  operate({ kind: 'login', login, ...SETUP, only: '', mail: 'trusted' });
  return { request, people: () => chat.machine.people() };
}

describe('sso setup', () => {
  it.each([{}, { only: '' }, { only: 'all' }, { only: 'groups=' }])('is refused with %j', async (only) => {
    const { chat, request } = operatedChat();
    expect((await request('POST', '/login', { ...SETUP, ...only })).message).toContain('--only is required');
    expect(chat.machine.people().provider).toBeNull();
  });

  it('stores everyone as a claim that each ID token has', async () => {
    const { chat, request } = operatedChat();
    await request('POST', '/login', { ...SETUP, only: 'everyone' });
    expect(chat.machine.people().provider?.only).toBe('aud=chat');
  });
});

describe('sso only', () => {
  it.each([
    ['on', 'everyone', 'aud=chat'],
    ['on', 'groups=staff', 'groups=staff'],
    ['off', 'groups=staff', 'groups=staff'],
  ] as const)('changes only the claim while single sign-on is %s, to %s', async (login, only, stored) => {
    const { request, people } = olderCluster(login);
    const [provider, settings] = [people().provider, people().access.storedProvider];

    const { message } = await request('POST', '/login/only', { only });
    expect(message).toContain(`Replaced --only: it was not set, and is now ${only}.`);
    expect(people().access.storedProvider).toEqual({ ...settings, only: stored });
    expect(people().provider).toEqual(provider && { ...provider, only: stored });
  });

  it('is refused without a claim, or before a setup', async () => {
    const { request } = olderCluster('on');
    expect((await request('POST', '/login/only', { only: 'staff' })).message).toContain('must be a claim');
    expect((await operatedChat().request('POST', '/login/only', { only: 'a=b' })).message).toContain(
      'no provider is known yet',
    );
  });

  it('is named by sso on until the operator has chosen', async () => {
    const { request } = olderCluster('off');
    expect((await request('POST', '/login', { issuer: 'on' })).message).toContain(
      'conclave sso only everyone',
    );
  });
});
