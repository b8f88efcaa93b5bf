/** The limit for a response. Discovery documents, claims and certificates take a few kilobytes. */
const MAX_RESPONSE_BYTES = 64 * 1_024;

/** Reads a response's body. Returns a text if that fails, which continues a sentence about the host. */
export async function readLimited(body: AsyncIterable<Buffer>): Promise<Buffer<ArrayBuffer> | string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  try {
    for await (const chunk of body) {
      bytes += chunk.length;
      if (bytes > MAX_RESPONSE_BYTES) return 'sent a response that is too large';
      chunks.push(chunk);
    }
  } catch (error) {
    return `cannot be read: ${(error as Error).message}`;
  }
  return Buffer.concat(chunks);
}
