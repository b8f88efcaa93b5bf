import { setFlagsFromString } from 'node:v8';
import { runInThisContext } from 'node:vm';
import { expect, test } from 'vitest';
import { ByteReader } from '../../../src/chat/bytes/byte-reader.ts';
import { ByteWriter } from '../../../src/chat/bytes/byte-writer.ts';
import { accountIndex, clientKey, connectionNumber, messageId } from '../../../src/chat/ids.ts';
import { Account, Client, Connection } from '../../../src/chat/state/records.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';

setFlagsFromString('--allow-natives-syntax');
/** Whether V8 takes two objects to be of one kind, so that code that is made for the one is good for the other. */
const areOfOneKind = runInThisContext('(a, b) => %HaveSameMap(a, b)') as (a: object, b: object) => boolean;

const owner = accountIndex(1);
const at = { node: nodeId('n1'), number: connectionNumber(7) };
const key = clientKey('0'.repeat(32));

/** No two fields of a record are alike, and nothing is empty. */
const account: Account = Account.create({ index: owner, name: 'ann', passwordHash: 'a hash' });
account.credentialVersion = 3;
account.version = 4;
account.outstanding = 5;
account.session = { kind: 'client', client: key };
account.clients = [key];
account.mailbox.add(messageId(6));
const connection: Connection = Connection.create({ ref: at });
connection.version = 1;
connection.standing = { kind: 'current', client: key };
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
client.connection = at;
client.lastUse = 5;
client.results.set(6, { fingerprint: 'f', result: { kind: 'hello' } });
client.held.set(7, { account: owner, messages: [messageId(8)] });

test('a copied record has in each field what the record has', () => {
  const { mailbox, ...others } = account;
  expect(Account.copy(account)).toMatchObject(others);
  expect([...Account.copy(account).mailbox]).toEqual([...mailbox]);
  const { inFlight, ...rest } = connection;
  expect(Connection.copy(connection)).toMatchObject(rest);
  expect(Connection.copy(connection).inFlight.first).toEqual(inFlight.first);
  expect(Client.copy(client)).toEqual(client);
});

test('copied records are to V8 what new ones are: code that is fast before a snapshot is so after it', () => {
  expect(areOfOneKind(Account.copy(account), account)).toBe(true);
  expect(areOfOneKind(Connection.copy(connection), connection)).toBe(true);
  expect(areOfOneKind(Client.copy(client), client)).toBe(true);
  expect(areOfOneKind(account, connection)).toBe(false);
  const writer = new ByteWriter();
  Account.write(writer, account);
  expect(areOfOneKind(Account.read(new ByteReader(writer.take())), account)).toBe(true);
});
