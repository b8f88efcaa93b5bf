/*
 * The state copies its account, connection and client records on write. The values below are arbitrary: the
 * tests only check that a copy is complete, and has the same shape for V8.
 */

import { setFlagsFromString } from 'node:v8';
import { runInThisContext } from 'node:vm';
import { expect, test } from 'vitest';
import { ByteReader } from '../../../src/chat/bytes/byte-reader.ts';
import { ByteWriter } from '../../../src/chat/bytes/byte-writer.ts';
import { accountIndex, clientKey, connectionNumber, messageId } from '../../../src/chat/ids.ts';
import { Account, Client, Connection } from '../../../src/chat/state/records.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';

setFlagsFromString('--allow-natives-syntax');
/** Whether two objects share a V8 hidden class, so that code optimized for one also suits the other. */
const haveSameShape = runInThisContext('(a, b) => %HaveSameMap(a, b)') as (a: object, b: object) => boolean;

const owner = accountIndex(1);
const connectionRef = { node: nodeId('n1'), number: connectionNumber(7) };
const key = clientKey('0'.repeat(32));

/** Every field gets a distinct, non-default value, so that a missed or swapped field is noticed. */
const account: Account = Account.create({ index: owner, name: 'ann', passwordHash: 'a hash' });
account.credentialVersion = 3;
account.version = 4;
account.outstanding = 5;
account.session = { kind: 'client', client: key };
account.clients = [key];
account.mailbox.add(messageId(6));
const connection: Connection = Connection.create({ ref: connectionRef });
connection.version = 1;
connection.clientStatus = { kind: 'current', client: key };
connection.account = accountIndex(2);
connection.loggedOutBecause = 'elsewhere';
connection.lastOrdinal = 3;
connection.inFlight.add({ ordinal: 3, by: 'push', message: messageId(4), account: owner });
const client: Client = Client.create({ key });
client.version = 1;
client.floor = 2;
client.boundTo = accountIndex(3);
client.account = accountIndex(4);
client.loggedOutBecause = 'deleted';
client.connection = connectionRef;
client.lastUse = 5;
client.results.set(6, { fingerprint: 'f', result: { kind: 'hello' } });
client.held.set(7, { account: owner, messages: [messageId(8)] });

test('copy preserves every field of a record', () => {
  const { mailbox, ...accountFields } = account;
  expect(Account.copy(account)).toMatchObject(accountFields);
  expect([...Account.copy(account).mailbox]).toEqual([...mailbox]);

  const { inFlight, ...connectionFields } = connection;
  expect(Connection.copy(connection)).toMatchObject(connectionFields);
  expect(Connection.copy(connection).inFlight.first).toEqual(inFlight.first);
  expect(Client.copy(client)).toEqual(client);
});

test('copied and decoded records share the hidden class of new ones, so code stays optimized', () => {
  expect(haveSameShape(Account.copy(account), account)).toBe(true);
  expect(haveSameShape(Connection.copy(connection), connection)).toBe(true);
  expect(haveSameShape(Client.copy(client), client)).toBe(true);
  // This shows that the comparison can fail.
  expect(haveSameShape(account, connection)).toBe(false);

  const writer = new ByteWriter();
  Account.write(writer, account);
  expect(haveSameShape(Account.read(new ByteReader(writer.take())), account)).toBe(true);
});
