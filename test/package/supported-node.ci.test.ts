import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

const file = new URL('../../bin/supported-node.js', import.meta.url);

it('whyUnsupported accepts `engines` in package.json, and rejects older versions', async () => {
  const { whyUnsupported } = (await import(file.href)) as {
    readonly whyUnsupported: (version: string) => string | null;
  };
  for (const version of ['26.1.0', '26.15.1', '27.0.0']) expect(whyUnsupported(version)).toBeNull();
  for (const version of ['18.20.4', '20.20.2', '22.23.3', '24.21.0', '25.9.0', '26.0.0'])
    expect(whyUnsupported(version)).toContain(`Node.js ${version} is not supported`);
  const { engines } = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8')) as {
    engines: object;
  };
  expect(engines).toEqual({ node: '>=26.1.0' });
});
