/* The part of gRPC and HTTP/2 (RFC 9113) that etcd's Put needs. */

import { keyOf, type Codec, type Decoded, type Outcome } from './codec.ts';

export const FRAME = { data: 0, headers: 1, reset: 3, settings: 4, ping: 6, windowUpdate: 8 } as const;
export const FLAG = { none: 0, endStream: 1, ack: 1, endHeaders: 4 } as const;

const PREFACE = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n';
const FRAME_HEADER_LENGTH = 9;
/** The bytes of data that each side may send before the other grants more. */
const INITIAL_WINDOW = 65_535;
/** Granted once. It is enough for twenty million replies on one connection. */
const REPLY_WINDOW = 2 ** 30;

const byte = String.fromCharCode;

export const uint32 = (value: number): string =>
  byte(value >>> 24, (value >>> 16) & 255, (value >>> 8) & 255, value & 255);

const readUint = (bytes: string, start: number, length: number): number => {
  let value = 0;
  for (let at = start; at < start + length; at += 1) value = value * 256 + bytes.charCodeAt(at);
  return value;
};

/** Both HPACK and Protocol Buffers encode a string of less than 127 bytes in this way. */
const shortString = (text: string): string => byte(text.length) + text;

export const frame = (type: number, flags: number, stream: number, payload = ''): string =>
  uint32(payload.length * 256 + type) + byte(flags) + uint32(stream) + payload;

/** `:method: POST` and `:scheme: http`, from HPACK's static table (RFC 7541). */
const POST_HTTP = byte(0x83, 0x86);
/** The first request adds `:path`, `:authority`, `content-type` and `te` to HPACK's dynamic table. */
const FIRST_HEADERS = [
  POST_HTTP,
  byte(0x44) + shortString('/etcdserverpb.KV/Put'),
  byte(0x41) + shortString('127.0.0.1'),
  byte(0x5f) + shortString('application/grpc'),
  byte(0x40) + shortString('te') + shortString('trailers'),
].join('');
/** Later requests refer to those four entries. */
const LATER_HEADERS = POST_HTTP + byte(0xc1, 0xc0, 0xbf, 0xbe);

/** An uncompressed gRPC message with a PutRequest, whose fields 1 and 2 are the key and the value. */
function putMessage(text: string): string {
  const request = byte(0x0a) + shortString(keyOf(text)) + byte(0x12) + shortString(text);
  return byte(0) + uint32(request.length) + request;
}

/** Sends each text as a Put on a stream of its own. */
export class EtcdCodec implements Codec {
  readonly opening =
    PREFACE +
    frame(FRAME.settings, FLAG.none, 0) +
    frame(FRAME.windowUpdate, FLAG.none, 0, uint32(REPLY_WINDOW));
  readonly #openStreams = new Set<number>();
  #nextStream = 1;
  #sendWindow = INITIAL_WINDOW;
  /** Messages that wait for the server to enlarge the window. */
  readonly #unsent: string[] = [];
  #partialFrame = '';

  encode(texts: readonly string[]): string {
    for (const text of texts) this.#unsent.push(putMessage(text));
    return this.#sendWithinWindow();
  }

  decode(bytes: string): Decoded {
    const received = this.#partialFrame + bytes;
    const outcomes: Outcome[] = [];
    let response = '';
    let start = 0;
    while (start + FRAME_HEADER_LENGTH <= received.length) {
      const end = start + FRAME_HEADER_LENGTH + readUint(received, start, 3);
      if (end > received.length) break;
      const type = readUint(received, start + 3, 1);
      const flags = readUint(received, start + 4, 1);
      const stream = readUint(received, start + 5, 4);
      const payload = received.slice(start + FRAME_HEADER_LENGTH, end);
      if (stream === 0) response += this.#readConnectionFrame(type, flags, payload);
      else {
        const outcome = streamOutcome(type, flags);
        if (outcome !== null && this.#openStreams.delete(stream)) outcomes.push(outcome);
      }
      start = end;
    }
    this.#partialFrame = received.slice(start);
    return { outcomes, response: response + this.#sendWithinWindow() };
  }

  /** Returns the response that the frame requires, if any. */
  #readConnectionFrame(type: number, flags: number, payload: string): string {
    if (type === FRAME.windowUpdate) this.#sendWindow += readUint(payload, 0, 4);
    if ((flags & FLAG.ack) !== 0) return '';
    if (type === FRAME.settings) return frame(FRAME.settings, FLAG.ack, 0);
    return type === FRAME.ping ? frame(FRAME.ping, FLAG.ack, 0, payload) : '';
  }

  #sendWithinWindow(): string {
    let bytes = '';
    let sent = 0;
    for (const message of this.#unsent) {
      if (message.length > this.#sendWindow) break;
      const stream = this.#nextStream;
      bytes += frame(FRAME.headers, FLAG.endHeaders, stream, stream === 1 ? FIRST_HEADERS : LATER_HEADERS);
      bytes += frame(FRAME.data, FLAG.endStream, stream, message);
      this.#openStreams.add(stream);
      this.#nextStream += 2;
      this.#sendWindow -= message.length;
      sent += 1;
    }
    this.#unsent.splice(0, sent);
    return bytes;
  }
}

/** Only a successful call has data. A failed one ends with trailers alone, or with a reset. */
function streamOutcome(type: number, flags: number): Outcome | null {
  if (type === FRAME.data) return 'acknowledged';
  const isTrailers = type === FRAME.headers && (flags & FLAG.endStream) !== 0;
  return isTrailers || type === FRAME.reset ? 'refused' : null;
}
