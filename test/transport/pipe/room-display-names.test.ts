/* A room has an ASCII name, such as #buro, and may have a free-form display name, such as Büro. */

import { describe, expect, it } from 'vitest';
import { readChat, readRoom } from '../../../src/client/rooms.ts';
import { Team } from './team.ts';

describe('room display names', () => {
  it('accepts an explicit room name, which must be valid and gets a suffix if taken', () => {
    const team = new Team();
    expect(team.request(team.ann, 'create|#Büro|all|name=#buero')[0]).toBe('room=#buero');
    expect(team.request(team.ann, 'create|#事務所|name=#buero')[0]).toMatch(/^room=#buero-\d+$/);

    for (const args of ['#Küche|name=#küche', '#Küche|name=#', '#Küche|name=#a|name=#b', '#den|name=#cave'])
      expect(team.outcome(team.ann, `create|${args}`)).toMatch(/^invalid\|/);
  });

  it.each([
    ['#Büro Süd', '#buro-sud'],
    ['#日本語', '#room'],
    ['#a;b=c', '#a-b-c'],
    [`#${'x'.repeat(40)}`, `#${'x'.repeat(32)}`],
  ])('creating %s derives the name %s, and either name finds the room', (typed, name) => {
    const team = new Team();
    const displayName = typed.slice(1);

    expect(team.request(team.ann, `create|${typed}`)).toEqual([
      `room=${name}`,
      `ok|[you created ${name}, shown as ${displayName}]`,
    ]);

    expect(team.outcome(team.ben, `join|${typed}`)).toBe(`ok|[you are in ${name}]`);
    expect(team.request(team.ben, 'rooms').slice(0, -1).map(readRoom)).toContainEqual(
      expect.objectContaining({ name, displayName }),
    );
    expect(readChat(team.summary(team.ben, name)).displayName).toBe(displayName);
    expect(team.restored().conversations().room(team.account('ben'), typed)?.name).toBe(name);
  });

  it('adds a number to a derived name that is taken', () => {
    const team = new Team();
    expect(team.request(team.ann, 'create|#Häll')[0]).toBe('room=#hall-2');
  });

  it('reserves a display name until it is cleared or the room is renamed', () => {
    const team = new Team();
    team.ben.send('create|#den');
    expect(team.outcome(team.ann, 'room|#hall|display|Lobby')).toBe('ok|[#hall is shown as Lobby now]');

    const conflicting = [
      'create|#lobby',
      'room|#den|name|#LOBBY',
      'room|#den|display|lobby',
      'room|#den|display|Hall',
    ];
    for (const line of conflicting) expect(team.outcome(team.ben, line), line).toMatch(/^taken/);

    team.ann.send('room|#hall|display|Büro');
    expect(team.outcome(team.ben, 'create|#büro')).toMatch(/^taken/);
    expect(team.outcome(team.ben, 'room|#den|display|lobby')).toMatch(/^ok/);

    team.ben.send('room|#den|display|');
    team.ann.send('room|#hall|name|#atrium');
    expect(team.request(team.ann, 'rooms').join()).not.toContain('display=');
    expect(team.outcome(team.ben, 'create|#büro')).toMatch(/^ok/);
  });

  it('lets only room operators set it, and notifies members', () => {
    const team = new Team();
    const { device } = team.device('ben');
    expect(team.outcome(team.ben, 'room|#hall|display|Halle')).toMatch(/^denied/);

    team.ann.send('room|#hall|display|Große Halle');
    expect(team.cleo.read()).toEqual(['[ann set the display name of the room to Große Halle]']);
    expect(device.read()).toContain('!changed|');
    expect(team.cleo.send('rooms')[0]).toMatch(/^\[#hall \(Große Halle\) open/);
  });

  it.each([
    'create|#a\u{202e}b',
    `create|#${'ü'.repeat(65)}`,
    'create|#receiver',
    'room|#hall|display|ann-ben~2',
    'room|#hall|display|a|b',
    'room|#hall|display|\u{1b}[2J',
  ])('rejects %j', (line) => {
    const team = new Team();
    expect(team.outcome(team.ann, line)).toMatch(/^invalid/);
  });
});
