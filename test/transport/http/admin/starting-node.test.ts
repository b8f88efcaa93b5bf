import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { DEFAULT_CONVERSATION_LIMITS } from '../../../../src/chat/state/conversation.ts';
import type { StatusSource } from '../../../../src/status/node-status.ts';
import { buildHttpApp } from '../../../../src/transport/http/http-server.ts';
import { adminSourceWith } from './stub-admin-source.ts';

/** Requests the URL of a node that has limits and shared settings as soon as `isReady` holds. */
function get(url: string, isStarting: () => boolean, isReady = () => false) {
  const admin = adminSourceWith({
    isStarting,
    conversationLimits: () => (isReady() ? DEFAULT_CONVERSATION_LIMITS : null),
    settings: () => (isReady() ? { shared: {} } : {}),
  });
  const app = buildHttpApp({ address: { host: '127.0.0.1', port: 0 }, source: {} as StatusSource, admin });
  return app.inject({ url, headers: { host: 'localhost' } });
}

describe.each(['/limits', '/settings?shared'])('GET %s under old rules', (url) => {
  it('waits until the node has started', async () => {
    let polls = 0;
    const reply = await get(
      url,
      () => ++polls < 3,
      () => polls >= 3,
    );
    expect(reply.statusCode).toBe(200);
  });

  it('advises no upgrade if the start takes too long', async () => {
    vi.useFakeTimers({ toFake: ['performance'] });
    onTestFinished(() => void vi.useRealTimers());

    const reply = await get(url, () => {
      vi.advanceTimersByTime(10_000);
      return true;
    });
    expect([reply.statusCode, reply.body]).toEqual([409, expect.stringContaining('still starting')]);
  });

  it('advises an upgrade once the node has started', async () => {
    expect((await get(url, () => false)).body).toContain('conclave upgrade');
  });
});
