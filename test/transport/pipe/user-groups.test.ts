import { describe, expect, it } from 'vitest';
import { readNotice } from '../../../src/client/notices.ts';
import { readUserGroup } from '../../../src/client/user-groups.ts';
import { Team } from './team.ts';

const NOTICE = '!user-groups|';

describe('user groups in the protocol', () => {
  it('are listed with `since` only for the caller', () => {
    const team = new Team();
    team.ben.send('user-group|oncall|ben|yes', 'user-group|Devs|ben|yes');
    team.ann.send('user-group|oncall|ann|yes');

    expect(team.request(team.ann, 'user-groups').slice(0, -1).map(readUserGroup)).toStrictEqual([
      { name: 'Devs', members: ['ben'] },
      { name: 'oncall', since: team.lastMessageId, members: ['ann', 'ben'] },
    ]);
    expect(team.cleo.send('user-groups')).toEqual(['[@Devs: ben]', '[@oncall: ann, ben]', '[2 user groups]']);
  });

  it('are parsed with a membership from before the first message', () => {
    expect(readUserGroup('oncall|since=0|ann').since).toBe(0);
  });

  it('are announced at each change, and at login only if there are any', () => {
    const team = new Team();
    const { device, atLogin } = team.device('cleo');
    expect(atLogin).not.toContain(NOTICE);

    team.ben.send('user-group|oncall|ben|yes');
    expect(device.read()).toEqual([NOTICE]);
    expect(team.device('ann').atLogin).toContain(NOTICE);

    team.ben.send('user-group|oncall|ben|no');
    expect(device.read()).toEqual([NOTICE]);
    expect(readNotice('user-groups', '')).toEqual({ kind: 'user-groups' });
  });

  it("add a mention to a member's live Activity, and reload the counts on leaving", () => {
    const team = new Team();
    team.ben.send('user-group|oncall|ben|yes');
    const { device } = team.device('ben');
    device.send('#2|activity|watch');

    team.ann.send('3|#hall|@oncall look');
    expect(device.read()).toContainEqual(expect.stringMatching(/^!activity\|0\|.*@oncall look$/));
    expect(team.summary(team.ben)).toContain('mentions=1');

    expect(device.send('#3|user-group|oncall|ben|no')).toContain('!changed|');
    expect(team.summary(team.ben)).toContain('mentions=0');
  });
});
