/*
 * To add a command, copy `commands/messages/unpin.ts`. The log, the rules, the parser and `help` all derive
 * from the declaration. Paths start in `src/chat`, `src` or the repository's root.
 *
 * Declare it:
 * 1. Name its feature in the unreleased row of `version-table.ts`, or append such a row. Use that feature as
 *    its `sinceVersion`. It stays off until that version is released.
 * 2. Write its `syntax` with the placeholders of `schema/line.ts`, which parse the line into the fields. Only
 *    a line that they cannot describe needs a `parse`, as below. Write its `help`. Set `slashCommand` to
 *    null, because the slash commands are frozen. If the line has a secret, set `holdsSecret`, add it to
 *    `client/outbox.ts`, and hash it in `transport/pipe/request-runner.ts`.
 * 3. List it in `commands/index.ts`, in the order of `help`. Run `npm test -- commands/declarations`, which
 *    rejects the copied `code`, and names the next free one. For a command that the leader repeats, see
 *    `transport/pipe/recurring-commands.ts`.
 *
 * Write its rule:
 * 4. Decide `forGuests`. Append new refusals to `REFUSALS` (`text/refusals.ts`). The usual replies are in
 *    `replies` below, and only those of the protocol's part 1 are in `protocol/replies.ts`.
 * 5. To store something, follow `state/records.ts`. To show it, add a query (`pins.ts`), or extend its type
 *    in `views` and its text in `views/format-lines.ts`.
 * 6. Announce it in the conversation with `addLineTo` or `roomLine`. Every client shows a line of the kind
 *    `room` as text; only what clients must distinguish needs a new kind in
 *    `state/messages/message-codec.ts`. Set `needsSpaceFor: 'line'`, so that a full chat refuses it. If
 *    it must work in a full chat, list it in `space-check.ts` instead.
 * 7. The page offers it only if `supports(state, feature)`. See `web/chat/messages/message-menu.tsx`.
 *
 * Test it:
 * 8. Test its rule in `test/chat` with `chatWithNextRules()`, and add values to `test/chat/all-commands.ts`.
 *    If it stores a text, or affects delivery, access or logins, add it to `test/simulation/oracle`.
 *
 * At its release, add it to docs/reference/protocol.md and CHANGELOG.md, its bytes to
 * `test/chat/commands/released-commands.ts`, and a step to `test/end-to-end/worst-case`.
 *
 * To change a released command:
 * - Declare a new option or field in its `extensions`, as `commands/rooms/rank.ts` does. If users can type
 *   it, add `ifUnsupported`, the error of a cluster that has not upgraded yet.
 * - Before you change its rule, copy the released one to `past`, and list it in `past/index.ts`. The helpers
 *   that older rules call must keep their behavior too.
 */
import { defineCommand, isRefusal, refuse } from '../../rules/command.ts';
import { doneInRoom, roomLine, roomOfMember, refusePosting } from '../../rules/rooms.ts';
import { text } from '../../schema/field.ts';
import { fault, isFault, lineReader } from '../../schema/line.ts';
import { isOperatorOf } from '../../state/conversation.ts';
import { refusalText } from '../../text/refusals.ts';
import { VERSION_WITH } from '../../version-table.ts';

const MAX_TOPIC_LENGTH = 250;
const parseRoom = lineReader('topic|#room');

/** Sets the topic of a room. An empty one clears it. */
export const topic = defineCommand('topic', {
  code: 16,
  fields: { room: text, topic: text },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.rooms,
  needsSpaceFor: 'line',
  decide(state, caller, { room: name, topic: newTopic }) {
    const room = roomOfMember(state, caller, name);
    if (isRefusal(room)) return room;
    if (!isOperatorOf(room, caller.index)) {
      if (room.topics === 'operators') return refuse('not-an-operator', room.name);
      // Every member sees a new topic like a message, so it needs the right to post.
      const refusal = refusePosting(state, room, caller);
      if (refusal !== null) return refusal;
    }

    const action = newTopic === '' ? 'topic-cleared' : 'topic-set';
    const noUserName = '';
    return doneInRoom(state, room.index, action, room.name, noUserName, [
      { kind: 'setTopic', room: room.index, topic: newTopic },
      roomLine(room.index, caller, 'topic', newTopic),
    ]);
  },

  syntax: 'topic|#room|text',
  parse(rest) {
    const parsed = parseRoom(rest);
    if (isFault(parsed)) return parsed;
    const room = String(parsed['room']);

    const barAt = rest?.indexOf('|') ?? -1;
    if (barAt === -1)
      return fault(`the topic is missing, as in topic|${room}|text; topic|${room}| clears it`);

    const newTopic = rest?.slice(barAt + 1) ?? '';
    return newTopic.length > MAX_TOPIC_LENGTH
      ? fault(refusalText('too-long', { subject: 'the topic', limit: MAX_TOPIC_LENGTH }))
      : { room, topic: newTopic };
  },
  help: 'set the topic; invite|#room|name, remove|#room|name, owner|#room|name',
  slashCommand: {
    usage: '/topic WORDS',
    line: 'topic|ROOM|WORDS',
    help: 'set the topic; /topic - clears it',
    helpPage: 'rooms',
  },
  replies: {
    'topic-set': 'you set the topic of {subject}',
    'topic-cleared': 'you cleared the topic of {subject}',
  },
});
