import { useState } from 'preact/hooks';
import { fetchPageSettings, pageSetting, type PageSettings } from '../session/page-parameters.ts';
import { useAsyncEffect } from './async-effect.ts';

/**
 * Returns the server's settings: at first those of the open page, and then those that a node reports. A tab
 * stays open for days, and an operator may just have changed a setting for this very form.
 */
export function useCurrentSettings(): PageSettings {
  const [{ setting }, setCurrent] = useState({ setting: pageSetting });
  useAsyncEffect([], async () => setCurrent({ setting: await fetchPageSettings() }));
  return setting;
}
