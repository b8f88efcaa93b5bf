/* The scenes for the features of version 13. `scenes.ts` explains what a scene is. */

import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../../src/base/units.ts';
import type { ReplayedFeature } from '../../../src/chat/version-table.ts';
import { create } from '../../chat/harness.ts';
import type { ScriptedChat } from './scripted-chat.ts';

/** Signs eve and fay up as guests of ann's room `#hall`. */
function admitGuests(chat: ScriptedChat): void {
  chat.type('ann', 'create|#hall|all');
  chat.asOperator(
    { kind: 'registration', registration: 'invited' },
    { kind: 'invite', key: 'k1', uses: 2, forMs: DAY_MS, note: '', guestRoom: '#hall' },
  );
  for (const name of ['eve', 'fay'])
    chat.signUp(name, { kind: 'register', invitation: 'k1', name, passwordHash: 'hash' });
}

export const VERSION_13_SCENES: Partial<Record<ReplayedFeature, (chat: ScriptedChat) => void>> = {
  recentSignIns(chat) {
    for (const name of ['eve', 'fay']) chat.signUp(name, create(name, 'hash'));
    chat.chat.advanceTime(HOUR_MS);
    chat.upgrade();

    chat.type('eve', '5|eve123');
    const account = chat.account('fay');
    const proof = { kind: 'checked', account, credentialVersion: 1, passwordMatches: true } as const;
    chat.do('fay', { kind: 'verified', proof });
  },

  chosenUsers(chat) {
    const provider = { issuer: 'https://login.example', client: 'chat', secret: 'secret', name: '' };
    chat.asOperator({ kind: 'login', login: 'on', ...provider, only: '', mail: 'verified', days: 30 });
    chat.upgrade();
    chat.signUp('eve', { kind: 'vouch', company: 'c1', name: 'eve', mail: 'e@m.test', displayName: '' });
  },

  leaversInvitations(chat) {
    for (const name of ['eve', 'fay']) {
      chat.asOperator({ kind: 'invite', key: name, uses: 9, forMs: DAY_MS, note: '' });
      chat.signUp(name, { kind: 'register', invitation: name, name, passwordHash: 'hash' });
    }
    chat.asOperator({ kind: 'ban', name: 'eve', note: '' });
    chat.upgrade();
    chat.asOperator({ kind: 'delete', name: 'fay' });
  },

  fixedFirstRooms(chat) {
    // A typed `hook` would be strict, and so have a fixed first room already.
    for (const room of ['#hall', '#den']) {
      chat.type('ann', `create|${room}`);
      chat.do('ann', { kind: 'hook', room, name: 'disk', key: 'k1' });
    }
    chat.upgrade();
    chat.type('ann', 'unhook|#hall|disk');
  },

  keptRooms(chat) {
    chat.type('ann', 'create|#hall|all', 'add|#hall|ben');
    chat.type('ben', '3|#hall|the plan', 'leave|#hall');
    chat.upgrade();
    chat.type('ann', 'leave|#hall');
  },

  reservedNames(chat) {
    chat.signUp('eve', create('eve', 'hash'));
    chat.type('eve', 'create|#den');
    chat.upgrade();
    chat.type('eve', 'room|#den|name|#nook', '5|eve123');
    chat.signUp('eve');
    chat.type('ann', 'create|#den');
  },

  erasedSettings(chat) {
    chat.set('fileAccess', '"link"');
  },

  alarms(chat) {
    const server = { server: 'smtp://mail.example', from: 'chat@example.com', user: '', password: '' };
    chat.asOperator(
      { kind: 'mail', mail: 'on', ...server },
      { kind: 'address', name: 'ann', mail: 'ann@example.com' },
      { kind: 'grant-admin', name: 'ann' },
    );
    chat.upgrade();

    // The last snapshot has a raised alarm whose node is back, and a notice that is not yet sent.
    for (let minute = 0; minute <= 12; minute += 1) {
      const verdict = minute <= 10 ? 'faulty' : 'well';
      chat.asNode({ kind: 'alarm', fault: 'down', node: 'n2', verdict, text: `n2 is ${verdict}` });
      chat.chat.advanceTime(MINUTE_MS);
    }
  },

  separatedGuests(chat) {
    admitGuests(chat);
    chat.type('eve', '3|fay|hello');
    chat.upgrade();
    chat.type('ann', 'remove|#hall|fay');
    chat.type('eve', '3|fay|are you still there?');
  },

  guestFreeWelcome(chat) {
    admitGuests(chat);
    chat.upgrade();
    chat.asOperator({ kind: 'welcome', rooms: '#hall' });
  },
};
