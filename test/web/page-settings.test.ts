import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { pageSetting, refreshPageSettings } from '../../src/web/chat/session/page-parameters.ts';

const PAGE = `<meta name="conclave-nodes" content="[]" />
  <meta name="conclave-company" content="Smith &#38; Sons" />`;

beforeEach(() => {
  vi.stubGlobal('location', new URL('https://chat.example.com/'));
  vi.stubGlobal('document', { querySelector: () => null });
});
afterEach(() => void vi.unstubAllGlobals());

function serve(html: string) {
  const fetch = vi.fn(async () => new Response(html));
  vi.stubGlobal('fetch', fetch);
  return fetch;
}

it('fetches the settings once for all forms that appear together', async () => {
  const fetch = serve(PAGE);

  await Promise.all([refreshPageSettings(), refreshPageSettings()]);

  expect(fetch).toHaveBeenCalledOnce();
  expect([pageSetting('company'), pageSetting('mail')]).toEqual(['Smith & Sons', null]);
});

it('keeps the settings when a captive portal answers with its own page', async () => {
  serve(PAGE);
  await refreshPageSettings();

  const fetch = serve('<h1>Welcome to the hotel</h1>');
  await refreshPageSettings();

  expect(fetch).toHaveBeenCalledOnce();
  expect(pageSetting('company')).toBe('Smith & Sons');
});
