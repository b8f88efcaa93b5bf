import { useEffect, useState } from 'preact/hooks';

/** The width up to which layout.css shows only one column. */
const NARROW_REM = 46;

/** Whether the page shows either the sidebar or the main panel, as on a phone or with large text. */
export function isNarrowScreen(): boolean {
  const root = document.documentElement;
  return root.clientWidth <= NARROW_REM * Number.parseFloat(getComputedStyle(root).fontSize);
}

/** Like `isNarrowScreen`, and renders the component again when that changes. */
export function useIsNarrowScreen(): boolean {
  const [isNarrow, setIsNarrow] = useState(isNarrowScreen);
  useEffect(() => {
    const update = (): void => setIsNarrow(isNarrowScreen());
    addEventListener('resize', update);
    return () => removeEventListener('resize', update);
  }, []);
  return isNarrow;
}
