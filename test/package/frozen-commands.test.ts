/*
 * These sets do not grow: see "What a new feature has to earn" in CONTRIBUTING.md. Nor do they shrink,
 * because scripts use them.
 */
import { expect, it } from 'vitest';
import { SLASH_WORDS } from '../../src/client/terminal/slash-commands.ts';
import { COMMANDS } from '../../src/transport/irc/commands/index.ts';
import { SERVICE_COMMANDS } from '../../src/transport/irc/commands/services.ts';

const words = (text: string): readonly string[] => text.trim().split(/\s+/);

it("the terminal's slash commands are frozen", () => {
  expect(SLASH_WORDS).toEqual(
    words(`
      /app /apps /away /ban /block /blocked /chats /create /delete /edit /entry /help /history /hook
      /hooks /invite /join /leave /list /login /mail /members /mute /name /notice /notify /outsiders
      /owner /people /pin /pins /quiet /quit /rank /raw /react /reactions /read /remove /rename /reply
      /rooms /search /send /shows /speaker /star /status /talk /thread /to /topic /topics /unapp /unban
      /unblock /undo /unhook /unmute /unpin /unreact /unread /unstar /who /writes
    `),
  );
});

it("IRC's commands are frozen", () => {
  expect([...COMMANDS.keys()].toSorted()).toEqual(
    words(`
      ADMIN AUTHENTICATE AWAY CAP CHANSERV CHATHISTORY CONNECT CS DIE HELP HELPOP IDENTIFY INFO INVITE
      ISON JOIN KICK KILL LINKS LIST LUSERS MARKREAD MODE MONITOR MOTD NAMES NICK NICKSERV NOTICE NS OPER
      PART PASS PING PONG PRIVMSG QUIT REDACT REGISTER REHASH RENAME RESTART SETNAME SQUERY SQUIT STATS
      SUMMON TAGMSG TIME TOPIC USER USERHOST USERS VERIFY VERSION WALLOPS WHO WHOIS WHOWAS
    `),
  );
});

it('the commands of NickServ and ChanServ are frozen', () => {
  expect(SERVICE_COMMANDS.NickServ.flatMap((command) => command.words).toSorted()).toEqual(
    words(`
      ACC ACCESS AUTH CERT DROP GHOST GROUP ID IDENTIFY INFO LINK LOGIN LOGOUT RECOVER REGAIN REGISTER
      RELEASE SET STATUS UNGROUP
    `),
  );
  expect(SERVICE_COMMANDS.ChanServ.flatMap((command) => command.words).toSorted()).toEqual(
    words(`
      ACCESS AKICK BAN DEOP DEVOICE DROP FLAGS INFO INVITE KICK LIST OP REGISTER SET STATUS TALK TOPIC
      UNBAN VOICE
    `),
  );
});
