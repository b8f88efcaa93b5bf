/* The geometry of cropping a profile picture to a square. */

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

export interface Point {
  readonly x: number;
  readonly y: number;
}

export const MAX_ZOOM = 4;

export const largestCrop = ({ width, height }: Size): Crop => ({ x: width / 2, y: height / 2, zoom: 1 });

/** Returns the side length of the cropped square, in pixels. */
export const sideOf = ({ zoom }: Crop, { width, height }: Size): number => Math.min(width, height) / zoom;

/** Moves a square by fractions of its side, and keeps it within the picture. */
export function moveCrop(crop: Crop, size: Size, right = 0, down = 0): Crop {
  const side = sideOf(crop, size);
  const clamp = (center: number, length: number): number =>
    Math.max(side / 2, Math.min(center, length - side / 2));
  return {
    ...crop,
    x: clamp(crop.x + right * side, size.width),
    y: clamp(crop.y + down * side, size.height),
  };
}

const distance = (a: Point, b: Point): number => Math.hypot(a.x - b.x, a.y - b.y);

/**
 * Follows a pointer, whose positions are fractions of the square's side. If another finger is down, the two
 * also zoom.
 */
export function dragCrop(crop: Crop, size: Size, from: Point, to: Point, secondFinger?: Point): Crop {
  if (secondFinger === undefined) return moveCrop(crop, size, from.x - to.x, from.y - to.y);
  const distanceBefore = distance(from, secondFinger);
  const zoom = distanceBefore === 0 ? crop.zoom : (crop.zoom * distance(to, secondFinger)) / distanceBefore;
  const zoomed = { ...crop, zoom: Math.max(1, Math.min(zoom, MAX_ZOOM)) };
  // The point between the fingers moves half as far as one of them.
  return moveCrop(zoomed, size, (from.x - to.x) / 2, (from.y - to.y) / 2);
}
