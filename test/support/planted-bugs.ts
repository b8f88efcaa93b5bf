/* Plants two bugs in the chat's state machine. A message triggers each, and the error quotes its text. */

import { ChatMachine } from '../../src/chat/chat-machine.ts';

/** `apply` throws after it has stored a message with this text. */
export const FAILS_TO_APPLY = 'a text that breaks apply';
/** A snapshot with this text can be written, but not loaded. */
export const FAILS_TO_LOAD = 'a text that breaks loading';

function throwIfContains(bytes: Uint8Array, text: string): void {
  if (Buffer.from(bytes).includes(text)) throw new TypeError(`cannot handle "${text}"`);
}

/** Returns a function that removes the bugs again. */
export function plantBugs(): () => void {
  const { prototype } = ChatMachine;
  const apply = Reflect.get(prototype, 'apply');
  const beginRestore = Reflect.get(prototype, 'beginRestore');

  prototype.apply = function (this: ChatMachine, command) {
    const result = apply.call(this, command);
    throwIfContains(command.bytes.subarray(command.start, command.end), FAILS_TO_APPLY);
    return result;
  };

  prototype.beginRestore = function (this: ChatMachine) {
    const restore = beginRestore.call(this);
    const add = restore.add.bind(restore);
    restore.add = (piece) => {
      throwIfContains(piece, FAILS_TO_LOAD);
      add(piece);
    };
    return restore;
  };

  return () => void Object.assign(prototype, { apply, beginRestore });
}
