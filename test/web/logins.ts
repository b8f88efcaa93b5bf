/* Ends and inspects the logins of a browser. A browser context is one browser, and its pages are tabs. */

import type { Route } from 'playwright-core';
import type { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import type { Person } from './person.ts';

export const button = ({ page }: Person, name: string) => page.getByRole('button', { name, exact: true });
export const untilSignInScreen = ({ page }: Person) => page.getByLabel('Password').waitFor();

export async function signOut(person: Person): Promise<void> {
  await person.openSettings('Account');
  await button(person, 'Sign out').click();
}

/** The account must have no password, or else the confirmation asks for it. */
export async function signOutOthers(person: Person): Promise<void> {
  await person.openSettings('Account');
  await person.page.locator('summary', { hasText: 'Your devices' }).click();
  await button(person, 'Sign out other devices').click();

  // The field goes when the node reports that there is no password, and the button then moves.
  const confirmation = person.page.locator('.confirmation');
  await confirmation.waitFor();
  await confirmation.getByLabel('Current password').waitFor({ state: 'detached' });
  await confirmation.getByRole('button', { name: 'Sign out other devices' }).click();
}

/** Blocks a tab in a synchronous request. Its events wait until the returned function is called. */
export async function freeze({ page }: Pick<Person, 'page'>): Promise<() => Promise<void>> {
  const held: Route[] = [];
  await page.route('**/freeze', (route) => void held.push(route));
  await page.evaluate(() => {
    const request = new XMLHttpRequest();
    request.open('GET', '/freeze', false);
    setTimeout(() => request.send());
  });
  const route = await until('the tab is blocked', () => held[0]);
  return () => route.fulfill({ body: '' });
}

/** The client IDs that the browser has saved. */
export const clientIdsOf = ({ page }: Pick<Person, 'page'>): Promise<string[]> =>
  page.evaluate(() =>
    Object.entries(localStorage)
      .filter(([key]) => key.startsWith('conclave.device.'))
      .map(([, value]) => JSON.parse(JSON.parse(value).state).clientId),
  );

/** Whether the cluster still has a login for this client ID. It takes the client from its tab. */
export async function hasLogin(cluster: RealCluster, clientId: string): Promise<boolean> {
  const client = await cluster.connect(cluster.ids.at(-1)!);
  client.write(`hello|${clientId}|1|device\n#999|blocked\n`);
  let line = '';
  while (!line.startsWith('#999|')) line = await client.nextLine();
  client.destroy();
  return !/login your account first|^#999\|expired/.test(line);
}
