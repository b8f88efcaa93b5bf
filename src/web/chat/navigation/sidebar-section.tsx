/* The sections of the sidebar that the user can collapse. */

import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';
import { browserStorage } from '../session/device-storage.ts';
import { Icon } from '../ui/elements.tsx';

/** The browser stores under these names whether a section is collapsed. */
const SECTIONS = ['Rooms', 'People', 'Archived'] as const;
const COLLAPSED_KEY = 'conclave.folded.';

export type Section = (typeof SECTIONS)[number];

/** Returns the collapsed sections, and a function that collapses or expands one. */
export function useCollapsed(): readonly [ReadonlySet<Section>, (section: Section) => void] {
  const wasCollapsed = (section: Section): boolean => {
    const stored = browserStorage('localStorage').getItem(COLLAPSED_KEY + section);
    return stored === null ? section === 'Archived' : stored === 'yes';
  };
  const [collapsed, setCollapsed] = useState(() => new Set(SECTIONS.filter(wasCollapsed)));

  const toggle = (section: Section): void => {
    browserStorage('localStorage').setItem(COLLAPSED_KEY + section, collapsed.has(section) ? 'no' : 'yes');
    setCollapsed(new Set(SECTIONS.filter((it) => collapsed.has(it) !== (it === section))));
  };
  return [collapsed, toggle];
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
            {title}
          </button>
        </h2>
        {children}
      </div>
      <ul>{rows}</ul>
    </>
  );
}
