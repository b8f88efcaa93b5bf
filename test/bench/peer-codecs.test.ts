/*
 * The benchmark also writes to Redis, NATS and etcd, and a codec speaks the wire protocol of each. `encode`
 * turns messages into request bytes. `decode` takes the server's bytes, and returns the `outcomes` of the
 * finished writes and the `response` that must be sent back. Bytes are strings, with one character for each.
 */

import { describe, expect, it } from 'vitest';
import type { Codec, Decoded } from '../../bench/peers/codec.ts';
import { EtcdCodec, FLAG, FRAME, frame, uint32 } from '../../bench/peers/etcd-codec.ts';
import { NatsCodec } from '../../bench/peers/nats.ts';
import { RedisCodec } from '../../bench/peers/redis.ts';

/** Decodes one byte at a time, so that each reply is split at every position. */
function decodeBytewise(codec: Codec, bytes: string): Decoded {
  const parts = bytes.split('').map((byte) => codec.decode(byte));
  return {
    outcomes: parts.flatMap(({ outcomes }) => outcomes),
    response: parts.map(({ response }) => response).join(''),
  };
}

describe('RedisCodec', () => {
  it('acknowledges a batch only after WAIT reports a replica', () => {
    const codec = new RedisCodec();
    expect(codec.encode(['a 1', 'b 2']).match(/SET|WAIT/g)).toEqual(['SET', 'SET', 'WAIT']);

    expect(decodeBytewise(codec, '+OK\r\n+OK\r\n').outcomes).toEqual([]);
    expect(decodeBytewise(codec, ':1\r\n').outcomes).toEqual(['acknowledged', 'acknowledged']);
  });

  it('refuses a failed SET, and a batch that reached no replica', () => {
    const codec = new RedisCodec();
    codec.encode(['a 1', 'b 2']);
    codec.encode(['c 3']);

    // The first batch gets an error, an OK, and 2 replicas from WAIT. The second gets an OK and 0 replicas.
    const { outcomes } = codec.decode('-OOM\r\n+OK\r\n:2\r\n+OK\r\n:0\r\n');
    expect(outcomes).toEqual(['refused', 'acknowledged', 'refused']);
  });
});

describe('NatsCodec', () => {
  const message = (body: string): string => `MSG inbox 1 ${body.length}\r\n${body}\r\n`;

  it('distinguishes acknowledgements from errors, and answers a ping', () => {
    const bytes = [
      'INFO {"port":1}\r\n',
      message('{"stream":"CHAT", "seq":1}'),
      'PING\r\n',
      message('{"error":{"code":503},"stream":"CHAT","seq":0}'),
    ].join('');

    expect(decodeBytewise(new NatsCodec('inbox'), bytes)).toEqual({
      outcomes: ['acknowledged', 'refused'],
      response: 'PONG\r\n',
    });
  });
});

describe('EtcdCodec', () => {
  /**
   * The HTTP/2 frame that ends a gRPC response. The arguments of `frame` are type, flags, stream and payload.
   */
  const trailers = (stream: number): string =>
    frame(FRAME.headers, FLAG.endHeaders | FLAG.endStream, stream, 'status');

  it('reports one outcome for each put: data acknowledges, and trailers alone or a reset refuse', () => {
    const codec = new EtcdCodec();
    codec.encode(['a 1', 'b 2', 'c 3']);

    // The three puts use the streams 1, 3 and 5. Only stream 3 gets data. The error code 8 means CANCEL.
    const bytes = [
      frame(FRAME.headers, FLAG.endHeaders, 3, 'headers'),
      frame(FRAME.data, FLAG.none, 3, 'response'),
      trailers(3),
      trailers(1),
      frame(FRAME.reset, FLAG.none, 5, uint32(8)),
    ].join('');

    expect(decodeBytewise(codec, bytes).outcomes).toEqual(['acknowledged', 'refused', 'refused']);
  });

  it('answers settings and pings, but not their acknowledgements', () => {
    const requests = frame(FRAME.settings, FLAG.none, 0) + frame(FRAME.ping, FLAG.none, 0, '12345678');
    const answers = frame(FRAME.settings, FLAG.ack, 0) + frame(FRAME.ping, FLAG.ack, 0, '12345678');

    expect(new EtcdCodec().decode(requests + answers).response).toBe(answers);
  });

  it('delays puts until the flow-control window has room for them', () => {
    const codec = new EtcdCodec();
    const text = 'key '.padEnd(100, 'x');
    const putsIn = (bytes: string): number => bytes.split(text).length - 1;

    // A put has 112 bytes of data, so the first window of 65,535 bytes holds 585. The other 15 must wait.
    expect(putsIn(codec.encode(Array.from({ length: 600 }, () => text)))).toBe(585);
    expect(putsIn(codec.decode(frame(FRAME.windowUpdate, FLAG.none, 0, uint32(10_000))).response)).toBe(15);
  });
});
