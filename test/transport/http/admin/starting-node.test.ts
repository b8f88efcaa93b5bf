import Fastify from 'fastify';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { FLOOR } from '../../../../src/chat/version-table.ts';
import { addLimitsRoutes } from '../../../../src/transport/http/admin/limits-routes.ts';
import { addPeopleRoutes } from '../../../../src/transport/http/admin/people-routes.ts';
import { addSettingsRoutes } from '../../../../src/transport/http/admin/settings-routes.ts';
import { holdRequestsWhileStarting } from '../../../../src/transport/http/admin/starting-node.ts';
import { Chat } from '../../../chat/harness.ts';
import { adminSourceWith } from './stub-admin-source.ts';

function startNode(isStarting: () => boolean, { machine } = new Chat()) {
  const source = adminSourceWith({ isStarting, settings: () => ({ shared: {} }) });
  const app = Fastify();
  holdRequestsWhileStarting(app, source);
  addLimitsRoutes(app, source);
  addSettingsRoutes(app, source);
  addPeopleRoutes(app, { ...source.people, views: () => machine.people() }, source);
  return app;
}

it.each(['/limits', '/settings?shared'])('GET %s waits until the node has started', async (url) => {
  let polls = 0;
  const reply = await startNode(() => ++polls < 3).inject({ url });
  expect(reply.statusCode).toBe(200);
  expect(polls).toBeGreaterThanOrEqual(3);
});

describe("an operator command that needs a version above the cluster's", () => {
  /** No command needs more than the floor, so this one and the version before it stand in for such a pair. */
  function post(isStarting: () => boolean) {
    const app = startNode(isStarting, new Chat({}, { version: FLOOR - 1 }));
    return app.inject({ method: 'POST', url: '/login/signature', payload: { check: 'on' } });
  }

  it('advises no upgrade if the start takes too long', async () => {
    vi.useFakeTimers({ toFake: ['performance'] });
    onTestFinished(() => void vi.useRealTimers());

    const reply = await post(() => {
      vi.advanceTimersByTime(10_000);
      return true;
    });
    expect([reply.statusCode, reply.body]).toEqual([409, expect.stringContaining('still starting')]);
  });

  it('advises an upgrade once the node has started', async () => {
    const reply = await post(() => false);
    expect([reply.statusCode, reply.body]).toEqual([409, expect.stringContaining('conclave upgrade')]);
  });
});
