import { createServer } from 'node:net';
import type { BareChat } from './bare-chat.ts';
import type { GroupLog } from './group-log.ts';
import { FRAME_HEADER_BYTES, encodeAck } from './relay-frames.ts';

/**
 * Writes the leader's frames to disk and acknowledges them. Durable lines then go to the chat, if there is
 * one.
 */
export function startFollower(port: number, log: GroupLog, chat: BareChat | null): void {
  createServer({ noDelay: true }, (socket) => {
    let rest: Buffer | null = null;
    let lastMessage = 0;
    let waiting: { readonly lines: Buffer; readonly last: number }[] = [];
    log.onDurable = (upTo) => {
      socket.write(encodeAck(upTo));
      for (const { lines, last } of waiting) if (last <= upTo) chat?.keep(lines, () => undefined);
      waiting = waiting.filter(({ last }) => last > upTo);
    };
    socket.on('error', () => undefined);
    socket.on('data', (chunk: Buffer) => {
      const bytes = rest === null ? chunk : Buffer.concat([rest, chunk]);
      let at = 0;
      while (bytes.length - at >= FRAME_HEADER_BYTES) {
        const end = at + FRAME_HEADER_BYTES + bytes.readUInt32LE(at);
        if (end > bytes.length) break;
        lastMessage += bytes.readUInt32LE(at + 4);
        if (chat !== null)
          waiting.push({ lines: bytes.subarray(at + FRAME_HEADER_BYTES, end), last: lastMessage });
        at = end;
      }
      rest = at === bytes.length ? null : bytes.subarray(at);
      if (at > 0) log.append(bytes.subarray(0, at), lastMessage);
    });
  }).listen(port, '127.0.0.1');
}
