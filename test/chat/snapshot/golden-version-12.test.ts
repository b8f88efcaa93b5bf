/*
 * Golden results, state hashes and snapshot items for version 12 of the rules. Never change these values,
 * because released nodes would decide otherwise, compute another hash, or be unable to read a snapshot.
 */

import { describe } from 'vitest';
import { itKeepsItsGolden, type Golden } from './golden-scenario.ts';
import { playCredentials, playGuests, playLater, playReading, playSignIns } from './version-12-scenarios.ts';

const SIGN_INS: Golden = {
  steps: [
    'hello-device hello a9d3bc71027bc9ce',
    'login logged-in 637f0331dc513bc1',
    'push ordered:0 f5e5d5008a946134',
    'push push-begun 5487dac6bb8e1215',
    'hello-device hello a1ea7df9bb2462fd',
    'login logged-in c4cd984595694ae1',
    'end-sign-in sign-in-ended b2f1b25acc63c6f0',
    'end-sign-in refused:no-sign-in e60c1ac9d6c182a7',
    'hello-device hello ea4b3b0ff9ef3d30',
    'login logged-in a804b188ecb4bc53',
    'hello-device hello d9f1f6b7f3ce39ea',
    'login logged-in 1beaf1f31b432438',
    'hello-device hello 9ed937639cf96775',
    'login logged-in 315c321f7eec8377',
    'make-pass pass-made 63a23da8324e7cf4',
    'hello-device hello 1cd1702b26e5ebec',
    'enter logged-in 2f181f9e867ae8b8',
    'login logged-in 67f0de9311854276',
    'collect collected 7e1bd17c2c0e6105',
    'login logged-in b50e0ad0c202b226',
    'collect collected 58f1ff3425865348',
  ],
  // The head, clients, messages in flight, devices, and push subscriptions.
  itemCodes: [1, 5, 10, 21, 30],
  items: [
    '1 0e0c64e80764030880088094ebdc030305081035386631666633343235383635333438',
    '30 010e68747470733a2f2f702e74657374016b016188d095ffbc3102010b0000030746697265666f78',
    '5 01eeeeeeeeeeeeeeeeeeeeeeeeeeeeeeee01010100070301190000',
    '21 03',
    '5 01ffffffffffffffffffffffffffffffff010101000803010b0001',
    '21 04',
    '5 01aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa010101000103010b0000040746697265666f78',
    '21 03',
    '5 01ccccccccccccccccccccccccccccccccffffffffffffff0f00000006',
    '5 01bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbffffffffffffff0f00000005',
    '5 01dddddddddddddddddddddddddddddddd01010100040301160000',
    '21 03',
    '10 01010305',
  ],
  digest: 'aa7cb7e069ee4fcc5f239745329df69b48c6bbb5a6565b609634917486df476e',
};

const CREDENTIALS: Golden = {
  steps: [
    'set-mail ordered:0 111cf0e408a1f982',
    'set-mail refused:link-used 111cf0e408a1f982',
    'enrol logged-in bd256c79079c45cc',
    'mail refused:mail-needs-sign-in bd256c79079c45cc',
    'move-factor refused:wrong-new-code bd256c79079c45cc',
    'move-factor logged-in 5ae73797b43938e6',
    'otp refused:wrong-code c727a5f6e722e53c',
    'otp refused:codes-delayed c727a5f6e722e53c',
    'add-bot ordered:0 b74fc39f086dfced',
    'add-bot refused:needs-convert b74fc39f086dfced',
    'add-bot ordered:0 a1c887bf5eeb8dd4',
    'send not-logged-in a1c887bf5eeb8dd4',
    'set-mail refused:link-used a1c887bf5eeb8dd4',
    'reset ordered:0 56aadccf5c60a990',
    'grant-admin ordered:0 5f3bd7dbfd6b53c5',
    'add-bot refused:administrator-stays 5f3bd7dbfd6b53c5',
    'sso-signature refused:no-such-provider 5f3bd7dbfd6b53c5',
    'login ordered:0 11cb94a14f066d69',
    'sso-signature ordered:0 899ba62cf62e1545',
    'login ordered:0 e061be953d44f165',
    'sso-factor ordered:0 38e2b8ddd07fd2c0',
    'sso-factor ordered:0 010ef30151e4bb23',
    'sso-factor ordered:0 1aa7aa00ed578a7f',
  ],
  // People, audit entries, settings, and second factors.
  itemCodes: [23, 25, 31, 42],
  items: [
    '23 010389adf180bd310000090861406d2e74657374',
    '23 02040400001101',
    '23 0305059895f52a00',
    '23 048cadf180bd310000000501',
    '25 018cadf180bd3104726f6f742102636900',
    '25 028eadf180bd3104726f6f742103657665092d2d636f6e76657274',
    '25 0391adf180bd3104726f6f74010365766500',
    '25 0492adf180bd3104726f6f741603626f6200',
    '25 0595adf180bd3104726f6f74110e68747470733a2f2f692e7465737400',
    '25 0696adf180bd3104726f6f7422036f666600',
    '25 0797adf180bd3104726f6f74110e68747470733a2f2f6a2e7465737400',
    '25 0898adf180bd3104726f6f7423086163723d676f6c6400',
    '25 0999adf180bd3104726f6f7423036f666600',
    '25 0a9aadf180bd3104726f6f742307616d723d6d666100',
    '31 0c6c6f67696e2e7365637265740173',
    '31 116c6f67696e2e70617374497373756572730e68747470733a2f2f692e74657374',
    '31 0f6c6f67696e2e7369676e6174757265026f6e',
    '31 0a6c6f67696e2e64617973023330',
    '31 0a6c6f67696e2e6e616d6500',
    '31 0c6c6f67696e2e6973737565720e68747470733a2f2f6a2e74657374',
    '31 0a6c6f67696e2e6f6e6c7900',
    '31 0a6c6f67696e2e6b696e64056c6f67696e',
    '31 0c6c6f67696e2e666163746f7207616d723d6d6661',
    '31 0a6c6f67696e2e6d61696c087665726966696564',
    '31 056c6f67696e026f6e',
    '31 0c6c6f67696e2e636c69656e740463686174',
    '42 01204141414141414141414141414141414141414141414141414141414141414141abd4821b00c0c7dd01',
  ],
  digest: '060045114d72740a8918fd5ebaf7046ad91c92979bc8f460dbffb17887f8784a',
};

const READING: Golden = {
  steps: [
    'activity-read activity-read 61cb50841256e05d',
    'activity-read activity-opened 55196f3aebe9ca8a',
    'activity-read activity-opened 3d68c8f7542676cf',
    'thread-read thread-read 49b71ad6489bda03',
    'thread-read thread-read a7aea43804c29343',
    'thread-read thread-read c963aecbfb718202',
    'thread-read thread-read c963aecbfb718202',
    'thread-read thread-read da9e9b5fa5c2f068',
    'close conversation-closed f0ec2aca9604ebf6',
    'close conversation-closed f0ec2aca9604ebf6',
    'close refused:room-stays-open f0ec2aca9604ebf6',
  ],
  // Preferences for conversations, and the marks in Activity.
  itemCodes: [28, 33],
  items: ['28 02010004cf01', '33 01cb0102cd01cc01000302cd01cd01cc01cd010404', '33 0300000003000400'],
  digest: '41d33845bbc43b7dbe4c5c5a7810020649ef07fbd03e9f07cf6010882c0664f8',
};

const LATER: Golden = {
  steps: [
    'remind later-due 2d3affea812a21c9',
    'remind later-due f303cddb4ca61a8a',
    'remind later-due 173b1589352f056e',
    'fire:1 sent 3013afcc44835dcb',
    'fire:3 noted 1db9a2a08a1c4ca3',
    'fire:2 sent cda45f5e2200d28f',
    'fire:2 sent 6555cb074276364e',
    'later-change later-due 6588a9351e9f42a2',
    'fire:2 sent 4e9991cddc270062',
    'schedule later-due bfc5fa242a1c339c',
    'fire:7 sent 3b3f97e68255d157',
    'fire:7 sent f2e6e7d2c6bf806d',
  ],
  // Items of Later.
  itemCodes: [43],
  items: [
    '43 0101020000037465618085aeffbc310000000204',
    '43 010602000003746561809592c0c1310000000207',
    '43 0107010001000104236f70730268698085aeffbc31000000',
    '43 010201000003746561809dc4e0c3310d7475652032323a323020555443809592c0c131000306',
    '43 0103030000037465618085aeffbc310d7475652032323a3230205554430001088085aeffbc31',
    '43 010501000003746561809dc4e0c3310000000206',
  ],
  digest: 'b6e41ed76812bacec9c9a466ace2d1f647975f5b19380b9fdec1f344c7b11dd8',
};

const GUESTS: Golden = {
  steps: [
    'invite refused:sign-up-open 98e0447a11b0d643',
    'registration ordered:0 3ad10bc6e955ee92',
    'grant-admin ordered:0 630c8b5da414e4e8',
    'administer refused:not-an-operator 630c8b5da414e4e8',
    'invite ordered:1 426ad1969c15953d',
    'register created 77ce9a4819752a0b',
    'registration refused:has-guests 77ce9a4819752a0b',
    'bring-people ordered:1 67f16a3d95f4849e',
    'join refused:no-room 1d127a36da09b33b',
    'send no-recipient 1d127a36da09b33b',
    'found refused:not-for-guests 1d127a36da09b33b',
    'attach refused:guest-on-irc 1d127a36da09b33b',
    'talk refused:guest-apart 1d127a36da09b33b',
    'hand-on refused:is-guest 1d127a36da09b33b',
    'schedule later-due 6fe65c44046c161b',
    'fire sent 9c16531edcd96983',
    'invite refused:operators-admit 9c16531edcd96983',
    'invite invited-guest-all-with-guests 7900fbc259484853',
    'invite invited-guest-joining 9f641fb39488567a',
    'join joined 25e64c8f84ae4fef',
    'add added-guest-joining-with-guests fd971dd068e626e4',
    'talk talking 9b94bffaea6c829e',
    'add-bot ordered:0 5f759e5e8052c038',
    'make-guest refused:bot-stays 5f759e5e8052c038',
    'make-guest refused:administrator-is-member 5f759e5e8052c038',
    'make-guest ordered:1 7e902a61bdd8a2dc',
    'owner ordered:1 a56de1e8b6c83d73',
    'join joined-with-guests e112d765361d9976',
    'make-member ordered:1 9e2aae8ce589c2c5',
  ],
  // People, invitations, audit entries, and items of Later.
  itemCodes: [23, 24, 25, 43],
  items: [
    '23 01030300001101',
    '23 0204040000',
    '23 03050500001301',
    '23 0489d095ffbc3189d095ffbc31000017011b011c01',
    '23 058bd095ffbc310092b89929000c04732055311c01',
    '23 0693d095ffbc310000000501',
    '23 079cd095ffbc310000000501',
    '24 0101ffffffffffffffffffffffffffffffff018eb89929000901',
    '25 0185d095ffbc3104726f6f740707696e766974656400',
    '25 0286d095ffbc3104726f6f741603616e6e00',
    '25 0388d095ffbc3104726f6f74080131000504236f7073',
    '25 0489d095ffbc3103677573080131000301',
    '25 058bd095ffbc3104726f6f7400083120706572736f6e1166726f6d20732c20617320677565737473',
    '25 069cd095ffbc3104726f6f742102636900',
    '25 079fd095ffbc3104726f6f74240365766500',
    '25 08a0d095ffbc3104726f6f741803616e6e05236465616c',
    '25 09a2d095ffbc3104726f6f74250365766500',
    '43 0401030001010103616e6e0268698085aeffbc310000010b8085aeffbc31',
  ],
  digest: '448b5154ac895dd37706e1cd14110918bad32d5ebcc7e5a9e5bd0f56968c216e',
};

describe('version 12 of the rules', () => {
  describe('sign-ins and clients', () => itKeepsItsGolden(playSignIns, SIGN_INS));
  describe('addresses, second factors, bots and the provider', () =>
    itKeepsItsGolden(playCredentials, CREDENTIALS));
  describe('read marks and closed conversations', () => itKeepsItsGolden(playReading, READING));
  describe('Later', () => itKeepsItsGolden(playLater, LATER));
  describe('guests', () => itKeepsItsGolden(playGuests, GUESTS));
});
