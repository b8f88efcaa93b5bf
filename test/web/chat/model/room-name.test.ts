/*
 * A room has a name for links and commands, and may have a free-form display name. `roomName` makes a valid
 * name from typed text. `suggestedName` derives one from a display name, or returns '' if it cannot.
 */

import { expect, it } from 'vitest';
import { roomName, suggestedName } from '../../../../src/web/chat/model/room-name.ts';

it.each([
  ['#Lobby_1.b', '#Lobby_1.b'],
  [' hut  weekend ', '#hut-weekend'],
  ['Büro & Küche', '#Buero-Kueche'],
  ['Bu\u0308ro', '#Buero'],
  ['Übung', '#Uebung'],
  ['Équipe d’été!', '#Equipe-dete'],
  ['straße', '#strasse'],
  ['a|invited', '#a-invited'],
  ['会议', '#会议'],
])('roomName turns %j into %s', (typed, name) => {
  expect(roomName(typed)).toBe(name);
});

it.each([
  ['Büro Süd', '#buero-sued'],
  ['🎉 2027', '#2027'],
  [`${'a'.repeat(31)} b`, `#${'a'.repeat(31)}`],
  ['日本語', ''],
  ['IT отдел', ''],
  ['🎉', ''],
])('suggestedName turns the display name %j into %j', (typed, name) => {
  expect(suggestedName(typed)).toBe(name);
});
