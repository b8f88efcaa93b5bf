import { expect, it } from 'vitest';
import {
  FOLDER_HOST,
  holderKey,
  newSecret,
  credentialsFor,
  credentialsTo,
} from '../../src/secrets/cluster-keys.ts';

it('a node is asked by what it keeps in its own folder, and not by what others keep', () => {
  const holder = holderKey(newSecret(), 'root', 'oslo');
  const [one, other] = ['n1', 'n11'].map((node) => holderKey(newSecret(), node, FOLDER_HOST));
  const credentials = credentialsFor([holder, one!, other!], 'taken');
  expect(credentialsTo('n1', credentials)).toEqual(credentialsFor([holder, one!], 'taken'));
  expect(credentialsTo('n4', credentials)).toEqual(credentialsFor([holder], 'taken'));
});
