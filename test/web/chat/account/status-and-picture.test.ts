/*
 * Tests the expiry of a user's status, and the cropping of a profile picture. A crop is a square, given by
 * its center (`x`, `y`, in pixels) and its zoom. Moves and finger positions are fractions of its side.
 */

import { expect, it } from 'vitest';
import { readPerson } from '../../../../src/client/people.ts';
import { expiryTime } from '../../../../src/web/chat/account/schedules.tsx';
import { emptyState } from '../../../../src/web/chat/model/chat-state.ts';
import { dragCrop, largestCrop, moveCrop, sideOf } from '../../../../src/web/chat/model/crop.ts';
import { nextStatusEnd, withoutEndedStatuses } from '../../../../src/web/chat/model/schedules.ts';

it.each([
  ['after30Minutes', 23, new Date(2026, 11, 23, 12, 30)],
  ['afterToday', 31, new Date(2027, 0, 1)],
  ['afterThisWeek', 21, new Date(2026, 11, 28)],
  ['afterThisWeek', 27, new Date(2026, 11, 28)],
] as const)('a status with the expiry %s, set at noon on December %i, expires at %s', (expiry, day, time) => {
  expect(expiryTime(expiry, '', new Date(2026, 11, day, 12))).toBe(time.toISOString());
});

it('statuses are cleared in order of expiry, and those without an expiry stay', () => {
  // Profiles as the server sends them. The fields include the expiry (`until`) and the status text.
  const profiles = [
    'ann|until=2026-12-21T13:00Z||lunch|',
    'ben|until=2026-12-21T12:00Z||call|',
    'cem|||here|',
  ];
  let state = {
    ...emptyState,
    people: new Map(profiles.map(readPerson).map((person) => [person.name, person])),
  };
  const expire = (): readonly string[] => {
    state = { ...state, people: new Map(withoutEndedStatuses(state, nextStatusEnd(state.people)).people) };
    return [...state.people.values()].map(({ status }) => status);
  };
  expect(expire()).toEqual(['lunch', '', 'here']);
  expect(expire()).toEqual(['', '', 'here']);
  expect(nextStatusEnd(state.people)).toBe(Infinity);
});

it('the crop of a profile picture stays inside the image when it is moved or zoomed out', () => {
  const size = { width: 400, height: 200 };
  expect(moveCrop(largestCrop(size), size, 9, 9)).toEqual({ x: 300, y: 100, zoom: 1 });
  const corner = moveCrop({ ...largestCrop(size), zoom: 4 }, size, -9, -9);
  expect([corner.x, corner.y, sideOf(corner, size)]).toEqual([25, 25, 50]);
  expect(moveCrop({ ...corner, zoom: 1 }, size)).toEqual({ x: 100, y: 100, zoom: 1 });
});

it('dragging one finger moves the crop, and pinching zooms it between 1 and 4', () => {
  const size = { width: 400, height: 200 };
  const drag = (from: number, to: number, secondFinger?: { x: number; y: number }) =>
    dragCrop(largestCrop(size), size, { x: from, y: 0 }, { x: to, y: 0 }, secondFinger);
  const secondFinger = { x: 0, y: 0 };
  expect(drag(0.25, 0.5)).toEqual({ x: 150, y: 100, zoom: 1 });
  expect(drag(0.25, 0.5, secondFinger)).toEqual({ x: 187.5, y: 100, zoom: 2 });
  expect(drag(0.01, 1, secondFinger).zoom).toBe(4);
  expect(drag(0.5, 0, secondFinger).zoom).toBe(1);
  expect(drag(0, 0, secondFinger)).toEqual(largestCrop(size));
});
