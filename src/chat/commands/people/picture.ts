import { defineCommand, done, isRefusal, refuse } from '../../rules/command.ts';
import { refuseIfFull } from '../../rules/limits.ts';
import { TICKET_EXTENSION, spendTicket, uploadTicket } from '../../rules/upload-tickets.ts';
import { optional } from '../../schema/field.ts';
import { fault } from '../../schema/line.ts';
import { fileLimits, storedFile } from '../../state/message-metadata.ts';
import { fileWithId } from '../../state/activity-marks-and-pictures.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { FILE_ID } from '../files/file.ts';

const MAX_KIB = 256;
export const MAX_PICTURE_BYTES = MAX_KIB * 1_024;
/** No SVG, which can contain scripts. */
const TYPES: readonly string[] = ['image/png', 'image/jpeg', 'image/gif', 'image/webp'];
/**
 * The longest side. Nodes check it, because a small file can unpack to gigabytes in every browser that shows
 * it.
 */
export const MAX_PIXELS = 1_024;

/**
 * Sets the account's profile picture, or removes it if `file` is null. The submitting node has made sure that
 * a majority of the nodes stores the bytes.
 */
export const picture = defineCommand('picture', {
  code: 90,
  fields: { file: optional(storedFile), ticket: uploadTicket },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.profilePictures,
  extensions: TICKET_EXTENSION,
  decide(state, caller, { file, ticket }) {
    const subject = caller.name;
    const current = state.pictures.get(caller.index);

    if (file === null)
      return done('picture-cleared', { subject }, [{ kind: 'setPicture', account: caller.index, file }]);

    // Repeating the command changes nothing.
    if (current?.file.id === file.id) return done('picture-set', { subject }, []);
    if (fileWithId(state, file.id) !== null) return refuse('file-sent', file.name);
    if (!TYPES.includes(file.type) || file.bytes > MAX_PICTURE_BYTES)
      return refuse('not-a-picture', '', MAX_KIB);

    // The ticket must show that the caller uploaded the file, and each upload can be used only once.
    const markAsSent = spendTicket(state, caller.index, [file], ticket);
    if (isRefusal(markAsSent)) return markAsSent;

    // Pictures are never deleted to free space. So there may be only as many as would fit in the space for
    // all files (`inAll`) if each had the maximum size.
    const maxPictures = Math.floor(fileLimits(state).inAll / MAX_PICTURE_BYTES);
    if (current === undefined && state.pictures.size >= maxPictures)
      return refuse('too-many-pictures', '', maxPictures);

    return (
      refuseIfFull(state) ??
      done('picture-set', { subject }, [
        { kind: 'setPicture', account: caller.index, file: { ...file, name: 'picture' } },
        ...markAsSent,
      ])
    );
  },

  syntax: 'picture|ID',
  /** The line has only the upload's ID. The node builds `file` and `ticket` from it. */
  parse(rest) {
    const id = rest?.trim();
    if (id === '') return { ids: [] };
    if (id !== undefined && FILE_ID.test(id)) return { ids: [id] };
    return fault('picture takes the ID of an upload, as in picture|ID; picture| removes it');
  },
  help: null,
  slashCommand: null,
  replies: { 'picture-set': 'your picture is set', 'picture-cleared': 'you have no picture now' },
});
