/* The stops of the tour: every screen, dialog, menu and popup of the signed-in page, and the way there. */

import type { Page } from 'playwright-core';
import { openDetails, openHeaderMenu } from '../conversation-menu.ts';
import { clickTool } from '../message-toolbar.ts';
import { typeInto } from '../typing.ts';
import { GUEST, GUEST_ROOM } from './guests.ts';
import type { LivedInChat } from './lived-in-chat.ts';
import type { Device } from './visit.ts';

export type Step = (page: Page, device: Device) => Promise<unknown>;

export interface Stop {
  readonly name: string;
  /** The fragment of the address at which the steps begin. It is empty for the list of conversations. */
  readonly at: string;
  readonly steps?: readonly Step[];
  /** The selector of something that is visible once the stop is complete. */
  readonly shows: string;
  /** The component that renders the stop's dialog, menu or popup. A screen has none. */
  readonly component?: string;
  /** Who can reach the stop, if not the hero. */
  readonly visitor?: 'admin' | 'guest';
}

/** The components with a dialog that the tour does not open, and why. */
export const NOT_VISITED = {
  Dialog: 'is the frame of other dialogs',
  Popup: 'is the frame of other popups',
  Menu: 'is the frame of other menus',
  CodeDialog: 'needs a second factor, and shows nothing that grows with the chat',
  PendingAddress: 'needs single sign-on, and shows one sentence',
  LinkDialog: 'needs single sign-on, and shows one field',
  PendingDeletion: 'needs single sign-on, and shows a part of Settings',
  UnusedInvitation: 'needs a link that reloads the page, and shows one sentence',
  PendingAppPassword: 'needs single sign-on, and shows a part of Settings',
};

const LONG_NAMED = 'maria.fernandez-de-la-torre';
const LONG_ROOM = '#customer-northwind-renewal-2027';
const INVITING_ROOM = '#board-compensation-committee-27';

export const click =
  (selector: string): Step =>
  (page) =>
    page.locator(selector).filter({ visible: true }).first().click();
export const press =
  (name: string | RegExp, role: 'button' | 'tab' = 'button'): Step =>
  (page) =>
    page.getByRole(role, { name, exact: true }).last().click();
export const type =
  (selector: string, text: string): Step =>
  (page) =>
    typeInto(page.locator(selector).first(), text);
const see =
  (selector: string): Step =>
  (page) =>
    page.locator(selector).first().waitFor();
export const key =
  (keys: string): Step =>
  (page) =>
    page.keyboard.press(keys);

export const search = (words: string): Step => type('.sidebar .search input', words);
export const sidebarMenu = press('Sidebar menu');
const rowMenu: Step = (page) => page.locator(`[data-name="${LONG_ROOM}"] a`).press('Shift+F10');
const messageMenu: Step = (page, device) => {
  const message = page.locator('.message[data-id]').last();
  return device === 'phone' ? message.dispatchEvent('contextmenu') : clickTool(message, 'More');
};

/** Adds the longest names and texts in one room, and an invitation. Returns the ID of a thread there. */
async function addExtremes({ accounts, hero, admin }: LivedInChat): Promise<number> {
  await accounts.askAll(admin.name, [
    `create|${INVITING_ROOM}|all`,
    `room|${INVITING_ROOM}|entry|invited`,
    `room|${INVITING_ROOM}|display|Board of directors – compensation committee for the year 2027`,
    `invite|${INVITING_ROOM}|${hero.name}`,
  ]);
  await accounts.askAll(hero.name, [
    `create|${LONG_ROOM}|all`,
    `room|${LONG_ROOM}|display|Northwind Traders – renewal of the framework agreement for 2027`,
    `topic|${LONG_ROOM}|${'Prices, terms and signatures. '.repeat(5)}https://wiki.example.com/northwind`,
  ]);
  await accounts.askAll(LONG_NAMED, [
    `join|${LONG_ROOM}`,
    'profile|status|At the customer in Zaragoza until Friday, and slow to reply, so please call',
  ]);

  const root = await accounts.post(LONG_NAMED, LONG_ROOM, 'The draft of the agreement is ready for review.');
  await accounts.askAll(hero.name, [`pin|${root}`, `save|${root}`, `reply|${root}|Thank you!`]);
  await accounts.post(LONG_NAMED, hero.name, 'Welcome back!');
  return accounts.comment(LONG_NAMED, root, 'Page 4 has changed.');
}

export async function prepareStops(chat: LivedInChat): Promise<readonly Stop[]> {
  const reply = await addExtremes(chat);
  const room = encodeURIComponent(LONG_ROOM);
  const guestRoom = encodeURIComponent(GUEST_ROOM);
  const group = encodeURIComponent(chat.unreadGroups[0]!);
  const openRoom = chat.rooms.find(
    (it) => !it.isPrivate && !chat.heroRooms.includes(it) && !chat.archivedRooms.includes(it.name),
  )!;
  const archived = chat.heroRooms.find(({ name }) => chat.archivedRooms.includes(name))!;
  const withPicture = await findPicture(chat);

  const screen = (name: string, at: string, shows: string, ...steps: Step[]): Stop => ({
    name,
    at,
    shows,
    steps,
  });
  const dialog = (component: string, name: string, at: string, ...steps: Step[]): Stop => ({
    ...screen(name, at, 'dialog[open]', ...steps),
    component,
  });
  const by = (visitor: 'admin' | 'guest', stops: readonly Stop[]): readonly Stop[] =>
    stops.map((stop) => ({ ...stop, visitor }));

  return [
    screen('list', '', '.sidebar .list a.entry'),
    screen('room', room, '.message .quote .snippet'),
    screen('busy room', '%23general', '.message'),
    screen('room with reactions', `%23announcements/${chat.cheered}`, '.reactions'),
    screen('room with files', withPicture, '.picture'),
    screen('archived room', encodeURIComponent(archived.name), '.read-only'),
    screen('preview of an open room', encodeURIComponent(openRoom.name), '.join-bar'),
    screen('invitation', encodeURIComponent(INVITING_ROOM), '.join-prompt button'),
    screen('unknown room', '%23nowhere', '.join-prompt button'),
    screen('unknown message', '/999999999', '.placeholder a'),
    screen('unknown display name', 'No such room', '.placeholder a'),
    screen('direct conversation', LONG_NAMED, '.message'),
    screen('room with guests', guestRoom, '.guest-notice'),
    screen('direct conversation with a guest', GUEST, '.guest-notice'),
    screen('group of twenty', group, '.message'),
    screen('new group', `/new/${LONG_NAMED},venkata.subramanian,layla`, '.composer'),
    screen('thread', `${room}/${reply}`, '.thread .message'),
    screen('Activity', '/activity', '.activity a.entry'),
    screen('Later', '/later', '.later a.entry'),
    screen('reminders', 'RemindServ', '.message .outlined button'),
    screen('search results', '', '.results .found', search('customer')),
    screen('completion of names', '%23general', '.completion li', type('.composer textarea', '@ma')),
    screen('completion of rooms', '%23general', '.completion li', type('.composer textarea', '#cu')),
    screen('completion of commands', '%23general', '.completion li', type('.composer textarea', '/')),

    dialog('SidebarMenu', 'menu of the sidebar', '', sidebarMenu),
    dialog('Directory', 'All rooms', '', sidebarMenu, press('All rooms')),
    dialog('Directory', 'All people', '', sidebarMenu, press('All people')),
    dialog('NewRoomDialog', 'New room', '', sidebarMenu, press('New room')),
    dialog(
      'NewMessageDialog',
      'New message',
      '',
      press('New message'),
      type('dialog input', 'ma'),
      see('dialog li'),
    ),
    dialog('SearchDialog', 'Find messages', '', press(/^Find messages by/)),
    dialog('Switcher', 'Ctrl+K', '', key('Control+k'), type('dialog input', 'north')),
    dialog(
      'Switcher',
      'Ctrl+K in the message field',
      room,
      type('.composer textarea', 'a'),
      key('Control+k'),
    ),
    dialog('ShortcutList', 'shortcuts', '', key('Control+/')),
    dialog('SettingsDialog', 'Settings', '', click('.sidebar .account')),
    dialog('EditSectionDialog', 'section', '', press('Rename or remove Agencies and other outsiders')),
    dialog('Actions', 'menu of a row', '', rowMenu),
    dialog('MoveToSectionDialog', 'Move to section', '', rowMenu, press('Move to section…')),
    dialog('Actions', 'leaving a room', room, openHeaderMenu, press('Leave this room')),
    dialog('Actions', 'menu of a group', group, openHeaderMenu),
    dialog('Bell', 'notifications of a room', room, press('Notifications')),
    dialog('RoomDialog', 'details of a room', '%23alerts', openDetails),
    dialog('RoomDialog', 'details of a group', group, openDetails),
    dialog('PersonDialog', 'details of a person', LONG_NAMED, openDetails),
    dialog('PinnedList', 'pins', '%23general', click('.pinned')),
    dialog('AuthorCard', 'author', room, click('.head .author')),
    dialog('MessageMenu', 'menu of a message', room, messageMenu),
    dialog('ForwardDialog', 'Forward', room, messageMenu, press('Forward')),
    dialog('TimerDialog', 'Remind me', room, messageMenu, press('Remind me')),
    dialog('EmojiPicker', 'emoji', room, press('Emoji')),
    dialog('TimerDialog', 'Send later', room, type('.composer textarea', 'Hello'), press('Send later')),
    dialog(
      'TimerDialog',
      '/remind for a room',
      room,
      type('.composer textarea', `/remind ${LONG_ROOM} @alex.kim standup every weekday at 9:30`),
      press('Send'),
    ),
    dialog('Lightbox', 'gallery', withPicture, click('.picture')),
    dialog('TimerDialog', 'New reminder', '/later', press('New reminder')),
    dialog('TimeMenu', 'Snooze', '/later', press('All'), press('Snooze')),
    dialog('PostMenu', 'menu of a scheduled post', '/later', press('All'), press('More')),
    dialog(
      'DeleteDialog',
      'deleting a scheduled post',
      '/later',
      press('All'),
      press('More'),
      press('Delete'),
    ),
    dialog(
      'DeleteDialog',
      'deleting a repeat',
      '/later',
      press(/^Reminders/),
      press('Delete repeating reminder'),
    ),
    dialog(
      'ForwardDialog',
      'Forward to guests',
      room,
      messageMenu,
      press('Forward'),
      type('dialog input', 'fabrikam'),
      see('dialog .guest-notice'),
    ),

    ...by('admin', [
      dialog('AdministrationDialog', 'Administration', '', press('Administration')),
      dialog(
        'AdministrationDialog',
        'Invite a guest',
        '',
        press('Administration'),
        press('Invite a guest'),
        (page) => page.locator('dialog select').selectOption(GUEST_ROOM),
      ),
      dialog('RoomDialog', 'details of a room with guests', guestRoom, openDetails),
    ]),
    ...by('guest', [
      screen('list of a guest', '', '.sidebar .list a.entry'),
      screen('room of a guest', guestRoom, '.message'),
      dialog('RoomDialog', 'details for a guest', guestRoom, openDetails),
      dialog('Directory', 'people of a guest', '', sidebarMenu, press('All people')),
      dialog('SettingsDialog', 'Settings of a guest', '', click('.sidebar .account')),
    ]),
  ];
}

/** Returns the address of a message with a picture. */
async function findPicture({ accounts, admin, unreadRooms }: LivedInChat): Promise<string> {
  for (const room of unreadRooms) {
    const line = (await accounts.ask(admin.name, `history|${room}|100`)).find((it) => it.includes('.png'));
    if (line !== undefined) return `${encodeURIComponent(room)}/${parseInt(line)}`;
  }
  throw new Error('The chat has no picture.');
}

/** Leaves whatever is open, and goes to a stop. */
export async function goTo(page: Page, device: Device, stop: Omit<Stop, 'name'>): Promise<void> {
  await page.evaluate(() => {
    for (const dialog of document.querySelectorAll('dialog')) dialog.close();
    for (const field of document.querySelectorAll<HTMLInputElement>('.search input, .composer textarea')) {
      field.value = '';
      field.dispatchEvent(new InputEvent('input', { bubbles: true }));
    }
    location.hash = '';
  });
  await page.locator('.shows-list').waitFor();

  await page.evaluate((hash) => void (location.hash = hash), stop.at);
  if (stop.at !== '') await page.locator('.shows-conversation').waitFor();
  for (const step of stop.steps ?? []) await step(page, device);
  await page.locator(stop.shows).first().waitFor();
  await untilLoaded(page);
}

/** Older messages and the previews of files do not count, because they load only once they are in view. */
export const untilLoaded = (page: Page): Promise<unknown> =>
  page.waitForFunction(() =>
    [...document.querySelectorAll('p:not(.scroller *), [aria-busy=true]')]
      .filter((it) => it.ariaBusy === 'true' || /^(Loading|Searching|Looking for).*…$/.test(it.textContent))
      .every((it) => !it.checkVisibility()),
  );
