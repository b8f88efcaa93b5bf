import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

const file = new URL('../../bin/supported-node.js', import.meta.url);

it('whyUnsupported accepts `engines` in package.json, and rejects the versions on which no node starts', async () => {
  const { whyUnsupported } = (await import(file.href)) as {
    readonly whyUnsupported: (version: string) => string | null;
  };
  for (const version of [
    '20.19.0',
    '20.20.2',
    '22.6.0',
    '22.12.0',
    '22.23.3',
    '23.0.0',
    '24.21.0',
    '26.10.0',
  ])
    expect(whyUnsupported(version)).toBeNull();
  for (const version of ['16.20.2', '18.20.4', '20.18.3', '21.7.3', '22.1.0', '22.5.1'])
    expect(whyUnsupported(version)).toContain(`Node.js ${version} is not supported`);
  const { engines } = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8')) as {
    engines: object;
  };
  expect(engines).toEqual({ node: '^20.19.0 || >=22.12.0' });
});
