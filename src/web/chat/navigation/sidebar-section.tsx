/* The sections of the sidebar that the user can collapse. */

import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';
import { browserStorage } from '../session/device-storage.ts';
import { Icon } from '../ui/elements.tsx';

const COLLAPSED_KEY = 'conclave.folded.';

/** The browser stores under these names whether a section is collapsed. `own.` marks the user's own. */
export type Section = 'Rooms' | 'People' | 'Archived' | `own.${string}`;

/** Gives a section's new name the state of its old one, before the sidebar shows it. */
export function copyCollapsed(from: Section, to: Section): void {
  const storage = browserStorage('localStorage');
  storage.setItem(COLLAPSED_KEY + to, storage.getItem(COLLAPSED_KEY + from) ?? 'no');
}

/** Returns a test for whether a section is collapsed, and a function that collapses or expands one. */
export function useCollapsed(
  ownNames: readonly string[],
): readonly [(section: Section) => boolean, (section: Section) => void] {
  // Each section is read once, so that another tab does not fold the sections of this one.
  const [known, setKnown] = useState(() => new Map<Section, boolean>());

  // A name that is gone may return as the new name of another section.
  const own = new Set(ownNames.map((name) => `own.${name}`));
  for (const section of known.keys())
    if (section.startsWith('own.') && !own.has(section)) known.delete(section);

  const isCollapsed = (section: Section): boolean => {
    if (!known.has(section)) {
      const stored = browserStorage('localStorage').getItem(COLLAPSED_KEY + section);
      known.set(section, stored === null ? section === 'Archived' : stored === 'yes');
    }
    return known.get(section) === true;
  };

  const toggle = (section: Section): void => {
    const collapses = !isCollapsed(section);
    browserStorage('localStorage').setItem(COLLAPSED_KEY + section, collapses ? 'yes' : 'no');
    setKnown(new Map(known).set(section, collapses));
  };
  return [isCollapsed, toggle];
}

export interface ConversationListProps {
  readonly title: string;
  readonly rows: readonly JSX.Element[];
  readonly isCollapsed: boolean;
  readonly onToggle: () => void;
  /** Buttons beside the title. */
  readonly children?: ComponentChildren;
}

export function ConversationList(props: ConversationListProps): JSX.Element {
  const { title, rows, isCollapsed, onToggle, children } = props;
  return (
    <>
      <div class="heading">
        <h2>
          <button class="fold" type="button" aria-expanded={!isCollapsed} onClick={onToggle}>
            <Icon name="fold" />
            <bdi title={title}>{title}</bdi>
          </button>
        </h2>
        {children}
      </div>
      <ul>{rows}</ul>
    </>
  );
}
