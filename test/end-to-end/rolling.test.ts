import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Command } from '../support/command.ts';
import { Crowd } from '../support/crowd.ts';
import { IS_DEEP } from '../support/random-runs.ts';
import { until } from '../support/until.ts';

let crowd: Crowd;

beforeAll(async () => {
  // The log is cut behind snapshots all the time.
  crowd = await Crowd.gather({
    storage: { segmentBytes: 65_536, snapshotBytes: 65_536, trailingBytes: 0 },
  });
});

afterAll(() => crowd?.disperse());

// One cluster and its crowd go through all of it.
describe.runIf(IS_DEEP)('under load', () => {
  it('leadership can be handed from node to node', async () => {
    const { raised } = crowd;
    for (const id of raised.ids) {
      const { code, stderr } = await Command.run(
        ['transfer', id, '--config', raised.config.file],
        raised.folder,
      );
      expect([code, stderr]).toEqual([0, '']);
      await until(`${id} leads`, async () => (await raised.status('n1'))?.leader === id);
      await crowd.untilHeard();
    }
  });

  it('a leader that is stopped serves its clients until another leads', async () => {
    const { raised } = crowd;
    const leader = await raised.leader();
    await raised.kill(leader, 'SIGTERM');
    const places = ['elected leader', 'stopping', 'following ', 'closing connections'].map((text) =>
      raised.linesOf(leader).findLastIndex((line) => line.includes(`"msg":"${text}`)),
    );
    expect(places).toEqual(places.toSorted((a, b) => a - b));
    expect(places).not.toContain(-1);
    raised.start(leader);
    await raised.untilNodeReady(leader);
  });

  it('all nodes can be stopped and started one after the other', async () => {
    const { raised } = crowd;
    for (const id of raised.ids) {
      expect(await raised.kill(id, 'SIGTERM')).toEqual({ code: 0, signal: null });
      await crowd.untilHeard();
      raised.start(id);
      await raised.untilNodeReady(id);
    }
  });

  it('a node that was away for longer than the log reaches back is brought back by a snapshot', async () => {
    const { raised } = crowd;
    await raised.kill('n3');
    const { lastIndex = 0 } = (await raised.status('n1')) ?? {};
    await until('both others have dropped what n3 would need', async () => {
      const statuses = await Promise.all(['n1', 'n2'].map((id) => raised.status(id)));
      return statuses.every((status) => status !== undefined && status.firstIndex > lastIndex + 1);
    });
    const since = raised.linesOf('n3').length;
    raised.start('n3');
    await raised.untilNodeReady('n3');
    await raised.untilSaid('n3', 'loaded a snapshot at', since);
  });

  it('all nodes can be killed at once: what was acknowledged is there when they are back', async () => {
    await crowd.raised.killAll('SIGKILL');
    crowd.raised.startAll();
    await crowd.raised.untilReady();
    await crowd.untilHeard();
    await crowd.expectNothingLost();
  });
});
