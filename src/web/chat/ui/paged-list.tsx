import type { JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { LoadMore } from './loading.tsx';

interface PagedListProps {
  readonly rows: readonly JSX.Element[];
  readonly class?: string;
  readonly isBusy?: boolean;
  /** The label of the button that shows more rows. */
  readonly more: string;
  /** Null if all rows are shown. */
  readonly onMore: (() => void) | null;
}

/**
 * A list with a button for more rows. The focus moves from the button to the first new row, so that keyboard
 * users go on from there, and do not lose the focus when the button disappears after the last page.
 */
export function PagedList({ rows, class: className, isBusy, more, onMore }: PagedListProps): JSX.Element {
  const list = useRef<HTMLUListElement>(null);
  /** The last press of the button, until its rows have arrived. */
  const press = useRef<{ readonly button: Element; readonly rowCount: number } | null>(null);

  useLayoutEffect(() => {
    if (press.current === null) return;
    const { button, rowCount } = press.current;
    const isStillLoading = rows.length <= rowCount && onMore !== null;
    if (isStillLoading) return;
    press.current = null;

    // The user may have gone elsewhere while the rows were loading.
    if (document.activeElement !== button && document.activeElement !== document.body) return;

    // The last page can be empty, and so can the whole list.
    const row = list.current?.children[rowCount] ?? list.current?.lastElementChild ?? list.current;

    // A row without a link takes the focus itself, for which it needs a `tabindex`.
    const link = row?.querySelector<HTMLElement>(':scope > a');
    if (!link) row?.setAttribute('tabindex', '-1');
    (link ?? (row as HTMLElement | null))?.focus();
  });

  const showMore = (): void => {
    press.current = { button: list.current?.nextElementSibling ?? document.body, rowCount: rows.length };
    onMore?.();
  };

  return (
    <>
      <ul ref={list} class={className} aria-busy={isBusy}>
        {rows}
      </ul>
      {onMore !== null && <LoadMore label={more} rowCount={rows.length} onClick={showMore} />}
    </>
  );
}
