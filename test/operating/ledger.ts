/* The model of the chat: everything that was posted, and what the cluster has promised about it. */

import { checkNone } from './claims.ts';

/** A message or a file in the chat's only room. */
export interface Post {
  /** The message's text, or the file's name. It is unique, and no name is part of another. */
  readonly name: string;
  /** A `doubtful` post, or its deletion, got no reply. The chat may have it or not. */
  state: 'acknowledged' | 'doubtful' | 'deleted';
  /** The wall-clock time at which it was acknowledged. */
  acknowledgedAtMs: number;
  readonly file: UploadedFile | null;
}

export interface UploadedFile {
  readonly id: string;
  readonly name: string;
  readonly content: Buffer;
  /** Whether the test itself has destroyed the cluster's last intact copy. */
  isLost: boolean;
}

/** What the cluster had promised at some moment. */
export interface Promises {
  readonly acknowledged: readonly Post[];
  readonly deleted: readonly Post[];
}

/** Finds the name of a post in a line of history. */
export const POST_NAME = /post-\d+\.(?:txt|bin)/;

export class Ledger {
  readonly #posts: Post[] = [];

  nextName(kind: 'message' | 'file'): string {
    return `post-${this.#posts.length + 1}.${kind === 'file' ? 'bin' : 'txt'}`;
  }

  /** Records a post that is about to be sent. */
  add(name: string, file: UploadedFile | null): Post {
    const post: Post = { name, state: 'doubtful', acknowledgedAtMs: Infinity, file };
    this.#posts.push(post);
    return post;
  }

  get promises(): Promises {
    const inState = (wanted: Post['state']) => this.#posts.filter(({ state }) => state === wanted);
    return { acknowledged: inState('acknowledged'), deleted: inState('deleted') };
  }

  /** The files of the acknowledged posts, except for those that are lost. */
  get files(): readonly UploadedFile[] {
    return this.promises.acknowledged.flatMap(({ file }) => (file === null || file.isLost ? [] : [file]));
  }

  /** The files that the chat may refer to, including doubtful and lost ones. */
  get undeletedFiles(): readonly UploadedFile[] {
    return this.#posts.flatMap(({ state, file }) => (state === 'deleted' ? [] : (file ?? [])));
  }

  /** Every file that was ever posted. */
  get allFiles(): readonly UploadedFile[] {
    return this.#posts.flatMap(({ file }) => file ?? []);
  }

  /** The files of the posts with these names. */
  filesAmong(names: readonly string[]): readonly UploadedFile[] {
    return this.#posts.flatMap(({ name, file }) => (file !== null && names.includes(name) ? [file] : []));
  }

  /**
   * Checks a copy of the chat, which must keep the promises of an earlier moment. It may lack a post that has
   * been deleted since.
   * @param names the names of its posts.
   */
  checkCopy(what: string, names: readonly string[], { acknowledged, deleted } = this.promises): void {
    const missing = acknowledged.filter(
      ({ name, state }) => state === 'acknowledged' && !names.includes(name),
    );
    checkNone(namesOf(missing), `${what} lacks acknowledged posts`);

    checkNone(namesOf(deleted.filter(({ name }) => names.includes(name))), `${what} has deleted posts`);

    const repeated = names.filter((name, index) => names.indexOf(name) !== index);
    checkNone(repeated, `${what} has posts twice`);
  }

  /** From now on, the chat has exactly these posts, as after a restore. */
  resetTo(names: readonly string[]): void {
    for (const post of this.#posts) post.state = names.includes(post.name) ? 'acknowledged' : 'deleted';
  }
}

export const namesOf = (items: readonly { readonly name: string }[]): readonly string[] =>
  items.map(({ name }) => name);
