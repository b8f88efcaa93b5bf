import type { JSX } from 'preact';
import { useSource } from '../files/files.tsx';

/** A person's picture. It covers the initial, which stays visible while the picture loads or if no node serves it. */
export function Portrait({ id }: { readonly id: string }): JSX.Element | null {
  const { address, status, onError } = useSource({ id, name: 'picture' });
  if (status !== 'shown') return null;
  return (
    <img
      key={address}
      src={address}
      alt=""
      loading="lazy"
      draggable={false}
      crossOrigin="anonymous"
      onLoad={({ currentTarget }) => currentTarget.classList.add('loaded')}
      onError={onError}
    />
  );
}
