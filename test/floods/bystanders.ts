/*
 * The users who have nothing to do with a flood, and must not suffer from it. Ann writes, Bob reads, and Fay
 * logs in. Nothing that they send is ever repeated.
 *
 * The others are offline, and get push notifications. Cat has the same service as the flooded users, and Dan
 * another one. Eli's notification waits for a retry throughout a flood, and Gus's for the end of his pause.
 */

import { once } from 'node:events';
import type { PushService } from '../support/push-service.ts';
import { ChatClient, beginRequest, succeeded, type HttpCall, type HttpResponse } from './clients.ts';
import { LARGE_BYTES } from './entries/http-bodies.ts';
import type { Flood } from './flood.ts';
import { END_PAUSE, PAUSE, logInAs } from './population.ts';
import { fileIdIn, mailedTicket } from './secrets.ts';
import type { Stage } from './stage.ts';

export const BYSTANDER_ADDRESS = '127.8.0.1';

const ROOM = '#team';
const CODE = 'the-code-of-the-bystanders';
/** Larger than what a node parses at once, so that a post has to wait for its turn. */
const POST_BYTES = 3_000;
/** Too large for what a flood's large bodies leave of the memory, so the post has to displace one. */
const LARGE_POST_BYTES = LARGE_BYTES + 10_000;
/** When Eli's push service wants to get a notification again. */
const RETRY_AFTER_S = 5;

export async function createBystanders(stage: Stage): Promise<void> {
  const { push, otherPush } = stage.services;
  await stage.chat(
    '1|ann',
    `create|${ROOM}`,
    `hook|${ROOM}|alerts|${CODE}`,
    '1|fay',
    '1|bob',
    `join|${ROOM}`,
    '1|cat',
    stage.subscription(push, 'cat'),
    '1|dan',
    stage.subscription(otherPush, 'dan'),
    '1|eli',
    stage.subscription(otherPush, 'eli'),
    '1|gus',
    stage.subscription(otherPush, 'gus'),
  );
}

/** The bystanders of one flood. */
export class Bystanders {
  readonly #stage: Stage;
  readonly #flood: Flood;
  readonly #ann: ChatClient;
  readonly #bob: ChatClient;
  /** The requests that have begun before the flood. */
  #slowPost!: () => Promise<HttpResponse>;
  #slowUpload!: () => Promise<HttpResponse>;
  /** Resolves when the notifications that have waited throughout the flood arrive. */
  #waiting: Promise<unknown> | null = null;

  constructor(stage: Stage, flood: Flood) {
    this.#stage = stage;
    this.#flood = flood;
    this.#ann = new ChatClient(stage.ports.client, BYSTANDER_ADDRESS);
    this.#bob = new ChatClient(stage.ports.client, BYSTANDER_ADDRESS);
  }

  /** Logs in, and begins a post, an upload and notifications that the flood must not displace. */
  async beforeFlood(): Promise<void> {
    const { node, ports } = this.#stage;
    // A plain connection gets the messages of its rooms only after a command about rooms.
    const logins = Promise.all([this.#ann.run(logInAs('ann')), this.#bob.run(logInAs('bob'), 'rooms')]);
    const upload = await node.during(
      'the bystanders are logged in',
      logins.then(() => this.#upload()),
    );
    if (this.#flood.group.calls === 'push') await this.#beginNotifications();

    // These come last, because the node's timeout for their bodies begins with them.
    this.#slowPost = beginRequest(ports.http, post('a slow post'));
    this.#slowUpload = beginRequest(ports.http, upload);
    await node.pass(0);
  }

  async #beginNotifications(): Promise<void> {
    const { node, services } = this.#stage;
    const { otherPush } = services;
    await this.#stage.chat(logInAs('gus'), PAUSE);
    await node.during('a message to Gus is sent', this.#ann.run('3|gus|a deferred one'));

    otherPush.answers.push({ status: 429, headers: { 'retry-after': `${RETRY_AFTER_S}` } });
    await node.during("Eli's notification is refused", this.#notify('eli', otherPush));
    this.#waiting = Promise.all([once(otherPush.arrivals, 'eli'), once(otherPush.arrivals, 'gus')]);
  }

  /** Finishes the slow requests, and makes new ones. Rejects unless everything arrives. */
  async duringFlood(): Promise<void> {
    const { node, services } = this.#stage;
    const { group, senders, trouble } = this.#flood;

    // A node pauses a service that breaks its connections, for everybody.
    const isServiceDown = group.calls === 'push' && trouble === 'broken services';
    const attempts = {
      message: this.#message(),
      'slow webhook post': this.#arrivalOf('a slow post', this.#slowPost()),
      'new webhook post': this.#arrivalOf('a new post', this.#request(post('a new post'))),
      'large webhook post': this.#arrivalOf(
        'a large post',
        this.#request(post('a large post', LARGE_POST_BYTES)),
      ),
      'slow upload': this.#sendFile('a slow upload', this.#slowUpload()),
      'new upload': this.#upload().then((call) => this.#sendFile('a new upload', this.#request(call))),
      notification: isServiceDown
        ? this.#notify('dan', services.otherPush)
        : this.#notify('cat', services.push),
      // Many addresses can fill the node, and its limit for one address counts a bystander there too.
      ...(senders === 'one' && { login: this.#logInAnew() }),
    };

    const unfinished = new Set(Object.keys(attempts));
    const all = Object.entries(attempts).map(([name, attempt]) =>
      attempt.then(
        () => unfinished.delete(name),
        (cause: Error) => Promise.reject(new Error(`a bystander's ${name} failed: ${cause.message}`)),
      ),
    );
    await node.during('the bystanders are served', Promise.all(all)).catch((cause: Error) => {
      throw new Error(`${cause.message} (unfinished: ${[...unfinished].join(', ')})`, { cause });
    });
  }

  /** Waits for the notifications that began before the flood. */
  async afterFlood(): Promise<void> {
    if (this.#waiting === null) return;

    await this.#stage.chat(logInAs('gus'), END_PAUSE);
    await this.#stage.node.pass(RETRY_AFTER_S * 1_000);
    await this.#stage.node.during("the bystanders' waiting notifications have arrived", this.#waiting);
  }

  /** A new user confirms an address. */
  async receiveEmail(): Promise<void> {
    const name = this.#stage.newName('newcomer');
    await this.#stage.chat(`1|${name}`, `mail|${name}@example.com`);
    await mailedTicket(this.#stage, `${name}@example.com`);
  }

  leave(): void {
    this.#ann.close();
    this.#bob.close();
  }

  async #message(): Promise<void> {
    await this.#ann.run(`3|${ROOM}|a message`);
    await this.#bob.untilReceived(/a message/);
  }

  async #logInAnew(): Promise<void> {
    const client = new ChatClient(this.#stage.ports.client, BYSTANDER_ADDRESS);
    await client.run(logInAs('fay')).finally(() => client.close());
  }

  #request(call: HttpCall): Promise<HttpResponse> {
    return this.#stage.request(call);
  }

  async #arrivalOf(text: string, response: Promise<HttpResponse>): Promise<void> {
    await succeeded(response);
    await this.#bob.untilReceived(new RegExp(text));
  }

  async #upload(): Promise<HttpCall> {
    const body = 'the contents of a file';
    return { path: await this.#ann.uploadPath(body.length), body, from: BYSTANDER_ADDRESS };
  }

  async #sendFile(caption: string, upload: Promise<HttpResponse>): Promise<void> {
    const { text } = await succeeded(upload);
    await this.#ann.run(`file|${ROOM}|${fileIdIn(text)}|${caption}`);
    await this.#bob.untilReceived(new RegExp(caption));
  }

  async #notify(name: string, service: PushService): Promise<void> {
    const text = this.#stage.newName('hello');
    const [[body]] = await Promise.all([once(service.arrivals, name), this.#ann.run(`3|${name}|${text}`)]);

    const shown = this.#stage.textOf(body as Buffer);
    if (!shown.includes(text)) throw new Error(`the browser got ${shown} instead of ${text}`);
  }
}

const post = (text: string, paddingBytes = POST_BYTES): HttpCall => ({
  path: `/hooks/${CODE}`,
  body: `{"text":"${text}"${' '.repeat(paddingBytes)}}`,
  from: BYSTANDER_ADDRESS,
});
