import { Component, type ComponentChild, type FunctionComponent } from 'preact';

/** Renders a component again only if one of its properties has changed. For items of long lists. */
export function memo<Props extends object>(part: (props: Props) => ComponentChild): FunctionComponent<Props> {
  const render = part as FunctionComponent<Props>;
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
