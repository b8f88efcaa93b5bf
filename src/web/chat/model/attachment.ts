/* The files that the user has attached to a message, from choosing them until the message is saved. */

/** The message that is being replied to, and its conversation. */
export interface ReplyTarget {
  readonly id: number;
  readonly to: string;
  /** Set if the files stay in the thread. */
  readonly isComment?: true;
}

/** A file that the user wants to send. */
export interface Attachment {
  /** Identifies the attachment within this tab. */
  readonly key: number;
  readonly name: string;
  /** The file as it was chosen, with its location metadata removed. */
  readonly original: Blob;
  /** A smaller version of a photo; null if there is none. */
  readonly smaller: Blob | null;
  readonly version: 'smaller' | 'original';
  /** The caption, set once the file is being sent. */
  readonly caption: string;
  /** The message that it replies to, if any. */
  readonly replyTo: ReplyTarget | null;
  /** The newest line that the page showed when the user pressed Send. */
  readonly seenUpTo?: number | undefined;
  /** The URL of a preview image; null for other files. */
  readonly preview: string | null;
  readonly state:
    | { readonly kind: 'being-prepared' }
    /** The file is attached to the message that is being written. `noSpace` says why it does not fit now. */
    | { readonly kind: 'ready'; readonly noSpace?: string }
    /** Its message has been sent, and the upload is queued. */
    | { readonly kind: 'waiting' }
    /** The file is being uploaded. `part` is the progress, from 0 to 1. */
    | { readonly kind: 'on-its-way'; readonly part: number }
    /** The file is uploaded, and waits for the other files of its message. */
    | { readonly kind: 'uploaded'; readonly id: string }
    /** All nodes have the file, and the message is being saved. It can no longer be cancelled. */
    | { readonly kind: 'being-saved'; readonly id: string }
    /** `isFinal` means that a retry cannot succeed. */
    | { readonly kind: 'failed'; readonly why: string; readonly isFinal: boolean };
}

/** Returns the version of the file that is sent. */
export const contentOf = ({ version, smaller, original }: Attachment): Blob =>
  version === 'smaller' ? (smaller ?? original) : original;

/** Few browsers show HEIC, so recipients may only see its name. */
export const isPoorlySupported = (file: Attachment): boolean =>
  contentOf(file) === file.original && /\.hei[cf]$/i.test(file.name);

/** Whether the file will be sent with the next message. */
export const isAttached = ({ state }: Attachment): boolean =>
  state.kind === 'being-prepared' || state.kind === 'ready';
