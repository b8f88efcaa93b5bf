import { expect, it } from 'vitest';
import { readPerson } from '../../../../src/client/people.ts';
import { readRoom } from '../../../../src/client/rooms.ts';
import { bestFirst } from '../../../../src/web/chat/navigation/directory.tsx';

it('bestFirst ranks exact matches, then prefixes, and users before their group conversations', () => {
  // #~x1 is the internal name of a group conversation, and `talk` lists its other members.
  const rooms = new Map([['#~x1', readRoom('#~x1|entry=invited;members=2;role=member;talk=ben,zoe|')]]);
  const people = new Map([['tom', readPerson('tom|online=yes;bot=no|Tom Bennett||')]]);
  const names = ['#clubbing', '#ruben', '#~x1', '#our.benches', 'ben', 'tom'];
  expect(bestFirst({ rooms, people }, names, 'ben')).toEqual([
    'ben',
    '#our.benches',
    'tom',
    '#~x1',
    '#clubbing',
    '#ruben',
  ]);
});
