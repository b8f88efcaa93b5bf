import { FAILURE_REASONS, parseRepeat, type FailureReason, type Repeat } from '../chat/text/later.ts';
import { decodeDeviceText } from '../chat/text/visible-text.ts';
import { fieldReader } from './rooms.ts';

/** A saved message, a reminder or a scheduled post. Times are in ISO 8601. */
export interface LaterItem {
  readonly number: number;
  readonly kind: 'saved' | 'reminder' | 'post';
  readonly status: 'saved' | 'waiting' | 'reminded' | 'failed' | 'paused';
  /** Empty for a saved message. */
  readonly due: string;
  readonly repeat: Repeat | null;
  /** The message that is saved, or that the reminder is about; 0 for none. */
  readonly message: number;
  /** The built-in account's message for a reminder that is `reminded`; 0 if that is unknown. */
  readonly sentAs: number;
  /** The conversation of a post, and otherwise empty. */
  readonly to: string;
  /** Whether `to` is a deleted account, or a room that the user is no longer in. */
  readonly isGone: boolean;
  /** The last occurrence that has failed. A repeat can have one, and still be `waiting`. */
  readonly failure: { readonly reason: FailureReason; readonly due: string } | null;
  readonly text: string;
}

/** Parses `3|kind=post;status=waiting;due=2027-03-01T09:00:00.000Z;to=#ops|hello`. */
export function readLaterItem(fields: string): LaterItem {
  const [number, attributes = '', ...text] = fields.split('|');
  const attribute = fieldReader(attributes);
  const reason = FAILURE_REASONS.find((it) => it === attribute('reason'));
  return {
    number: Number(number),
    kind: attribute('kind') as LaterItem['kind'],
    status: attribute('status') as LaterItem['status'],
    due: attribute('due'),
    repeat: parseRepeat(attribute('repeat')),
    message: Number(attribute('message')),
    sentAs: Number(attribute('sent')),
    to: attribute('to'),
    isGone: attribute('gone') === 'yes',
    failure: reason === undefined ? null : { reason, due: attribute('failed') },
    text: decodeDeviceText(text.join('|')),
  };
}
