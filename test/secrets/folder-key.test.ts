/*
 * A folder key is a credential that is stored in one node's data folder, and is meant only for that node.
 * `secretReaderKey(secret, name, host)` derives a key for a user on a host, or with `FOLDER_HOST` for a
 * node's folder. The argument 'taken' means that unencrypted peers are accepted, and does not matter here.
 */

import { expect, it } from 'vitest';
import {
  FOLDER_HOST,
  secretReaderKey,
  newSecret,
  credentialsFor,
  credentialsForNode,
} from '../../src/secrets/cluster-keys.ts';

it('the credentials for a node include its own folder key, but not those of other nodes', () => {
  const operatorKey = secretReaderKey(newSecret(), 'root', 'oslo');
  const [n1Key, n11Key] = ['n1', 'n11'].map((node) => secretReaderKey(newSecret(), node, FOLDER_HOST));
  const credentials = credentialsFor([operatorKey, n1Key!, n11Key!], 'taken');
  expect(credentialsForNode('n1', credentials)).toEqual(credentialsFor([operatorKey, n1Key!], 'taken'));
  expect(credentialsForNode('n4', credentials)).toEqual(credentialsFor([operatorKey], 'taken'));
});
