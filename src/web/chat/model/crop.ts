export interface Size {
  readonly width: number;
  readonly height: number;
}

/** A square within a picture: its center in pixels, and how much smaller it is than the largest square. */
export interface Crop {
  readonly x: number;
  readonly y: number;
  readonly zoom: number;
}

export const largestCrop = ({ width, height }: Size): Crop => ({ x: width / 2, y: height / 2, zoom: 1 });

export const sideOf = ({ zoom }: Crop, { width, height }: Size): number => Math.min(width, height) / zoom;

/** Moves a square by fractions of its side, and keeps it within the picture. */
export function moved(crop: Crop, size: Size, right = 0, down = 0): Crop {
  const side = sideOf(crop, size);
  const within = (center: number, length: number): number =>
    Math.max(side / 2, Math.min(center, length - side / 2));
  return {
    ...crop,
    x: within(crop.x + right * side, size.width),
    y: within(crop.y + down * side, size.height),
  };
}
