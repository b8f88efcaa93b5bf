/*
 * The requests of the holder of a webhook's code. Each has the arguments of all routes, so a new route needs
 * no entry. They aim at the conversation in focus, by its present and old names and IDs.
 */

import { conversationIndex } from '../../../../src/chat/ids.ts';
import type { Route } from '../../../../src/transport/http/admin/admin-guard.ts';
import { hookKeyOf } from '../../../../src/transport/pipe/secret-hashes.ts';
import { uploadId } from '../code-holder.ts';
import { NODE, type Step } from '../run.ts';
import { SLACK_USER_ID } from './imports.ts';
import { HOLDER_BOT, HOLDER_WEBHOOK, SLACK_METHODS } from './probes.ts';
import type { Stage, Steps } from './stage.ts';

/**
 * A node limits a code to this many requests at once, by the real clock. The twins of a plan with more would
 * differ by their timing.
 */
export const MAX_REQUESTS = 120;

const { code } = HOLDER_WEBHOOK;
/** An ID that no room has had. */
const UNUSED_ID = 'C04NIL0X1YZ';

/** What a request aims at. */
interface Aim {
  readonly channel: string;
  readonly message: number;
  readonly isReply: boolean;
}

/** Sends requests to random routes, mostly to those that post. */
export function* probeAsHolder(stage: Stage, routes: readonly Route[], count: number): Steps {
  const { dice, pools } = stage;
  const all = withEachMethod(routes);
  const posting = all.filter(({ method, url }) => method === 'POST' && /hooks|post|Upload|files/.test(url));
  for (let left = count; left > 0; left -= 1) {
    const channel = dice.pick(pools.room(), '', ...channelsOfFocus(stage));
    const aim = { channel, message: pools.message(), isReply: !dice.oneIn(3) };
    yield request(stage, dice.among(dice.oneIn(3) ? all : posting)!, aim);
  }
}

/** Sends each name and ID of the room in focus to each route. */
export function* probeEveryRoute(stage: Stage, routes: readonly Route[]): Steps {
  const { dice, focus, pools } = stage;
  const supported = withEachMethod(routes).filter(
    ({ method, url }) => method !== 'HEAD' && !url.endsWith('*'),
  );
  const channels = channelsOfFocus(stage);
  if (supported.length * channels.length > MAX_REQUESTS)
    throw new Error('The routes need more requests than a code may send. Divide them among several plans.');

  const roomIndex = conversationIndex(focus!.index);
  for (const route of supported)
    for (const [at, channel] of channels.entries()) {
      // Another sender uses the same code. The holder may edit that post, but must not learn its text.
      const aimsAtPost = stage.isIn(HOLDER_BOT) && at % 2 === 0;
      if (aimsAtPost)
        yield stage.command(NODE, { kind: 'post', key: hookKeyOf(code), text: 'cake', roomIndex });

      const message = aimsAtPost ? stage.twin.lastId : pools.message();
      yield request(stage, route, { channel, message, isReply: dice.oneIn(3) });
    }
}

/** Replaces the route of Slack's API with one for each method, and one for a method that would read. */
const withEachMethod = (routes: readonly Route[]): readonly Route[] =>
  routes.flatMap((route) => {
    if (!route.url.includes(':method')) return route;
    if (route.method !== 'POST') return { ...route, url: route.url.replace(':method', 'conversations.list') };
    const methods = [...SLACK_METHODS, 'conversations.history'];
    return methods.map((method) => ({ ...route, url: route.url.replace(':method', method) }));
  });

/** The ID that the conversation in focus would have in a response. */
const responseIdOf = ({ focus }: Stage): string => `C${String(focus?.index ?? 0).padStart(10, '0')}`;

/** The ways to name the conversation in focus as a channel. */
function channelsOfFocus(stage: Stage): readonly string[] {
  const { id = UNUSED_ID, name = 'town-square' } = stage.focus?.imported ?? {};
  return [stage.address.slice(1), responseIdOf(stage), id, name];
}

/** Names a room, a message and a file, each in the forms of both APIs. The guesses are mostly right. */
function request(stage: Stage, { method, url }: Route, { channel, message, isReply }: Aim): Step {
  const { dice, focus, conversations } = stage;

  const stored = conversations.withMessage(message)?.messages.find((it) => it.id === message);
  const postId = `p${String(message).padStart(25, '0')}`;
  const ts = `${Math.floor((stored?.wallTimeMs ?? 0) / 1_000)}.${String(message).padStart(6, '0')}`;

  // The file is one of the holder's first uploads, or one that a user has sent.
  const sent = dice.among([...stage.twin.machine.files().all()]);
  const file = sent === undefined || dice.oneIn(2) ? uploadId(1 + dice.below(3)) : sent.id;

  // The holder may also be a member, and read its own post. That can name users and open rooms, which no
  // response may. So the post is read only if it refers to neither.
  const oldId = focus?.imported?.id ?? UNUSED_ID;
  const mayNameOpenRoom = conversations.all.some((it) => it.imported?.id === oldId && it.hasBeenOpen);
  const readsPost = !mayNameOpenRoom && !dice.oneIn(3);
  const references = [`<#${oldId}>`, `<#${responseIdOf(stage)}>`, readsPost ? '' : `<@${SLACK_USER_ID}>`];

  // A guess can repeat an earlier post, whose references Mattermost's API has stored as they were sent.
  // Without their opening brackets, they refer to nothing.
  const guess = readsPost ? stage.text().replaceAll(/<(?=[@#])/g, '') : stage.text();
  const text = `${references.join(' ')} ${guess}`;

  const body = {
    channel,
    channel_id: channel,
    text,
    message: text,
    props: { attachments: [{ text }] },
    ts,
    id: postId,
    length: 10,
    files: [{ id: file }],
    ...(dice.oneIn(4) && { file_ids: [file] }),
    ...(isReply && { thread_ts: ts, root_id: postId }),
  };
  const path = url
    .replace(':code', code)
    .replace(':team', dice.pick('acme', 'other'))
    .replace(':channel', encodeURIComponent(channel || 'none'))
    .replace(':post', postId)
    .replace('*', `posts/${postId}`);
  if (path.includes('/:'))
    throw new Error(`The holder has no value for a parameter of ${url}. Add one here.`);

  const query = 'filename=a.bin&types=public_channel,private_channel';
  const hasBody = method !== 'GET' && method !== 'HEAD';
  return { kind: 'http', method, url: `${path}?${query}`, code, body: hasBody ? body : null, readsPost };
}
