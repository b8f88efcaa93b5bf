/* `picture|ID` sets an upload as the profile picture, and `picture|` removes it. */

import { describe, expect, it } from 'vitest';
import { runView } from '../../../src/base/run-view.ts';
import { messageId } from '../../../src/chat/ids.ts';
import { readPerson } from '../../../src/client/people.ts';
import { readMember } from '../../../src/client/rooms.ts';
import { exportPage } from '../../../src/transport/http/admin/person-export.ts';
import type { SimulatedConnection } from './pipe-harness.ts';
import { Team } from './team.ts';

/** Ann's profile as `viewer` sees it. */
const profileOfAnn = (team: Team, viewer: SimulatedConnection = team.ben) =>
  readPerson(team.request(viewer, 'people|@ann')[0] ?? '');

describe('profile picture', () => {
  it('appears in profiles and member lists, and its file survives a snapshot', () => {
    const team = new Team();
    const { device } = team.device('ben');
    team.request(device, 'who|on', '2');
    const id = team.upload('ann');

    expect(team.outcome(team.ann, `picture|${id}`)).toBe('ok|[your picture is set]');

    expect(device.read()).toContain('!profile|ann');
    expect(profileOfAnn(team).picture).toBe(id);
    expect(readMember(team.request(team.ben, 'members|#hall')[0] ?? '').picture).toBe(id);

    const files = team.restored().files();
    expect([...(files?.all() ?? [])]).toEqual([files?.find(id)]);
    expect(files?.find(id)?.name).toBe('picture');
  });

  it('is deleted when it is replaced or removed, or its account is deleted', () => {
    const team = new Team();
    const files = team.machine.files();
    const [first, second, third] = [team.upload('ann'), team.upload('ann'), team.upload('ben')];
    team.request(team.ann, `picture|${first}`);
    team.request(team.ben, `picture|${third}`);
    // `takeChanges` returns the files added and removed since its last call. Discard the earlier ones.
    files.takeChanges();

    team.request(team.ann, `picture|${second}`);
    expect(files.takeChanges()).toEqual({ kind: 'some', added: [second], removed: [first] });

    team.request(team.ann, 'picture|');
    team.request(team.ben, '5|ben123');
    expect(files.takeChanges()).toEqual({ kind: 'some', added: [], removed: [second, third] });
    expect(files.count).toBe(0);
  });

  it('is never evicted to free space, but counts against the storage limit', () => {
    const team = new Team();
    // Limit one file, all files and one sender's files to 256 KiB each. Only one attachment fits beside the
    // picture.
    team.chat.n1.service.nodeCommands.limitFiles(
      { file: 2 ** 18, inAll: 2 ** 18, ofSender: 2 ** 18 },
      () => {},
    );
    const id = team.upload('ann');
    team.request(team.ann, `picture|${id}`);

    for (let at = 0; at < 3; at += 1)
      team.request(team.ann, `file|#hall|${team.upload('ann', { bytes: 200_000 })}|`);

    expect(team.machine.files().count).toBe(2);
    expect(team.machine.files().find(id)).not.toBeNull();
    expect(team.outcome(team.ben, `picture|${team.upload('ben')}`)).toMatch(/^full/);
  });

  it.each([
    { type: 'image/svg+xml' },
    { bytes: 2 ** 18 + 1 },
    { width: 1_025 },
    { width: null, height: null },
  ])('rejects an upload with %j', (upload) => {
    const team = new Team();
    expect(team.outcome(team.ann, `picture|${team.upload('ann', upload)}`)).toMatch(/^invalid.*a picture/);
  });

  it('can be set again to the same upload', () => {
    const team = new Team();
    const line = `picture|${team.upload('ann')}`;
    for (const _ of ['first', 'repeated'])
      expect(team.outcome(team.ann, line)).toBe('ok|[your picture is set]');
  });

  it('is deleted by an operator, with one audit entry', () => {
    const team = new Team();
    const id = team.upload('ann');
    team.request(team.ann, `picture|${id}`);
    const files = team.machine.files();
    files.takeChanges();

    for (const _ of ['first', 'repeated'])
      team.chat.n1.service.nodeCommands.operate('root', { kind: 'remove-picture', name: 'ann' }, () => {});
    team.chat.settle();

    expect(profileOfAnn(team).picture).toBeUndefined();
    expect(files.takeChanges()).toEqual({ kind: 'some', added: [], removed: [id] });
    expect(team.restored().people().auditLog).toMatchObject([{ what: 'remove-picture', subject: 'ann' }]);
  });

  it('does not share its file with an imported message', () => {
    const team = new Team();
    const id = team.upload('ann');
    team.request(team.ann, `picture|${id}`);
    const file = team.machine.files().find(id);

    // Import (`bring`) a message that claims the picture's file. It must arrive as plain text.
    const line = {
      by: 0,
      laterMs: 1,
      answersBeforeMs: 0,
      kind: 'text',
      text: 'old',
      isPinned: false,
    } as const;
    const beginning = { kind: 'room', name: '#old', topic: '', aside: '' } as const;
    const batch = { origin: 'slack', beginning, after: 0, authors: [], opening: null };
    team.chat.n1.service.nodeCommands.submit(
      { kind: 'bring', ...batch, lines: [{ ...line, reactions: [], file }] },
      () => {},
    );
    team.chat.settle();

    expect([
      team.machine.exportViews().text(messageId(team.lastMessageId))?.text,
      team.machine.files().count,
    ]).toEqual(['old', 1]);
  });

  it("is included in the user's data export, with their other settings", async () => {
    const team = new Team();
    const picture = team.upload('ann');
    team.request(team.ann, `picture|${picture}`);
    team.ann.send('3|#hall|hello');
    team.ann.send(`mute|${team.lastMessageId}|yes`, 'profile|hours|22:00-07:00 UTC', 'profile|status|here');

    const person = team.machine.people().byName('ann')!;
    const { records } = await runView(exportPage(person, team.machine.conversations(), [], 0));

    expect(records[0]).toMatchObject({
      picture,
      status: 'here',
      quietHours: '22:00-07:00 UTC',
      activity: { muted: [team.lastMessageId] },
    });
  });

  it('cannot share its file with a message or another picture', () => {
    const team = new Team();
    const [picture, sent] = [team.upload('ann'), team.upload('ann')];
    team.request(team.ann, `picture|${picture}`);
    team.request(team.ann, `file|#hall|${sent}|`);

    for (const line of [`picture|${picture}`, `picture|${sent}`, `file|#hall|${picture}|`])
      expect(team.outcome(team.ben, line), line).toMatch(/^not-found/);
    for (const line of [`picture|${sent}`, `file|#hall|${picture}|`])
      expect(team.outcome(team.ann, line), line).toMatch(/^conflict/);
  });
});
