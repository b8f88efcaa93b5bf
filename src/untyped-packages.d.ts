/* Type declarations for packages that ship none. They cover only what Conclave uses. */

declare module 'probe-image-size/sync.js' {
  interface Picture {
    readonly width: number;
    readonly height: number;
    /** The EXIF orientation, 1 to 8. If it is 0 or absent, the picture is upright. */
    readonly orientation?: number;
  }
  /**
   * Takes time linear in the number of bytes. Returns null or undefined if they contain no complete header of
   * this format.
   */
  type Parser = (bytes: Uint8Array) => Picture | null | undefined;

  const probe: {
    readonly parsers: Readonly<Record<'avif' | 'bmp' | 'gif' | 'jpeg' | 'png' | 'webp', Parser>>;
  };
  export default probe;
}
