import { Component, type ComponentChild, type FunctionComponent } from 'preact';

/**
 * Wraps a component so that it renders again only if one of its props has changed. It is meant for the items
 * of long lists.
 */
export function memo<Props extends object>(
  component: (props: Props) => ComponentChild,
): FunctionComponent<Props> {
  const render = component as FunctionComponent<Props>;
  return class extends Component<Props> {
    override shouldComponentUpdate(next: Readonly<Props>): boolean {
      const before = this.props as Readonly<Record<string, unknown>>;
      return Object.entries(next).some(([name, value]) => before[name] !== value);
    }

    override render(): ComponentChild {
      return render(this.props);
    }
  } as unknown as FunctionComponent<Props>;
}
