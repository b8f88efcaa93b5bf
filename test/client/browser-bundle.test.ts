import { build } from 'esbuild';
import { expect, it } from 'vitest';

it('the client core bundles for browsers without any Node.js API', async () => {
  const { outputFiles } = await build({
    entryPoints: ['src/client/chat-client.ts'],
    bundle: true,
    write: false,
    // With this platform, importing a Node.js module fails the build.
    platform: 'browser',
    format: 'esm',
    logLevel: 'silent',
  });
  expect(outputFiles[0]?.text).not.toMatch(/\b(?:Buffer|process|setImmediate|require)\b[.(]/);
});
