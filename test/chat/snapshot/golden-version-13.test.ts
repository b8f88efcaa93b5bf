/*
 * Golden results, state hashes and snapshot items for version 13 of the rules. Never change these values,
 * because released nodes would decide otherwise, compute another hash, or be unable to read a snapshot.
 */

import { describe } from 'vitest';
import { itKeepsItsGolden, type Golden } from './golden-scenario.ts';
import { playAccounts, playAlarms, playRooms, playSwitch } from './version-13-scenarios.ts';

const ACCOUNTS: Golden = {
  steps: [
    'delete refused:delete-needs-sign-in a3639b9feeb9a05a',
    'verified noted c0afac4a0e3f4902',
    'delete deleted 6e40ef4f41db8117',
    'verified noted 599a7152b2b8f073',
    'create refused:name-used-recently 599a7152b2b8f073',
    'found founded eabf1c572952612d',
    'leave left a437a15f03349d28',
    'found refused:name-used-recently 9ba0e3860b1fb3ea',
    'invite ordered:1 5c83c7b8fb2e831b',
    'register created 871a8ccb0348674d',
    'ban ordered:0 fd7710a66eacee56',
    'register refused:no-invitation fd7710a66eacee56',
    'login ordered:0 f2e6e9062b833913',
    'vouch refused:sso-creates-none f2e6e9062b833913',
  ],
  // Clients, connections, people, invitations, and reserved names.
  itemCodes: [5, 9, 23, 24, 45],
  items: [
    '23 0103030000',
    '23 0204040000',
    '23 048eadf180bd318eadf180bd310001001701',
    '45 042364656e0290edd6d509',
    '45 03657665038cedd6d509',
    '5 000570686f6e650104000901',
    '9 010001000003010300000401018ddddb01',
    '9 02000200000301040000',
    '9 03000000000401038bdddb01',
    '9 0501000570686f6e65000000',
  ],
  digest: 'c7fea4a91aa4fbe305b58fd614c14ee862e91bc7ab72952c0ba6c03459c88917',
};

const ROOMS: Golden = {
  steps: [
    'hook hook-made 1c7632eca733b3a2',
    'hook hook-made 114ef4eda62cf723',
    'unhook hook-ended e3ee39a5662273f0',
    'registration ordered:0 149f02b680caa128',
    'make-guest ordered:1 47b092aeaf003248',
    'make-guest ordered:1 b736f18f92729b59',
    'welcome refused:room-has-guests a976146214fe28a9',
    'send sent 56e0a46ff0067530',
    'remove removed cfd8dc73612991db',
    'send refused:guests-separated cfd8dc73612991db',
    'welcome ordered:1 b6560081b69d3f2a',
    'add refused:welcome-room b6560081b69d3f2a',
    'leave left 706d2e5c78884fc2',
    'leave left 1a7530abd862cc52',
  ],
  // Webhooks, and their further rooms.
  itemCodes: [29, 37],
  items: ['29 040201ffffffffffffffffffffffffffffffff0203626f6285d095ffbc3100000401'],
  digest: '82b8a637569405d7ccfa8783368736614c2012a74815db656bb635792213b5ec',
};

const ALARMS: Golden = {
  steps: [
    'grant-admin ordered:0 1d39427be52b4dbd',
    'address ordered:0 a79bb27500bdd43c',
    'mail ordered:0 3e27f23f9d86b439',
    'alarm ordered:1 cbb595b5f738209d',
    'alarm-message ordered:1 e58f25444d0b71db',
    'alarm-message sent 08f67d75652c791d',
    'alarm-message noted 08f67d75652c791d',
    'alarm-emailed ordered:1 8662f52748808076',
    'alarm noted 659bfa052fe62890',
    'alarm noted 8fc3c455a78729d2',
    'alarm noted 319970a1884eeec9',
    'alarm noted 1abe377337ba6c42',
    'alarm noted 4d53dadec5c1425b',
    'alarm noted 971e6b2e32355f91',
    'alarm noted 0934d2deac4090f6',
    'alarm noted 206a4ccf7e4a7ef3',
    'alarm noted ccffe76b3d1e51bc',
    'alarm noted 8323876ea2b13c64',
    'alarm ordered:1 54b56301afd4516d',
    'alarm noted 13893629ab678f06',
    'alarm noted c59d8fb14b4adeee',
    'alarm ordered:1 2e546b66c6131e6b',
  ],
  // Alarms, and their notices.
  itemCodes: [46, 47],
  items: [
    '46 00026e32019ef92bc0cf24e0d403010101',
    '47 01ddcf240b646f776e206661756c7479d69fbaffbc310101',
    '47 0180ce2f0c6469736b2072656d6f766564f99dc5ffbc310101',
  ],
  digest: '4c24daf90229e4010a9a77a4498754a9221d4ea01c372d5a1a51c5870007c077',
};

const SWITCH: Golden = {
  steps: [
    'settings ordered:1 675f45eabb595028',
    'invite ordered:1 ffa7372a82ee91fb',
    'register created 330cf8228dd53ade',
    'ban ordered:0 625a14ab1c146fae',
    'register refused:no-invitation d615ef7d05f4523c',
    'login logged-in 7539edc243917d9c',
  ],
  // The head with its limits, invitations, and settings.
  itemCodes: [1, 24, 31],
  items: ['1 0f0d64e80764400880088094ebdc030403001037353339656463323433393137643963'],
  digest: 'ba53851d69560ed976ae72ed5acbb503e47eb00d180453a1e3903dbf0d24d623',
};

describe('version 13 of the rules', () => {
  describe('accounts and their names', () => itKeepsItsGolden(playAccounts, ACCOUNTS));
  describe('rooms, webhooks and guests', () => itKeepsItsGolden(playRooms, ROOMS));
  describe('alarms', () => itKeepsItsGolden(playAlarms, ALARMS));
  describe('the switch from version 12', () => itKeepsItsGolden(playSwitch, SWITCH));
});
