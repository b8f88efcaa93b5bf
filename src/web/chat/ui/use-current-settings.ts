import { useEffect } from 'preact/hooks';
import { fetchedPage, refreshPageSettings } from '../session/page-parameters.ts';
import { useStore } from '../session/store.ts';

/**
 * Refreshes what `pageSetting` returns when the component appears, and then renders it again. A tab stays
 * open for days, and an operator may just have changed a setting for this very form.
 */
export function useCurrentSettings(): void {
  useStore(fetchedPage);
  useEffect(() => void refreshPageSettings(), []);
}
