/**
 * How many lines of rooms a device receives before it acknowledges them. Nobody waits for that, because only
 * direct messages have mailboxes and receipts. But each acknowledgement is a command on every node. With
 * fifty devices in a room, this adds 0.4 commands to a line, and a reconnect repeats at most this many lines.
 */
export const ACK_AFTER_ROOM_LINES = 128;
