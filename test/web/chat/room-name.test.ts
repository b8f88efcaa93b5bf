import { expect, it } from 'vitest';
import { roomName } from '../../../src/web/chat/model/room-name.ts';

it.each([
  ['#Lobby_1.b', '#Lobby_1.b'],
  [' hut  weekend ', '#hut-weekend'],
  ['Büro & Küche', '#Buro-Kuche'],
  ['Bu\u0308ro', '#Buro'],
  ['Équipe d’été!', '#Equipe-dete'],
  ['straße', '#strasse'],
  ['a|invited', '#a-invited'],
  ['会议', '#会议'],
])('the room name for %j is %s', (typed, name) => {
  expect(roomName(typed)).toBe(name);
});
