import type { ComponentChildren, JSX } from 'preact';

type Look = 'plain' | 'primary' | 'danger';

interface ButtonProps {
  readonly look?: Look;
  readonly type?: 'button' | 'submit';
  readonly disabled?: boolean;
  readonly onClick?: () => void;
  readonly children: ComponentChildren;
}

/** A button with a text label. */
export function Button({
  look = 'plain',
  type = 'button',
  disabled = false,
  onClick,
  children,
}: ButtonProps): JSX.Element {
  return (
    <button class={`button ${look}`} type={type} disabled={disabled} onClick={onClick}>
      {children}
    </button>
  );
}
