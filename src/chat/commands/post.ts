import { done, defineInternalCommand, refuse, type Decision } from '../rules/command.ts';
import { latestLineMs, roomLine } from '../rules/rooms.ts';
import { refuseIfNoSpaceForLine, withTrim } from '../rules/limits.ts';
import { digest, textInPlace } from '../schema/field.ts';
import { timeOfLine } from '../state/changes/lines.ts';
import { busyAfterPost, MAX_BURST } from '../state/settings-and-hooks.ts';
import { wallTimeNow } from '../state/conversation-tables.ts';

/**
 * Posts a webhook's message. `key` is the digest of the code in the webhook's URL. The webhook's bot sends
 * the text as a notice, which other bots must not answer.
 */
export const post = defineInternalCommand('post', {
  code: 62,
  fields: { key: digest, text: textInPlace },
  sender: 'node',
  sinceVersion: 4,
  decide(state, _node, { key, text }) {
    const [hook] = state.hooksByKey.of(key);
    const bot = hook === undefined ? undefined : state.accounts.get(hook.account);
    const room = hook === undefined ? undefined : state.conversations.table.get(hook.room);
    if (hook === undefined || bot === undefined || room?.kind !== 'room') return refuse('no-hook', '');
    const { ban } = state.people.personOf(bot.index);
    if (ban !== null) return refuse('banned', ban);
    // Webhooks may post where only operators write, because many are made for announcements.
    if (room.writes === 'nobody') return refuse('nobody-writes', room.name);
    // The webhook's rate limit. Null means that it is exceeded.
    const busyUntilMs = busyAfterPost(hook, state.atMs);
    if (busyUntilMs === null) return refuse('hook-busy', '', MAX_BURST);
    const full = refuseIfNoSpaceForLine(state);
    if (full !== null) return full;
    const wallTimeMs = timeOfLine(state, latestLineMs(state, room));
    const posted = done('noticed', { subject: room.name, id: state.nextMessage, wallTimeMs }, [
      { kind: 'setHook', hook: { ...hook, usedMs: wallTimeNow(state), busyUntilMs } },
      roomLine(room.index, bot, 'notice', text),
    ]);
    // The cast hides the outcome `noticed` from this command's type, because the command `notice` already
    // declares its reply text.
    return withTrim(state, posted) as Decision as Decision<never>;
  },
});
