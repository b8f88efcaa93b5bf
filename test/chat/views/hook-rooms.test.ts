/* How a webhook finds its rooms, and names users and rooms, by what they were called in an imported chat. */

import { describe, expect, it } from 'vitest';
import { MAX_OLD_NAME_LENGTH } from '../../../src/chat/state/conversation.ts';
import { VERSION_WITH } from '../../../src/chat/version-table.ts';
import { hookKeyOf } from '../../../src/transport/pipe/secret-hashes.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';
import { CODE, ImportedRooms } from './imported-rooms.ts';

describe("a webhook's view", () => {
  function withTwoRooms(): ImportedRooms {
    const rooms = new ImportedRooms();
    rooms.importRoom('slack T1 C04OPS0X1YZ', '#ops');
    rooms.importRoom('slack T1 C04DEV0X1YZ', '#dev');
    rooms.serve('#ops', '#dev');
    return rooms;
  }

  it("finds its own rooms by Slack's IDs, and no other room", () => {
    const rooms = withTwoRooms();
    rooms.importRoom('slack T1 C04PAY0X1YZ', '#payroll');
    rooms.importRoom('slack T1 C04ALL0X1YZ', '#hall', { entry: 'open' });
    const ids = ['C04DEV0X1YZ', 'C04PAY0X1YZ', 'C04ALL0X1YZ', 'C04NIL0X1YZ'];
    expect(ids.map((id) => rooms.find(id))).toEqual(['#dev', undefined, undefined, undefined]);
  });

  it('prefers an old ID to an equal ID from a response', () => {
    const rooms = withTwoRooms();
    const id = rooms.idOf('#ops');
    rooms.importRoom(`slack T1 ${id}`, '#digits');
    expect(rooms.find(id)).toBe('#ops');
    rooms.serve('#digits');
    expect(rooms.find(id)).toBe('#digits');
  });

  it("never takes a direct conversation's ID for a room", () => {
    const rooms = withTwoRooms();
    rooms.importRoom('slack T1 D04ANN0X1YZ', '#listed', { entry: 'open' });
    rooms.serve('#listed');
    expect(rooms.find('D04ANN0X1YZ')).toBeUndefined();
    expect(rooms.hook.names().room('D04ANN0X1YZ')).toBeUndefined();
  });

  it('finds no room by an ID that two of its own rooms have, whatever other rooms have it', () => {
    const rooms = withTwoRooms();
    rooms.importRoom('slack T2 C04DEV0X1YZ', '#dev2');
    expect(rooms.find('C04DEV0X1YZ')).toBe('#dev');
    rooms.serve('#dev2');
    expect(rooms.find('C04DEV0X1YZ')).toBeUndefined();
  });

  it("finds a room by its name in Mattermost, and tells equal names apart by the channel's team", () => {
    const rooms = withTwoRooms();
    rooms.importRoom('mattermost acme sales/town-square', '#town-square-sales');
    rooms.importRoom('mattermost acme acme/town-square', '#town-square-acme');
    rooms.serve('#town-square-sales');
    expect(rooms.find('town-square')).toBe('#town-square-sales');

    rooms.serve('#town-square-acme');
    expect(rooms.find('town-square')).toBeUndefined();
    expect(rooms.find('town-square', 'Acme')).toBe('#town-square-acme');

    rooms.asAnn({ kind: 'room', room: '#ops', setting: 'name', to: '#town-square' });
    expect(rooms.find('town-square')).toBe('#town-square');
    expect(rooms.find('town-square', 'sales')).toBe('#town-square-sales');
  });

  it('lists its own rooms in the order in which they were added', () => {
    const rooms = new ImportedRooms();
    rooms.importRoom('mattermost acme acme/ops', '#ops2');
    rooms.importRoom('mattermost acme acme/hall', '#hall', { entry: 'open' });
    rooms.importRoom('mattermost acme acme/payroll', '#payroll');
    rooms.serve('#hall', '#ops2');
    rooms.asAnn({ kind: 'room', room: '#ops2', setting: 'writes', to: 'nobody' });
    const common = { displayName: '', oldTeam: 'acme' };
    expect(rooms.hook.ownRooms()).toEqual([
      { ...common, index: 2, name: 'hall', oldNames: [], isPrivate: false, isArchived: false },
      { ...common, index: 1, name: 'ops2', oldNames: ['ops'], isPrivate: true, isArchived: true },
    ]);
  });

  it('names created and linked accounts by their IDs in Slack, until they are deleted', () => {
    const rooms = withTwoRooms();
    rooms.importUser('slack T1 U04ANN0X1YZ', 'ann');
    rooms.importUser('slack T1 U04BEN0X1YZ', 'ben2');
    rooms.importUser('mattermost acme U04CEM0X1YZ', 'cem');
    const people = () => ['ANN', 'BEN', 'CEM'].map((it) => rooms.hook.names().person(`U04${it}0X1YZ`));
    expect(people()).toEqual(['ann', 'ben2', undefined]);

    rooms.operate({ kind: 'delete', name: 'ben2' });
    rooms.chat.createUser('ben2');
    expect(people()).toEqual(['ann', undefined, undefined]);
  });

  it("names the user from its rooms' workspace if two workspaces have one ID", () => {
    const rooms = withTwoRooms();
    rooms.importUser('slack T2 U1', 'zoe');
    expect(rooms.hook.names().person('U1')).toBe('zoe');
    rooms.importUser('slack T3 U1', 'yan');
    expect(rooms.hook.names().person('U1')).toBeUndefined();
    rooms.importUser('slack T1 U1', 'ben');
    expect(rooms.hook.names().person('U1')).toBe('ben');
  });

  it('names only open rooms and its own', () => {
    const rooms = withTwoRooms();
    rooms.importRoom('slack T1 C04PAY0X1YZ', '#payroll');
    rooms.importRoom('slack T2 C04ALL0X1YZ', '#hall', { entry: 'open' });
    rooms.importRoom('slack T1 C04ALL0X1YZ', '#secret');
    const name = (id: string) => rooms.hook.names().room(id);
    expect(['C04DEV0X1YZ', 'C04ALL0X1YZ', 'C04PAY0X1YZ'].map(name)).toEqual(['dev', 'hall', undefined]);
    expect(['#dev', '#payroll'].map((it) => name(rooms.idOf(it)))).toEqual(['dev', undefined]);

    rooms.asAnn({ kind: 'room', room: '#hall', setting: 'entry', to: 'invited' });
    expect(name('C04ALL0X1YZ')).toBeUndefined();
  });

  it('forgets the ID of a deleted room, and follows it to the room of a new import', () => {
    const rooms = withTwoRooms();
    rooms.importRoom('slack T1 C04ALL0X1YZ', '#hall', { entry: 'open' });
    rooms.asNode({ kind: 'unbring', operator: 'root', from: '', origins: ['slack T1 C04ALL0X1YZ'] });
    expect(rooms.hook.names().room('C04ALL0X1YZ')).toBeUndefined();
    rooms.importRoom('slack T1 C04ALL0X1YZ', '#lobby', { entry: 'open' });
    expect(rooms.hook.names().room('C04ALL0X1YZ')).toBe('lobby');
  });

  it('has the same IDs after a restore from a snapshot', () => {
    const rooms = withTwoRooms();
    rooms.importUser('slack T1 U1', 'ben');
    const restored = copyOf(rooms.chat.machine).integrations().hook(hookKeyOf(CODE))!.names();
    expect([restored.person('U1'), restored.room('C04DEV0X1YZ')]).toEqual(['ben', 'dev']);
  });
});

describe('the old name of a room', () => {
  function withOps2(oldName = 'ops'): ImportedRooms {
    const rooms = new ImportedRooms();
    rooms.importRoom('slack T1 C1', '#ops2', { oldName });
    rooms.serve('#ops2');
    return rooms;
  }

  it('is unreadable in the log before its version', () => {
    const rooms = new ImportedRooms(VERSION_WITH.oldRoomNames - 1);
    expect(rooms.importRoom('slack T1 C1', '#ops2', { oldName: 'ops' }).kind).toBe('unreadable');
  });

  it('finds the room in any case and width', () => {
    expect(withOps2().find('OPS')).toBe('#ops2');
    expect(withOps2('ﾃﾞｰﾀ').find('データ')).toBe('#ops2');
  });

  it("yields to the present name of one of the webhook's own rooms, and of no other", () => {
    const rooms = withOps2();
    rooms.asAnn({ kind: 'found', room: '#ops', entry: 'open', shows: 'all' });
    expect(rooms.find('ops')).toBe('#ops2');
    rooms.serve('#ops');
    expect(rooms.find('ops')).toBe('#ops');
  });

  it("finds nothing if two of the webhook's rooms have it", () => {
    const rooms = withOps2();
    rooms.importRoom('slack T2 C2', '#ops3', { oldName: 'ops' });
    expect(rooms.find('ops')).toBe('#ops2');
    rooms.serve('#ops3');
    expect(rooms.find('ops')).toBeUndefined();
  });

  it('finds the room for no user, and leaves the name free', () => {
    const rooms = withOps2();
    expect(rooms.asAnn({ kind: 'topic', room: '#ops', topic: 'hi' }).kind).toBe('refused');
    expect(rooms.asAnn({ kind: 'found', room: '#ops', entry: 'open', shows: 'all' }).kind).toBe('done');
  });

  it('is not stored beyond its limit', () => {
    const oldNames = (length: number) => withOps2('x'.repeat(length)).hook.ownRooms()[0]!.oldNames;
    expect(oldNames(MAX_OLD_NAME_LENGTH)).toHaveLength(1);
    expect(oldNames(MAX_OLD_NAME_LENGTH + 1)).toEqual([]);
  });

  it('is in snapshots and in the hash', () => {
    const { machine } = withOps2().chat;
    const restored = copyOf(machine);
    expect(restored.integrations().hook(hookKeyOf(CODE))!.ownRooms()[0]!.oldNames).toEqual(['ops']);
    expect(restored.stateHash()).toBe(machine.stateHash());
    expect(withOps2('dev').chat.machine.stateHash()).not.toBe(machine.stateHash());
  });

  it('is deleted when the import is undone', () => {
    const rooms = withOps2();
    rooms.asNode({ kind: 'unbring', operator: 'root', from: '', origins: ['slack T1 C1'] });
    rooms.importRoom('slack T1 C1', '#ops2');
    rooms.serve('#ops2');
    expect(rooms.find('ops')).toBeUndefined();
  });
});
