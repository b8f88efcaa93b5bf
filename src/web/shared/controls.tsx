import type { ComponentChildren, JSX } from 'preact';

type Variant = 'plain' | 'primary' | 'danger';

interface ButtonProps {
  readonly variant?: Variant;
  readonly type?: 'button' | 'submit';
  readonly disabled?: boolean;
  readonly onClick?: (event: MouseEvent) => void;
  readonly children: ComponentChildren;
}

/** A button with a text label. */
export function Button({
  variant = 'plain',
  type = 'button',
  disabled = false,
  onClick,
  children,
}: ButtonProps): JSX.Element {
  return (
    <button class={`button ${variant}`} type={type} disabled={disabled} onClick={onClick}>
      {children}
    </button>
  );
}
