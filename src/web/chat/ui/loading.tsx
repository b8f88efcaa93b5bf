/*
 * What the page shows while it waits for the cluster. During an outage, it explains the wait. The client
 * library keeps each request until a node answers, so the user has nothing to retry.
 */

import { createContext, type JSX } from 'preact';
import { useContext, useState } from 'preact/hooks';
import { Button } from '../../shared/controls.tsx';
import { say } from '../i18n/say.ts';

/** The sentence that says why the cluster cannot answer, such as "You are offline." Empty while it can. */
export const OutageContext = createContext('');

interface LoadingProps {
  readonly text?: string;
  /** Says what happens after an outage. */
  readonly later?: string;
}

/** Stands in for something that has not arrived. It shows `text`, unless there is an outage. */
export function Loading({ text = say('loading'), later = say('loadsLater') }: LoadingProps): JSX.Element {
  const outage = useContext(OutageContext);
  if (outage === '') return <>{text}</>;
  return (
    <span class="stalled">
      {outage} {later}
    </span>
  );
}

/** Reports an outage in a dialog, which covers the connection banner. */
export function OutageNotice(): JSX.Element | null {
  const outage = useContext(OutageContext);
  if (outage === '') return null;
  return (
    <p class="outage" role="status">
      {outage} {say('waitsForConnection')}
    </p>
  );
}

interface LoadMoreProps {
  readonly label: string;
  readonly rowCount: number;
  readonly onClick: () => void;
}

/** The button for more rows of a list. If an outage delays them, the reason appears beside it. */
export function LoadMore({ label, rowCount, onClick }: LoadMoreProps): JSX.Element {
  const [rowCountAtClick, setRowCountAtClick] = useState<number | null>(null);
  const load = (): void => {
    setRowCountAtClick(rowCount);
    onClick();
  };

  return (
    <>
      <Button onClick={load}>{label}</Button>
      {rowCountAtClick === rowCount && <Loading text="" />}
    </>
  );
}
