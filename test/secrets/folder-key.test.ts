/* A folder key is a credential that is stored in one node's data folder, and is meant only for that node. */

import { expect, it } from 'vitest';
import {
  FOLDER_HOST,
  secretReaderKey,
  newSecret,
  credentialsFor,
  credentialsForNode,
} from '../../src/secrets/cluster-keys.ts';

it('the credentials for a node include its own folder key, but not those of other nodes', () => {
  const holder = secretReaderKey(newSecret(), 'root', 'oslo');
  const [one, other] = ['n1', 'n11'].map((node) => secretReaderKey(newSecret(), node, FOLDER_HOST));
  const credentials = credentialsFor([holder, one!, other!], 'taken');
  expect(credentialsForNode('n1', credentials)).toEqual(credentialsFor([holder, one!], 'taken'));
  expect(credentialsForNode('n4', credentials)).toEqual(credentialsFor([holder], 'taken'));
});
